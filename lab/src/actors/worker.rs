//! A program in a share group. It accepts each record that it has processed, and releases poison.

use std::rc::Rc;

use tabmq_client::{CallId, Outcome, ShareCall, ShareConsumer, ShareOptions, ShareReply};
use tabmq_sim::Said;

use super::desk::{Desk, Task};
use super::line::{Line, client_options, fail};
use super::reader::{FETCH_WAIT_MS, POLL_WAIT_MS};
use super::status::Status;
use crate::command::ConsumerSpec;
use crate::fact::{Process, duration};
use crate::observed::Observed;

#[derive(Clone)]
pub struct Worker {
    pub line: Line<ShareConsumer>,
    pub desk: Desk,
    awaited: Option<CallId>,
    /// It waits for its outputs to be stored.
    finished: Option<Task>,
    is_closed: bool,
}

impl Worker {
    pub fn start(lab: &mut Observed, spec: Rc<ConsumerSpec>) -> Self {
        let consumer = ShareConsumer::new(ShareOptions {
            client: client_options(&spec.client, lab.world.ids()),
            group_id: spec.group.to_string(),
            member_id: lab.rng.uuid().to_string(),
            records_max: spec.batch.0,
            strict_limit: true,
            fetch_wait: duration(FETCH_WAIT_MS),
            create_topics: false,
            // So that a slow worker loses its record, as with Java's client.
            extends_locks: false,
        });
        let mut line = Line::new(spec.client.clone(), consumer);
        line.call(lab, ShareCall::Subscribe(vec![(*spec.topic).into()]));
        line.call(lab, ShareCall::Start);
        Self {
            line,
            desk: Desk::new(lab, spec),
            awaited: None,
            finished: None,
            is_closed: false,
        }
    }

    pub fn act(&mut self, lab: &mut Observed, status: &mut Status) {
        self.listen(lab, status);
        if self.finished.is_none() {
            self.finished = self.desk.work(lab, status);
        }
        if !self.desk.flush(lab, status) {
            return;
        }
        if let Some(task) = self.finished.take() {
            let outcome = if task.is_poison {
                Outcome::Release
            } else {
                Outcome::Accept
            };
            self.line.call(
                lab,
                ShareCall::Finish {
                    delivery: task.delivery,
                    outcome,
                },
            );
        }
        if self.awaited.is_some() || !self.desk.tasks.is_empty() {
            return;
        }
        if self.is_closed {
            status.state = Process::Stopped;
            return;
        }
        self.is_closed = status.state == Process::Stopping;
        let poll = ShareCall::Poll {
            records_max: self.desk.spec.batch.0 as usize,
            wait: duration(POLL_WAIT_MS),
        };
        self.awaited = Some(self.line.call(
            lab,
            if self.is_closed {
                ShareCall::Close
            } else {
                poll
            },
        ));
    }

    fn listen(&mut self, lab: &mut Observed, status: &mut Status) {
        while let Some(said) = self.line.next(lab) {
            if let Said::Reply(call, _) = &said {
                self.awaited.take_if(|awaited| awaited == call);
            }
            match said {
                Said::Reply(_, Ok(ShareReply::Batches(batches))) => {
                    batches.iter().for_each(|locked| {
                        self.desk.put(lab, &locked.batch, locked.first_delivery)
                    });
                }
                Said::Reply(_, Ok(_)) => {}
                Said::Reply(_, Err(error)) => fail(lab, &self.line.name, None, &error),
                Said::Event(event) => self.desk.hear(lab, status, event),
            }
        }
    }
}
