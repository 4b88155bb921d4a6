//! Runs with the queue server.

use serde_json::{Value, json};
use tabmq_lab::{Lesson, Run};

use super::{ask, figure, played, script, sight, with_checks};

/// A shop and two workers, with `more` commands.
fn with_queues(more: Value) -> Value {
    let mut commands = vec![
        json!({ "do": "exchange", "exchange": "tickets", "type": "fanout" }),
        json!({ "do": "queue", "queue": "printing" }),
        json!({ "do": "bind", "exchange": "tickets", "queue": "printing" }),
        json!({ "at": 1500, "do": "publisher", "client": "shop", "exchange": "tickets", "everyMs": 100, "count": 40 }),
        json!({ "do": "worker", "client": "ann", "queue": "printing", "workMs": 150, "prefetch": 3 }),
        json!({ "do": "worker", "client": "bob", "queue": "printing", "workMs": 250 }),
    ];
    commands.extend(more.as_array().unwrap().iter().cloned());
    json!({ "version": 2, "seed": 5, "commands": commands })
}

/// Kills a worker, the server and a broker, the first two at about `at`.
pub fn faults(at: i32) -> Value {
    json!([
        { "at": at - 40, "do": "crashClient", "client": "ann" },
        { "at": at, "do": "crashQueueServer" },
        { "at": at + 300, "do": "startQueueServer" },
        { "at": at + 500, "do": "startClient", "client": "ann" },
        { "at": at + 1500, "do": "crash", "broker": 1 + at % 3 },
    ])
}

pub fn count(run: &mut Run, name: &str) -> i64 {
    figure(run, name)["value"].as_i64().unwrap()
}

/// The causes of the last fact with this `step`, one word each.
pub fn causes_of(run: &mut Run, step: &str) -> String {
    let story = ask(run, "story", json!({ "last": 400 }));
    let fact = story
        .as_array()
        .unwrap()
        .iter()
        .rfind(|fact| fact["step"] == step)
        .expect(step);
    let explained = ask(run, "explain", json!({ "fact": fact["id"] }));
    let word = |fact: &Value| {
        let words = [&fact["step"], &fact["command"]["do"], &fact["state"]];
        words
            .into_iter()
            .find_map(Value::as_str)
            .unwrap()
            .to_owned()
    };
    explained["causes"]
        .as_array()
        .unwrap()
        .iter()
        .map(|cause| word(&cause["fact"]))
        .collect::<Vec<_>>()
        .join(" ")
}

pub fn lesson_at_end(id: &str, run: usize) -> Run {
    let lesson = with_checks(id);
    let end: i64 = lesson["steps"]
        .as_array()
        .unwrap()
        .iter()
        .map(|step| step["ms"].as_i64().unwrap())
        .sum();
    played(
        &Lesson::read(&lesson.to_string()).unwrap().play().unwrap()[run].script,
        end as i32,
    )
}

#[test]
fn a_time_with_queues_looks_the_same_however_the_clock_got_there() {
    let script = with_queues(faults(2500));
    let mut jumping = played(&script, 9000);
    for time in [2501, 0, 4003, 2999, 3000, 517] {
        jumping.seek(time);
        assert_eq!(
            sight(&mut jumping),
            sight(&mut played(&script, time)),
            "at {time}"
        );
    }
}

/// The server is killed at several times, to hit each stage of a message's way through it.
#[test]
fn with_confirms_and_acks_every_message_is_finished_and_otherwise_the_missing_ones_have_vanished() {
    for at in (2500..2535).step_by(3) {
        for is_safe in [true, false] {
            let mut script = with_queues(faults(at));
            script["commands"][3]["confirms"] = is_safe.into();
            script["commands"][3]["persistent"] = (is_safe || at % 2 == 0).into();
            script["commands"][4]["autoAck"] = (!is_safe).into();
            script["commands"][5]["autoAck"] = (!is_safe).into();
            let mut run = played(&script, at);
            assert_eq!(ask(&mut run, "settle", json!({})), true);
            let [finished, vanished, left] =
                ["finished", "vanished", "ready"].map(|name| count(&mut run, name));
            assert_eq!(
                (finished + vanished, left),
                (40, 0),
                "killed at {at}, safe: {is_safe}"
            );
            assert!(
                !is_safe || (vanished, count(&mut run, "confirmed")) == (0, 40),
                "killed at {at}"
            );
            assert_eq!(count(&mut run, "violations"), 0);
        }
    }
}

