//! The programs that use the cluster. Each has real clients, and runs on the world's clock.

mod kafka_client;
mod processor;
mod reader;
mod sender;
mod status;
mod worker;
mod writer;

use std::collections::VecDeque;
use std::rc::Rc;

use tabmq_base::coded;
use tabmq_protocol::ApiKey;
use tabmq_protocol::error::wire_name;
use tabmq_sim::ToClient;

use crate::command::{ConsumerSpec, Content, Name, ProducerSpec, Protocol};
use crate::fact::{FactKind, Node, Process, RecordId};
use crate::hosts::CommandResult;
use crate::observed::ObservedWorld;
use crate::recorder::Cause;
use crate::service::Service;
use reader::Reader;
use sender::Sender;
use status::Status;
use worker::Worker;

pub use kafka_client::KafkaClient;
pub(crate) use kafka_client::client_options;

/// A named producer or consumer of a run. It outlives its program, which can crash and start again.
#[derive(Clone)]
pub(crate) struct Actor {
    pub name: Name,
    pub topic: Name,
    pub spec: Spec,
    /// With this it starts again, as soon as it has stopped.
    pub next: Option<Spec>,
    pub status: Status,
    /// True if the connection is to break just before the next Produce response arrives.
    pub loses_ack: bool,
    /// `None` while it is stopped or crashed.
    program: Option<Program>,
}

/// The fields of the command that created an actor.
#[derive(Clone)]
pub enum Spec {
    Producer(Rc<ProducerSpec>),
    Consumer(Rc<ConsumerSpec>),
}

/// What an actor runs: a producer, a member of a consumer group, or a member of a share group.
#[derive(Clone)]
enum Program {
    Sender(Box<Sender>),
    Reader(Box<Reader>),
    Worker(Box<Worker>),
}

impl Actor {
    /// An actor that has not started yet.
    pub(crate) fn new(spec: Spec) -> Self {
        let (name, topic, pace, count) = match &spec {
            Spec::Producer(spec) => (
                spec.client.clone(),
                spec.topic.clone(),
                spec.every_ms,
                spec.count,
            ),
            Spec::Consumer(spec) => (spec.client.clone(), spec.topic.clone(), spec.work_ms, None),
        };
        let status = Status {
            state: Process::Stopped,
            pace_ms: pace.0,
            done: 0,
            count: count.map(|count| count.0),
            partitions: Vec::new(),
            working: None,
            received: VecDeque::new(),
        };
        Self {
            name,
            topic,
            spec,
            next: None,
            status,
            loses_ack: false,
            program: None,
        }
    }

    pub(crate) fn service(&self) -> &Service {
        match &self.spec {
            Spec::Producer(spec) => &spec.service,
            Spec::Consumer(spec) => &spec.service,
        }
    }

    pub(crate) fn group(&self) -> Option<&Name> {
        if let Spec::Consumer(spec) = &self.spec {
            Some(&spec.group)
        } else {
            None
        }
    }

    /// True while it has records to send, results to wait for, or a record to process.
    pub(crate) fn is_busy(&self) -> bool {
        match &self.program {
            Some(Program::Sender(sender)) => self.status.has_more() || !sender.writer.is_idle(),
            _ => self.status.working.is_some(),
        }
    }

    /// True if it has fetched a record, and is still going to process it.
    pub(crate) fn holds(&self, record: RecordId) -> bool {
        let Some(Program::Reader(reader)) = &self.program else {
            return false;
        };
        reader
            .processor
            .tasks
            .iter()
            .any(|task| task.record == record)
    }

    /// Kafka's name for the error that makes a producer retry.
    pub(crate) fn retry_error(&self, lab: &ObservedWorld) -> Option<String> {
        let Some(Program::Sender(sender)) = &self.program else {
            return None;
        };
        sender
            .writer
            .kafka_client
            .client()
            .delay(lab.world.now())?
            .error
            .map(wire_name)
    }

    pub(crate) fn change(&mut self, lab: &mut ObservedWorld, to: Process) -> CommandResult {
        use Process::*;
        self.status.state.allows(&self.name, to)?;
        self.status.state = to;
        kafka_client::note(lab, &self.name, None, FactKind::Process { state: to });
        match to {
            Running => self.start(lab),
            Crashed => self.end(lab),
            _ => {}
        }
        Ok(())
    }

