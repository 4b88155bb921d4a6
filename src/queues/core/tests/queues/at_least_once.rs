//! `at-least-once` dead-lettering.

use std::collections::BTreeSet;

use tabmq_base::rng::Rng;
use tabmq_queues::*;

use crate::harness::*;
use crate::settings::{policy, settings};
use crate::streams::{answer, requests};

const SAFE: &str = "x-dead-letter-strategy=at-least-once x-overflow=reject-publish";
const ONE: &str = "x-max-length=1 x-overflow=reject-publish";

fn declare_work(h: &mut Harness, exchange: &str, more: &str) {
    h.declare(
        "work",
        &settings(&format!(
            "x-queue-type=quorum x-dead-letter-exchange={exchange} {more}"
        )),
    );
}

fn bound(h: &mut Harness, exchange: &str, queue: &str, arguments: &str) {
    h.declare(queue, &settings(arguments));
    h.bind(A, exchange, to_queue(queue, "")).unwrap();
}

fn held(h: &mut Harness) -> u64 {
    h.flush();
    h.held_dead_letters("/", "work").0
}

#[test]
fn each_death_waits_for_each_obstacle_by_argument_or_policy_also_through_a_restart() {
    for (reason, argument) in [
        ("rejected", ""),
        ("expired", "x-message-ttl=5"),
        ("delivery_limit", "x-delivery-limit=0"),
    ] {
        for obstacle in ["no exchange", "no binding", "full", "full of bytes"] {
            for variant in 0..8 {
                let [by_policy, restarts, is_paged] = [1, 2, 4].map(|bit| variant & bit != 0);
                let case = format!("{reason}, {obstacle}, {variant}");
                let mut h = Harness::with_cache(if is_paged { 0 } else { 1 << 20 });
                declare_work(
                    &mut h,
                    "x",
                    &format!("{argument} {}", if by_policy { "" } else { SAFE }),
                );
                if by_policy {
                    h.put_policy("/", "p", policy(0, &SAFE.replace("x-", "")))
                        .unwrap();
                }
                let limit = if obstacle == "full of bytes" {
                    "x-max-length-bytes=3 x-overflow=reject-publish-dlx"
                } else {
                    ONE
                };
                if obstacle != "no exchange" {
                    h.declare_x("x", "fanout", &[]);
                }
                let is_full = obstacle.starts_with("full");
                if is_full {
                    bound(&mut h, "x", "dead", limit);
                }
                let bodies = Vec::from_iter((10..50).map(|number| number.to_string()));
                for body in &bodies {
                    h.send("work", body);
                    match reason {
                        "rejected" => h.reject("work"),
                        "expired" => h.wait(5),
                        _ => {
                            let delivery = h.take("work");
                            h.end(A, &[delivery], Outcome::Requeue);
                        }
                    }
                }
                h.flush();
                if restarts {
                    h.trim();
                    h.restart();
                }
                assert_eq!(
                    (held(&mut h), h.counts("work")),
                    (40 - u64::from(is_full), (0, 0)),
                    "{case}"
                );
                assert_eq!(
                    h.warnings().concat().contains("holds dead letters"),
                    !is_full,
                    "{case}"
                );
                if !is_full {
                    h.declare_x("x", "fanout", &[]);
                    bound(&mut h, "x", "dead", limit);
                }
                h.subscribe(B, "dead", no_ack());
                let letters = h.deliveries();
                assert_eq!(
                    Vec::from_iter(letters.iter().map(|it| body(it).replace('*', ""))),
                    bodies,
                    "{case}"
                );
                assert!(
                    letters
                        .iter()
                        .all(|it| deaths(it) == [format!("work {reason} 1")]),
                    "{case}"
                );
                h.restart();
                assert_eq!(
                    (held(&mut h), h.counts("work"), h.counts("dead")),
                    (0, (0, 0), (0, 0)),
                    "{case}"
                );
            }
        }
    }
}

#[test]
fn a_free_target_gets_one_copy_while_a_full_one_is_awaited() {
    let remedies: [fn(&mut Harness); 4] = [
        |h| drop(h.purge(A, "full")),
        |h| drop(h.delete_queue(A, "full", false, false)),
        |h| drop(h.unbind(A, "amq.fanout", to_queue("full", ""))),
        |h| h.wait(100),
    ];
    for remedy in remedies {
        let mut h = Harness::new();
        declare_work(&mut h, "amq.fanout", &format!("{SAFE} x-message-ttl=0"));
        bound(&mut h, "amq.fanout", "free", "");
        bound(
            &mut h,
            "amq.fanout",
            "full",
            &format!("{ONE} x-message-ttl=100"),
        );
        h.send("work", "a b");
        assert_eq!((held(&mut h), h.bodies("free")), (1, "a b".into()));
        remedy(&mut h);
        assert_eq!((held(&mut h), h.bodies("free")), (0, "a b".into()));
    }
}

