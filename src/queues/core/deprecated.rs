//! Warnings of features that work here and in RabbitMQ 4.2, but not in 4.3 with its defaults. The
//! protocols call these functions, because the same queue or prefetch is fine when the server or an
//! ActiveMQ client asks for it.

use crate::queue::Role;
use crate::{Queues, RabbitMqVersion, SessionId};

const KIND: &str = "deprecated features";

impl Queues {
    /// Warns of a queue that is neither durable nor exclusive. Call it after a client's
    /// declaration.
    pub fn warn_of_transient_queue(&mut self, session: SessionId, name: &str) {
        let Some(vhost) = self
            .sessions
            .get(&session)
            .and_then(|it| self.vhosts.get(&it.client.vhost))
        else {
            return;
        };
        // A direct reply queue is the server's own.
        if let Some(queue) = vhost.queues.get(name).and_then(|id| self.queues.get(id))
            && queue.role == Role::Plain
            && !(queue.spec.durable || queue.spec.exclusive)
        {
            let text = format_args!(
                "{} is neither durable nor exclusive. By default, RabbitMQ 4.3 refuses all such queues.",
                queue.resource()
            );
            self.warnings
                .add(KIND, "transient_nonexcl_queues".into(), text);
        }
    }

    /// Warns that a client has set a prefetch for a whole channel.
    pub fn warn_of_global_prefetch(&mut self) {
        // Don't warn when following 3.13: reporting that version is what makes Celery set one.
        if self.limits.version == RabbitMqVersion::V3_13 {
            return;
        }

        let text = "a client has set a global prefetch. By default, RabbitMQ 4.3 applies it to each consumer instead of the channel.";
        self.warn(KIND, "global_qos", text);
    }
}
