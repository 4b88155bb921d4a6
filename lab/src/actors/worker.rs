//! A program in a share group. It accepts each record that it has processed, and releases a poison
//! record for another delivery.

use std::rc::Rc;

use tabmq_client::{CallId, Outcome, ShareCall, ShareConsumer, ShareOptions, ShareReply};
use tabmq_sim::ClientNotification;

use super::kafka_client::{KafkaClient, client_options, fail};
use super::processor::{Processor, Task};
use super::reader::{FETCH_WAIT_MS, POLL_WAIT_MS};
use super::status::Status;
use crate::command::ConsumerSpec;
use crate::fact::{Process, duration};
use crate::observed::ObservedWorld;

/// A running member of a share group.
#[derive(Clone)]
pub struct Worker {
    pub kafka_client: KafkaClient<ShareConsumer>,
    pub processor: Processor,
    awaited: Option<CallId>,
    /// A processed task that waits until its outputs are stored.
    finished: Option<Task>,
    is_closed: bool,
}

impl Worker {
    pub(crate) fn start(lab: &mut ObservedWorld, spec: Rc<ConsumerSpec>) -> Self {
        let consumer = ShareConsumer::new(ShareOptions {
            client: client_options(&spec.client, lab.world.ids()),
            group_id: spec.group.to_string(),
            member_id: lab.rng.uuid().to_string(),
            records_max: spec.batch.0,
            strict_limit: true,
            fetch_wait: duration(FETCH_WAIT_MS),
            create_topics: false,
            // Locks are not renewed, so that a slow worker loses its record, as with Java's client.
            extends_locks: false,
            is_end_uncounted: false,
        });

        let mut kafka_client = KafkaClient::new(spec.client.clone(), consumer);
        kafka_client.call(lab, ShareCall::Subscribe(vec![(*spec.topic).into()]));
        kafka_client.call(lab, ShareCall::Start);
        Self {
            kafka_client,
            processor: Processor::new(lab, spec),
            awaited: None,
            finished: None,
            is_closed: false,
        }
    }

    pub(crate) fn act(&mut self, lab: &mut ObservedWorld, status: &mut Status) {
        self.handle_notifications(lab, status);
        if self.finished.is_none() {
            self.finished = self.processor.work(lab, status);
        }
        if !self.processor.flush(lab, status) {
            return;
        }

        if let Some(task) = self.finished.take() {
            let outcome = if task.is_poison {
                Outcome::Release
            } else {
                Outcome::Accept
            };
            self.kafka_client.call(
                lab,
                ShareCall::Finish {
                    delivery: task.delivery,
                    outcome,
                },
            );
        }

        if self.awaited.is_some() || !self.processor.tasks.is_empty() {
            return;
        }
        if self.is_closed {
            status.state = Process::Stopped;
            return;
        }

        self.is_closed = status.state == Process::Stopping;
        let poll = ShareCall::Poll {
            records_max: self.processor.spec.batch.0 as usize,
            wait: duration(POLL_WAIT_MS),
        };
        self.awaited = Some(self.kafka_client.call(
            lab,
            if self.is_closed {
                ShareCall::Close
            } else {
                poll
            },
        ));
    }

    fn handle_notifications(&mut self, lab: &mut ObservedWorld, status: &mut Status) {
        while let Some(notification) = self.kafka_client.next(lab) {
            if let ClientNotification::Reply(call, _) = &notification {
                self.awaited.take_if(|awaited| awaited == call);
            }
            match notification {
                ClientNotification::Reply(_, Ok(ShareReply::Batches(batches))) => {
                    batches.iter().for_each(|locked| {
                        self.processor
                            .put(lab, &locked.batch, locked.first_delivery)
                    });
                }
                ClientNotification::Reply(_, Ok(_)) => {}
                ClientNotification::Reply(_, Err(error)) => {
                    fail(lab, &self.kafka_client.name, None, &error)
                }
                ClientNotification::Event(event) => self.processor.hear(lab, status, event),
            }
        }
    }
}
