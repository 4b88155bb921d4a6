use bytes::Bytes;
use tabmq_queues::{Properties, Table, Value};

use super::rig::*;
use crate::frame;
use crate::limits::{BODY_BYTES_MAX, TRANSACTION_STEPS_MAX};
use crate::method::Method;

/// Tables within each other, as bytes, since so deep a `Table` would overflow the stack when it is
/// dropped.
fn nested(depth: usize) -> Vec<u8> {
    let mut bytes: Vec<u8> = (1..depth)
        .rev()
        .flat_map(|left| [&(left as u32 * 6).to_be_bytes()[..], b"\0F"].concat())
        .collect();
    bytes.extend([0; 4]);
    bytes
}

/// The bytes of a client that has declared `q`, and the server's last method.
#[rustfmt::skip]
fn cases() -> Vec<(Vec<u8>, &'static str)> {
    let declare_with = |table: &[u8]| raw(1, 1, &[b"\0\x32\0\x0a\0\0\x01n\0", table].concat());
    let begun = |rest: Vec<u8>| [on(1, publish_method("q")), rest].concat();
    let with_properties = |bytes: &[u8]| begun(raw(2, 1, &[b"\0\x3c\0\0\0\0\0\0\0\0\0\0", bytes].concat()));
    let two = |first, second| [on(1, first), on(1, second)].concat();
    let immediate = Method::BasicPublish { exchange: text(""), routing_key: text(""), mandatory: false, immediate: true };
    let missing = Method::BasicPublish { exchange: text("no"), routing_key: text(""), mandatory: false, immediate: false };
    vec![
        (raw(9, 0, b"abc"), "0 connection.close 501 0.0 FRAME_ERROR - type 9, all octets = <<\"abc\">>: unknown_frame"),
        (raw(1, 1, &[0]), "0 connection.close 501 0.0 FRAME_ERROR - type 1, all octets = <<0>>: unknown_frame"),
        (raw(8, 0, &[0]), "0 connection.close 501 0.0 FRAME_ERROR - type 8, all octets = <<0>>: unknown_frame"),
        (b"\x08\0\0\0\0\0\0\x07".to_vec(), "0 connection.close 501 0.0 FRAME_ERROR - type 8, all octets = <<>>: {invalid_frame_end_marker,7}"),
        (b"\x03\0\x01\xff\xff\xff\xff".to_vec(), "0 connection.close 501 0.0 FRAME_ERROR - type 3, all octets = <<>>: {frame_too_large,4294967295,131064}"),
        (raw(3, 1, &[0; 131_073]), "0 connection.close 501 0.0 FRAME_ERROR - type 3, all octets = <<>>: {frame_too_large,131073,131064}"),
        (raw(1, 1, b"\0\x3c\0\x50\x01"), "0 connection.close 501 60.80 FRAME_ERROR - cannot decode <<1>>"),
        (raw(1, 1, b"\0\x5a\0\x0a\x01"), "0 connection.close 501 90.10 FRAME_ERROR - cannot decode <<1>>"),
        (raw(1, 1, b"\0\x3c\0\x46\0\0\x01\xff\0"), "0 connection.close 501 60.70 FRAME_ERROR - Malformed UTF-8 in shortstr"),
        (declare_with(b"\0\0\0\x02\0?"), "0 connection.close 501 50.10 FRAME_ERROR - cannot decode a table: unknown field type 63"),
        (declare_with(&nested(100)), "1 queue.declare_ok n 0"),
        (declare_with(&nested(101)), "0 connection.close 501 50.10 FRAME_ERROR - cannot decode a table: tables and arrays are nested deeper than 100"),
        (with_properties(&[&[0x20, 0][..], &nested(20_000)].concat()), "0 connection.close 501 60.40 FRAME_ERROR - cannot decode the properties: tables and arrays are nested deeper than 100"),
        (with_properties(b"\x80\0\x05a"), "0 connection.close 501 60.40 FRAME_ERROR - cannot decode the properties: a value is cut off"),
        (with_properties(b"\0\0\0"), "0 connection.close 501 60.40 FRAME_ERROR - cannot decode the properties: bytes follow the last one"),
        (begun([header(1, 1), raw(3, 1, b"ab")].concat()), "0 connection.close 501 60.40 FRAME_ERROR - the body frames have more than the 1 bytes that the content header gives"),
        (raw(1, 1, b"\0\x07\0\x07"), "0 connection.close 503 7.7 COMMAND_INVALID - unimplemented method"),
        (on(1, Method::BasicQosOk), "0 connection.close 503 60.11 COMMAND_INVALID - unimplemented method"),
        (on(1, Method::ChannelOpen), "0 connection.close 504 20.10 CHANNEL_ERROR - second 'channel.open' seen"),
        (on(2, get("q")), "0 connection.close 504 60.70 CHANNEL_ERROR - expected 'channel.open'"),
        (on(0, get("q")), "0 connection.close 504 60.70 CHANNEL_ERROR - unexpected method in connection state running"),
        (raw(8, 1, &[]), "0 connection.close 505 0.0 UNEXPECTED_FRAME - type 8, all octets = <<>>"),
        (raw(3, 0, &[b'a'; 17]), "0 connection.close 505 0.0 UNEXPECTED_FRAME - type 3, first 16 octets = <<\"aaaaaaaaaaaaaaaa\">>"),
        (header(1, 0), "0 connection.close 505 0.0 UNEXPECTED_FRAME - expected method frame, got non method frame instead"),
        (raw(3, 2, b"a"), "0 connection.close 505 0.0 UNEXPECTED_FRAME - expected method frame, got non method frame instead"),
        (begun(raw(3, 1, b"a")), "0 connection.close 505 60.40 UNEXPECTED_FRAME - expected content header for class 60, got non content header frame instead"),
        (begun(raw(2, 1, &[0; 14])), "0 connection.close 505 60.40 UNEXPECTED_FRAME - expected content header for class 60, got one for class 0 instead"),
        (begun([header(1, 1), on(1, get("q"))].concat()), "0 connection.close 505 60.40 UNEXPECTED_FRAME - expected content body, got non content body frame instead"),
        (two(consume("q", "c", false), consume("q", "c", false)), "0 connection.close 530 60.20 NOT_ALLOWED - attempt to reuse consumer tag 'c'"),
        ([on(1, immediate), header(1, 0)].concat(), "0 connection.close 540 60.40 NOT_IMPLEMENTED - immediate=true"),
        (on(1, Method::BasicQos { prefetch_size: 5, prefetch_count: 0, global: false }), "0 connection.close 540 60.10 NOT_IMPLEMENTED - prefetch_size!=0 (5)"),
        (on(1, Method::ChannelFlow { active: false }), "0 connection.close 540 20.20 NOT_IMPLEMENTED - active=false"),
        (on(1, Method::ChannelFlow { active: true }), "1 channel.flow_ok"),
        (on(1, Method::BasicRecover { requeue: false }), "0 connection.close 540 60.110 NOT_IMPLEMENTED - requeue=false"),
        (on(1, get("no")), "1 channel.close 404 60.70 NOT_FOUND - no queue 'no' in vhost '/'"),
        (on(1, consume("no", "", false)), "1 channel.close 404 60.20 NOT_FOUND - no queue 'no' in vhost '/'"),
        ([on(1, missing), header(1, 0)].concat(), "1 channel.close 404 60.40 NOT_FOUND - no exchange 'no' in vhost '/'"),
        ([on(2, Method::ChannelOpen), on(2, get(""))].concat(), "2 channel.close 404 60.70 NOT_FOUND - no previously declared queue"),
        (on(1, ack(7, true)), "1 channel.close 406 60.80 PRECONDITION_FAILED - unknown delivery tag 7"),
        (on(1, ack(0, false)), "1 channel.close 406 60.80 PRECONDITION_FAILED - unknown delivery tag 0"),
        (begun([header(1, BODY_BYTES_MAX + 1), raw(3, 1, &[0; 2048]).repeat(8192), raw(3, 1, b"a")].concat()), "1 channel.close 406 60.40 PRECONDITION_FAILED - message size 16777217 is larger than configured max size 16777216"),
        (two(confirm_select(), Method::TxSelect), "1 channel.close 406 90.10 PRECONDITION_FAILED - cannot switch from confirm to tx mode"),
        (two(Method::TxSelect, confirm_select()), "1 channel.close 406 85.10 PRECONDITION_FAILED - cannot switch from tx to confirm mode"),
        (on(1, Method::TxCommit), "1 channel.close 406 90.20 PRECONDITION_FAILED - channel is not transactional"),
        (on(1, Method::TxRollback), "1 channel.close 406 90.30 PRECONDITION_FAILED - channel is not transactional"),
        ([on(1, Method::TxSelect), publish("q", "").repeat(TRANSACTION_STEPS_MAX + 1)].concat(), "1 channel.close 406 60.40 PRECONDITION_FAILED - a transaction has at most 10000 publishes and acknowledgements; commit more often"),
    ]
}

