//! Tests the Lab through the calls that the page makes, and plays every lesson.

#![cfg(not(target_arch = "wasm32"))]

use std::path::Path;

use serde_json::{Value, json};
use tabmq_lab::{Lesson, Run};

mod jms;
mod queues;

const LESSONS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../www/lessons");

/// Records that only broker 1 has are acknowledged, and then broker 1 crashes.
fn script() -> Value {
    json!({ "version": 1, "seed": 3, "commands": [
        { "do": "topic", "topic": "orders" },
        { "at": 100, "do": "producer", "client": "shop", "topic": "orders", "everyMs": 200, "count": 30, "acks": 1 },
        { "at": 100, "do": "consumer", "client": "ann", "topic": "orders", "group": "billing" },
        { "at": 2000, "do": "holdReplication", "broker": 1 },
        { "at": 2600, "do": "crash", "broker": 1 },
        { "at": 2600, "do": "heal" },
        { "at": 5000, "do": "start", "broker": 1 },
    ]})
}

fn played(script: &Value, until: i32) -> Run {
    let mut run = Run::open(script).unwrap();
    run.seek(until);
    run
}

fn ask(run: &mut Run, name: &str, arguments: Value) -> Value {
    run.call(&json!({ name: arguments })).unwrap()
}

fn figure(run: &mut Run, name: &str) -> Value {
    ask(run, "figure", json!({ "name": name }))
}

/// Everything that the page shows of a run.
fn sight(run: &mut Run) -> [Value; 4] {
    let traffic = ask(
        run,
        "traffic",
        json!({ "about": ["records", "groups", "cluster", "routine"], "last": 50 }),
    );
    [
        run.digest().into(),
        ask(run, "scene", json!({ "cells": 20 })),
        ask(run, "ledger", json!({})),
        traffic,
    ]
}

/// A fact in one word.
fn word(fact: &Value) -> &str {
    [
        &fact["event"]["type"],
        &fact["command"]["do"],
        &fact["api"],
        &fact["kind"],
    ]
    .into_iter()
    .find_map(Value::as_str)
    .unwrap()
}

fn causes(run: &mut Run, fact: &Value) -> String {
    let explained = ask(run, "explain", json!({ "fact": fact }));
    explained["causes"]
        .as_array()
        .unwrap()
        .iter()
        .map(|cause| word(&cause["fact"]))
        .collect::<Vec<_>>()
        .join(" ")
}

#[test]
fn a_time_looks_the_same_however_the_clock_got_there() {
    let mut script = script();
    script["commands"].as_array_mut().unwrap().extend([
        json!({ "do": "topic", "topic": "bills" }),
        json!({ "at": 200, "do": "consumer", "client": "bob", "topic": "orders", "group": "copy", "protocol": "consumer", "output": "bills", "transactional": true }),
        json!({ "at": 200, "do": "consumer", "client": "eve", "topic": "orders", "group": "tasks", "protocol": "share" }),
    ]);
    let mut jumping = played(&script, 25_000);
    for time in [2601, 0, 7003, 3999, 4000, 24_000, 517] {
        jumping.seek(time);
        assert_eq!(
            sight(&mut jumping),
            sight(&mut played(&script, time)),
            "at {time}"
        );
    }
    script["seed"] = 4.into();
    assert_ne!(played(&script, 517).digest(), jumping.digest());
}

#[test]
fn a_run_that_was_edited_anywhere_in_time_replays_from_its_script() {
    let mut run = played(&script(), 9000);
    for (time, command) in [
        (4000, json!({ "do": "crashClient", "client": "ann" })),
        (999, json!({ "do": "addBroker" })),
    ] {
        run.seek(time);
        ask(&mut run, "add", json!({ "command": command }));
        run.seek(8000);
    }
    ask(&mut run, "remove", json!({ "index": 4 }));
    let mut replayed = played(&ask(&mut run, "script", json!({})), 8000);
    assert_eq!(sight(&mut run), sight(&mut replayed));
}

#[test]
fn a_fork_without_the_fault_loses_nothing_and_the_original_still_does() {
    let mut run = played(&script(), 9000);
    let mut fork = run.clone();
    ask(&mut fork, "remove", json!({ "index": 3 }));
    assert_eq!(figure(&mut fork, "lost")["value"], 0);
    assert_eq!(
        figure(&mut run, "lost"),
        json!({ "value": 3, "offsets": "orders-0: 10–12", "numbers": [[11, 13]] })
    );
}

