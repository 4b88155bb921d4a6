//! A real client in the hands of a program.

use std::collections::VecDeque;

use tabmq_base::time::Instant;
use tabmq_base::types::BrokerId;
use tabmq_client::{CallId, Client, ClientError, ClientInput, ClientOptions, FailureKind};
use tabmq_protocol::error::wire_name;
use tabmq_sim::{Said, ToClient, Wired};

use crate::command::Name;
use crate::fact::{Node, RecordId, What, duration};
use crate::observed::Observed;
use crate::recorder::Cause;

/// Longer than a leader waits for a follower that is behind.
const REQUEST_TIMEOUT_MS: i32 = 5000;

pub fn client_options(name: &Name, brokers: Vec<BrokerId>) -> ClientOptions {
    ClientOptions {
        client_id: name.to_string(),
        bootstrap: brokers
            .iter()
            .map(|id| (format!("broker-{id}"), 9092))
            .collect(),
        request_timeout: duration(REQUEST_TIMEOUT_MS),
    }
}

#[derive(Clone)]
pub struct Line<C: Client> {
    pub name: Name,
    wired: Wired<C>,
    wake_at: Option<Instant>,
    calls: u64,
    said: VecDeque<Said<C::Reply, C::Event>>,
}

impl<C: Client> Line<C> {
    pub fn new(name: Name, client: C) -> Self {
        Self {
            name,
            wired: Wired::new(client),
            wake_at: None,
            calls: 0,
            said: VecDeque::new(),
        }
    }

    pub fn client(&self) -> &C {
        self.wired.machine()
    }

    pub fn call(&mut self, lab: &mut Observed, call: C::Call) -> CallId {
        self.calls += 1;
        self.give(lab, ClientInput::Call(CallId(self.calls), call));
        CallId(self.calls)
    }

    /// Passes on what has arrived. Returns false if it is for another client.
    pub fn take(&mut self, lab: &mut Observed, what: &ToClient) -> bool {
        self.wired
            .input_for(what)
            .map(|input| self.give(lab, input))
            .is_some()
    }

    /// The next result or event.
    pub fn next(&mut self, lab: &mut Observed) -> Option<Said<C::Reply, C::Event>> {
        if self.wake_at.is_some_and(|at| at <= lab.world.now()) {
            self.give(lab, ClientInput::Tick);
        }
        self.said.pop_front()
    }

    pub fn hang_up(&mut self, lab: &mut Observed) {
        self.wired.hang_up(&mut lab.world);
    }

    fn give(&mut self, lab: &mut Observed, input: ClientInput<C::Call>) {
        lab.recorder.client = Some(self.name.clone());
        self.wake_at = self
            .wired
            .give(&mut lab.world, input, |said| self.said.push_back(said));
        lab.observe();
    }
}

/// Notes what a program does. It is the cause of what the program's client does next.
pub fn note(lab: &mut Observed, program: &Name, record: Option<RecordId>, what: What) {
    let fact = lab.recorder.note(
        Node::Client(program.clone()),
        record.into_iter().collect(),
        what,
    );
    lab.recorder.cause = Cause::Fact(fact.id);
}

/// Notes an error that a client has reported to its program.
pub fn fail(lab: &mut Observed, program: &Name, record: Option<RecordId>, error: &ClientError) {
    let error = match error.kind {
        FailureKind::Protocol(code) => wire_name(code),
        _ => error.message.clone(),
    };
    lab.ledger.count("failures", program);
    note(lab, program, record, What::Failed { error });
}