#[test]
fn each_wrong_frame_gets_its_reply_and_other_connections_go_on() {
    for (bytes, last) in cases() {
        for chunk_bytes in [bytes.len(), 1 + bytes.len() / 500] {
            let mut rig = Rig::with_queue();
            let other = rig.open(8192, 0);
            rig.talk(other, &publish("q", "kept"));
            bytes
                .chunks(chunk_bytes)
                .for_each(|chunk| rig.send(0, chunk));
            assert_eq!(rig.read(0).last().map(String::as_str), Some(last));
            assert!(rig.call(other, get("q"))[0].ends_with(" kept"), "{last}");
        }
    }
}

#[test]
fn a_long_reply_text_is_cut_between_characters() {
    let close = Rig::with_queue().call(0, get(&"큐".repeat(85))).remove(0);
    assert!(
        close.starts_with("1 channel.close 404") && close.ends_with("큐..."),
        "{close}"
    );
}

fn conversation() -> Vec<u8> {
    let mut bytes = [
        opening(8192, 0),
        on(1, declare("q", Table::from_iter([("n", Value::I32(1))]))),
    ]
    .concat();
    bytes.extend(on(1, publish_method("q")));
    let properties = Properties {
        headers: Some(Table::from_iter([("h", Value::text("v"))])),
        ..Properties::default()
    };
    frame::write_content(&mut bytes, 1, &properties, b"two frames", 14);
    [bytes, on(1, get("")), close_connection()].concat()
}

