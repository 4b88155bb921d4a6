//! See `jms_connection`. The first byte chooses the dialect. No text of a client breaks a frame
//! that another one gets.

use tabmq_base::time::Instant;
use tabmq_jms::Context;
use tabmq_queue_sim::StompClient;
use tabmq_queues::{ConnectionId, QueueSpec};
use tabmq_stomp::{Stomp, rabbitmq};

use super::jms_connection::{
    self, BLOCK, COMMIT, Call, END, HANDSHAKE, Protocol, SECOND, Socket, WAIT, step,
};

const ACTIVEMQ: Protocol = Protocol {
    wire: || Box::<Stomp>::default(),
    handshake: |client| {
        format!(
            "CONNECT\naccept-version:1.{}\nclient-id:c{client}\n\n\0",
            client + 1
        )
        .into()
    },
    frame: |bytes| [bytes, &[0]].concat(),
    count: |bytes| {
        let mut client = StompClient::default();
        client.receive(&[bytes, b"RECEIPT\nlast:true\n\n\0"].concat());
        let frames = Vec::from_iter(std::iter::from_fn(|| client.pop()));
        assert!(
            frames
                .last()
                .is_some_and(|last| last.header("last").is_some()),
            "the server sends whole frames"
        );
        let commands = ["CONNECTED", "MESSAGE", "RECEIPT", "ERROR"];
        assert!(
            frames
                .iter()
                .all(|frame| commands.iter().any(|command| frame.command == command))
        );
        frames
            .iter()
            .filter(|frame| frame.command == "MESSAGE")
            .count()
    },
};

const RABBITMQ: Protocol<rabbitmq::Connection> = Protocol {
    wire: || (),
    handshake: ACTIVEMQ.handshake,
    frame: ACTIVEMQ.frame,
    count: ACTIVEMQ.count,
};

impl Socket for rabbitmq::Connection {
    type Wire = ();

    fn open(now: Instant, id: ConnectionId, (): ()) -> Self {
        Self::new(now, id, id.0.to_string(), false)
    }

    fn may_leave(queue: &QueueSpec) -> bool {
        !queue.exclusive
    }

    fn call(&mut self, call: Call, Context { now, queues, .. }: &mut Context) {
        match call {
            Call::Receive(bytes) => self.receive(*now, &bytes, queues),
            Call::Output(output) => self.output(*now, output, queues),
            Call::SetBlocked(is_blocked) => self.set_blocked(*now, is_blocked, queues),
            Call::Tick => self.tick(*now, queues),
            Call::End => self.end(queues),
        }
    }

    fn due_at(&self) -> Option<Instant> {
        self.deadline()
    }

    fn flush(&mut self) -> (Vec<u8>, bool) {
        self.take_read();
        (self.take_bytes(), self.is_closed())
    }
}

pub fn run(data: &[u8]) {
    deliveries(data);
}

pub fn deliveries(data: &[u8]) -> usize {
    match data.split_first() {
        Some((dialect, steps)) if dialect % 2 == 0 => jms_connection::deliveries(steps, &ACTIVEMQ),
        Some((_, steps)) => jms_connection::deliveries(steps, &RABBITMQ),
        None => 0,
    }
}

/// The inputs with which a run starts.
pub fn seeds() -> Vec<Vec<u8>> {
    [activemq_seeds(), rabbitmq_seeds()].concat()
}

#[rustfmt::skip]
fn rabbitmq_seeds() -> Vec<Vec<u8>> {
    let kinds = [
        ("/queue/a%2Fb", "/queue/a%2Fb\nprefetch-count:2\nx-max-priority:3", "x-max-priority:3\npriority:2\nreply-to:/temp-queue/r"),
        ("/topic/a.b", "/topic/a.#\ndurable:true\nauto-delete:false\nx-queue-type:quorum", "expiration:9000\ns:a\\c\\n"),
        ("/exchange/amq.direct/k", "/exchange/amq.direct/k\nx-queue-name:q\nx-dead-letter-exchange:amq.fanout", "content-length:1"),
        ("/amq/queue/q", "q\nx-priority:1\nx-max-length:5\nx-expires:60000", "timestamp:1\nuser-id:guest\nreply-to:/topic/r"),
    ];
    let seed = |(to, from, headers): (&str, &str, &str)| {
        let frame = |client, text: &str| step(client, text.as_bytes());
        let send = |more: &str| frame(0, &format!("SEND\ndestination:{to}\npersistent:true\n{headers}\n{more}\n\nm"));
        [
            vec![1, HANDSHAKE], frame(SECOND, "CONNECT\naccept-version:1.2\nhost:/\nlogin:guest\nheart-beat:60000,1000\n\n"),
            frame(SECOND, &format!("SUBSCRIBE\nid:s\nack:client\nreceipt:r\ndestination:{from}\n\n")), vec![COMMIT],
            send("receipt:r"), frame(0, "BEGIN\ntransaction:t\n\n"), send("transaction:t"), frame(0, "COMMIT\ntransaction:t\n\n"),
            vec![COMMIT, WAIT, 50, COMMIT, BLOCK | 16], send("type:t"), vec![BLOCK, COMMIT],
            frame(SECOND, "NACK\nid:T_s@@x@@1\nrequeue:false\n\n"), frame(SECOND, "BEGIN\ntransaction:t\n\n"),
            frame(SECOND, "ACK\nid:T_s@@x@@2\ntransaction:t\n\n"), frame(SECOND, "COMMIT\ntransaction:t\nreceipt:r\n\n"),
            frame(SECOND, "UNSUBSCRIBE\nid:s\ndurable:true\n\n"),
            frame(SECOND, "SUBSCRIBE\ndestination:/amq/queue/t\nx-stream-offset:offset=1\nx-stream-filter:a,b\n\n"),
            frame(0, "DISCONNECT\nreceipt:r\n\n"), vec![COMMIT, END | SECOND],
        ].concat()
    };
    kinds.map(seed).into()
}

#[rustfmt::skip]
fn activemq_seeds() -> Vec<Vec<u8>> {
    let kinds = [
        ("/queue/a.b", "/queue/a.*\nselector:n > 1 OR s LIKE 'a%'", "JMSXGroupID:g\nJMSXGroupSeq:-1"),
        ("/topic/a.b", "/topic/a.>\nactivemq.subscriptionName:d\nactivemq.noLocal:true", "expires:1009000\npriority:9"),
        ("q,/topic/VirtualTopic.v", "q,Consumer.A.VirtualTopic.v\nactivemq.exclusive:true", "reply-to:/temp-queue/r\ns:a\\c\\n"),
        ("q?a=b", "q?consumer.selector=n+%3E+1&consumer.noLocal\nactivemq.prefetchSize:2\nactivemq.priority:1", "AMQ_SCHEDULED_DELAY:5\nAMQ_SCHEDULED_PERIOD:9\nAMQ_SCHEDULED_REPEAT:1"),
        ("q", "q,/temp-topic/t,/topic/ActiveMQ.Advisory.>", "AMQ_SCHEDULED_CRON:*/1 0-23 * 1,2 ?\ncontent-length:1"),
    ];
    let seed = |(to, from, headers): (&str, &str, &str)| {
        let frame = |client, text: &str| step(client, text.as_bytes());
        let send = |more: &str| frame(0, &format!("SEND\ndestination:{to}\npersistent:true\nn:2\n{headers}\n{more}\n\nm"));
        [
            vec![0, HANDSHAKE, HANDSHAKE | SECOND],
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
