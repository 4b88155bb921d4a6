//! The methods of the classes `exchange` and `queue`.

use bytes::Bytes;
use tabmq_queues::{Binding, Destination, ExchangeSpec, Name, QueueSpec, Queues, SessionId, Table};

use crate::exception::{Code, Exception, utf8};
use crate::method::Method;
use crate::outbox::count;

/// A channel's calls on exchanges, queues and bindings.
#[derive(Debug, Clone)]
pub(crate) struct Topology {
    session: SessionId,
    /// The last declared queue, for which an empty queue name stands.
    last_declared: Option<Name>,
}

impl Topology {
    pub(crate) fn new(session: SessionId) -> Self {
        Self {
            session,
            last_declared: None,
        }
    }

    /// The queue that a method means.
    pub(crate) fn queue<'a>(&'a self, name: &'a [u8]) -> Result<&'a str, Exception> {
        match utf8(name)? {
            "" => self
                .last_declared
                .as_deref()
                .ok_or_else(|| Code::NOT_FOUND.because("no previously declared queue")),
            name => Ok(name),
        }
    }

    /// Starts a lookup if the method names a queue that may be a new Kafka topic, and returns true
    /// if so. The queues know the result by the next barrier.
    pub(crate) fn finds_topic(&self, method: &Method, queues: &mut Queues) -> bool {
        let (Method::QueueDeclare {
            queue,
            passive: true,
            ..
        }
        | Method::QueueBind { queue, .. }
        | Method::BasicConsume { queue, .. }) = method
        else {
            return false;
        };
        utf8(queue).is_ok_and(|name| !name.is_empty() && queues.find_topic(self.session, name))
    }

    /// Returns the reply, unless the method has `nowait`. A method of another class is an
    /// exception.
    pub(crate) fn handle(
        &mut self,
        method: Method,
        queues: &mut Queues,
    ) -> Result<Option<Method>, Exception> {
        let session = self.session;
        let (reply, nowait) = match method {
            Method::ExchangeDeclare {
                exchange,
                kind,
                passive,
                durable,
                auto_delete,
                internal,
                nowait,
                arguments,
            } => {
                let spec = ExchangeSpec {
                    kind: utf8(&kind)?.into(),
                    durable,
                    auto_delete,
                    internal,
                    arguments,
                };
                queues.declare_exchange(session, utf8(&exchange)?, (!passive).then_some(spec))?;
                (Method::ExchangeDeclareOk, nowait)
            }
            Method::ExchangeDelete {
                exchange,
                if_unused,
                nowait,
            } => {
                queues.delete_exchange(session, utf8(&exchange)?, if_unused)?;
                (Method::ExchangeDeleteOk, nowait)
            }
            Method::ExchangeBind {
                destination,
                source,
                routing_key,
                nowait,
                arguments,
            } => {
                let binding = exchange_binding(&destination, routing_key, arguments)?;
                queues.bind(session, utf8(&source)?, binding)?;
                (Method::ExchangeBindOk, nowait)
            }
            Method::ExchangeUnbind {
                destination,
                source,
                routing_key,
                nowait,
                arguments,
            } => {
                let binding = exchange_binding(&destination, routing_key, arguments)?;
                queues.unbind(session, utf8(&source)?, binding)?;
                (Method::ExchangeUnbindOk, nowait)
            }
            Method::QueueDeclare {
                queue,
                passive,
                durable,
                exclusive,
                auto_delete,
                nowait,
                arguments,
            } => {
                let spec = (!passive).then_some(QueueSpec {
                    durable,
                    exclusive,
                    auto_delete,
                    arguments,
                });
                let declared = queues.declare_queue(session, utf8(&queue)?, spec)?;
                if !passive {
                    queues.warn_of_transient_queue(session, &declared.name);
                }
                let queue = Bytes::copy_from_slice(declared.name.as_bytes());
                self.last_declared = Some(declared.name);
                let message_count = count(declared.ready);
                let consumer_count = declared.consumers;
                (
                    Method::QueueDeclareOk {
                        queue,
                        message_count,
                        consumer_count,
                    },
                    nowait,
                )
            }
            Method::QueueBind {
                queue,
                exchange,
                routing_key,
                nowait,
                arguments,
            } => {
                let binding = self.queue_binding(&queue, routing_key, arguments)?;
                queues.bind(session, utf8(&exchange)?, binding)?;
                (Method::QueueBindOk, nowait)
            }
            Method::QueueUnbind {
                queue,
                exchange,
                routing_key,
                arguments,
            } => {
                let binding = self.queue_binding(&queue, routing_key, arguments)?;
                queues.unbind(session, utf8(&exchange)?, binding)?;
                (Method::QueueUnbindOk, false)
            }
            Method::QueuePurge { queue, nowait } => {
                let purged = queues.purge(session, self.queue(&queue)?)?;
                (
                    Method::QueuePurgeOk {
                        message_count: count(purged),
                    },
                    nowait,
                )
            }
            Method::QueueDelete {
                queue,
                if_unused,
                if_empty,
                nowait,
            } => {
                let deleted =
                    queues.delete_queue(session, self.queue(&queue)?, if_unused, if_empty)?;
                (
                    Method::QueueDeleteOk {
                        message_count: count(deleted),
                    },
                    nowait,
                )
            }
            _ => return Err(Exception::unimplemented()),
        };
        Ok((!nowait).then_some(reply))
    }

    /// With neither a queue nor a key, the key too is the name of the last declared queue.
    fn queue_binding(
        &self,
        queue: &[u8],
        key: Bytes,
        arguments: Table,
    ) -> Result<Binding, Exception> {
        let name = self.queue(queue)?;
        let key = if utf8(&key)?.is_empty() && queue.is_empty() {
            name.to_owned().into()
        } else {
            key
        };
        Ok(Binding {
            destination: Destination::Queue(name.into()),
            key,
            arguments,
        })
    }
}

fn exchange_binding(exchange: &[u8], key: Bytes, arguments: Table) -> Result<Binding, Exception> {
    utf8(&key)?;
    Ok(Binding {
        destination: Destination::Exchange(utf8(exchange)?.into()),
        key,
        arguments,
    })
}
