//! A producer or a consumer. It connects again when it has lost its connection, and now and then
//! its process ends.

use std::collections::VecDeque;

use tabmq_base::rng::Rng;
use tabmq_base::time::{Duration, Instant};
use tabmq_queue_server::{Peer, ProtocolKind, SocketId};
use tabmq_stomp::frame::Frame;

use super::layout::{Destination, ENDING_GROUP, Reader};
use super::ledger::{Holder, Key, Ledger, Sent, violation};
use super::wire::{Translator, Wire};
use crate::simulation::invariants::QueueChecker;
use crate::simulation::layout::{one_in, pick};
use crate::simulation::ledger::Number;
use crate::simulation::link::Phase;
use crate::{Host, ServerId, StompClient};

/// A client waits while so many receipts are due.
const AWAITED_MAX: usize = 10;
const IN_TRANSACTION: (&str, &str) = ("transaction", "t");
const WITH_RECEIPT: (&str, &str) = ("receipt", "r");

/// What a client acts on.
pub(super) struct Context<'a> {
    pub(super) host: &'a mut Host,
    pub(super) checker: &'a mut QueueChecker,
    pub(super) ledger: &'a mut Ledger,
    pub(super) rng: &'a mut Rng,
    pub(super) phase: Phase,
}

/// What a receipt will say is stored.
#[derive(Default)]
struct Awaited {
    sent: Vec<Number>,
    removed: Option<Key>,
}

struct Link {
    socket: SocketId,
    server: ServerId,
    wire: Wire,
    is_connected: bool,
    awaited: VecDeque<Awaited>,
    /// Each with its header `ack`.
    held: VecDeque<(Key, String)>,
}

pub(super) struct Client {
    /// `None` for a producer.
    reader: Option<&'static Reader>,
    speaks_amqp1: bool,
    prefetch: usize,
    pause_max_ms: u64,
    body_bytes: u64,
    link: Option<Link>,
    acts_at: Instant,
    /// True once its subscription is stored.
    has_subscribed: bool,
}

impl Client {
    pub(super) fn new(
        reader: Option<&'static Reader>,
        speaks_amqp1: bool,
        body_bytes: u64,
        rng: &mut Rng,
    ) -> Self {
        let prefetch = pick(rng, &[1, 3, 20]);
        let pause_max_ms = pick(rng, &[200, 500, 1500]);
        Self {
            reader,
            speaks_amqp1,
            prefetch,
            pause_max_ms,
            body_bytes,
            link: None,
            acts_at: Instant(0),
            has_subscribed: false,
        }
    }

    pub(super) fn begin(&mut self, context: &mut Context<'_>) {
        self.acts_at = context.checker.ledger.now;
        if context.phase == Phase::Rest {
            self.hang_up(context);
        }
    }

    pub(super) fn next_at(&self, phase: Phase) -> Option<Instant> {
        let is_active = match phase {
            Phase::Setup => self
                .reader
                .is_some_and(|reader| reader.destination.is_subscription()),
            Phase::Work => true,
            Phase::Drain => self.reader.is_some(),
            Phase::Recover | Phase::Rest => false,
        };
        is_active.then_some(self.acts_at)
    }

    pub(super) fn waits_for(&self, phase: Phase) -> Option<String> {
        if phase == Phase::Setup && self.next_at(phase).is_some() && !self.has_subscribed {
            return Some("a durable subscription is not made".to_owned());
        }
        let link = self.link.as_ref().filter(|link| !link.awaited.is_empty())?;
        Some(format!(
            "{:?} waits for a receipt of server {}",
            link.socket, link.server.0
        ))
    }

    pub(super) fn act(&mut self, context: &mut Context<'_>) {
        let now = context.checker.ledger.now;
        let is_working = context.phase == Phase::Work;
        if self.next_at(context.phase).is_none_or(|at| at > now) {
            return;
        }
        let pause_max_ms = if is_working && !one_in(context.rng, 3) {
            self.pause_max_ms
        } else {
            20
        };
        self.acts_at = now + Duration::from_millis(1 + context.rng.below(pause_max_ms));
        let Some(link) = &mut self.link else {
            return self.dial(context);
        };
        if link.is_connected && link.awaited.len() < AWAITED_MAX {
            match self.reader {
                None => link.produce(self.body_bytes, context),
                Some(_) => (0..link.held.len().min(4)).for_each(|_| link.settle(context)),
            }
            link.flush(context);
        }
        if is_working && one_in(context.rng, 25) {
            self.hang_up(context);
        }
    }

    fn dial(&mut self, context: &mut Context<'_>) {
        let mut peer = Peer::remote(ProtocolKind::Stomp);
        let wire = if self.speaks_amqp1 {
            // Like the STOMP clients, it sends no heartbeats.
            peer = Peer::in_process(ProtocolKind::ActiveMqAmqp);
            Wire::Amqp1(Box::new(Translator::new(self.reader.is_none())))
        } else {
            let id = self
                .reader
                .filter(|it| it.destination.is_subscription())
                .map(|it| format!("{:?}", it.destination));
            Wire::Stomp(StompClient::connecting(
                id.as_deref().map(|id| ("client-id", id)).as_slice(),
            ))
        };
        let socket = context.host.connect_as(context.checker.ledger.now, peer);
        let server = context.host.newest();
        let awaited = VecDeque::new();
        let held = VecDeque::new();
        self.link
            .insert(Link {
                socket,
                server,
                wire,
                is_connected: false,
                awaited,
                held,
            })
            .flush(context);
    }