#[test]
fn a_loss_and_a_smaller_isr_go_back_to_their_faults() {
    let mut run = played(&script(), 9000);
    let marks = ask(&mut run, "marks", json!({}));
    let lost = marks
        .as_array()
        .unwrap()
        .iter()
        .find(|mark| mark["kind"] == "lost")
        .unwrap();
    assert_eq!(
        causes(&mut run, &lost["id"]),
        "partitionChanged brokerFenced BrokerHeartbeat process crash"
    );

    ask(
        &mut run,
        "add",
        json!({ "command": { "do": "holdReplication", "broker": 1 } }),
    );
    ask(
        &mut run,
        "add",
        json!({ "command": { "do": "send", "client": "shop" } }),
    );
    let shrunk = ask(&mut run, "step", json!({ "kind": "partitionChanged" }));
    assert_eq!(
        causes(&mut run, &shrunk),
        "AlterPartition Fetch holdReplication"
    );

    ask(
        &mut run,
        "add",
        json!({ "command": { "do": "freeze", "broker": 3 } }),
    );
    let elected = ask(&mut run, "step", json!({ "kind": "controllerActive" }));
    assert_eq!(
        causes(&mut run, &elected),
        "quorumRole Vote quorumRole Fetch process freeze"
    );
}

#[test]
fn a_trace_follows_a_record_from_its_send_to_the_groups_commit() {
    let trace = ask(
        &mut played(&script(), 2000),
        "trace",
        json!({ "record": 8 }),
    );
    let words: Vec<&str> = trace["facts"]
        .as_array()
        .unwrap()
        .iter()
        .map(word)
        .collect();
    let mut rest = words.iter();
    for step in [
        "sent",
        "Produce",
        "appended",
        "stored",
        "stored",
        "stored",
        "committed",
        "Fetch",
        "delivered",
        "processed",
        "offsetsCommitted",
    ] {
        assert!(rest.any(|word| *word == step), "{step} in {words:?}");
    }
}

#[test]
fn the_clock_stops_where_a_check_first_holds_and_where_nothing_is_due() {
    let mut run = played(&script(), 0);
    assert_eq!(ask(&mut run, "until", json!({ "check": "lost > 0" })), true);
    run.seek(run.now() - 1);
    assert_eq!(figure(&mut run, "lost")["value"], 0);
    let before = run.now();
    assert_eq!(
        ask(&mut run, "until", json!({ "check": "sent > 30" })),
        false
    );
    assert_eq!(run.now(), before);
    assert_eq!(ask(&mut run, "settle", json!({})), true);
    assert_eq!(
        [
            &figure(&mut run, "acked")["value"],
            &figure(&mut run, "lag")["value"]
        ],
        [30, 0]
    );
}

#[test]
fn a_changed_config_causes_no_election() {
    let mut run = played(&script(), 500);
    let epoch = figure(&mut run, "quorumEpoch");
    let config = json!({ "share.auto.offset.reset": "earliest" });
    ask(
        &mut run,
        "add",
        json!({ "command": { "do": "configureGroup", "group": "tasks", "config": config } }),
    );
    run.seek(1900);
    assert_eq!(figure(&mut run, "quorumEpoch"), epoch);
}

#[test]
fn the_only_member_of_a_group_commits_nothing_after_its_eviction() {
    let mut script = script();
    script["commands"][2]["maxPollMs"] = 200.into();
    script["commands"][2]["workMs"] = 400.into();
    let mut run = played(&script, 9000);
    assert_ne!(figure(&mut run, "failures:ann")["value"], 0);
    assert_eq!(figure(&mut run, "lag"), figure(&mut run, "inLog"));
}

/// Regression cases: `found.json` has runs for which the Lab gave a wrong figure or cause.
#[test]
fn figures_and_causes_are_true_in_the_runs_that_once_showed_otherwise() {
    for case in serde_json::from_str::<Vec<Value>>(include_str!("found.json")).unwrap() {
        let mut run = Run::open(&case["script"]).unwrap();
        assert_eq!(run.now(), case["script"]["until"], "{}", case["name"]);
        for (name, value) in case["figures"].as_object().into_iter().flatten() {
            assert_eq!(figure(&mut run, name)["value"], *value, "{}", case["name"]);
        }
        if let Some(cause) = case["cause"].as_str() {
            let fact = ask(
                &mut run,
                "step",
                json!({ "kind": case["last"], "back": true }),
            );
            let chain = causes(&mut run, &fact);
            assert!(chain.ends_with(cause), "{}: {chain}", case["name"]);
        }
    }
}

#[test]
fn a_producer_with_the_name_of_a_topic_has_only_its_own_records() {
    let mut run = played(&script(), 1000);
    let command = json!({ "do": "producer", "client": "orders", "topic": "orders", "count": 1 });
    ask(&mut run, "add", json!({ "command": command }));
    assert_eq!(
        ask(&mut run, "ledger", json!({}))["producers"][1]["figures"][0][1]["value"],
        1
    );
}