#[test]
fn each_step_of_a_message_goes_back_to_its_command() {
    for (id, run, step, expected) in [
        ("worker-dies", 0, "requeued", "crashed"),
        ("worker-dies", 1, "vanished", "crashed"),
        ("confirms", 0, "vanished", "crashed crashQueueServer"),
        ("confirms", 1, "republished", "crashed crashQueueServer"),
        ("confirms", 2, "vanished", "crashed crashQueueServer"),
        (
            "retry",
            2,
            "discarded",
            "rejected delivered routed published send",
        ),
    ] {
        assert_eq!(
            causes_of(&mut lesson_at_end(id, run), step),
            expected,
            "{id}, run {run}"
        );
    }
    let round = "routed deadLettered rejected delivered routed";
    let twice = format!("{round} deadLettered {round} published send");
    assert_eq!(
        causes_of(&mut lesson_at_end("retry", 0), "deadLettered"),
        twice
    );
}

#[test]
fn the_scene_keeps_a_dead_worker_the_queues_of_a_dead_server_and_what_is_gone() {
    let scene = |run: &mut Run| ask(run, "scene", json!({ "cells": 20 }))["queues"].take();
    let after = scene(&mut lesson_at_end("worker-dies", 1));
    assert_eq!(after["gone"]["vanished"], json!([3, 4, 5]));
    assert_eq!(
        [
            &after["consumers"][0]["state"],
            &after["consumers"][0]["finished"][0]["text"]
        ],
        ["crashed", "#2"]
    );

    let mut run = lesson_at_end("confirms", 0);
    run.seek(6000);
    let during = scene(&mut run);
    assert_eq!(
        (&during["state"], &during["queues"][0]["ready"]),
        (&json!("killed"), &json!(3))
    );
    assert_eq!(scene(&mut played(&script(), 1000)), Value::Null);
}

#[test]
fn a_full_queue_passes_its_oldest_message_on_and_a_poison_message_is_rejected() {
    let script = json!({ "version": 2, "commands": [
        { "do": "queue", "queue": "dead" },
        { "do": "queue", "queue": "short", "maxLength": 2, "deadLetterKey": "dead" },
        { "do": "publisher", "client": "shop", "keys": ["short"], "everyMs": 10, "count": 3 },
        { "at": 2000, "do": "worker", "client": "ann", "queue": "short", "workMs": 10 },
        { "at": 2500, "do": "send", "client": "shop", "kind": "poison" },
        { "at": 3000, "do": "stopClient", "client": "ann" },
        { "at": 3100, "do": "send", "client": "shop" },
    ]});
    let mut run = played(&script, 3500);
    assert_eq!(
        figure(&mut run, "queued:dead")["numbers"],
        json!([[1, 1], [4, 4]])
    );
    assert_eq!(
        ["finished", "ready:short", "vanished"].map(|name| count(&mut run, name)),
        [2, 1, 0]
    );
}

