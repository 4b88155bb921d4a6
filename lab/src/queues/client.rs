//! A publisher or a worker with its process: it starts, stops and is killed, and has a connection
//! while it runs.

use std::collections::VecDeque;
use std::rc::Rc;

use tabmq_base::coded;
use tabmq_queue_server::ProtocolKind;
use tabmq_queue_sim::{Host, HostEvent};

use super::connection::{Connection, ConnectionEvent};
use super::ledger::Ledger;
use super::publisher::Publisher;
use super::spec::{PublisherSpec, WorkerSpec};
use super::status::Status;
use super::worker::{Task, Worker};
use crate::command::{Content, Name};
use crate::fact::{FactId, FactKind, Node, Process};
use crate::hosts::CommandResult;
use crate::observed::ObservedWorld;
use crate::service::Service;

/// A named client of the queue server. It outlives its program, which can crash and start again.
#[derive(Clone)]
pub struct Client {
    pub spec: Spec,
    /// With this it starts again, as soon as it has stopped.
    pub next: Option<Spec>,
    pub status: Status,
    /// `None` while it is stopped or crashed.
    running: Option<(Program, Connection)>,
}

#[derive(Clone)]
pub enum Spec {
    Publisher(Rc<PublisherSpec>),
    Worker(Rc<WorkerSpec>),
}

impl Spec {
    pub(crate) fn service(&self) -> &Service {
        match self {
            Self::Publisher(spec) => &spec.service,
            Self::Worker(spec) => &spec.service,
        }
    }

    /// True for a sender or a receiver.
    pub(crate) fn is_jms(&self) -> bool {
        match self {
            Self::Publisher(spec) => spec.jms.is_some(),
            Self::Worker(spec) => spec.jms.is_some(),
        }
    }
}

#[derive(Clone)]
enum Program {
    Publisher(Publisher),
    Worker(Worker),
}

/// What a client acts on.
pub(crate) struct Context<'a> {
    pub lab: &'a mut ObservedWorld,
    pub host: &'a mut Host,
    pub ledger: &'a mut Ledger,
    /// False until the declarations of earlier commands are done.
    pub may_connect: bool,
    /// The fact of the server's last end.
    pub server_end: Option<FactId>,
}

impl Client {
    /// A client that has not started yet.
    pub(crate) fn new(spec: Spec) -> Self {
        let (name, pace, count) = match &spec {
            Spec::Publisher(spec) => (spec.client.clone(), spec.every_ms, spec.count),
            Spec::Worker(spec) => (spec.client.clone(), spec.work_ms, None),
        };
        let status = Status {
            name,
            state: Process::Stopped,
            changed: 0,
            pace_ms: pace.0,
            count: count.map(|count| count.0),
            done: 0,
            finished: VecDeque::new(),
            has_crashed: false,
        };
        Self {
            spec,
            next: None,
            status,
            running: None,
        }
    }

    /// A worker's deliveries. It works on the first one.
    pub(crate) fn tasks(&self) -> impl Iterator<Item = &Task> {
        let worker = self
            .running
            .iter()
            .filter_map(|(program, _)| match program {
                Program::Worker(worker) => Some(worker),
                Program::Publisher(_) => None,
            });
        worker.flat_map(|worker| &worker.tasks)
    }

    /// True while it has messages to publish, confirms to wait for, or a delivery to work on.
    pub(crate) fn is_busy(&self) -> bool {
        match &self.running {
            Some((Program::Publisher(publisher), _)) => {
                self.status.has_more() || !publisher.is_idle()
            }
            _ => self.tasks().next().is_some(),
        }
    }

    pub(crate) fn change(&mut self, at: &mut Context<'_>, to: Process) -> CommandResult {
        self.status.state.allows(&self.status.name, to)?;
        self.status.state = to;
        self.status.changed = at
            .lab
            .recorder
            .note(self.node(), Vec::new(), FactKind::Process { state: to })
            .id;
        match (to, &self.spec) {
            (Process::Running, Spec::Publisher(spec)) => {
                self.start(Program::Publisher(Publisher::new(spec.clone())))
            }
            (Process::Running, Spec::Worker(spec)) => {
                self.start(Program::Worker(Worker::new(spec.clone())))
            }
            (Process::Crashed, _) => self.end(at),
            _ => {}
        }
        Ok(())
    }