    fn hang_up(&mut self, context: &mut Context<'_>) {
        let Some(link) = self.link.take() else { return };
        context
            .checker
            .log(format_args!("{:?} closes", link.socket));
        context.host.close(context.checker.ledger.now, link.socket);
        context.ledger.end(link.socket);
        for (key, _) in &link.held {
            context.ledger.release(key, link.server);
        }
    }

    pub(super) fn hear(
        &mut self,
        socket: SocketId,
        bytes: Option<&[u8]>,
        context: &mut Context<'_>,
    ) {
        let Some(link) = self.link.as_mut().filter(|link| link.socket == socket) else {
            return;
        };
        let Some(bytes) = bytes else {
            if link.is_connected {
                context
                    .checker
                    .closed(link.server, &format_args!("closing JMS's {socket:?}"));
            }
            return self.hang_up(context);
        };
        for frame in link.wire.receive(bytes) {
            match (&frame.command[..], self.reader) {
                (b"CONNECTED", reader) => {
                    link.is_connected = true;
                    reader.inspect(|reader| link.subscribe(reader, self.prefetch));
                }
                (b"RECEIPT", _) => {
                    self.has_subscribed = true;
                    link.receipt(context);
                }
                (b"MESSAGE", Some(reader)) => link.hold(reader, self.prefetch, &frame, context),
                // The server may not have seen the end of the last connection with this client id.
                _ if !link.is_connected => {}
                _ => context.checker.closed(link.server, &frame),
            }
        }
        link.flush(context);
    }
}

impl Link {
    fn flush(&mut self, context: &mut Context<'_>) {
        if let Some(bytes) = self.wire.take_bytes() {
            context
                .host
                .send(context.checker.ledger.now, self.socket, bytes);
        }
    }

    fn subscribe(&mut self, reader: &Reader, prefetch: usize) {
        let prefetch = prefetch.to_string();
        let mut headers = vec![
            ("id", "s"),
            ("destination", reader.destination.source()),
            WITH_RECEIPT,
        ];
        headers.extend([
            ("ack", "client-individual"),
            ("activemq.prefetchSize", &prefetch),
        ]);
        headers.extend(reader.selector().map(|selector| ("selector", selector)));
        headers.extend(
            reader
                .destination
                .is_subscription()
                .then_some(("activemq.subscriptionName", "d")),
        );
        self.wire.send("SUBSCRIBE", &headers, &[]);
        self.awaited.push_back(Awaited::default());
    }

    fn receipt(&mut self, context: &mut Context<'_>) {
        let Awaited { sent, removed } = self.awaited.pop_front().expect("a receipt was asked for");
        context.checker.log(format_args!(
            "{:?} has a receipt: sent {sent:?}, removed {removed:?}",
            self.socket
        ));
        if !self.wire.is_stomp() && !sent.is_empty() {
            context
                .checker
                .reach("AMQP 1.0: accepted in ActiveMQ's dialect");
        }
        sent.into_iter()
            .for_each(|number| context.ledger.sent[number.0].is_confirmed = true);
        if let Some(entry) = removed.and_then(|key| context.ledger.entries.get_mut(&key)) {
            entry.stored_by.get_or_insert(self.server);
        }
    }

    fn hold(
        &mut self,
        reader: &'static Reader,
        prefetch: usize,
        frame: &Frame,
        context: &mut Context<'_>,
    ) {
        let holder = Holder {
            reader,
            socket: self.socket,
            server: self.server,
        };
        if !self.wire.is_stomp() {
            context
                .checker
                .reach("AMQP 1.0: delivered in ActiveMQ's dialect");
        }
        match context.ledger.deliver(holder, frame, context.checker) {
            Ok(key) if self.held.len() < prefetch => self
                .held
                .push_back((key, frame.text("ack").unwrap_or_default())),
            Ok(key) => context.checker.note(Err(violation(
                "prefetch_holds",
                format!("{key:?} is beyond {prefetch}"),
            ))),
            Err(violation) => context.checker.note(Err(violation)),
        }
    }

    /// Sends a few messages: alone, or in a transaction.
    fn produce(&mut self, body_bytes: u64, context: &mut Context<'_>) {
        let has_transaction = self.wire.is_stomp() && one_in(context.rng, 3);
        let transaction = has_transaction.then_some(Number(context.ledger.sent.len()));
        if transaction.is_some() {
            self.wire.send("BEGIN", &[IN_TRANSACTION], &[]);
        }
        let mut numbers = Vec::new();
        for _ in 0..1 + context.rng.below(3) {
            let destination = pick(
                context.rng,
                &[
                    Destination::Work,
                    Destination::Grouped,
                    Destination::AllNews,
                ],
            );
            let padding = pick(context.rng, &[0, 10, 60, body_bytes]);
            numbers.push(self.send(destination, padding, transaction, None, context));
        }
        if transaction.is_some() {
            self.end_transaction(
                Awaited {
                    sent: numbers,
                    removed: None,
                },
                context,
            );
        }
    }

