//! What depends on time, commits and flow control. tests/clients/rabbitmq/stomp compares the frames
//! with RabbitMQ's.

use tabmq_base::time::{Duration, Instant};
use tabmq_jms::limits::{DRAIN_TIMEOUT, TRANSACTION_STEPS_MAX};
use tabmq_queues::{ConnectionId, Options, PortUsers, Queues};

use super::Connection;

struct Rig {
    now: Instant,
    queues: Queues,
    connection: Connection,
    next_offset: i64,
}

impl Rig {
    fn new(is_in_process: bool) -> Self {
        let now = Instant(1_000_000);
        let mut queues = Queues::new(
            now,
            Options {
                seed: 1,
                cache_bytes: 1 << 30,
            },
        );
        queues.loaded(now).unwrap();
        let connection = Connection::new(now, ConnectionId(1), "test".into(), is_in_process);
        let mut rig = Self {
            now,
            queues,
            connection,
            next_offset: 0,
        };
        rig.commit();
        rig
    }

    fn connected() -> Self {
        let mut rig = Self::new(false);
        assert!(
            rig.send("CONNECT\naccept-version:1.2\n\n\0")
                .starts_with("CONNECTED")
        );
        rig
    }

    /// Each of these returns what the server has sent since.
    fn send(&mut self, frames: &str) -> String {
        self.connection
            .receive(self.now, &frames.to_owned().into(), &mut self.queues);
        self.flush()
    }

    fn commit(&mut self) -> String {
        while let Some(batch) = self.queues.take_batch() {
            self.queues.committed(self.next_offset);
            self.next_offset += batch.len() as i64;
        }
        self.flush()
    }

    fn wait(&mut self, time: Duration) -> String {
        let end = self.now + time;
        let mut sent = String::new();
        while let Some(at) = self.connection.deadline().filter(|at| *at <= end) {
            self.now = at;
            self.connection.tick(at, &mut self.queues);
            sent += &self.flush();
        }
        self.now = end;
        sent
    }

    fn block(&mut self, is_blocked: bool) -> String {
        self.connection
            .set_blocked(self.now, is_blocked, &mut self.queues);
        self.flush()
    }

    fn flush(&mut self) -> String {
        while let Some(output) = self.queues.pop_output() {
            self.connection.output(self.now, output, &mut self.queues);
        }
        String::from_utf8(self.connection.take_bytes()).unwrap()
    }

    fn ready(&self) -> u64 {
        self.queues.queue("/", "q").map_or(0, |queue| queue.ready)
    }
}

const SEND: &str = "SEND\ndestination:/queue/q\npersistent:true\n";

fn receipt(id: &str) -> String {
    format!("RECEIPT\nreceipt-id:{id}\n\n\0\n")
}

fn seconds(count: u64) -> Duration {
    Duration::from_secs(count)
}

#[test]
fn receipts_wait_for_the_journal() {
    let mut rig = Rig::connected();
    for frames in [
        format!("{SEND}receipt:r\n\n\0"),
        format!(
            "BEGIN\ntransaction:t\n\n\0{SEND}transaction:t\n\n\0COMMIT\ntransaction:t\nreceipt:r\n\n\0"
        ),
        "SUBSCRIBE\nid:1\ndestination:/topic/t\ndurable:true\nauto-delete:false\nreceipt:r\n\n\0"
            .into(),
        format!("{SEND}\n\0DISCONNECT\nreceipt:r\n\n\0{SEND}\n\0"),
    ] {
        assert_eq!(rig.send(&frames), "", "{frames}");
        assert_eq!(rig.commit(), receipt("r"), "{frames}");
    }
    assert!(rig.connection.is_closed());
    assert_eq!(rig.ready(), 3);
}

#[test]
fn without_the_journal_a_closing_connection_gets_its_error_but_no_receipt() {
    for (last, expected) in [
        ("DISCONNECT\nreceipt:r", None),
        ("SEND\ndestination:/exchange/none", Some("ERROR")),
    ] {
        let mut rig = Rig::connected();
        assert_eq!(rig.send(&format!("{SEND}\n\0{last}\n\n\0")), "");
        assert_eq!(rig.wait(DRAIN_TIMEOUT).lines().next(), expected);
        assert!(rig.connection.is_closed());
    }
}