    pub(crate) fn send(
        &mut self,
        lab: &mut ObservedWorld,
        key: Option<Name>,
        content: Content,
    ) -> CommandResult {
        let Some(Program::Sender(sender)) = &mut self.program else {
            return Err(coded!(
                "notProducer",
                "{name} is not a running producer",
                name = self.name
            ));
        };
        sender.send(lab, &mut self.status, key, content);
        Ok(())
    }

    /// Checks that it can seek, and returns its partitions.
    pub(crate) fn seekable(&self) -> CommandResult<Vec<i32>> {
        match &self.program {
            Some(Program::Reader(_)) if !self.status.partitions.is_empty() => {
                Ok(self.status.partitions.clone())
            }
            _ => Err(coded!(
                "notAssigned",
                "{name} has no partitions of a consumer group",
                name = self.name
            )),
        }
    }

    pub(crate) fn seek(&mut self, lab: &mut ObservedWorld, partition: i32, offset: i64) {
        if let Some(Program::Reader(reader)) = &mut self.program {
            reader.seek(lab, partition, offset);
        }
    }

    /// Takes what has arrived. Returns false if it is for somebody else.
    pub(crate) fn take(&mut self, lab: &mut ObservedWorld, what: &ToClient) -> bool {
        let closed = ToClient::Closed(what.conn());
        let what = if self.breaks_connection(lab, what) {
            &closed
        } else {
            what
        };
        let is_taken = match &mut self.program {
            Some(Program::Sender(sender)) => sender.writer.kafka_client.take(lab, what),
            Some(Program::Reader(reader)) => {
                reader.kafka_client.take(lab, what) || reader.processor.take(lab, what)
            }
            Some(Program::Worker(worker)) => {
                worker.kafka_client.take(lab, what) || worker.processor.take(lab, what)
            }
            None => false,
        };
        if is_taken {
            self.act(lab);
        }
        is_taken
    }

    /// Does what is due.
    pub(crate) fn act(&mut self, lab: &mut ObservedWorld) {
        if let Some(spec) = self.next.take_if(|_| self.program.is_none()) {
            let done = self.status.done;
            *self = Self::new(spec);
            self.status.done = done;
            // A new actor can always start.
            let _ = self.change(lab, Process::Running);
        }
        match &mut self.program {
            Some(Program::Sender(sender)) => sender.act(lab, &mut self.status),
            Some(Program::Reader(reader)) => reader.act(lab, &mut self.status),
            Some(Program::Worker(worker)) => worker.act(lab, &mut self.status),
            None => return,
        }
        if let state @ (Process::Stopped | Process::Crashed) = self.status.state {
            let ended = lab.recorder.add(
                Node::Client(self.name.clone()),
                None,
                Vec::new(),
                FactKind::Process { state },
            );
            lab.recorder.cause = Cause::Fact(ended.id);
            self.end(lab);
        }
    }

    fn breaks_connection(&mut self, lab: &mut ObservedWorld, what: &ToClient) -> bool {
        if !self.loses_ack || lab.recorder.owner(what.conn()) != Some(&self.name) {
            return false;
        }
        let ack = lab.recorder.arrived.take_if(|fact| {
            fact.frame()
                .is_some_and(|frame| frame.api == ApiKey::Produce)
        });
        let Some(ack) = ack else { return false };
        self.loses_ack = false;
        lab.recorder.dropped(&ack);
        lab.world.disconnect(what.conn());
        true
    }

    fn start(&mut self, lab: &mut ObservedWorld) {
        self.program = Some(match self.spec.clone() {
            Spec::Producer(spec) => Program::Sender(Box::new(Sender::start(lab, spec))),
            Spec::Consumer(spec) if spec.protocol == Protocol::Share => {
                Program::Worker(Box::new(Worker::start(lab, spec)))
            }
            Spec::Consumer(spec) => Program::Reader(Box::new(Reader::start(lab, spec))),
        });
    }

    fn end(&mut self, lab: &mut ObservedWorld) {
        self.status.working = None;
        match self.program.take() {
            Some(Program::Sender(mut sender)) => sender.writer.hang_up(lab),
            Some(Program::Reader(mut reader)) => {
                reader.kafka_client.hang_up(lab);
                reader.processor.close(lab, &mut self.status);
            }
            Some(Program::Worker(mut worker)) => {
                worker.kafka_client.hang_up(lab);
                worker.processor.close(lab, &mut self.status);
            }
            None => {}
        }
    }
}
