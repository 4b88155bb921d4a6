//! A link on which the client publishes.

use std::collections::VecDeque;

use bytes::Bytes;
use tabmq_queues::{Name, Queues, SessionId};

use super::address::Address;
use super::convert;
use super::lenient::{warn_of_reserved, warn_of_unescaped};
use super::refusal::{PRECONDITION_FAILED, Refusal, UNAUTHORIZED_ACCESS};
use crate::error::Condition;
use crate::performatives::{accepted, rejected};
use crate::sections::{Sections, property};
use crate::types::{Value, code};

/// The state of a link on which the client publishes.
#[derive(Debug, Clone)]
pub(crate) struct Publisher {
    /// The result of `Address::into_route`. `None` if each message has its own address.
    route: Option<(Name, Option<Bytes>)>,
    is_presettled: bool,
    /// The unroutable deliveries that wait for their confirms, which arrive in this order.
    unrouted: VecDeque<u32>,
}

/// What to tell the client after a message was refused.
pub(crate) struct Failure {
    /// The state of its delivery.
    pub state: Option<Value>,
    /// The error with which to end its link.
    pub refusal: Option<Refusal>,
}

impl Publisher {
    pub(crate) fn new(address: Option<Address>, is_presettled: bool) -> Self {
        Self {
            route: address.map(Address::into_route),
            is_presettled,
            unrouted: VecDeque::new(),
        }
    }

    /// Publishes a message. If it has an `id`, an `Output::Confirm` with that ticket follows.
    pub(crate) fn publish(
        &mut self,
        session: SessionId,
        id: Option<u32>,
        payload: Bytes,
        queues: &mut Queues,
    ) -> Result<(), Failure> {
        let ending = |refusal| Failure {
            state: None,
            refusal: Some(refusal),
        };
        if self.is_presettled && id.is_some() {
            let text = "the link's sender settle mode is 'settled', but a transfer is not settled";
            return Err(ending(Condition::INVALID_FIELD.because(text).into()));
        }

        let sections = Sections::read(payload).map_err(|error| ending(error.into()))?;
        self.route(session, id, &sections, queues)
            .map_err(|refusal| match self.route {
                _ if matches!(
                    refusal.error.condition,
                    UNAUTHORIZED_ACCESS | Condition::DECODE_ERROR
                ) =>
                {
                    ending(refusal)
                }
                None if id.is_some() => Failure {
                    state: Some(rejected(Some(&refusal.error))),
                    refusal: None,
                },
                // `released` would tell the client that the message had no route.
                _ if refusal.error.condition == Condition::MESSAGE_SIZE_EXCEEDED => Failure {
                    state: Some(rejected(Some(&refusal.error))),
                    refusal: Some(refusal),
                },
                _ => Failure {
                    state: Some(released()),
                    refusal: Some(refusal),
                },
            })
    }

    /// The state of a delivery whose confirm has come.
    pub(crate) fn confirm(&mut self, id: u32, is_accepted: bool) -> Value {
        match self.unrouted.pop_front_if(|unrouted| *unrouted == id) {
            Some(_) => released(),
            None if is_accepted => accepted(),
            None => rejected(None),
        }
    }

    fn route(
        &mut self,
        session: SessionId,
        id: Option<u32>,
        sections: &Sections,
        queues: &mut Queues,
    ) -> Result<(), Refusal> {
        let (exchange, key) = match &self.route {
            Some(route) => route.clone(),
            None => {
                let to = sections.properties.text(property::TO)?;
                let missing = || {
                    PRECONDITION_FAILED.because("a link without an address needs the property 'to'")
                };
                let to = to.ok_or_else(missing)?;
                let bad = || PRECONDITION_FAILED.because(format!("bad 'to' address string: {to}"));
                let address = Address::parse(to).ok_or_else(bad)?;
                warn_of_unescaped(to, queues);
                address.into_route()
            }
        };

        let mut message = convert::to_queues(sections)?;
        warn_of_reserved(&sections.annotations, queues);
        let subject = || {
            sections
                .properties
                .get(property::SUBJECT)
                .as_text()
                .cloned()
        };
        message.exchange = exchange;
        message.routing_key = key.or_else(subject).unwrap_or_default();

        if queues
            .publish(session, message, id.map(u64::from))?
            .is_some()
        {
            self.unrouted.extend(id);
        }
        Ok(())
    }
}

fn released() -> Value {
    Value::composite(code::RELEASED, Vec::new())
}