#[test]
fn a_commit_with_a_wrong_step_applies_nothing() {
    for wrong in [
        "SEND\ndestination:/exchange/none",
        "ACK\nid:T_1@@session@@9",
    ] {
        let mut rig = Rig::connected();
        rig.send(&format!(
            "SUBSCRIBE\nid:1\ndestination:other\n\n\0BEGIN\ntransaction:t\n\n\0{SEND}transaction:t\n\n\0"
        ));
        let sent = rig.send(&format!(
            "{wrong}\ntransaction:t\n\n\0COMMIT\ntransaction:t\nreceipt:r\n\n\0"
        )) + &rig.commit();
        assert!(
            sent.starts_with("ERROR") && !sent.contains("RECEIPT"),
            "{sent}"
        );
        assert_eq!(rig.ready(), 0);
    }
}

#[test]
fn a_blocked_connection_stops_at_its_next_message_and_is_not_taken_for_dead() {
    let mut rig = Rig::new(false);
    rig.send("CONNECT\naccept-version:1.2\nheart-beat:1000,0\n\n\0");
    rig.block(true);
    assert_eq!(
        rig.send(&format!(
            "BEGIN\ntransaction:t\nreceipt:a\n\n\0{SEND}\n\0ABORT\ntransaction:t\nreceipt:b\n\n\0"
        )),
        receipt("a")
    );
    rig.wait(seconds(60));
    assert!(rig.connection.is_held_up());
    assert_eq!((rig.ready(), rig.connection.take_read()), (0, 0));
    assert_eq!(rig.block(false) + &rig.commit(), receipt("b"));
    assert_eq!(rig.ready(), 1);
    assert!(rig.connection.take_read() > 0);
}

#[test]
fn what_a_blocked_client_has_sent_before_closing_its_socket_is_kept() {
    let mut rig = Rig::connected();
    rig.block(true);
    rig.send(&format!("{SEND}\n\0{SEND}\n\0"));
    rig.connection.end(&mut rig.queues);
    assert_eq!(rig.ready(), 2);
}

#[test]
fn a_client_that_reads_no_replies_is_not_read() {
    let mut rig = Rig::new(false);
    rig.connection
        .receive(rig.now, &"X\n\n\0".repeat(50_000).into(), &mut rig.queues);
    assert_eq!(rig.connection.take_read(), 0);
    let first = rig.flush().matches("ERROR").count();
    assert!(first < 50_000);
    assert_eq!(
        first + rig.wait(Duration::ZERO).matches("ERROR").count(),
        50_000
    );
}

#[test]
fn heartbeats_are_sent_and_a_silent_client_is_closed_unless_it_is_in_the_process() {
    const CONNECT: &str = "CONNECT\naccept-version:1.2\nheart-beat:2000,2000\n\n\0";
    let mut rig = Rig::new(false);
    rig.send(CONNECT);
    assert_eq!(rig.wait(seconds(5)), "\n".repeat(5));
    rig.send("\n");
    rig.wait(seconds(5));
    assert!(!rig.connection.is_closed());
    rig.wait(seconds(1));
    assert!(rig.connection.is_closed());

    let mut rig = Rig::new(true);
    assert!(rig.send(CONNECT).contains("\nheart-beat:0,0\n"));
    assert_eq!(rig.connection.deadline(), None);
}

#[test]
fn a_client_has_ten_seconds_and_three_attempts_to_log_in() {
    let mut rig = Rig::new(false);
    rig.send("CONNECT\npasscode:wrong\n\n\0");
    rig.wait(seconds(9));
    assert!(!rig.connection.is_closed());
    rig.wait(seconds(1));
    assert!(rig.connection.is_closed());

    let mut rig = Rig::new(false);
    let sent = rig.send(&("CONNECT\npasscode:wrong\n\n\0".repeat(3) + "CONNECT\n\n\0"));
    assert_eq!(
        (
            sent.matches("ERROR").count(),
            sent.contains("CONNECTED"),
            sent.contains("wrong")
        ),
        (3, false, false)
    );
    assert!(rig.connection.is_closed());
}

#[test]
fn a_port_with_users_refuses_guest_in_every_attempt() {
    let mut rig = Rig::new(false);
    rig.connection
        .set_port_users(PortUsers::new(vec![("app".into(), "secret".into())]));
    for _ in 0..2 {
        assert!(
            rig.send("CONNECT\n\n\0")
                .contains("Access refused for user 'guest'")
        );
    }
    assert!(
        rig.send("CONNECT\nlogin:app\npasscode:secret\n\n\0")
            .starts_with("CONNECTED")
    );
}

