//! What an attach asks for: its role, and the queue or exchange of its terminus.

use std::collections::VecDeque;

use tabmq_queues::amqp1::LinkDescription;
use tabmq_queues::{Binding, Destination, Name, QueueSpec, Queues, SessionId};

use super::address::Address;
use super::consume;
use super::lenient::{warn_of_mode_second, warn_of_unescaped};
use super::link::{Link, Pair, Role};
use super::management::REPLY_TO;
use super::publish::Publisher;
use super::refusal::{Refusal, lacks_permission, unless_locked};
use crate::error::{Condition, Error};
use crate::field::{source, target};
use crate::performatives::{Attach, Terminus};
use crate::types::{Fields, Value, code};

/// The management API shows at most this many bytes of an address.
const ADDRESS_BYTES_MAX: usize = 2048;
const TEMPORARY: &str = "temporary-queue";
const VOLATILE: &str = "rabbitmq:volatile-queue";
const OUTCOMES: [&str; 4] = [
    "amqp:accepted:list",
    "amqp:rejected:list",
    "amqp:released:list",
    "amqp:modified:list",
];

/// Checks one attach frame, and sets up its link.
pub(crate) struct AttachHandler<'a> {
    pub session: SessionId,
    pub vhost: &'a str,
    pub link: &'a mut Link,
    pub queues: &'a mut Queues,
}

/// The queue that must exist for this attach.
pub(crate) fn needed_queue(attach: &Attach) -> Option<Name> {
    let terminus = if attach.is_receiver {
        &attach.source
    } else {
        &attach.target
    };
    let text = terminus.as_ref()?.address().ok()??;
    match Address::parse(text).or_else(|| Address::parse_old(text))? {
        Address::Queue {
            name,
            is_created: false,
        } => Some(name),
        _ => None,
    }
}

impl AttachHandler<'_> {
    /// Gives the link its role, and turns the attach into its answer.
    pub(crate) fn run(mut self, attach: &mut Attach) -> Result<(), Refusal> {
        let terminus = if attach.is_receiver {
            attach.source.take()
        } else {
            attach.target.take()
        };
        let mut terminus =
            terminus.ok_or_else(|| invalid("the link has no terminus at the server"))?;
        if terminus.is_coordinator() {
            return Err(unsupported(
                "transactions are not supported on RabbitMQ's port",
            ));
        }

        if attach.settles_second() {
            if !attach.is_receiver {
                return Err(unsupported(
                    "the receiver settle mode 'second' is not supported",
                ));
            }
            warn_of_mode_second(self.queues);
        }

        self.link.role = if terminus.address()? == Some("/management") {
            pair(attach)?
        } else if attach.is_receiver {
            self.source(attach, &mut terminus)?
        } else {
            Role::Publisher(Publisher::new(
                self.target(&mut terminus)?,
                attach.is_presettled,
            ))
        };

        let description = LinkDescription {
            channel: attach.channel,
            handle: attach.handle,
            name: consume::name(attach),
            address: terminus
                .address()?
                .map(|text| text[..text.floor_char_boundary(ADDRESS_BYTES_MAX)].into()),
            is_outgoing: attach.is_receiver,
            is_presettled: attach.sender_mode.as_integer() == Some(1),
        };
        self.queues.describe_link(self.session, description);
        *if attach.is_receiver {
            &mut attach.source
        } else {
            &mut attach.target
        } = Some(terminus);
        Ok(())
    }

    fn source(&mut self, attach: &mut Attach, source: &mut Terminus) -> Result<Role, Refusal> {
        attach.sender_mode = Value::Ubyte(attach.is_presettled.into());
        let is_volatile = source.is_dynamic()
            && source.has_capability(VOLATILE)
            && attach.is_presettled
            && !source.is_durable()
            && source.0.get(source::EXPIRY_POLICY).as_str() == Some("link-detach");

        let queue = match self.address(source)? {
            None if is_volatile => REPLY_TO.into(),
            None if source.is_dynamic() => self.temporary(source)?,
            Some(Address::Queue { name, .. }) => name,
            Some(Address::Exchange { name, key })
                if !name.is_empty() && source.address()?.is_some_and(Address::is_old) =>
            {
                self.bound_queue(&name, key.unwrap_or_default(), source.is_durable())?
            }
            _ => {
                return Err(invalid(
                    "a source needs the address of a queue, such as /queues/orders",
                )
                .into());
            }
        };

        let is_stream = self
            .queues
            .queue(self.vhost, &queue)
            .is_some_and(|queue| queue.topic.is_some());
        let consumer = consume::begin(
            self.session,
            &queue,
            is_stream,
            (attach, source),
            self.queues,
        )?;

        if is_volatile {
            *source = dynamic(
                code::SOURCE,
                self.queues.queue_of(consumer).unwrap_or(&queue),
                VOLATILE,
            );
        } else {
            source.0.set(
                source::DEFAULT_OUTCOME,
                Value::composite(code::RELEASED, Vec::new()),
            );
            source.0.set(source::OUTCOMES, Value::symbols(&OUTCOMES));
        }
        Ok(Role::Consumer(consumer))
    }

    /// Checks a target, and returns its address. `None` if each message has its own.
    fn target(&mut self, target: &mut Terminus) -> Result<Option<Address>, Refusal> {
        let address = match self.address(target)? {
            Some(address) => address,
            None if target.is_dynamic() => Address::Queue {
                name: self.temporary(target)?,
                is_created: false,
            },
            None => return Ok(None),
        };

        if let Address::Queue { name, .. } = &address {
            self.queues
                .declare_queue(self.session, name, None)
                .map(drop)
                .or_else(unless_locked)?;
            self.queues.watch_queue(self.session, name);
        }

        // As in RabbitMQ, topic permissions refuse a transfer, and not its link.
        let (exchange, key) = address.clone().into_route();
        self.queues
            .check_target(self.session, &exchange, &key.unwrap_or_default())?;
        Ok(Some(address))
    }

    /// Parses a terminus's address, and creates its queue if it has the old format. `None` if the
    /// terminus has no address, or is dynamic.
    fn address(&mut self, terminus: &Terminus) -> Result<Option<Address>, Refusal> {
        let Some(text) = terminus.address()?.filter(|_| !terminus.is_dynamic()) else {
            return Ok(None);
        };
        let address = if Address::is_old(text) {
            Address::parse_old(text)
        } else {
            Address::parse(text)
        };
        let address = address.ok_or_else(|| {
            invalid(&format!(
                "bad address '{text}'. Use /queues/NAME or /exchanges/NAME/KEY, percent-encoded"
            ))
        })?;

        if Address::is_old(text) {
            let text = format!(
                "the AMQP 1.0 address '{text:.255}' has the old format, which RabbitMQ 4.3 refuses by default. Use \
                 /exchanges/NAME/KEY, or declare the queue first and use /queues/NAME. A queue that this format creates is not \
                 durable, unless the link asks for that."
            );
            self.queues
                .warn("deprecated features", "amqp_address_v1", &text);
        } else {
            warn_of_unescaped(text, self.queues);
        }

        if let Address::Queue {
            name,
            is_created: true,
        } = &address
        {
            // A queue that exists is used as it is, but the user needs the permission to declare
            // it.
            let exists = self
                .queues
                .queue(self.vhost, name)
                .is_some_and(|queue| queue.is_declared);
            match self.queues.declare_queue(
                self.session,
                name,
                Some(classic_queue(terminus.is_durable())),
            ) {
                Err(error) if !exists || lacks_permission(&error) => return Err(error.into()),
                _ => {}
            }
        }
        Ok(Some(address))
    }

    fn temporary(&mut self, terminus: &mut Terminus) -> Result<Name, Refusal> {
        if !terminus.has_capability(TEMPORARY) {
            return Err(unsupported(&format!(
                "a dynamic terminus needs the capability '{TEMPORARY}'. A settled source with the expiry policy 'link-detach' \
                 may have '{VOLATILE}' instead"
            )));
        }
        let name = self.queues.declare_dynamic(self.session)?;
        *terminus = dynamic(terminus.0.code, &name, TEMPORARY);
        Ok(self.link.temporary.insert(name).clone())
    }

    /// Declares a queue for a source that names an exchange, and binds it. As in RabbitMQ, the
    /// queue outlives its link.
    fn bound_queue(
        &mut self,
        exchange: &str,
        key: bytes::Bytes,
        is_durable: bool,
    ) -> Result<Name, Refusal> {
        self.queues.declare_exchange(self.session, exchange, None)?;
        let name = self
            .queues
            .declare_queue(self.session, "", Some(classic_queue(is_durable)))?
            .name;
        let binding = Binding {
            destination: Destination::Queue(name.clone()),
            key,
            arguments: Default::default(),
        };
        let bound = self.queues.bind(self.session, exchange, binding);
        self.link.temporary = bound.is_err().then(|| name.clone());
        Ok(bound.map(|()| name)?)
    }
}

