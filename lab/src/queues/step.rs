//! What the queue server or one of its clients has done with messages: the facts of a run with
//! queues.

use serde::Serialize;
use tabmq_queues::{DeathReason, DropReason};

use crate::command::Name;

/// The details of a fact about queues.
#[derive(Debug, Serialize)]
pub struct QueueFact {
    /// The numbers of the messages.
    pub messages: Vec<i32>,
    pub queue: Option<Name>,
    #[serde(flatten)]
    pub step: Step,
}

#[derive(Debug, Serialize)]
#[serde(
    tag = "step",
    rename_all = "camelCase",
    rename_all_fields = "camelCase"
)]
pub enum Step {
    // Steps of a publisher.
    Published {
        key: Name,
    },
    /// The publisher has sent the message again, because its connection ended before the confirm.
    Republished,
    Confirmed,

    // Steps of the queue server.
    /// The server has read its journal, and accepts connections.
    Loaded,
    Routed {
        exchange: Name,
        key: String,
        queues: Vec<Name>,
        /// For a sender's message: `/queue/NAME` or `/topic/NAME`.
        #[serde(skip_serializing_if = "Option::is_none")]
        destination: Option<String>,
    },
    Delivered {
        to: Name,
        redelivered: bool,
    },
    Acked,
    Requeued,
    DeadLettered {
        reason: DeathReason,
    },
    Discarded {
        reason: DropReason,
    },

    // Steps of a worker.
    Finished {
        is_again: bool,
    },
    /// The work has failed. `requeue` is `None` if the server hears nothing of that.
    Rejected {
        requeue: Option<bool>,
    },
    /// The worker has sent a copy: an output, a retry or a dead letter.
    Forwarded {
        to: Name,
    },

    /// Nobody has the messages any more, and no rule has dropped them. The fact's node had them
    /// last.
    Vanished,
}

impl QueueFact {
    /// True for the server's decisions, and for what went wrong.
    pub(crate) fn is_notable(&self) -> bool {
        use Step::*;
        !matches!(
            self.step,
            Published { .. } | Confirmed | Acked | Finished { is_again: false }
        )
    }
}
