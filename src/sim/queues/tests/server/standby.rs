//! Servers that share a journal: standbys, and starts that fail.

use bytes::Bytes;
use tabmq_base::rng::Rng;
use tabmq_base::time::Duration;
use tabmq_client::ProducerRecord;
use tabmq_files::journal::Marker;
use tabmq_queue_server::{JOURNAL_TOPIC, Sharing, State};
use tabmq_queue_sim::methods::*;
use tabmq_queue_sim::{Harness, Method, ServerId};

use crate::support::*;

const SESSION: Duration = Duration::from_secs(6);

fn cluster(seed: u64, brokers: i32, configs: &[(&str, &str)]) -> Harness {
    let replicas = brokers.to_string();
    let defaults = [
        ("offsets.topic.num.partitions", "1"),
        ("offsets.topic.replication.factor", &replicas),
    ];
    Harness::without_server(seed, brokers, &[&defaults, configs].concat())
}

/// Starts a server, and waits until it runs, waits or has ended.
fn start(h: &mut Harness, sharing: Sharing) -> ServerId {
    let id = h.host.start_sharing(&mut h.world, sharing);
    h.run_until("the server has started", |h| {
        h.state_of(id) != State::Loading || !reason(h, id).is_empty()
    });
    id
}

fn primary(h: &mut Harness) -> ServerId {
    start(h, Sharing::new(false, SESSION))
}

fn standby(h: &mut Harness) -> ServerId {
    start(h, Sharing::new(true, SESSION))
}

fn reason(h: &Harness, id: ServerId) -> String {
    h.host
        .server(id)
        .and_then(|server| server.standby_reason())
        .unwrap_or_default()
        .to_owned()
}

/// Waits until one of the standbys runs, and routes new clients to it. Returns that server, and the
/// time that the takeover took.
fn takeover(h: &mut Harness, standbys: &[ServerId]) -> (ServerId, Duration) {
    let began = h.world.now();
    let id = h.wait_for("a takeover", |h| {
        standbys
            .iter()
            .copied()
            .find(|id| h.state_of(*id) == State::Running)
    });
    h.host.route_to(id);
    (id, h.world.now().since(began))
}

/// Runs for longer than any takeover, and checks that there was none.
fn assert_undisturbed(h: &mut Harness, active: ServerId, standbys: &[ServerId]) {
    h.run_for(3 * SESSION);
    assert_eq!(h.state_of(active), State::Running, "{:?}", h.states);
    for id in standbys {
        assert_eq!(
            reason(h, *id),
            "another queue server is active",
            "{:?}",
            h.states
        );
    }
}

#[test]
fn a_standby_takes_over_after_a_kill_and_at_once_after_a_shutdown() {
    for is_first_a_standby in [false, true] {
        let h = &mut cluster(1, 1, &[]);
        let first = start(h, Sharing::new(is_first_a_standby, SESSION));
        assert_eq!(h.state_of(first), State::Running);
        h.host.route_to(first);
        let mut standbys = vec![standby(h), standby(h)];
        let socket = publisher(h);
        publish(h, socket, 0..10, 10);
        assert!(h.confirmed(socket, 10));

        h.host.route_to(standbys[0]);
        assert_eq!(h.api("GET", "/api/overview", "").0, 503);
        let refused = h.dial(Default::default());
        h.run_until("a standby closes the socket", |h| h.peer(refused).is_closed);

        h.host.kill(&mut h.world, first);
        let (second, took) = takeover(h, &standbys);
        assert!(
            SESSION - SECOND < took && took < SESSION + SECOND,
            "{took:?}"
        );
        standbys.retain(|id| *id != second);
        assert_undisturbed(h, second, &standbys);

        h.host.shut_down(second);
        let (_, took) = takeover(h, &standbys);
        assert!(took < SECOND, "{took:?}");
        assert_eq!(drain(h), all(0..10));
    }
}