    fn send(
        &mut self,
        destination: Destination,
        padding: u64,
        transaction: Option<Number>,
        cause: Option<Key>,
        context: &mut Context<'_>,
    ) -> Number {
        let rng = &mut *context.rng;
        let number = Number(context.ledger.sent.len());
        let is_red = one_in(rng, 2);
        let group = (destination == Destination::Grouped).then(|| rng.below(ENDING_GROUP + 1));
        let is_scheduled =
            self.wire.is_stomp() && destination == Destination::Work && one_in(rng, 5);
        let delay_ms = if is_scheduled { 1 + rng.below(1000) } else { 0 };
        let delay_ms = context.checker.ledger.stretched(delay_ms);
        let repeat = if delay_ms > 0 { rng.below(3) } else { 0 };
        let texts = [number.0 as u64, group.unwrap_or(0), delay_ms, repeat]
            .map(|number| number.to_string());
        let mut headers = vec![
            ("destination", destination.send_address()),
            ("persistent", "true"),
            ("number", &texts[0]),
        ];
        headers.push(("colour", if is_red { "red" } else { "blue" }));
        headers.extend(group.map(|_| ("JMSXGroupID", &*texts[1])));
        headers.extend(
            (group == Some(ENDING_GROUP) && one_in(rng, 2)).then_some(("JMSXGroupSeq", "-1")),
        );
        if delay_ms > 0 {
            headers.extend([
                ("AMQ_SCHEDULED_DELAY", &*texts[2]),
                ("AMQ_SCHEDULED_PERIOD", "300"),
            ]);
            headers.extend((repeat > 0).then_some(("AMQ_SCHEDULED_REPEAT", &*texts[3])));
        }
        headers.push(if transaction.is_some() {
            IN_TRANSACTION
        } else {
            WITH_RECEIPT
        });
        let body = number.body(padding as usize);
        self.wire.send("SEND", &headers, &body);
        context.checker.log(format_args!(
            "{:?} sends JMS's {number}: {headers:?}",
            self.socket
        ));
        self.awaited.extend(transaction.is_none().then(|| Awaited {
            sent: vec![number],
            removed: None,
        }));
        context.ledger.sent.push(Sent {
            destinations: [destination]
                .into_iter()
                .chain(
                    (destination == Destination::AllNews && is_red).then_some(Destination::RedNews),
                )
                .collect(),
            body,
            is_red,
            group,
            sender: self.socket,
            at: context.checker.ledger.now,
            delay_ms,
            copies: 1 + repeat as usize,
            transaction,
            cause,
            may_exist: transaction.is_none(),
            is_confirmed: false,
        });
        number
    }

    /// False if it has aborted.
    fn end_transaction(&mut self, awaited: Awaited, context: &mut Context<'_>) -> bool {
        if one_in(context.rng, 5) {
            self.wire.send("ABORT", &[IN_TRANSACTION], &[]);
            return false;
        }
        awaited
            .sent
            .iter()
            .for_each(|number| context.ledger.sent[number.0].may_exist = true);
        self.wire
            .send("COMMIT", &[IN_TRANSACTION, WITH_RECEIPT], &[]);
        self.awaited.push_back(awaited);
        true
    }

    /// Settles one of the first messages that it holds.
    fn settle(&mut self, context: &mut Context<'_>) {
        let at = context.rng.below(self.held.len().min(2) as u64) as usize;
        let Some((key, ack)) = self.held.remove(at) else {
            return;
        };
        let is_free = key.0 == Destination::Work && context.phase == Phase::Work;
        context
            .checker
            .log(format_args!("{:?} settles {key:?}", self.socket));
        context.ledger.release(&key, self.server);
        if is_free && self.wire.is_stomp() && one_in(context.rng, 2) {
            self.wire.send("BEGIN", &[IN_TRANSACTION], &[]);
            self.wire.send("ACK", &[("id", &ack), IN_TRANSACTION], &[]);
            let first = Some(Number(context.ledger.sent.len()));
            let sent = vec![self.send(Destination::Results, 0, first, Some(key.clone()), context)];
            if self.end_transaction(
                Awaited {
                    sent,
                    removed: Some(key.clone()),
                },
                context,
            ) {
                return;
            }
        }
        let rejects = is_free && one_in(context.rng, 4);
        let waits = self.wire.is_stomp() && one_in(context.rng, 2);
        let entry = context.ledger.release(&key, self.server);
        *if rejects {
            &mut entry.is_rejected
        } else {
            &mut entry.is_acked
        } = true;
        let headers = [("id", &*ack), WITH_RECEIPT];
        self.wire.send(
            if rejects { "NACK" } else { "ACK" },
            &headers[..1 + usize::from(waits)],
            &[],
        );
        self.awaited.extend(waits.then_some(Awaited {
            sent: Vec::new(),
            removed: Some(key),
        }));
    }
}