#[test]
fn held_letters_fill_their_queue_outlast_a_purge_and_go_with_the_queue() {
    let mut h = Harness::new();
    // The only route is a cycle.
    declare_work(
        &mut h,
        "",
        &format!("{SAFE} x-max-length=2 x-message-ttl=0"),
    );
    h.send("work", "a b");
    assert_eq!(h.purge(A, "work"), Ok(0));
    h.publish(A, message("", "work", "c"), Some(1)).unwrap();
    assert_eq!(
        (h.seen(), held(&mut h), h.deadline()),
        ("nack1".into(), 2, None)
    );
    h.delete_queue(A, "work", false, false).unwrap();
    h.flush();
    h.log.compact();
    assert_eq!(h.log.records.len(), Harness::new().log.records.len());
}

#[test]
fn a_rejected_letter_returns_to_its_own_full_queue() {
    let mut h = Harness::new();
    declare_work(&mut h, "", &format!("{SAFE} x-max-length=1"));
    h.send("work", "a");
    h.reject("work");
    assert_eq!((held(&mut h), h.bodies("work")), (0, "a".into()));
}

#[test]
fn a_letter_that_a_topic_refuses_is_appended_again() {
    let mut h = Harness::new();
    declare_work(&mut h, "", &format!("{SAFE} x-dead-letter-routing-key=t"));
    h.send("work", "a");
    h.reject("work");
    h.set_topics(vec![("t".into(), 0)]);
    answer(&mut h, "append t", Err("too large".into()));
    assert_eq!(
        (held(&mut h), h.drops().len(), requests(&mut h).0),
        (1, 0, String::new())
    );
    h.wait(5000);
    assert_eq!(held(&mut h), 1);
    answer(&mut h, "append t", Ok(false));
    assert_eq!(held(&mut h), 0);
}

#[test]
fn ending_the_strategy_warns_and_tries_once_more() {
    let mut h = Harness::new();
    declare_work(&mut h, "", "");
    h.declare("dead", &[]);
    h.put_policy(
        "/",
        "p",
        policy(
            0,
            &format!("{} dead-letter-routing-key=none", SAFE.replace("x-", "")),
        ),
    )
    .unwrap();
    h.send("work", "a");
    h.reject("work");
    h.put_policy("/", "p", policy(0, "dead-letter-routing-key=dead"))
        .unwrap();
    assert_eq!((held(&mut h), h.bodies("dead")), (0, "a".into()));
    assert!(
        h.warnings()
            .concat()
            .contains("no longer has at-least-once")
    );
}

#[test]
fn a_held_letter_does_not_keep_the_journal_from_being_trimmed() {
    let mut h = Harness::with_cache(0);
    declare_work(&mut h, "amq.fanout", SAFE);
    h.send("work", "a");
    h.reject("work");
    h.declare("busy", &[]);
    h.subscribe(B, "busy", no_ack());
    for _ in 0..200 {
        h.send("busy", &"x".repeat(10_000));
        h.flush();
        h.trim();
    }
    assert!(h.log.bytes() < 500_000, "{}", h.log.bytes());
    h.restart();
    bound(&mut h, "amq.fanout", "dead", "");
    assert_eq!(deaths(&h.peek("dead")[0]), ["work rejected 1"]);
}

#[test]
fn no_committed_message_is_lost_whatever_happens_in_between() {
    for seed in 0..60 {
        let mut rng = Rng::new(seed);
        let mut h = Harness::with_cache(seed as usize % 2 * 2000);
        declare_work(&mut h, "amq.fanout", &format!("{SAFE} x-message-ttl=20"));
        let targets = ["one", "two"];
        targets
            .iter()
            .for_each(|queue| bound(&mut h, "amq.fanout", queue, ONE));
        h.flush();
        let mut sent = BTreeSet::new();
        let mut received = BTreeSet::new();
        for step in 0..200 {
            let target = targets[rng.below(2) as usize];
            match rng.below(10) {
                0..3 => {
                    h.send("work", &step.to_string());
                    while h.commit() {}
                    sent.insert(step.to_string());
                }
                3 if h.counts("work").0 > 0 => h.reject("work"),
                4 if h.counts(target).0 > 0 => {
                    let letter = h.take(target);
                    received.insert(body(&letter).replace('*', ""));
                    h.end(A, &[letter], Outcome::Ack);
                }
                5 => h.bind(A, "amq.fanout", to_queue(target, "")).unwrap(),
                6 => h.unbind(A, "amq.fanout", to_queue(target, "")).unwrap(),
                7 if rng.below(3) == 0 => {
                    h.trim();
                    h.restart();
                    h.wait(0);
                }
                8 => _ = h.fetch(),
                _ => h.wait(10),
            }
        }
        for queue in targets {
            bound(&mut h, "amq.fanout", queue, ONE);
            h.subscribe(B, queue, no_ack());
        }
        h.wait(20);
        received.extend(h.deliveries().iter().map(|it| body(it).replace('*', "")));
        assert_eq!((received, held(&mut h)), (sent, 0), "seed {seed}");
    }
}