#[test]
fn standbys_and_brokers_come_and_go_without_a_takeover() {
    for seed in 0..3 {
        let h = &mut cluster(seed, 3, &[]);
        let mut rng = Rng::new(seed);
        let active = primary(h);
        let socket = publisher(h);
        let mut standbys = vec![standby(h)];
        let brokers = h.world.ids();
        let mut faults: Vec<u64> = (0..8).collect();
        while !faults.is_empty() {
            let coordinator = h.leader("__consumer_offsets", 0).unwrap();
            let time = Duration::from_millis(rng.below(15_000));
            match faults.swap_remove(rng.below(faults.len() as u64) as usize) {
                0 => h.host.kill(&mut h.world, standbys.remove(0)),
                1 => h.host.shut_down(standbys.remove(0)),
                2 => {
                    h.host.set_paused(standbys[0], true);
                    h.run_for(time);
                    h.host.set_paused(standbys[0], false);
                }
                fault @ (3 | 4) => {
                    let down = if fault == 3 {
                        vec![coordinator]
                    } else {
                        brokers.clone()
                    };
                    down.iter().for_each(|id| h.world.crash(*id));
                    h.run_for(time);
                    down.iter().for_each(|id| h.world.start(*id));
                }
                fault @ (5 | 6) => {
                    let frozen = if fault == 5 {
                        vec![coordinator]
                    } else {
                        brokers.clone()
                    };
                    frozen.iter().for_each(|id| h.world.pause(*id));
                    h.run_for(time);
                    frozen.iter().for_each(|id| h.world.resume(*id));
                }
                // The sessions of all members end, and the standbys are back first.
                _ => {
                    brokers
                        .iter()
                        .for_each(|id| h.world.hide_from_clients(*id, true));
                    h.host.set_paused(active, true);
                    h.run_for(2 * SESSION);
                    brokers
                        .iter()
                        .for_each(|id| h.world.hide_from_clients(*id, false));
                    h.run_for(SESSION - 2 * SECOND);
                    h.host.set_paused(active, false);
                }
            }
            if standbys.len() < 2 {
                standbys.push(standby(h));
            }
            h.run_for(SESSION + SECOND);
        }
        assert_undisturbed(h, active, &standbys);
        publish(h, socket, 0..1, 10);
        assert!(h.confirmed(socket, 1));
    }
}

#[test]
fn a_standby_that_was_cut_off_too_waits_for_the_active_server() {
    let h = &mut cluster(10, 1, &[]);
    let active = primary(h);
    let waiting = standby(h);
    let broker = h.world.ids()[0];
    // Only the standby is back before its session ends.
    h.host.set_paused(active, true);
    h.world.hide_from_clients(broker, true);
    h.run_for(SESSION - 2 * SECOND);
    h.world.hide_from_clients(broker, false);
    h.run_for(SESSION - SECOND);
    h.host.set_paused(active, false);
    assert_undisturbed(h, active, &[waiting]);

    h.world.crash(broker);
    h.run_until("the standby says so", |h| {
        reason(h, waiting).starts_with("it can't reach the coordinator")
    });
    h.world.start(broker);
    assert_undisturbed(h, active, &[waiting]);
}

#[test]
fn a_server_that_was_paused_and_replaced_confirms_nothing_more() {
    let h = &mut cluster(2, 1, &[]);
    let first = primary(h);
    let second = standby(h);
    let socket = publisher(h);

    // After a short pause, the server is still active.
    h.host.set_paused(first, true);
    h.publish(socket, &message("", "nowhere", body(0, 1)));
    h.run_for(2 * SECOND);
    h.host.set_paused(first, false);
    assert!(h.confirmed(socket, 1));

    h.host.set_paused(first, true);
    takeover(h, &[second]);
    // The first message is unroutable, so its confirm would need no write.
    h.publish(socket, &message("", "nowhere", body(1, 1)));
    publish(h, socket, 2..3, 10);
    h.run_for(SECOND);
    h.host.set_paused(first, false);
    wait_for_state(h, first, State::Fenced);
    h.run_until("the socket is closed", |h| h.peer(socket).is_closed);
    let methods: Vec<&Method> = h
        .peer(socket)
        .received
        .iter()
        .map(|it| &it.method)
        .collect();
    assert!(
        matches!(methods[..], [Method::ConnectionClose { .. }]),
        "{methods:?}"
    );
    assert_undisturbed(h, second, &[]);
    assert!(drain(h).is_empty());
}

