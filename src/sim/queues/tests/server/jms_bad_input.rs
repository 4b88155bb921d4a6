//! Bad input over STOMP and OpenWire gets an error at its limit. What came before it is stored, and
//! other connections go on.

use std::io::Write;

use tabmq_openwire::codec::Reader;
use tabmq_openwire::types;
use tabmq_queue_server::{ProtocolKind, SocketId};
use tabmq_queue_sim::Harness;
use tabmq_queue_sim::openwire::{Message, command, handshake, transaction};

use crate::stomp_peer::{Stomp, ready, wait_until_closed};

#[test]
fn a_broken_frame_of_stomp_closes_its_connection_after_the_earlier_receipts() {
    let h = &mut Harness::new(1, 1);
    let mut other = Stomp::reading(h, "q", &[]);
    for (bytes, why) in [
        ("S".repeat(100), "maximum command length"),
        (
            format!("SEND\n{}", "a".repeat(300_000)),
            "maximum header length",
        ),
        (
            format!("SEND\n{}\n\0", "a:b\n".repeat(1001)),
            "maximum number of headers",
        ),
        (
            format!("SEND\ndestination:q\n\n{}", "a".repeat(17 << 20)),
            "maximum data length",
        ),
        (
            "SEND\ncontent-length:16777217\n\n".into(),
            "maximum data length",
        ),
        ("SEND\ncontent-length:2\n\nabc\0".into(), "no trailing null"),
        ("SEND\ndestination:q\0".into(), "ends before its empty line"),
    ] {
        let mut client = Stomp::connect(h);
        client.send(h, "q", &[("receipt", "r")], why);
        h.host.send(h.world.now(), client.socket, bytes.into());
        assert_eq!(client.next(h).command, "RECEIPT");
        assert!(
            client.next(h).text("message").unwrap().contains(why),
            "{why}"
        );
        wait_until_closed(h, client.socket);
        assert_eq!(other.take(h), why);
    }

    let silent = h.host.connect_to(h.world.now(), ProtocolKind::Stomp);
    wait_until_closed(h, silent);
}

#[test]
fn a_wrong_request_of_stomp_gets_an_error_and_changes_nothing() {
    let h = &mut Harness::new(2, 1);
    let mut client = Stomp::connect(h);
    let long = "a".repeat(130_000);
    let deep = "(".repeat(5000);
    let many = "a,".repeat(1001);
    for (command, header, why) in [
        (
            "SEND",
            ("destination", &long[..256]),
            "longer than 255 bytes",
        ),
        (
            "SEND",
            ("destination", "/queue/a\nb"),
            "Invalid destination name",
        ),
        (
            "SEND",
            ("destination", "subscription://c/d"),
            "Invalid destination name",
        ),
        ("SEND", ("destination", "amq.orders"), "reserved prefix"),
        ("SEND", ("destination", &many), "1 to 1000 names"),
        (
            "SEND",
            ("destination", "/remote-temp-topic/gone,q"),
            "temp-topic://gone",
        ),
        ("SEND", ("note", &long), "at most 122880 bytes"),
        ("SEND", (&long[..256], "x"), "name has at most 255 bytes"),
        ("SEND", ("x-jms-body", "map"), "does not begin with x-jms-"),
        ("SEND", ("expires", "soon"), "must be a whole number"),
        (
            "SEND",
            ("AMQ_SCHEDULED_DELAY", "-1"),
            "must not be negative",
        ),
        (
            "SEND",
            ("AMQ_SCHEDULED_CRON", "0 0 31 2 *"),
            "no day that exists",
        ),
        ("SEND", ("AMQ_SCHEDULED_CRON", "hourly"), "no cron entry"),
        ("SUBSCRIBE", ("selector", &long), "at most 65536 bytes"),
        ("SUBSCRIBE", ("selector", &deep), "more than 100 operators"),
        ("SUBSCRIBE", ("selector", "XPATH '/a'"), "not supported"),
    ] {
        let error = client.call(
            h,
            command,
            &[header, ("destination", "q"), ("id", "s")],
            "m",
        );
        assert!(
            error.as_ref().is_some_and(|error| error.contains(why)),
            "{why}: {error:?}"
        );
    }

    let error = client.call(h, "SEND", &[("destination", &many[..1999])], &long);
    assert!(error.unwrap().contains("67108864 bytes in the copies"));

    client.write(h, "BEGIN", &[("transaction", "t")], "");
    client.send(h, "q", &[("transaction", "t")], "m");
    assert!(
        client
            .call(
                h,
                "SEND",
                &[("destination", "q"), ("transaction", "t"), ("n", &long)],
                ""
            )
            .is_some()
    );
    assert!(
        client
            .call(h, "COMMIT", &[("transaction", "t")], "")
            .unwrap()
            .contains("rolled back")
    );

    client.write(h, "BEGIN", &[("transaction", "t")], "");
    (0..10_001).for_each(|_| client.send(h, "q", &[("transaction", "t")], "m"));
    assert!(
        client
            .next(h)
            .text("message")
            .unwrap()
            .contains("10000 sends and acknowledgements")
    );
    assert!(
        client
            .call(h, "COMMIT", &[("transaction", "t")], "")
            .unwrap()
            .contains("rolled back")
    );
    assert_eq!(ready(h, "q"), 0);
}

/// A socket after the handshake.
fn open_wire(h: &mut Harness, client_id: &str) -> SocketId {
    let socket = h.host.connect_to(h.world.now(), ProtocolKind::OpenWire);
    assert_eq!(ask(h, socket, handshake(client_id)), "");
    socket
}