fn pair(attach: &mut Attach) -> Result<Role, Error> {
    if attach.properties.get("paired") != Some(&Value::Bool(true)) {
        return Err(invalid(
            "a link to /management needs the property 'paired' with the value true",
        ));
    }
    attach.answer_properties = std::mem::take(&mut attach.properties);
    let pair = Pair {
        channel: attach.channel,
        name: consume::name(attach),
    };
    if !attach.is_receiver {
        return Ok(Role::Requests(pair));
    }
    attach.sender_mode = Value::Ubyte(1);
    Ok(Role::Answers(pair, VecDeque::new()))
}

/// The spec of a classic queue, whatever the virtual host's default type is.
fn classic_queue(durable: bool) -> QueueSpec {
    let arguments = [("x-queue-type", tabmq_queues::Value::text("classic"))]
        .into_iter()
        .collect();
    QueueSpec {
        durable,
        arguments,
        ..QueueSpec::default()
    }
}

/// The answer to a dynamic source or target. Generated names need no escapes.
fn dynamic(kind: u64, queue: &str, capability: &str) -> Terminus {
    let delete_on_close = (
        Value::symbol("amqp:delete-on-close:list"),
        Value::List(Vec::new()),
    );
    let properties = vec![
        (
            Value::symbol("lifetime-policy"),
            Value::Described(Box::new(delete_on_close)),
        ),
        (
            Value::symbol("supported-dist-modes"),
            Value::symbols(&["move"]),
        ),
    ];
    let mut terminus = Terminus(Fields::new(kind));
    terminus.set_address(&format!("/queues/{queue}"));
    terminus
        .0
        .set(source::EXPIRY_POLICY, Value::symbol("link-detach"));
    terminus.0.set(source::DYNAMIC, Value::Bool(true));
    terminus
        .0
        .set(source::DYNAMIC_NODE_PROPERTIES, Value::Map(properties));
    if kind == code::SOURCE {
        terminus
            .0
            .set(source::DISTRIBUTION_MODE, Value::symbol("move"));
    }
    let index = if kind == code::SOURCE {
        source::CAPABILITIES
    } else {
        target::CAPABILITIES
    };
    terminus.0.set(index, Value::symbols(&[capability]));
    terminus
}

fn invalid(text: &str) -> Error {
    Condition::INVALID_FIELD.because(text)
}

fn unsupported(text: &str) -> Refusal {
    Condition::NOT_IMPLEMENTED.because(text).into()
}
