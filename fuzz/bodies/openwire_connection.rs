//! See `jms_connection`. Each message that the server dispatches has all fields of its type, and no
//! more.

use tabmq_openwire::codec::{Reader, Writer};
use tabmq_openwire::{OpenWire, types};
use tabmq_queue_sim::openwire::{Message, command, handshake, id, message_id, transaction};

use super::jms_connection::{self, BLOCK, COMMIT, END, HANDSHAKE, Protocol, SECOND, WAIT, step};

const OPENWIRE: Protocol = Protocol {
    wire: || Box::<OpenWire>::default(),
    handshake: |client| handshake(&client.to_string()),
    frame: |bytes| [&(bytes.len() as u32).to_be_bytes(), bytes].concat(),
    count: |bytes| {
        let mut frames = Reader(bytes.to_vec().into());
        let mut count = 0;
        while !frames.0.is_empty() {
            let mut frame = Reader(frames.sized().expect("the server sends whole frames"));
            if frame.byte() == Ok(types::MESSAGE_DISPATCH) {
                assert_eq!((frame.skip("iboooi"), frame.0.len()), (Ok(()), 0));
                count += 1;
            }
        }
        count
    },
};

pub fn run(data: &[u8]) {
    deliveries(data);
}

pub fn deliveries(data: &[u8]) -> usize {
    jms_connection::deliveries(data, &OPENWIRE)
}

/// The inputs with which a run starts.
#[rustfmt::skip]
pub fn seeds() -> Vec<Vec<u8>> {
    let call = |client, kind, fields: &dyn Fn(&mut Writer)| step(client, &command(kind, fields)[4..]);
    let end = |client, kind: u8| call(client, types::TRANSACTION_INFO, &|to| _ = transaction(to.zeros("o"), true).byte(kind));
    let ack = |kind: u8, sequence| call(SECOND, types::MESSAGE_ACK, &|to| {
        message_id(id(transaction(to.zeros("o"), kind == 2), types::CONSUMER_ID).byte(kind).zeros("o"), sequence).zeros("it");
    });
    let properties = b"\0\0\0\x02\0\x01n\x05\0\0\0\x02\0\x01l\x0c\0\0\0\x02\x09\0\x01s\x0b\0\0\0\0";
    let kinds = [
        (types::TEXT_MESSAGE, "q", "q,topic://ActiveMQ.Advisory.>", None, 5),
        (types::MAP_MESSAGE, "topic://a.b", "topic://a.*", Some(&b"d"[..]), 1),
        (types::BYTES_MESSAGE, "temp-queue://ID:client:1", "temp-queue://ID:client:1", None, 0),
    ];
    let seed = |(kind, queue, from, durable, prefetch): (u8, &str, &str, Option<&[u8]>, i32)| {
        let named = |to: &mut Writer, name: &str| _ = to.object(types::QUEUE).string(Some(name.as_bytes()));
        let destination = |is_removed: bool| call(SECOND, types::DESTINATION_INFO, &|to| { named(to.zeros("o"), queue); to.byte(is_removed).zeros("la"); });
        let send = |sequence, is_transacted| {
            step(0, &Message { kind, is_transacted, properties, ..Message::new(queue, sequence, b"\0\0\0\x02\xc0\x80") }.frame()[4..])
        };
        let pull = call(SECOND, types::MESSAGE_PULL, &|to| _ = id(to, types::CONSUMER_ID).zeros("o").long(50).zeros("so"));
        [
            vec![HANDSHAKE, HANDSHAKE | SECOND], destination(false),
            call(SECOND, types::CONSUMER_INFO, &|to| {
                named(id(to, types::CONSUMER_ID).zeros("b"), from);
                to.int(prefetch).zeros("ib").string(Some(b"n = 2 OR n IS NULL")).zeros("s").string(durable).zeros("bbbyaobbba");
            }),
            call(0, types::PRODUCER_INFO, &|to| _ = id(to, types::PRODUCER_ID).zeros("oab").int(9)), vec![COMMIT],
            send(1, false), end(0, 0), send(2, true), end(0, 2), vec![COMMIT, BLOCK | 16], send(3, false), vec![BLOCK, COMMIT],
            pull.clone(), ack(0, 1), pull.clone(), end(SECOND, 0), ack(2, 1), ack(1, 2), end(SECOND, 4), ack(6, 1), pull, vec![WAIT, 9],
            call(SECOND, types::CONSUMER_CONTROL, &|to| _ = id(to.zeros("ob"), types::CONSUMER_ID).int(2).zeros("bbb")),
            call(SECOND, types::REMOVE_INFO, &|to| _ = id(to, types::CONSUMER_ID).long(1)),
            call(SECOND, types::REMOVE_SUBSCRIPTION_INFO, &|to| _ = to.zeros("o").string(Some(b"d")).string(Some(b"1"))),
            destination(true), call(0, types::SHUTDOWN_INFO, &|_| {}), vec![COMMIT, END | SECOND],
        ].concat()
    };
    kinds.map(seed).into()
}
