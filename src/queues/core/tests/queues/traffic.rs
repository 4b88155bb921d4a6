//! The recording of traffic under load.

use tabmq_base::time::Duration;
use tabmq_queues::traffic::{MESSAGES_MAX, Recording};
use tabmq_queues::*;

use crate::harness::*;

fn publish(h: &mut Harness, session: SessionId, queue: &str, text: &'static str) {
    let message = Message {
        routing_key: queue.to_owned().into(),
        body: text.into(),
        ..Message::default()
    };
    h.publish(session, message, None).unwrap();
}

fn count(recording: &Recording, text: &str) -> usize {
    recording
        .messages()
        .filter(|it| it.content.as_ref().unwrap().message.body == text)
        .count()
}

#[test]
fn a_flood_is_sampled_and_counted_and_hides_neither_a_quiet_client_nor_an_unroutable_message() {
    let mut h = Harness::new();
    let quiet = SessionId {
        connection: ConnectionId(9),
        number: 1,
    };
    let client = Client {
        vhost: "/".into(),
        protocol: Some("AMQP 0-9-1"),
        ..Client::default()
    };
    h.connect(quiet.connection, client).unwrap();
    h.open_session(quiet);
    h.declare("q", &[]);
    h.set_recording(true);
    (0..2020).for_each(|_| publish(&mut h, A, "q", "flood"));
    assert_eq!(h.recording().unwrap().skipped_at(), None);
    (0..980).for_each(|_| publish(&mut h, A, "q", "flood"));
    publish(&mut h, quiet, "q", "quiet");
    publish(&mut h, A, "nowhere", "typo");
    let recording = h.recording().unwrap();
    assert_eq!(
        ["flood", "quiet", "typo"].map(|text| count(recording, text)),
        [2020, 1, 1]
    );
    assert_eq!(
        (
            recording.skipped_at(),
            recording.clients().total(false).published
        ),
        (Some(START), 3002)
    );

    for round in 1..=2 {
        h.tick(START + Duration::from_secs(4 * round));
        (0..2000).for_each(|_| publish(&mut h, A, "q", "later"));
    }
    let recording = h.recording().unwrap();
    assert_eq!(
        (recording.messages().len(), count(recording, "later")),
        (MESSAGES_MAX, 4000)
    );
    assert_eq!(recording.skipped_at(), Some(START));
}
