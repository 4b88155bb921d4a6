//! Connects a program of the Lab with its Kafka client, and records what the two do.

use std::collections::VecDeque;

use tabmq_base::time::Instant;
use tabmq_base::types::BrokerId;
use tabmq_client::{CallId, Client, ClientError, ClientInput, ClientOptions, FailureKind};
use tabmq_protocol::error::wire_name;
use tabmq_sim::{ClientNotification, ConnectedClient, ToClient};

use crate::command::Name;
use crate::fact::{FactKind, Node, RecordId, duration};
use crate::observed::ObservedWorld;
use crate::recorder::Cause;

/// Longer than a leader waits for a follower that is behind.
const REQUEST_TIMEOUT_MS: i32 = 5000;

pub(crate) fn client_options(name: &Name, brokers: Vec<BrokerId>) -> ClientOptions {
    ClientOptions {
        client_id: name.to_string(),
        bootstrap: brokers
            .iter()
            .map(|id| (format!("broker-{id}"), 9092))
            .collect(),
        request_timeout: duration(REQUEST_TIMEOUT_MS),
    }
}

/// A real Kafka client, with the results and events that its program has not taken yet.
#[derive(Clone)]
pub struct KafkaClient<C: Client> {
    pub name: Name,
    connected: ConnectedClient<C>,
    wake_at: Option<Instant>,
    calls: u64,
    notifications: VecDeque<ClientNotification<C::Reply, C::Event>>,
}

impl<C: Client> KafkaClient<C> {
    pub(crate) fn new(name: Name, client: C) -> Self {
        Self {
            name,
            connected: ConnectedClient::new(client),
            wake_at: None,
            calls: 0,
            notifications: VecDeque::new(),
        }
    }

    pub(crate) fn client(&self) -> &C {
        self.connected.machine()
    }

    pub(crate) fn call(&mut self, lab: &mut ObservedWorld, call: C::Call) -> CallId {
        self.calls += 1;
        self.give(lab, ClientInput::Call(CallId(self.calls), call));
        CallId(self.calls)
    }

    /// Passes on what has arrived. Returns false if it is for another client.
    pub(crate) fn take(&mut self, lab: &mut ObservedWorld, what: &ToClient) -> bool {
        self.connected
            .input_for(what)
            .map(|input| self.give(lab, input))
            .is_some()
    }

    /// The next result or event.
    pub(crate) fn next(
        &mut self,
        lab: &mut ObservedWorld,
    ) -> Option<ClientNotification<C::Reply, C::Event>> {
        if self.wake_at.is_some_and(|at| at <= lab.world.now()) {
            self.give(lab, ClientInput::Tick);
        }
        self.notifications.pop_front()
    }

    pub(crate) fn hang_up(&mut self, lab: &mut ObservedWorld) {
        self.connected.hang_up(&mut lab.world);
    }

    fn give(&mut self, lab: &mut ObservedWorld, input: ClientInput<C::Call>) {
        lab.recorder.client = Some(self.name.clone());
        self.wake_at = self.connected.give(&mut lab.world, input, |notifications| {
            self.notifications.push_back(notifications)
        });
        lab.observe();
    }
}

/// Notes what a program does. It is the cause of what the program's client does next.
pub(crate) fn note(
    lab: &mut ObservedWorld,
    program: &Name,
    record: Option<RecordId>,
    what: FactKind,
) {
    let fact = lab.recorder.note(
        Node::Client(program.clone()),
        record.into_iter().collect(),
        what,
    );
    lab.recorder.cause = Cause::Fact(fact.id);
}

/// Notes an error that a client has reported to its program.
pub(crate) fn fail(
    lab: &mut ObservedWorld,
    program: &Name,
    record: Option<RecordId>,
    error: &ClientError,
) {
    let error = match error.kind {
        FailureKind::Protocol(code) => wire_name(code),
        _ => error.message.clone(),
    };
    lab.ledger.count("failures", program);
    note(lab, program, record, FactKind::Failed { error });
}
