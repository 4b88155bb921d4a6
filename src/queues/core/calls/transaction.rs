//! A client's transaction, which is stored in one batch of the journal or refused.
//!
//! The queues are not served until its steps are done. What follows from them, such as dead letters
//! and messages beyond a length limit, is therefore outside that batch. Like appends to streams, it
//! does not count towards the limit.

use super::checks::refuse;
use super::jms::addressed;
use crate::jms::Address;
use crate::jms::schedule::Schedule;
use crate::queue::Queue;
use crate::store::CHANGES_PER_BATCH;
use crate::vhost::Route;
use crate::{DeliveryId, Error, Message, Name, Queues, SessionId};

/// A step of a transaction.
#[derive(Debug, Clone, Copy)]
pub enum TransactionStep<'a> {
    /// A `publish` by this session.
    Publish(SessionId, &'a Message),
    /// A `send` by this session.
    Send(SessionId, &'a Address, &'a Message),
    /// An ack, a requeue or a rejection.
    Settle(SessionId, DeliveryId),
}

impl Queues {
    /// Refuses a transaction whose records would not fit one batch, whatever the size of the bodies
    /// that it publishes. Call it right before `transact`.
    pub fn check_transaction<'a>(
        &mut self,
        steps: impl IntoIterator<Item = TransactionStep<'a>>,
    ) -> Result<(), Error> {
        let mut changes = 0;
        let mut draws = Vec::new();
        let fits = steps.into_iter().all(|step| {
            changes += match step {
                TransactionStep::Publish(session, message) => {
                    self.stored_copies(session, message, false, &mut draws)
                }
                TransactionStep::Send(_, _, message) if self.is_scheduled(message) => 1,
                TransactionStep::Send(session, to, message) => {
                    self.stored_copies(session, &addressed(message.clone(), to), true, &mut draws)
                }
                TransactionStep::Settle(session, delivery) => {
                    self.settlement_changes(session, delivery)
                }
            };
            changes <= CHANGES_PER_BATCH
        });

        // Random exchanges must choose the routes that were counted.
        for (vhost, exchange) in draws {
            self.vhosts
                .get(&vhost)
                .and_then(|vhost| vhost.exchanges.get(&exchange)?.router.as_ref())
                .inspect(|router| router.undo_draw());
        }

        if fits {
            return Ok(());
        }
        refuse(format!(
            "a transaction stores at most {CHANGES_PER_BATCH} acknowledgements and copies of messages; commit more often"
        ))
    }

    /// Carries out the steps that `check_transaction` has accepted.
    pub fn transact<T>(&mut self, steps: impl FnOnce(&mut Self) -> T) -> T {
        self.work_list.is_in_transaction = true;
        let result = self.atomically(steps);
        self.work_list.is_in_transaction = false;
        self.run();
        result
    }

    fn is_scheduled(&self, message: &Message) -> bool {
        Schedule::asked_by(self.skew.date(self.now), message).is_ok_and(|it| it.is_some())
    }

    /// The number of queues that would store a message. `draws` gets the virtual host and the name
    /// of each random exchange on its route.
    fn stored_copies(
        &self,
        session: SessionId,
        message: &Message,
        is_jms: bool,
        draws: &mut Vec<(Name, Name)>,
    ) -> usize {
        let Some(client) = self
            .connections
            .get(&session.connection)
            .map(|it| &it.client)
        else {
            return 0;
        };
        let name: Name = if is_jms {
            self.jms.vhost().into()
        } else {
            client.vhost.clone()
        };
        let route = self.vhosts.get(&name).map_or_else(Route::default, |vhost| {
            vhost.route(&message.exchange, message, is_jms, false)
        });
        draws.extend(route.draws.into_iter().map(|it| (name.clone(), it)));

        let stores = |queue: &Queue| {
            let filter = queue.selection.filter.as_ref();
            queue.topic().is_none()
                && queue.stores(message.properties.is_persistent())
                && filter.is_none_or(|it| it.admits(message, Some(&client.properties), &mut 0))
        };
        let queues = route.queues.iter().filter_map(|id| self.queues.get(id));
        queues.filter(|queue| stores(queue)).count()
    }

    fn settlement_changes(&mut self, session: SessionId, delivery: DeliveryId) -> usize {
        // `get` would decode a packed chunk each time.
        let held = self
            .sessions
            .get_mut(&session)
            .and_then(|it| it.held.get_mut(delivery.0));
        held.map_or(0, |held| {
            self.store.settlement_changes(held.queue, held.message)
        })
    }
}