#[test]
fn a_server_that_is_no_standby_takes_over_and_the_standby_follows_it() {
    let h = &mut cluster(3, 1, &[]);
    let first = primary(h);
    let waiting = standby(h);
    let second = primary(h);
    h.run_for(2 * SECOND);
    assert_eq!(h.state_of(first), State::Fenced);
    assert_undisturbed(h, second, &[waiting]);
}

#[test]
fn a_standby_leaves_a_server_outside_the_group_alone() {
    // With the second config, the coordinator forgets that server, and only its writes show it.
    let expiring = [
        ("transactional.id.expiration.ms", "1000"),
        (
            "transaction.remove.expired.transaction.cleanup.interval.ms",
            "1000",
        ),
    ];
    for configs in [&[][..], &expiring] {
        let h = &mut cluster(4, 1, configs);
        let outsider = h.start_server();
        let socket = publisher(h);
        h.run_for(SESSION);
        let waiting = standby(h);
        assert_eq!(
            reason(h, waiting).starts_with("no queue server is active"),
            !configs.is_empty()
        );
        publish(h, socket, 0..1, 10);
        assert_undisturbed(h, outsider, &[]);
        assert!(
            reason(h, waiting).contains("is not in the group tabmq-queues"),
            "{}",
            reason(h, waiting)
        );

        let member = primary(h);
        assert_undisturbed(h, member, &[waiting]);
        h.host.shut_down(member);
        takeover(h, &[waiting]);
        assert_eq!(drain(h), [0]);
    }
}

#[test]
fn a_standby_that_finds_no_active_server_takes_over_after_a_session_timeout() {
    let h = &mut cluster(5, 1, &[]);
    let first = primary(h);
    h.host.shut_down(first);
    wait_for_state(h, first, State::Stopped);
    let second = standby(h);
    assert!(reason(h, second).ends_with("unless one returns within 6 s"));
    assert!(takeover(h, &[second]).1 <= SESSION + SECOND);
}

#[test]
fn a_standby_that_cannot_take_over_gives_way_to_another() {
    let h = &mut cluster(6, 1, &[]);
    let first = primary(h);
    let unable = standby(h);
    let able = standby(h);
    h.host.set_declining(unable, true);
    h.host.shut_down(first);
    assert!(takeover(h, &[able]).1 < 2 * SECOND);

    h.host.set_paused(able, true);
    h.run_for(2 * SESSION);
    assert_eq!(reason(h, unable), "its port is in use");
    h.host.set_declining(unable, false);
    assert!(takeover(h, &[unable]).1 < 2 * SECOND);
}

#[test]
fn the_session_timeout_adapts_to_the_bounds_of_the_brokers() {
    for (bound, ms, seconds) in [
        ("group.min.session.timeout.ms", "12000", 15),
        ("group.max.session.timeout.ms", "5000", 3),
    ] {
        let h = &mut cluster(7, 1, &[(bound, ms)]);
        let first = primary(h);
        let second = standby(h);
        h.host.kill(&mut h.world, first);
        let took = takeover(h, &[second]).1;
        assert!(
            (seconds - 1) * SECOND < took && took < (seconds + 1) * SECOND,
            "{took:?}"
        );
    }
}