#[test]
fn a_reassignment_that_elects_an_empty_replica_is_called_unclean() {
    let script = json!({ "version": 1, "commands": [
        { "do": "topic", "topic": "t", "replicas": 1, "config": { "unclean.leader.election.enable": true } },
        { "at": 500, "do": "crash", "broker": 1 },
        { "at": 2000, "do": "reassign", "topic": "t", "partition": 0, "on": [2] },
    ]});
    let story = ask(&mut played(&script, 2500), "story", json!({ "last": 9 }));
    assert!(
        story
            .as_array()
            .unwrap()
            .iter()
            .any(|fact| fact["event"]["unclean"] == true)
    );
}

#[test]
fn a_wrong_command_says_where_and_changes_nothing() {
    let mut run = played(&script(), 3000);
    let before = (sight(&mut run), ask(&mut run, "script", json!({})));
    for (command, expected) in [
        (json!({ "do": "crash", "broker": 1 }), "broker 1 is crashed"),
        (
            json!({ "do": "crash", "broker": 7 }),
            "there is no broker 7",
        ),
        (
            json!({ "do": "crash", "broker": "one" }),
            "broker: must be a whole number from 1 to 9",
        ),
        (json!({ "do": "crash" }), "missing field `broker`"),
        (json!({ "do": "burn" }), "do: unknown word `burn`"),
        (
            json!({ "do": "heal", "at": -1 }),
            "at: must be a whole number",
        ),
        (
            json!({ "do": "producer", "client": "shop", "topic": "orders" }),
            "the name shop is taken",
        ),
        (
            json!({ "do": "producer", "client": "p", "topic": "orders", "acks": 2 }),
            "acks: must be 0, 1 or",
        ),
        (
            json!({ "do": "producer", "client": "p", "topic": "nowhere" }),
            "there is no topic nowhere",
        ),
        (
            json!({ "do": "send", "client": "ann" }),
            "ann is not a running producer",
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

/// A lesson of the course, with what its texts claim as its goals. `lesson-checks.json` has
/// `[run, step, check]` for each.
fn with_checks(id: &str) -> Value {
    let checks: Value = serde_json::from_str(include_str!("lesson-checks.json")).unwrap();
    let text = std::fs::read_to_string(format!("{LESSONS}/{id}.json")).unwrap();
    let mut lesson: Value = serde_json::from_str(&text).unwrap();
    let goal = |row: &Value| json!({ "text": { "en": row[2] }, "run": row[0], "step": row[1], "check": row[2] });
    lesson["goals"] = checks[id].as_array().expect(id).iter().map(goal).collect();
    lesson
}

#[test]
fn a_released_lesson_plays_and_writes_scripts_of_the_newest_version() {
    let lesson = Lesson::read(include_str!(
        "../../tests/releases/d79f899/files/lesson.json"
    ))
    .unwrap();
    let outcomes = lesson.play().unwrap();
    lesson.confirm(&outcomes).unwrap();
    let mut script = outcomes[0].script.clone();
    assert_eq!(script["version"], 5);
    script["version"] = 6.into();
    assert_eq!(Run::open(&script).err().unwrap().place, "version");
}

/// The number of each cell, with its mark.
fn marked(cells: &Value) -> String {
    let name = |cell: &Value| {
        let label = cell["label"]
            .as_str()
            .map_or_else(|| format!("#{}", cell["number"]), str::to_owned);
        cell["mark"]
            .as_str()
            .map_or(label.clone(), |mark| format!("{label}:{mark}"))
    };
    cells
        .as_array()
        .unwrap()
        .iter()
        .map(name)
        .collect::<Vec<_>>()
        .join(" ")
}

#[test]
fn the_scene_keeps_what_was_lost_and_marks_what_a_group_skipped_or_repeated() {
    let lost = "/partitions/0/lost";
    let cells = "/partitions/0/replicas/0/cells";
    let received = "/clients/2/received";
    for (id, run, time, part, expected) in [
        ("acks-0", 0, 7600, lost, "#6 #7 #8 #9"),
        ("acks-1", 0, 4000, lost, ""),
        ("acks-1", 0, 9500, lost, "#5 #6 #7"),
        ("acks-1", 0, 9500, cells, "#1 #2 #3 #4 #8 #9 #10"),
        ("acks-1", 1, 9500, lost, ""),
        (
            "retention",
            1,
            11_200,
            lost,
            "#4:skipped #5:skipped #6:skipped",
        ),
        (
            "commit-order",
            0,
            10_100,
            cells,
            "#1:twice #2:twice #3:twice #4 #5 #6 #7",
        ),
        (
            "commit-order",
            0,
            10_100,
            received,
            "#7 #6 #5 #4 #3:twice #2:twice #1:twice",
        ),
        // Committed, but the consumer is still at work on them.
        ("commit-order", 1, 4000, cells, "#1 #2 #3 #4 #5 #6 #7"),
        (
            "commit-order",
            1,
            10_100,
            cells,
            "#1 #2 #3 #4:skipped #5:skipped #6 #7",
        ),
    ] {
        let outcomes = Lesson::read(&with_checks(id).to_string())
            .unwrap()
            .play()
            .unwrap();
        let scene = ask(
            &mut played(&outcomes[run].script, time),
            "scene",
            json!({ "cells": 20 }),
        );
        assert_eq!(
            marked(scene.pointer(part).unwrap()),
            expected,
            "{id}, run {run}, at {time}: {part}"
        );
    }
}

#[test]
fn a_wrong_lesson_says_where_and_what() {
    let lesson = with_checks("acks-1");
    for (pointer, value, expected) in [
        (
            "/version",
            json!(7),
            "version: a later tabmq made this file",
        ),
        (
            "/version",
            json!(1),
            "version: must be 2 in a lesson with `layers`",
        ),
        (
            "/layers/0",
            json!("colours"),
            "layers[0]: unknown variant `colours`",
        ),
        (
            "/steps/2/layers",
            json!("offsets"),
            "steps[2].layers: invalid type",
        ),
        (
            "/runs/0/verdict/en",
            json!("{#gone}"),
            "runs[0].verdict: there is no figure `gone`",
        ),
        ("/title", json!({ "en": " " }), "title: needs a text"),
        (
            "/steps/1/ms",
            json!("long"),
            "steps[1].ms: must be a whole number",
        ),
        (
            "/steps/1/commands/0/broker",
            json!(8),
            "steps[1].commands[0]: there is no broker 8",
        ),
        (
            "/steps/0/commands/1/acks/byRun",
            json!([1]),
            "steps[0].commands[1].acks.byRun: needs one value",
        ),
        (
            "/answers/0/check",
            json!("gone > 0"),
            "answers[0].check: there is no figure `gone`",
        ),
        (
            "/answers/0/check",
            json!("lost:shopp == 0"),
            "answers[0].check: no run has a `shopp`",
        ),
        (
            "/runs/0/answer",
            json!(0),
            "runs[0].answer: the cluster gives another answer",
        ),
        ("/goals/0/step", json!(9), "goals[0].step: must be 0 to 3"),
        ("/goals/0/step", json!(0), "goals[0].check: does not hold"),
    ] {
        let mut wrong = lesson.clone();
        *wrong.pointer_mut(pointer).unwrap() = value;
        let error = Lesson::read(&wrong.to_string())
            .and_then(|lesson| lesson.confirm(&lesson.play()?))
            .unwrap_err();
        assert!(error.to_string().starts_with(expected), "{error}");
    }
}

/// Each lesson is played with several seeds, because any change to the brokers has the same effect
/// as another seed.
#[test]
fn every_lesson_comes_out_as_written_and_each_of_its_checks_can_fail() {
    let seeds = std::env::var("LESSON_SEEDS").map_or(2, |seeds| seeds.parse().unwrap());
    let mut faults = Vec::new();
    for entry in Path::new(LESSONS).read_dir().unwrap() {
        let path = entry.unwrap().path();
        let id = path.file_stem().unwrap().to_str().unwrap();
        let mut json = with_checks(id);
        if !["replay", "unclean-election"].contains(&id) {
            for answer in json["answers"].as_array_mut().unwrap() {
                answer["check"] =
                    format!("{} and violations == 0", answer["check"].as_str().unwrap()).into();
            }
        }
        for seed in 0..seeds {
            json["seed"] = seed.into();
            faults.extend(
                check_lesson(&json)
                    .err()
                    .map(|fault| format!("{id}, seed {seed}: {fault}")),
            );
        }
    }
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}

/// Plays a lesson. Fails if it does not come out as written, if all runs give the same answer, or
/// if a goal is always met.
fn check_lesson(json: &Value) -> Result<(), Box<dyn std::error::Error>> {
    let lesson = Lesson::read(&json.to_string())?;
    let outcomes = lesson.play()?;
    lesson.confirm(&outcomes)?;
    if outcomes
        .iter()
        .all(|outcome| outcome.answers == outcomes[0].answers)
    {
        return Err("the knob does not change the answer".into());
    }
    let is_always_met = |goal: &usize| {
        outcomes
            .iter()
            .flat_map(|outcome| &outcome.goals)
            .all(|met| met.contains(goal))
    };
    let goal = (0..json["goals"].as_array().unwrap().len()).find(is_always_met);
    goal.map_or(Ok(()), |goal| {
        Err(format!("goal {goal} is met at every step of every run").into())
    })
}
