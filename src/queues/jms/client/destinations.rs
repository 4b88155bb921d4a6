//! Making and deleting destinations and durable subscriptions.

use tabmq_queues::jms::{Address, AddressKind, fields};

use super::{Client, Context, control};
use crate::limits::PARTS_MAX;
use crate::{Error, Exception};

/// The most bytes of a queue's name.
const QUEUE_NAME_BYTES_MAX: usize = 255;

impl Client {
    /// Makes a destination. A temporary one is this client's.
    pub fn add_destination(
        &mut self,
        address: &Address,
        context: &mut Context,
    ) -> Result<(), Error> {
        self.logged_in()?;
        if address.kind.is_temporary() {
            return context
                .broker
                .add_temporary(self.id, address, context.queues);
        }
        self.use_destinations(std::slice::from_ref(address), context)
    }

    /// For a producer: makes the queues, and refuses a temporary destination that is gone.
    pub fn use_destinations(
        &mut self,
        parts: &[Address],
        context: &mut Context,
    ) -> Result<(), Error> {
        self.logged_in()?;
        check_parts(parts)?;
        Ok(parts
            .iter()
            .try_for_each(|part| context.queues.open_destination(part))?)
    }

    /// Deletes a destination that has no consumer, with its messages.
    pub fn remove_destination(
        &mut self,
        address: &Address,
        context: &mut Context,
    ) -> Result<(), Error> {
        self.logged_in()?;
        address.check()?;
        if context.broker.has_consumers(address) {
            return Err(Error::new(format!(
                "Destination: {address} still has an active subscription"
            )));
        }
        match address.kind {
            AddressKind::Queue => {
                context
                    .queues
                    .delete_queue(control(self.id), &address.name, true, false)?;
            }
            AddressKind::Topic => context.queues.forget_topic(&address.name),
            _ => context
                .broker
                .remove_temporary(self.id, address, context.queues)?,
        }
        Ok(())
    }

    /// Deletes a durable subscription that is not in use, with its messages.
    pub fn remove_subscription(
        &mut self,
        client_id: &str,
        name: &str,
        context: &mut Context,
    ) -> Result<(), Error> {
        self.logged_in()?;
        let queue = durable_queue(client_id, name);
        match context.queues.queue(context.queues.jms_vhost(), &queue).map(|queue| queue.consumers) {
            None => Err(Exception::InvalidDestination.because(format!(
                "No durable subscription exists for clientID: {client_id} and subscriptionName: {name}"
            ))),
            Some(1..) => Err(Error::new("Durable consumer is in use")),
            Some(0) => Ok(context.queues.delete_queue(control(self.id), &queue, false, false).map(drop)?),
        }
    }
}

pub(super) fn check_parts(parts: &[Address]) -> Result<(), Error> {
    if parts.is_empty() || parts.len() > PARTS_MAX {
        return Err(Exception::InvalidDestination
            .because(format!("A destination has 1 to {PARTS_MAX} names")));
    }
    parts
        .iter()
        .try_for_each(Address::check)
        .map_err(|error| Exception::InvalidDestination.because(error.text))
}

/// The name of a durable subscription's queue: `subscription://CLIENT/NAME`. This is a stored
/// format.
pub(super) fn durable_queue(client_id: &str, name: &str) -> String {
    let escaped = |text: &str| {
        [("%", "%25"), ("/", "%2F"), ("\r", "%0D"), ("\n", "%0A")]
            .into_iter()
            .fold(text.to_owned(), |text, (plain, escape)| {
                text.replace(plain, escape)
            })
    };
    let mut queue = format!(
        "{}{}/{}",
        Address::SUBSCRIPTION,
        escaped(client_id),
        escaped(name)
    );
    if queue.len() > QUEUE_NAME_BYTES_MAX {
        let hash = format!("/{:016x}", fields::hash(queue.as_bytes()));
        queue.truncate(queue.floor_char_boundary(QUEUE_NAME_BYTES_MAX - hash.len()));
        queue.push_str(&hash);
    }
    queue
}
