//! The version and the limits that a host can take from a RabbitMQ service.

use tabmq_base::time::Duration;

use crate::{Queues, RabbitMqVersion};

/// The configurable limits of the queues. They are not stored, so a host sets them at each start.
#[derive(Debug, Clone, Copy)]
pub struct Limits {
    pub(crate) version: RabbitMqVersion,
    pub(crate) body_bytes: usize,
    /// The longest wait for an ack, unless the queue says otherwise.
    pub(crate) consumer_timeout: Duration,
}

impl Limits {
    /// The most bytes of a body, whatever the host sets.
    pub(crate) const BODY_BYTES_MAX: usize = 128 << 20;
    /// The most bytes of a body from one of ActiveMQ's clients.
    pub(crate) const JMS_BODY_BYTES_MAX: usize = 16 << 20;

    /// `None` means the default of that version. Neither limit applies to ActiveMQ's clients.
    pub fn new(
        version: RabbitMqVersion,
        max_message_size: Option<usize>,
        consumer_timeout: Option<Duration>,
    ) -> Self {
        Self {
            version,
            body_bytes: max_message_size
                .unwrap_or(version.default_message_bytes())
                .min(Self::BODY_BYTES_MAX),
            consumer_timeout: consumer_timeout.unwrap_or(Duration::from_secs(30 * 60)),
        }
    }
}

impl Default for Limits {
    fn default() -> Self {
        Self::new(RabbitMqVersion::default(), None, None)
    }
}

impl Queues {
    /// Call it before the first turn.
    pub fn set_limits(&mut self, limits: Limits) {
        self.limits = limits;
        // A server has loaded its stored queues by now.
        for queue in self.queues.values_mut() {
            queue.follow_version(limits.version);
        }
    }
}
