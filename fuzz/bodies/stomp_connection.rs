//! See `jms_connection`. No text of a client breaks a frame that another one gets.

use tabmq::queue_sim::StompClient;
use tabmq::stomp::Stomp;

use super::jms_connection::{self, BLOCK, COMMIT, END, HANDSHAKE, Protocol, SECOND, WAIT, step};

const STOMP: Protocol = Protocol {
    wire: || Box::<Stomp>::default(),
    handshake: |client| format!("CONNECT\naccept-version:1.{}\nclient-id:c{client}\n\n\0", client + 1).into(),
    frame: |bytes| [bytes, &[0]].concat(),
    count: |bytes| {
        let mut client = StompClient::default();
        client.receive(&[bytes, b"RECEIPT\nlast:true\n\n\0"].concat());
        let frames = Vec::from_iter(std::iter::from_fn(|| client.pop()));
        assert!(
            frames.last().is_some_and(|last| last.header("last").is_some()),
            "the server sends whole frames"
        );
        let commands = ["CONNECTED", "MESSAGE", "RECEIPT", "ERROR"];
        assert!(frames.iter().all(|frame| commands.iter().any(|command| frame.command == command)));
        frames.iter().filter(|frame| frame.command == "MESSAGE").count()
    },
};

pub fn run(data: &[u8]) {
    deliveries(data);
}

pub fn deliveries(data: &[u8]) -> usize {
    jms_connection::deliveries(data, &STOMP)
}

/// The inputs with which a run starts.
#[rustfmt::skip]
pub fn seeds() -> Vec<Vec<u8>> {
    let kinds = [
        ("/queue/a.b", "/queue/a.*\nselector:n > 1 OR s LIKE 'a%'", "JMSXGroupID:g\nJMSXGroupSeq:-1"),
        ("/topic/a.b", "/topic/a.>\nactivemq.subscriptionName:d\nactivemq.noLocal:true", "expires:1009000\npriority:9"),
        ("q,/topic/VirtualTopic.v", "q,Consumer.A.VirtualTopic.v\nactivemq.exclusive:true", "reply-to:/temp-queue/r\ns:a\\c\\n"),
        ("q", "q\nactivemq.prefetchSize:2\nactivemq.priority:1", "AMQ_SCHEDULED_DELAY:5\nAMQ_SCHEDULED_PERIOD:9\nAMQ_SCHEDULED_REPEAT:1"),
        ("q", "q,/temp-topic/t,/topic/ActiveMQ.Advisory.>", "AMQ_SCHEDULED_CRON:*/1 0-23 * 1,2 ?\ncontent-length:1"),
    ];
    let seed = |(to, from, headers): (&str, &str, &str)| {
        let frame = |client, text: &str| step(client, text.as_bytes());
        let send = |more: &str| frame(0, &format!("SEND\ndestination:{to}\npersistent:true\nn:2\n{headers}\n{more}\n\nm"));
        [
            vec![HANDSHAKE, HANDSHAKE | SECOND],
            frame(SECOND, &format!("SUBSCRIBE\nid:s\nack:client\nreceipt:r\ndestination:{from}\n\n")), vec![COMMIT],
            send("receipt:r"), frame(0, "BEGIN\ntransaction:t\n\n"), send("transaction:t"), frame(0, "COMMIT\ntransaction:t\n\n"),
            vec![COMMIT, WAIT, 250, COMMIT, BLOCK | 16], send("type:t"), vec![BLOCK, COMMIT],
            frame(0, "SUBSCRIBE\nid:b\nbrowser:true\ndestination:>\n\n"),
            frame(SECOND, "BEGIN\ntransaction:t\n\n"), frame(SECOND, "ACK\nid:1-1\ntransaction:t\n\n"), frame(SECOND, "NACK\nid:1-2\n\n"),
            frame(SECOND, "UNSUBSCRIBE\nid:s\n\n"), frame(SECOND, "ABORT\ntransaction:t\n\n"),
            frame(SECOND, "UNSUBSCRIBE\nid:s\nactivemq.subscriptionName:d\n\n"),
            frame(0, "SEND\ndestination:/topic/ActiveMQ.Scheduler.Management\nAMQ_SCHEDULER_ACTION:BROWSE\nreply-to:/queue/q\n\n"),
            frame(0, "SEND\ndestination:/topic/ActiveMQ.Scheduler.Management\nAMQ_SCHEDULER_ACTION:REMOVEALL\n\n"),
            frame(0, "ACK\nmessage-id:x\nsubscription:b\n\n"), frame(0, "DISCONNECT\nreceipt:r\n\n"), vec![COMMIT, END | SECOND],
        ].concat()
    };
    kinds.map(seed).into()
}
