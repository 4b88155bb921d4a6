//! Runs with senders and receivers, and lessons with a comparison.

use serde_json::{Value, json};
use tabmq_lab::{Lesson, Run};

use super::queues::{causes_of, count, faults, lesson_at_end};
use super::{ask, figure, played, sight, with_checks};

/// A script with two receivers that share a queue by message groups, a durable subscriber with a
/// selector, a non-durable subscriber, and `more` commands.
fn with_jms(more: Value) -> Value {
    let topic = "/topic/VirtualTopic.t";
    let queue = "/queue/Consumer.a.VirtualTopic.t";
    let mut commands = vec![
        json!({ "at": 1500, "do": "sender", "client": "shop", "destination": topic, "everyMs": 100, "count": 40,
                "keys": ["a", "b", "c"], "grouped": true, "property": "price", "values": [40, 150] }),
        json!({ "do": "receiver", "client": "ann", "destination": queue, "workMs": 150, "prefetch": 3 }),
        json!({ "do": "receiver", "client": "bob", "destination": queue, "workMs": 250 }),
        json!({ "do": "receiver", "client": "eve", "destination": topic, "durable": true, "selector": "price > 100" }),
        json!({ "do": "receiver", "client": "max", "destination": topic }),
    ];
    commands.extend(more.as_array().unwrap().iter().cloned());
    json!({ "version": 3, "seed": 5, "commands": commands })
}

fn scene(run: &mut Run) -> Value {
    ask(run, "scene", json!({ "cells": 20 }))["queues"].take()
}

fn numbers(run: &mut Run, name: &str) -> Value {
    figure(run, name)["numbers"].take()
}