#[test]
fn files_with_queues_need_their_versions() {
    let mut run = played(&script(), 1000);
    let before = run.digest();
    ask(
        &mut run,
        "add",
        json!({ "command": { "do": "queue", "queue": "printing" } }),
    );
    let mut written = ask(&mut run, "script", json!({}));
    assert_eq!(written["version"], 5);
    written["version"] = 1.into();
    assert_eq!(Run::open(&written).err().unwrap().place, "version");
    ask(&mut run, "remove", json!({ "index": 3 }));
    run.seek(1000);
    assert_eq!(
        (
            ask(&mut run, "script", json!({}))["version"].take(),
            run.digest()
        ),
        (json!(5), before)
    );

    for (id, pointer, value, expected) in [
        (
            "retry",
            "/figures/0",
            json!("sent"),
            "is about queues, so the lesson's `version` must be 3",
        ),
        (
            "acks-1",
            "/figures/0",
            json!("vanished"),
            "figures[0]: is about queues",
        ),
    ] {
        let mut lesson = with_checks(id);
        lesson["version"] = 2.into();
        *lesson.pointer_mut(pointer).unwrap() = value;
        let error = Lesson::read(&lesson.to_string())
            .unwrap()
            .play()
            .unwrap_err()
            .to_string();
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn a_wrong_command_about_queues_says_why_and_changes_nothing() {
    let mut run = played(&with_queues(json!([{ "do": "topic", "topic": "t" }])), 2000);
    for index in 1..8 {
        ask(
            &mut run,
            "add",
            json!({ "command": { "do": "queue", "queue": format!("q{index}") } }),
        );
    }
    let before = (sight(&mut run), ask(&mut run, "script", json!({})));
    for (command, expected) in [
        (
            json!({ "do": "queue", "queue": "ninth" }),
            "a run has at most 8 exchanges, 8 queues",
        ),
        (
            json!({ "do": "queue", "queue": "q1", "deadLetterExchange": "no" }),
            "there is no exchange no",
        ),
        (
            json!({ "do": "queue", "queue": "q1", "ttlMs": 0 }),
            "ttlMs: must be a whole number from 1",
        ),
        (
            json!({ "do": "exchange", "exchange": "x", "type": "round" }),
            "type: unknown word `round`",
        ),
        (
            json!({ "do": "bind", "exchange": "tickets", "queue": "no" }),
            "there is no queue no",
        ),
        (
            json!({ "do": "bind", "exchange": "tickets", "queue": "q1", "pattern": "a b" }),
            "pattern: must have",
        ),
        (
            json!({ "do": "publisher", "client": "p", "exchange": "no" }),
            "there is no exchange no",
        ),
        (
            json!({ "do": "worker", "client": "shop", "queue": "q1" }),
            "the name shop is taken",
        ),
        (
            json!({ "do": "producer", "client": "ann", "topic": "t" }),
            "the name ann is taken",
        ),
        (
            json!({ "do": "worker", "client": "w", "queue": "q1", "failsOn": [0] }),
            "failsOn[0]: must be",
        ),
        (
            json!({ "do": "send", "client": "ann" }),
            "ann is not a running producer",
        ),
        (
            json!({ "do": "send", "client": "shop", "kind": "tombstone" }),
            "this is for Kafka's clients",
        ),
        (
            json!({ "do": "seek", "client": "ann", "offset": 0 }),
            "this is for Kafka's clients",
        ),
        (
            json!({ "do": "startClient", "client": "bob" }),
            "bob is running",
        ),
        (
            json!({ "do": "startQueueServer" }),
            "the queue server is running",
        ),
    ] {
        let error = run
            .call(&json!({ "add": { "command": command } }))
            .unwrap_err()
            .to_string();
        assert!(error.starts_with(expected), "{error}");
        assert_eq!(
            (sight(&mut run), ask(&mut run, "script", json!({}))),
            before
        );
    }
}

#[test]
fn what_the_server_refuses_is_said_in_its_words_and_later_commands_go_on() {
    let mut run = played(
        &with_queues(json!([
            { "at": 10, "do": "queue", "queue": "printing", "ttlMs": 5 },
            { "at": 10, "do": "exchange", "exchange": "amq.mine" },
            { "at": 10, "do": "publisher", "client": "lost", "exchange": "amq.mine" },
        ])),
        9000,
    );
    let story = ask(&mut run, "story", json!({ "last": 400 })).to_string();
    for text in [
        "PRECONDITION_FAILED - inequivalent arg 'x-message-ttl'",
        "ACCESS_REFUSED",
        "NOT_FOUND",
    ] {
        assert!(story.contains(text), "{text}");
    }
    assert_eq!(
        ["refusals", "failures:lost", "finished"].map(|name| count(&mut run, name)),
        [2, 1, 40]
    );
}

#[test]
fn a_single_active_consumer_gets_every_message_and_needs_its_version() {
    let mut script = with_queues(json!([]));
    script["commands"][1]["singleActiveConsumer"] = true.into();
    script["commands"][5]["at"] = 2500.into();
    assert_eq!(
        Run::open(&script).err().unwrap().to_string(),
        "version: must be 4 in a script with commands about a single active consumer"
    );
    script["version"] = 4.into();
    let mut run = played(&script, 9000);
    assert_eq!(
        ["finished:ann", "finished:bob", "overtaken"].map(|name| count(&mut run, name)),
        [40, 0, 0]
    );
    let scene = ask(&mut run, "scene", json!({ "cells": 1 }));
    assert_eq!(
        [0, 1].map(|at| scene["queues"]["consumers"][at]["active"] == true),
        [true, false]
    );
}

#[test]
fn a_message_that_nobody_has_had_is_not_drawn_as_redelivered_after_a_restart() {
    let script = json!({ "version": 2, "commands": [
        { "do": "queue", "queue": "printing" },
        { "at": 1500, "do": "publisher", "client": "shop", "keys": ["printing"], "everyMs": 50, "count": 2 },
        { "at": 2000, "do": "worker", "client": "ann", "queue": "printing", "workMs": 9000 },
        { "at": 2500, "do": "crashClient", "client": "ann" },
        { "at": 3000, "do": "crashQueueServer" },
        { "at": 3100, "do": "startQueueServer" },
    ] });
    let mut run = played(&script, 6000);
    let scene = ask(&mut run, "scene", json!({ "cells": 1 }));
    let ready = &scene["queues"]["queues"][0]["messages"];
    assert_eq!(
        [0, 1].map(|at| ready[at]["redelivered"].as_bool()),
        [Some(true), Some(false)]
    );
    let message = ask(&mut run, "message", json!({ "number": 2 }));
    assert_eq!(message["body"], "#2");
    assert_eq!(message["facts"][0]["step"], "published");
    assert_eq!(
        ask(&mut run, "message", json!({ "number": 3 })),
        Value::Null
    );
}