#[test]
fn a_start_that_fails_leaves_the_busy_server_running() {
    let h = &mut cluster(8, 1, &[]);
    let active = primary(h);
    assert_eq!(h.api("PUT", "/api/vhosts/shop", "").0, 201);
    create_topic(h, "events", 1, &[]);
    let socket = publisher(h);
    let mut published = 0;
    let mut attempt = |h: &mut Harness, is_standby, definitions: &str, refuses_guest| {
        let mut sharing = Sharing::new(is_standby, SESSION);
        (sharing.definitions, sharing.refuses_guest) =
            (Some(definitions.to_owned()), refuses_guest);
        publish(h, socket, published..published + 20, 50_000);
        published += 20;
        let id = start(h, sharing);
        h.host.route_to(active);
        assert!(h.confirmed(socket, published));
        format!("{:?} {}", h.state_of(id), reason(h, id))
    };

    let misspelt = r#"{"queues":[{"name":"a","vhost":"shap"}]}"#;
    for is_standby in [false, true] {
        assert!(
            attempt(h, is_standby, misspelt, false).contains("there is no virtual host 'shap'")
        );
        assert!(attempt(h, is_standby, "{}", true).contains("guest: "));
        configure_journal(h, &[("retention.ms", "86400000")]);
        assert!(attempt(h, is_standby, "{}", false).contains("retention.ms=86400000"));
        configure_journal(h, &[("retention.ms", "-1")]);
    }

    // These definitions are valid only because the journal has the virtual host and the cluster has
    // the topic.
    let right = r#"{"users":[{"name":"guest","password":"other","tags":""}],"queues":[{"name":"a","vhost":"shop"}],
        "bindings":[{"source":"amq.topic","destination":"events","destination_type":"queue","routing_key":"k"}]}"#;
    assert_eq!(
        attempt(h, true, right, true),
        "Loading another queue server is active"
    );
    assert_undisturbed(h, active, &[]);
    assert!(h.host.queues().unwrap().queue("shop", "a").is_none());
}

#[test]
fn a_journal_that_is_newer_or_half_migrated_is_refused_before_the_fence() {
    let mut h = cluster(11, 1, &[]);
    let active = primary(&mut h);
    publisher(&mut h);
    let queue = h
        .records(JOURNAL_TOPIC, 0)
        .into_iter()
        .find(|it| it.key.as_ref().unwrap()[0] == 6)
        .unwrap();
    let newer = (
        queue.key.unwrap(),
        [&[99], &queue.value.unwrap()[1..]].concat(),
        "use a newer one",
    );
    let marker = (
        Bytes::copy_from_slice(&Marker::key("a")),
        Marker::value(0).to_vec(),
        "tabmq migrate",
    );

    for (key, value, sentence) in [newer, marker] {
        let h = &mut h.clone();
        let record = ProducerRecord {
            key: Some(key),
            value: Some(value.into()),
            ..Default::default()
        };
        h.produce(JOURNAL_TOPIC, vec![record]).unwrap();
        let end = journal_log(h).0.end;
        for refused in [primary(h), standby(h)] {
            assert!(
                matches!(h.state_of(refused), State::Failed(reason) if reason.contains(sentence))
            );
        }
        assert_eq!(
            (journal_log(h).0.end, h.state_of(active)),
            (end, State::Running)
        );
    }
}

#[test]
fn ten_kills_and_pauses_lose_nothing_that_was_confirmed() {
    let h = &mut cluster(9, 1, &[]);
    let mut rng = Rng::new(9);
    let mut active = standby(h);
    h.host.route_to(active);
    let mut standbys = vec![standby(h)];
    let mut confirmed = Vec::new();
    for round in 0..10 {
        standbys.push(
            h.host
                .start_sharing(&mut h.world, Sharing::new(true, SESSION)),
        );
        let socket = publisher(h);
        let first = 100 * round;
        for number in first..first + 1 + rng.below(99) {
            publish(h, socket, number..number + 1, 100);
            h.run_for(Duration::from_millis(rng.below(5)));
        }

        let old = active;
        match rng.below(2) {
            0 => h.host.kill(&mut h.world, old),
            _ => h.host.set_paused(old, true),
        }
        active = takeover(h, &standbys).0;
        standbys.retain(|id| *id != active);
        h.host.set_paused(old, false);
        h.run_until("the old server closes its socket", |h| {
            h.peer(socket).is_closed
        });

        let tags = h
            .peer(socket)
            .received
            .iter()
            .filter_map(|it| match it.method {
                Method::BasicAck { delivery_tag, .. } => Some(delivery_tag),
                _ => None,
            });
        confirmed.extend(first..first + tags.max().unwrap_or(0));
    }

    let kept = drain(h);
    assert!(confirmed.len() > 100 && confirmed.iter().all(|number| kept.contains(number)));
    assert!(kept.is_sorted_by(|a, b| a < b));
}
