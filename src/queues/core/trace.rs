//! Where the steps of messages go: into the events while tracing is on, and into the recording
//! while that is on.

use std::collections::VecDeque;

use crate::queue::Queue;
use crate::traffic::{Appends, Recording, StepKind};
use crate::{DeathReason, DropReason, Event, MessageId, Name};

/// Collects the steps of messages for the events and for the recording.
#[derive(Debug, Clone, Default)]
pub(crate) struct Trace {
    pub is_on: bool,
    pub events: VecDeque<Event>,
    pub recording: Option<Box<Recording>>,
    pub appends: Appends,
}

impl Trace {
    /// True if there are events or a recording.
    pub(crate) fn is_watched(&self) -> bool {
        self.is_on || self.recording.is_some()
    }

    /// Records that a message is dropped. A drop that is a fault makes an event even while tracing
    /// is off, for the host's log.
    pub(crate) fn dropped(&mut self, queue: &Queue, message: MessageId, reason: DropReason) {
        self.record(queue, message, StepKind::Dropped(reason));
        let is_fault = matches!(
            reason,
            DropReason::Lost | DropReason::TopicRefused | DropReason::TooManyCopies
        );
        if is_fault || self.is_on && !queue.is_delay() {
            let vhost = queue.vhost.clone();
            let queue = queue.name.clone();
            self.events.push_back(Event::Dropped {
                vhost,
                queue,
                message,
                reason,
            });
        }
    }

    pub(crate) fn dead_lettered(&mut self, queue: &Queue, message: MessageId, reason: DeathReason) {
        self.record(queue, message, StepKind::DeadLettered(reason));
        self.emit(queue, |vhost, queue| Event::DeadLettered {
            vhost,
            queue,
            message,
            reason,
        });
    }

    pub(crate) fn requeued(&mut self, queue: &Queue, message: MessageId) {
        self.record(queue, message, StepKind::Requeued);
        self.emit(queue, |vhost, queue| Event::Requeued {
            vhost,
            queue,
            message,
        });
    }

    /// Adds a step to a message that is recorded.
    pub(crate) fn record(&mut self, queue: &Queue, message: MessageId, kind: StepKind) {
        if let Some(recording) = &mut self.recording {
            recording.step(message, Some(&queue.name), kind);
        }
    }

    /// Adds an event if tracing is on. `event` gets the names of the virtual host and the queue.
    pub(crate) fn emit(&mut self, queue: &Queue, event: impl FnOnce(Name, Name) -> Event) {
        if self.is_on && !queue.is_delay() {
            self.events
                .push_back(event(queue.vhost.clone(), queue.name.clone()));
        }
    }
}