/// Sends frames. Returns the text of the next exception, or an empty string for a normal response.
fn ask(h: &mut Harness, socket: SocketId, frames: Vec<u8>) -> String {
    h.host.send(h.world.now(), socket, frames.into());
    h.wait_for("a response", |h| {
        let mut frames =
            Reader(std::mem::take(&mut h.received.entry(socket).or_default().0).into());
        std::iter::from_fn(|| frames.sized().ok().map(Reader)).find_map(|mut frame| {
            match frame.byte().unwrap() {
                types::RESPONSE => return Some(String::new()),
                types::EXCEPTION_RESPONSE => frame.skip("ibibs").unwrap(),
                types::CONNECTION_ERROR => frame.skip("ibbs").unwrap(),
                _ => return None,
            }
            frame.text().unwrap()
        })
    })
}

#[test]
fn a_broken_frame_of_openwire_closes_its_connection() {
    let h = &mut Harness::new(3, 1);
    let nested = [1, types::LOCAL_TRANSACTION_ID, 0, 0, 0, 0, 0, 0, 0, 0].repeat(100_000);
    for (at, (frame, why)) in (1..).zip([
        (u32::MAX.to_be_bytes().to_vec(), "larger than 64 MiB"),
        (vec![0; 4], "ends within a field"),
        (
            command(types::CONSUMER_INFO, |to| {
                _ = to.object(types::CONSUMER_ID).byte(true).int(-1)
            }),
            "ends within a field",
        ),
        (command(99, |_| {}), "unknown type"),
        (command(types::BROKER_INFO, |_| {}), "Networks of brokers"),
        (
            Message {
                structure: &nested,
                ..Message::new("q", 0, b"")
            }
            .frame(),
            "More than 32 objects",
        ),
    ]) {
        let socket = open_wire(h, why);
        assert_eq!(ask(h, socket, Message::new("q", at, b"kept").frame()), "");
        assert!(ask(h, socket, frame).contains(why), "{why}");
        wait_until_closed(h, socket);
        assert_eq!(ready(h, "q"), at as u64);
    }

    let stranger = h.host.connect_to(h.world.now(), ProtocolKind::OpenWire);
    assert!(ask(h, stranger, b"GET / HTTP/1.1\r\n\r\n".to_vec()).contains("not OpenWire"));
}

#[test]
fn a_wrong_command_of_openwire_gets_an_exception_and_changes_nothing() {
    let h = &mut Harness::new(4, 1);
    let socket = open_wire(h, "c");
    let message = Message::new("q", 1, b"m");
    let mut bomb = flate2::write::ZlibEncoder::new(Vec::new(), flate2::Compression::fast());
    bomb.write_all(&vec![0; 20 << 20]).unwrap();
    let bomb = bomb.finish().unwrap();
    let lists = [&b"\0\0\0\x01\0\x01p"[..], &b"\x0c\0\0\0\x01".repeat(1000)].concat();
    let xa = |to: &mut tabmq_openwire::codec::Writer| {
        _ = to.zeros("o").object(types::XA_TRANSACTION_ID).zeros("ixxy")
    };
    for (frame, why) in [
        (
            command(types::TRANSACTION_INFO, xa),
            "XA transactions are not supported",
        ),
        (
            command(types::TRANSACTION_INFO, |to| {
                _ = transaction(to.zeros("o"), true).byte(2)
            }),
            "Invalid transaction id",
        ),
        (
            Message {
                kind: types::BLOB_MESSAGE,
                ..message
            }
            .frame(),
            "Blob messages are not supported",
        ),
        (
            Message {
                content: &vec![0; (16 << 20) + 1],
                ..message
            }
            .frame(),
            "larger than configured max size",
        ),
        (
            Message {
                kind: types::MAP_MESSAGE,
                content: &bomb,
                is_compressed: true,
                ..message
            }
            .frame(),
            "larger than",
        ),
        (
            Message {
                is_compressed: true,
                content: b"\0\0\0\x09not zlib",
                ..message
            }
            .frame(),
            "damaged",
        ),
        (
            Message {
                kind: types::TEXT_MESSAGE,
                content: b"\0\0\0\x09short",
                ..message
            }
            .frame(),
            "ends within a field",
        ),
        (
            Message {
                properties: &lists,
                ..message
            }
            .frame(),
            "More than 32 objects",
        ),
        (
            Message {
                properties: b"\x7f\xff\xff\xff",
                ..message
            }
            .frame(),
            "ends within a field",
        ),
    ] {
        let error = ask(h, socket, frame);
        assert!(error.contains(why), "{why}: {error}");
    }
    assert_eq!(
        (ask(h, socket, message.frame()), ready(h, "q")),
        (String::new(), 1)
    );
}

#[test]
fn a_client_that_reconnects_replaces_its_connection_and_its_repeated_sends_are_dropped() {
    let h = &mut Harness::new(5, 1);
    let send = |h: &mut Harness, socket, sequence| {
        assert_eq!(
            ask(h, socket, Message::new("q", sequence, b"m").frame()),
            ""
        )
    };
    let old = open_wire(h, "c");
    (1..=2).for_each(|sequence| send(h, old, sequence));
    let new = open_wire(h, "c");
    wait_until_closed(h, old);
    (2..=3).for_each(|sequence| send(h, new, sequence));
    assert_eq!(ready(h, "q"), 3);
}