    pub(crate) fn send(
        &mut self,
        command: FactId,
        key: Option<Name>,
        content: Content,
    ) -> CommandResult {
        match &mut self.running {
            Some((Program::Publisher(publisher), _)) if content != Content::Tombstone => {
                publisher.send(key, content, command);
                Ok(())
            }
            Some((Program::Publisher(_), _)) => Err(self.not_kafka()),
            _ => Err(coded!(
                "notProducer",
                "{name} is not a running producer",
                name = self.status.name
            )),
        }
    }

    /// Why a command that is only for Kafka's clients is refused.
    pub(crate) fn not_kafka(&self) -> coded::Coded {
        coded!(
            "labNotKafka",
            "this is for Kafka's clients, and {name} is a client of queues",
            name = self.status.name
        )
    }

    /// Takes what has arrived. Returns false if it is for somebody else.
    pub(crate) fn take(&mut self, host: &mut Host, now: i32, host_event: &HostEvent) -> bool {
        self.running
            .as_mut()
            .is_some_and(|(_, connection)| connection.take(host, now, host_event))
    }

    /// Does what is due.
    pub(crate) fn act(&mut self, at: &mut Context<'_>) {
        if let Some(spec) = self.next.take_if(|_| self.running.is_none()) {
            let done = self.status.done;
            *self = Self::new(spec);
            self.status.done = done;
            // A new client can always start.
            let _ = self.change(at, Process::Running);
        }
        let node = self.node();
        let now = at.lab.now();
        let Some((program, connection)) = &mut self.running else {
            return;
        };
        let recorder = &mut at.lab.recorder;
        let mut cause = None;
        while let Some(connection_event) = connection.next() {
            if let ConnectionEvent::Refused(error) = &connection_event {
                at.lab.ledger.count("failures", &self.status.name);
                let what = FactKind::Failed {
                    error: error.clone(),
                };
                let failed = recorder
                    .add(node.clone(), Some(self.status.changed), Vec::new(), what)
                    .id;
                at.ledger.cut_off(recorder, Some(&self.status.name), failed);
                self.status.state = Process::Crashed;
                cause = Some(failed);
            }
            match program {
                Program::Publisher(publisher) => publisher.hear(
                    recorder,
                    at.ledger,
                    connection,
                    connection_event,
                    at.server_end,
                ),
                Program::Worker(worker) => worker.hear(
                    recorder,
                    at.ledger,
                    connection,
                    connection_event,
                    at.server_end,
                ),
            }
        }
        match program {
            Program::Publisher(publisher) => {
                publisher.act(recorder, at.ledger, connection, &mut self.status)
            }
            Program::Worker(worker) => worker.act(
                recorder,
                at.ledger,
                connection,
                &mut self.status,
                &mut at.lab.rng,
            ),
        }
        if let state @ (Process::Stopped | Process::Crashed) = self.status.state {
            self.status.changed = recorder
                .add(node, cause, Vec::new(), FactKind::Process { state })
                .id;
            return self.end(at);
        }
        if at.may_connect {
            connection.connect(at.host, now);
        }
        connection.flush(at.host, now);
    }

    fn node(&self) -> Node {
        Node::Client(self.status.name.clone())
    }

    fn start(&mut self, program: Program) {
        let protocol = if self.spec.is_jms() {
            ProtocolKind::Stomp
        } else {
            ProtocolKind::Amqp
        };
        self.running = Some((program, Connection::new(self.status.name.clone(), protocol)));
    }

    fn end(&mut self, at: &mut Context<'_>) {
        if let Some((_, mut connection)) = self.running.take() {
            connection.hang_up(at.host, at.lab.now());
        }
        if let Spec::Worker(spec) = &self.spec {
            at.ledger.end_worker(
                &mut at.lab.recorder,
                &spec.client,
                spec.auto_ack,
                self.status.changed,
            );
        }
    }
}