#[test]
fn a_time_with_jms_looks_the_same_however_the_clock_got_there() {
    let script = with_jms(faults(2500));
    let mut jumping = played(&script, 9000);
    for time in [2501, 0, 4003, 2999, 517] {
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
fn with_receipts_a_queue_and_a_durable_subscription_lose_nothing() {
    for at in (2500..2535).step_by(5) {
        let mut run = played(&with_jms(faults(at)), at);
        assert_eq!(ask(&mut run, "settle", json!({})), true);
        let names = [
            "confirmed",
            "finished:Consumer.a.VirtualTopic.t",
            "finished:eve",
            "vanished:eve",
            "ready",
        ];
        assert_eq!(
            names.map(|name| count(&mut run, name)),
            [40, 40, 20, 0, 0],
            "killed at {at}"
        );
        assert!(
            count(&mut run, "vanished:max") > 0,
            "a plain subscription ends with the server"
        );
        assert_eq!(
            ["violations", "failures"].map(|name| count(&mut run, name)),
            [0, 0]
        );
    }
}

#[test]
fn a_plain_subscription_keeps_its_name_and_drops_what_it_has_when_its_receiver_ends() {
    // The new connection may arrive while the old one still has the client id.
    for seed in 0..6 {
        let mut script = with_jms(json!([
            { "at": 2450, "do": "crashClient", "client": "max" },
            { "at": 2450, "do": "startClient", "client": "max" },
        ]));
        script["seed"] = seed.into();
        let mut run = played(&script, 2450);
        assert_eq!(ask(&mut run, "settle", json!({})), true);
        let [queued, finished, discarded, failures] =
            ["queued:max", "finished:max", "discarded:max", "failures"]
                .map(|name| count(&mut run, name));
        assert!(
            discarded > 0 && finished > 20,
            "seed {seed}: {discarded}, {finished}"
        );
        assert_eq!((finished + discarded, failures), (queued, 0), "seed {seed}");
    }
}

#[test]
fn a_group_goes_to_another_receiver_when_its_owner_stops() {
    let mut run = played(
        &with_jms(json!([{ "at": 3000, "do": "stopClient", "client": "bob" }])),
        2900,
    );
    let owned =
        |run: &mut Run| [0, 1].map(|at| scene(run)["consumers"][at]["groups"].as_u64().unwrap());
    assert!(matches!(owned(&mut run), [1, 2] | [2, 1]));
    assert_eq!(ask(&mut run, "settle", json!({})), true);
    assert_eq!(owned(&mut run), [3, 0]);
    assert_eq!(
        scene(&mut run)["consumers"][0]["groupNames"],
        json!(["a", "b", "c"])
    );
    assert_eq!(count(&mut run, "keyOvertaken"), 0);
}

#[test]
fn a_nack_sends_only_a_persistent_message_to_the_dead_letter_queue() {
    for persistent in [true, false] {
        let script = json!({ "version": 3, "commands": [
            { "do": "sender", "client": "shop", "destination": "/queue/q", "everyMs": 10, "count": 3, "persistent": persistent },
            { "do": "receiver", "client": "ann", "destination": "/queue/q", "workMs": 10, "failsOn": [2] },
            { "do": "receiver", "client": "bob", "destination": "/queue/ActiveMQ.DLQ", "autoAck": true, "failsOn": [4] },
            { "at": 2000, "do": "send", "client": "shop", "kind": "poison" },
        ]});
        let mut run = played(&script, 3000);
        let dead = if persistent {
            "queued:ActiveMQ.DLQ"
        } else {
            "discarded:q"
        };
        assert_eq!(numbers(&mut run, dead), json!([[2, 2], [4, 4]]));
        assert_eq!(count(&mut run, "finished:bob"), i64::from(persistent));
    }
}

#[test]
fn clients_of_amqp_and_of_stomp_share_a_queue() {
    let script = json!({ "version": 3, "commands": [
        { "do": "queue", "queue": "q" },
        { "do": "worker", "client": "ann", "queue": "q" },
        { "do": "receiver", "client": "bob", "destination": "/queue/q" },
        { "at": 1500, "do": "sender", "client": "shop", "destination": "/queue/q", "keys": ["k"], "count": 2 },
        { "at": 3000, "do": "publisher", "client": "kiosk", "keys": ["q"], "count": 2 },
    ]});
    let mut run = played(&script, 5000);
    assert_eq!(
        ["finished:ann", "finished:bob"].map(|name| count(&mut run, name)),
        [2, 2]
    );
    assert_eq!(scene(&mut run)["jms"], false);
}

#[test]
fn the_scene_has_a_durable_subscription_while_its_receiver_is_away() {
    let mut run = lesson_at_end("durable-subscriber", 1);
    run.seek(7000);
    let away = scene(&mut run);
    let queue = &away["queues"][0];
    let mailer = &away["consumers"][0];
    assert_eq!(
        [&queue["name"], &mailer["queue"]],
        ["subscription://mailer"; 2]
    );
    assert_eq!(
        [
            &queue["messages"][0]["text"],
            &mailer["state"],
            &mailer["topic"]
        ],
        ["#3", "stopped", "tickets"]
    );
    assert_eq!(
        causes_of(&mut lesson_at_end("durable-subscriber", 0), "delivered"),
        "routed published send"
    );
}

#[test]
fn the_comparison_finds_the_same_with_each_seed() {
    let mut json = with_checks("which-one");
    for seed in 0..4 {
        json["seed"] = seed.into();
        let outcomes = Lesson::read(&json.to_string()).unwrap().play().unwrap();
        let found = Vec::from_iter(outcomes.iter().map(|outcome| outcome.findings.concat()));
        assert_eq!(
            found,
            [[0, 0, 0, 0], [2, 1, 1, 1], [1, 1, 1, 1]],
            "seed {seed}"
        );
        assert_eq!(outcomes[0].figures["processedAgain"].numbers, [[3, 3]]);
        assert_eq!(outcomes[1].figures["finishedAgain"].numbers, [[2, 2]]);
        assert_eq!(outcomes[2].figures["finishedAgain"].numbers, [[3, 3]]);
        for outcome in &outcomes[1..] {
            assert_eq!(
                outcome.figures["finished:mailer"].numbers,
                [[1, 1], [3, 4]],
                "Ann's tickets"
            );
        }
        let versions = Vec::from_iter(outcomes.iter().map(|outcome| &outcome.script["version"]));
        assert_eq!(versions, [5, 5, 5]);
    }
}

#[test]
fn a_file_with_jms_needs_its_version_and_a_wrong_comparison_says_where() {
    let mut script = with_jms(json!([]));
    script["version"] = 2.into();
    assert_eq!(
        Run::open(&script).err().unwrap().to_string(),
        "version: must be 3 in a script with commands about JMS"
    );
    let finding = "/comparison/0/findings/0";
    for (id, pointer, value, expected) in [
        (
            "selectors",
            "/version",
            json!(3),
            "steps[0].commands[0].do: is about JMS, so the lesson's `version` must be 4",
        ),
        (
            "retry",
            "/figures/0",
            json!("keyOvertaken"),
            "figures[0]: is about JMS",
        ),
        (
            "which-one",
            "/version",
            json!(3),
            "version: must be 4 in a lesson with a `comparison`",
        ),
        (
            "which-one",
            "/version",
            json!(4),
            "version: must be 5 in a lesson with `advice` or `settings`",
        ),
        (
            "which-one",
            "/comparison/1/settings",
            json!([]),
            "comparison[1].settings: needs one text for each run",
        ),
        (
            "which-one",
            "/comparison/1/findings",
            json!([]),
            "comparison[1].findings: must be 1 to 6 objects",
        ),
        (
            "which-one",
            &format!("{finding}/check"),
            json!("lost > 0"),
            "comparison[0].findings: exactly one check",
        ),
        (
            "which-one",
            &format!("{finding}/check"),
            json!("ready:no > 0"),
            "comparison[0].findings[0].check: no run",
        ),
        (
            "which-one",
            &format!("{finding}/text/en"),
            json!("{gone}"),
            "comparison[0].findings[0].text: there is no",
        ),
    ] {
        let mut wrong = with_checks(id);
        *wrong.pointer_mut(pointer).unwrap() = value;
        let error = Lesson::read(&wrong.to_string())
            .and_then(|lesson| lesson.confirm(&lesson.play()?))
            .unwrap_err();
        assert!(error.to_string().starts_with(expected), "{error}");
    }
}

#[test]
fn a_wrong_sender_or_receiver_says_why_and_changes_nothing() {
    let mut run = played(&with_jms(json!([])), 2000);
    for index in 0..6 {
        let client = format!("c{index}");
        let destination = format!("/queue/q{index}");
        ask(
            &mut run,
            "add",
            json!({ "command": { "do": "receiver", "client": client, "destination": destination } }),
        );
    }
    let before = (sight(&mut run), ask(&mut run, "script", json!({})));
    for (kind, fields, expected) in [
        (
            "sender",
            json!({ "destination": "/topic/q0" }),
            "a run has at most 8 destinations",
        ),
        (
            "sender",
            json!({ "destination": "q0" }),
            "destination: must be /queue/NAME or /topic/NAME",
        ),
        (
            "sender",
            json!({ "destination": "/queue/a,b" }),
            "destination: its name must begin with a letter",
        ),
        (
            "sender",
            json!({ "client": "ann" }),
            "the name ann is taken",
        ),
        (
            "sender",
            json!({ "values": [1] }),
            "values: need a `property`",
        ),
        (
            "sender",
            json!({ "property": "price" }),
            "property: needs `values`",
        ),
        (
            "sender",
            json!({ "property": "price", "values": [1.5] }),
            "values[0]: must be a whole number or a name",
        ),
        (
            "sender",
            json!({ "property": "a-b", "values": [1] }),
            "property: must have no dot or hyphen",
        ),
        (
            "sender",
            json!({ "property": "expires", "values": [1] }),
            "property: expires has a meaning of its own",
        ),
        (
            "receiver",
            json!({ "durable": true }),
            "durable: is only for a topic",
        ),
        (
            "receiver",
            json!({ "prefetch": 0 }),
            "prefetch: must be a whole number from 1",
        ),
        (
            "receiver",
            json!({ "selector": "price == 1" }),
            "selector: is not a selector: ",
        ),
        (
            "receiver",
            json!({ "selector": " " }),
            "selector: must be a condition",
        ),
        (
            "receiver",
            json!({ "selector": "a".repeat(201) }),
            "selector: must have at most 200",
        ),
    ] {
        let mut command = json!({ "do": kind, "client": "new", "destination": "/queue/q0" });
        command
            .as_object_mut()
            .unwrap()
            .extend(fields.as_object().unwrap().clone());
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
