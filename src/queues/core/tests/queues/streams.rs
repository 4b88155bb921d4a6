//! What the queues ask of Kafka's topics.

use tabmq_queues::*;

use crate::harness::*;

fn stream() -> [(&'static str, Value); 1] {
    [("x-queue-type", text("stream"))]
}

/// The requests as text, and the id or reader of each.
pub fn requests(h: &mut Harness) -> (String, Vec<u64>) {
    let (lines, ids): (Vec<_>, _) = std::iter::from_fn(|| h.pop_topic_request())
        .map(|request| match request {
            TopicRequest::Create { id, topic, .. } => (format!("create {topic}"), id),
            TopicRequest::Delete { id, topic } => (format!("delete {topic}"), id),
            TopicRequest::Append { id, topic, .. } => (format!("append {topic}"), id),
            TopicRequest::List { id } => ("list".into(), id),
            TopicRequest::Open {
                reader,
                topic,
                from,
            } => (format!("open {topic} {from:?}"), reader.0),
            TopicRequest::Credit { reader, records } => (format!("credit {records}"), reader.0),
            TopicRequest::Close(reader) => ("close".into(), reader.0),
        })
        .unzip();
    (lines.join(", "), ids)
}

pub fn answer(h: &mut Harness, expected: &str, result: Result<bool, String>) {
    let (lines, ids) = requests(h);
    assert_eq!(lines, expected);
    ids.into_iter()
        .for_each(|id| h.topic_done(id, result.clone()));
}

#[test]
fn a_stream_deletes_only_a_topic_that_it_has_created() {
    for (is_new, expected) in [(true, "delete s"), (false, "")] {
        let mut h = Harness::new();
        h.declare("s", &stream());
        h.barrier(A, false);
        assert_eq!(h.seen(), "");
        answer(&mut h, "create s", Ok(is_new));
        if is_new {
            assert_eq!(show(&h.outputs()), "");
        }
        assert_eq!(h.seen(), "barrier");
        h.restart();
        answer(&mut h, "create s", Ok(false));
        h.delete_queue(A, "s", false, false).unwrap();
        assert_eq!(requests(&mut h).0, expected);
    }
}

#[test]
fn a_stream_whose_topic_cannot_be_made_fails_its_session() {
    let mut h = Harness::new();
    h.declare("s", &stream());
    h.barrier(A, false);
    answer(&mut h, "create s", Err("no broker".into()));
    assert!(
        h.seen()
            .starts_with("failed(cannot create the topic of queue 's' in vhost '/': no broker)")
    );
    assert!(h.queue("/", "s").is_none());
}

#[test]
fn a_stream_that_cannot_have_its_name_as_its_topic_gets_one_that_no_other_stream_reaches() {
    let mut h = Harness::new();
    let names = ["a b", "a/b", "__queues"];
    names.iter().for_each(|name| h.declare(name, &stream()));
    let topics = names.map(|name| h.queue("/", name).unwrap().topic.unwrap().clone());
    assert_eq!(&*topics[0], "amq.stream.-.a-b.1b1d17abd8307bc3");
    assert!(topics[0] != topics[1] && topics[2].starts_with("amq.stream."));
    h.set_topics(Vec::from_iter(topics.map(|topic| (topic, 7))));
    assert_eq!((h.queues("/").count(), h.counts("a b").0), (3, 7));
}

#[test]
fn any_topic_is_a_stream_unless_a_queue_has_its_name() {
    let mut h = Harness::new();
    assert!(h.find_topic(A, "t") && !h.find_topic(A, "__queues"));
    h.barrier(A, false);
    assert_eq!(h.seen(), "");
    h.set_topics(vec![("t".into(), 3)]);
    answer(&mut h, "list", Ok(false));
    assert_eq!(
        (h.seen(), h.declare_queue(A, "t", None).unwrap().ready),
        ("barrier".into(), 3)
    );
    h.declare("t", &[]);
    assert_eq!((h.counts("t").0, h.find_topic(A, "t")), (0, false));
    for _ in 0..2 {
        h.delete_queue(A, "t", false, false).unwrap();
        assert_eq!((h.counts("t").0, requests(&mut h).0), (3, String::new()));
    }
    h.set_topics(Vec::new());
    assert!(h.queue("/", "t").is_none());
}

#[test]
fn a_confirm_waits_for_the_streams_and_the_journal() {
    for (result, expected) in [(Ok(false), "ack1"), (Err("too large".into()), "nack1")] {
        let mut h = Harness::new();
        h.set_topics(vec![("t".into(), 0)]);
        h.declare("q", &[]);
        for queue in ["t", "q"] {
            h.bind(A, "amq.fanout", to_queue(queue, "")).unwrap();
        }
        h.flush();
        h.restart();
        h.publish(A, message("amq.fanout", "", "a"), Some(1))
            .unwrap();
        assert_eq!(h.seen(), "");
        answer(&mut h, "create t, append t", result);
        assert_eq!((h.seen(), h.transient_bytes()), (expected.into(), 0));
    }
}

#[test]
fn a_dead_letter_stays_in_the_journal_until_its_stream_has_it() {
    for (is_answered, expected) in [(false, "append t"), (true, "")] {
        let mut h = Harness::new();
        h.set_topics(vec![("t".into(), 0)]);
        h.declare("q", &dead_to("t", &[]));
        h.send("q", "a");
        h.reject("q");
        if is_answered {
            answer(&mut h, "append t", Ok(false));
        }
        h.flush();
        h.restart();
        h.wait(1);
        h.set_topics(vec![("t".into(), 0)]);
        answer(&mut h, "list", Ok(false));
        assert_eq!([h.bodies("q"), requests(&mut h).0], ["", expected]);
    }
}

#[test]
fn acks_give_a_streams_consumer_credit() {
    let mut h = Harness::new();
    h.set_topics(vec![("t".into(), 9)]);
    let refusals = [
        h.consume(A, "t", prefetch(0)).err(),
        h.consume(
            A,
            "t",
            ConsumerSpec {
                prefetch: 1,
                ..no_ack()
            },
        )
        .err(),
        h.get(A, "t", true).err(),
        h.purge(A, "t").err(),
    ];
    let precondition = ErrorKind::PreconditionFailed;
    let unsupported = ErrorKind::NotImplemented;
    assert_eq!(
        refusals.map(|it| it.unwrap().kind),
        [precondition, unsupported, unsupported, unsupported]
    );
    let consumer = h.subscribe(
        A,
        "t",
        ConsumerSpec {
            arguments: table(&[("x-stream-offset", int(7))]),
            ..prefetch(2)
        },
    );
    let (lines, ids) = requests(&mut h);
    assert_eq!(lines, "open t Offset(7), credit 2");
    (7..9).for_each(|offset| h.topic_record(ReaderId(ids[0]), 0, offset, message("", "", "r")));
    let held = h.deliveries();
    assert_eq!(
        (&held[1].extra_headers, requests(&mut h).0),
        (&table(&[("x-stream-offset", int(8))]), String::new())
    );
    h.end(A, &held[..1], Outcome::Ack);
    h.cancel(consumer);
    assert_eq!(
        (requests(&mut h).0, h.uncommitted_bytes()),
        ("credit 1, close".into(), 0)
    );
}

#[test]
fn a_queue_takes_each_record_of_its_topic_once_and_no_more_than_it_has_room_for() {
    let mut h = Harness::new();
    h.declare(
        "q",
        &[
            ("x-kafka-topic", text("t")),
            ("x-max-length", int(3)),
            ("x-overflow", text("reject-publish")),
        ],
    );
    let (lines, ids) = requests(&mut h);
    assert_eq!(lines, "open t First, credit 3");
    assert_eq!(h.positions(ReaderId(ids[0]), 7), []);
    let record = |body| with(message("", "", body), |it| it.delivery_mode = None);
    h.topic_record(ReaderId(ids[0]), 0, 4, record("a"));
    h.topic_record(ReaderId(ids[0]), 1, 0, record("b"));
    h.flush();
    h.topic_record(ReaderId(ids[0]), 0, 5, record("lost with its position"));
    assert_eq!(requests(&mut h).0, "");
    h.restart();
    assert_eq!(h.bodies("q"), "a* b*");
    let (lines, ids) = requests(&mut h);
    assert_eq!(lines, "open t First, credit 1");
    assert_eq!(h.positions(ReaderId(ids[0]), 7), [(0, 5), (1, 1)]);
    h.delete_queue(A, "q", false, false).unwrap();
    h.flush();
    h.log.compact();
    assert_eq!(
        (requests(&mut h).0, h.log.records.len()),
        ("close".into(), Harness::new().log.records.len())
    );
}

#[test]
fn positions_hold_in_one_topic_and_those_of_version_1_in_the_first_that_is_found() {
    let mut h = Harness::new();
    let restart = |h: &mut Harness| {
        h.flush();
        h.restart();
        ReaderId(requests(h).1[0])
    };
    h.declare("q", &[("x-kafka-topic", text("t"))]);
    let reader = restart(&mut h);
    (0..2).for_each(|partition| h.topic_record(reader, partition, 4, message("", "", "a")));
    h.flush();
    for record in h
        .log
        .records
        .values_mut()
        .filter(|record| record.key[0] == 8)
    {
        record.value = Some([&[1][..], &5i64.to_be_bytes()].concat().into());
    }
    let reader = restart(&mut h);
    assert_eq!(h.positions(reader, 7), [(0, 5), (1, 5)]);
    let reader = restart(&mut h);
    assert_eq!(h.positions(reader, 6), []);
    assert_eq!(
        h.positions(reader, 7),
        [(0, 5), (1, 5)],
        "a broker that lags behind has named an older topic"
    );
    assert_eq!(h.positions(reader, 8), []);
    h.topic_record(reader, 0, 0, message("", "", "b"));
    let reader = restart(&mut h);
    assert_eq!(h.positions(reader, 8), [(0, 1)]);
}

#[test]
fn a_dead_letter_that_its_topic_refuses_is_reported_without_tracing() {
    let mut h = Harness::new();
    h.set_topics(vec![("t".into(), 0)]);
    h.declare("q", &dead_to("t", &[]));
    h.send("q", "a");
    h.reject("q");
    answer(&mut h, "append t", Err("too large".into()));
    assert_eq!(h.drops(), ["t TopicRefused"]);
}