#[test]
fn a_conversation_may_be_split_at_any_byte() {
    let bytes = conversation();
    for at in 0..bytes.len() {
        let mut rig = Rig::new();
        let client = rig.accept();
        rig.send(client, &bytes[..at]);
        let replies = rig.talk(client, &bytes[at..]);
        assert_eq!(
            replies[4..],
            [
                "1 queue.declare_ok q 0",
                "1 basic.get_ok 1 two frames",
                "0 connection.close_ok"
            ]
        );
        assert_eq!(
            (rig.connections[client].take_read(), rig.counts()),
            (bytes.len(), (1, 0))
        );
    }
}

#[test]
fn any_changed_byte_ends_in_replies_or_a_close() {
    let bytes = conversation();
    for (at, change) in (0..bytes.len()).flat_map(|at| [(at, 1), (at, 0x80)]) {
        let mut changed = bytes.clone();
        changed[at] ^= change;
        let mut rig = Rig::new();
        let client = rig.accept();
        rig.send(client, &changed);
        rig.pass(60_000);
        let connection = &mut rig.connections[client];
        assert!(
            connection.is_closed()
                || connection.take_read() < changed.len()
                || rig.read(client).len() > 2
        );
    }
}

#[test]
fn a_frame_that_is_cut_at_any_byte_closes_the_connection() {
    let whole = on(
        1,
        declare(
            "q",
            Table::from_iter([("list", Value::Array(vec![Value::text("v")]))]),
        ),
    );
    let payload = Bytes::copy_from_slice(&whole[7..whole.len() - 1]);
    for length in 0..payload.len() {
        let replies = Rig::with_queue().talk(0, &raw(1, 1, &payload[..length]));
        assert!(
            replies[0].starts_with("0 connection.close 501"),
            "{replies:?}"
        );
    }
}

#[test]
fn incomplete_messages_on_many_channels_are_bounded() {
    let mut rig = Rig::with_queue();
    for channel in 2..2000 {
        let begun = [
            on(channel, Method::ChannelOpen),
            on(channel, publish_method("q")),
            header(channel, BODY_BYTES_MAX),
        ];
        rig.send(0, &[begun.concat(), raw(3, channel, &[0; 20_000])].concat());
    }
    assert!(
        rig.read(0)
            .last()
            .unwrap()
            .starts_with("0 connection.close 506 0.0 RESOURCE_ERROR - open transactions")
    );
}
