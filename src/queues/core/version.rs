//! The releases of RabbitMQ that the server can follow, and the rules in which they differ.
//!
//! The version is not stored. Each rule therefore has to cope with messages that another version
//! has accepted.

use crate::Queues;

/// A release series of RabbitMQ.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum RabbitMqVersion {
    /// 3.13, which also stands for the earlier series of 3.
    V3_13,
    /// 4.0.
    V4_0,
    /// 4.2, which also stands for 4.1.
    #[default]
    V4_2,
}

impl RabbitMqVersion {
    /// The version that these queues follow.
    pub fn of(queues: &Queues) -> Self {
        queues.limits.version
    }

    /// `series` is `3.13`, `4.0` or `4.2`.
    pub fn parse(series: &str) -> Option<Self> {
        match series {
            "3.13" => Some(Self::V3_13),
            "4.0" => Some(Self::V4_0),
            "4.2" => Some(Self::V4_2),
            _ => None,
        }
    }

    /// The release that the server reports. Clients and tools choose their features by it.
    pub const fn release(self) -> &'static str {
        match self {
            Self::V3_13 => "3.13.7",
            Self::V4_0 => "4.0.9",
            Self::V4_2 => "4.2.5",
        }
    }

    /// The default of `max_message_size`, in bytes.
    pub(crate) fn default_message_bytes(self) -> usize {
        if self >= Self::V4_0 {
            16 << 20
        } else {
            128 << 20
        }
    }

    /// True if a quorum queue has a delivery limit although neither its arguments nor its policy
    /// set one.
    pub(crate) fn has_default_delivery_limit(self) -> bool {
        self >= Self::V4_0
    }

    /// True if a quorum queue prefers messages with a high priority.
    pub(crate) fn has_quorum_priorities(self) -> bool {
        self >= Self::V4_0
    }

    /// True if the server goes on counting in an `x-death` header that a client has published.
    pub(crate) fn counts_published_deaths(self) -> bool {
        self < Self::V4_0
    }
}