#[test]
fn messages_on_their_way_at_an_unsubscribe_are_delivered_or_requeued() {
    for (mode, delivered, ready) in [("auto", 1, 0), ("client", 0, 1)] {
        let mut rig = Rig::connected();
        let frames = format!(
            "SUBSCRIBE\nid:1\ndestination:q\nack:{mode}\n\n\0{SEND}\n\0UNSUBSCRIBE\nid:1\n\n\0"
        );
        let sent = rig.send(&frames) + &rig.commit() + &rig.commit();
        assert_eq!(
            (sent.matches("MESSAGE").count(), rig.ready()),
            (delivered, ready),
            "{mode}"
        );
    }
}

#[test]
fn a_failed_subscribe_deletes_only_a_queue_that_it_has_made() {
    for exists in [false, true] {
        let mut rig = Rig::connected();
        if exists {
            rig.send(&format!("{SEND}\n\0"));
        }
        let durable = "durable:true\nauto-delete:false\nexclusive:false\nx-queue-name:q";
        rig.send(&format!(
            "SUBSCRIBE\nid:1\ndestination:/exchange/none/k\n{durable}\n\n\0"
        ));
        assert!(rig.commit().contains("not_found"));
        assert_eq!(rig.queues.queue("/", "q").is_some(), exists);
    }
}

#[test]
fn input_above_a_limit_gets_an_error_that_names_it() {
    let long = |bytes| "x".repeat(bytes);
    let steps = format!("{SEND}transaction:t\n\n\0").repeat(TRANSACTION_STEPS_MAX + 1);
    for (frames, expected) in [
        (
            format!("{SEND}correlation-id:{}\n\n\0", long(256)),
            "'correlation-id' has at most 255 bytes",
        ),
        (
            format!("{SEND}{}:a\n\n\0", long(256)),
            "The name of a header has at most 255 bytes",
        ),
        (
            format!("{SEND}a:{}\n\n\0", long(123_000)),
            "The headers of a message have at most 122880 bytes",
        ),
        (
            format!("{SEND}priority:256\n\n\0"),
            "priority is not a whole number in its range",
        ),
        (format!("{SEND}content-length:17000000\n\n"), "16 MiB"),
        (
            format!("SEND\ndestination:/topic/{}\n\n\0", long(256)),
            "longer than 255 bytes",
        ),
        (
            format!("SUBSCRIBE\ndestination:q\nid:{}\n\n\0", long(1025)),
            "'id' has at most 1024 bytes",
        ),
        (
            format!("BEGIN\ntransaction:t\n\n\0{steps}COMMIT\ntransaction:t\n\n\0"),
            "limit of 10000 sends and acks",
        ),
    ] {
        let mut rig = Rig::connected();
        let sent = rig.send(&frames) + &rig.commit();
        assert!(
            sent.starts_with("ERROR") && sent.contains(expected),
            "{sent}"
        );
        assert_eq!(rig.ready(), 0);
    }
}

#[test]
fn a_header_of_subscribe_that_has_no_effect_warns() {
    let mut rig = Rig::connected();
    rig.send("SUBSCRIBE\nid:1\ndestination:/topic/t\nx-queue-name:q\nx-max-length:1\nprefetch-count:1\n\n\0");
    rig.send("SUBSCRIBE\nid:2\ndestination:other\nselector:a\nx-overflow:a\nx-stream-offset:5\nx-queue-name:a\n\n\0");
    let names = Vec::from_iter(
        rig.queues
            .warnings()
            .iter()
            .filter_map(|text| text.split('\'').nth(1)),
    );
    assert_eq!(
        names,
        ["selector", "x-overflow", "x-stream-offset", "x-queue-name"]
    );
}

#[test]
fn only_a_queue_that_rabbitmq_4_3_would_not_make_exclusive_warns() {
    let mut rig = Rig::connected();
    rig.send("SUBSCRIBE\nid:1\ndestination:/topic/t\n\n\0SEND\ndestination:/queue/a\nexclusive:false\n\n\0");
    assert_eq!(rig.queues.warnings(), [""; 0]);
    rig.send("SUBSCRIBE\nid:2\ndestination:/topic/t\nx-queue-name:q\nexclusive:false\n\n\0");
    assert!(
        matches!(rig.queues.warnings(), [one] if one.starts_with("queue 'q' in vhost '/' is neither"))
    );
}
