//! Applies the injected faults to the calls of clients.

use std::collections::BTreeSet;

use tabmq_base::time::Instant;

use super::connections::sessions_of;
use super::jms::addressed;
use super::jobs::JobQueue;
use super::shovels::SHOVEL_PROTOCOL;
use crate::entry::QueueId;
use crate::faults::{Api, Disruption, Effect, Faults, Hit, REFUSAL};
use crate::jms::Address;
use crate::{
    Client, ConnectionId, DeliveryId, Error, ErrorKind, Message, Name, Outcome, Queues, SessionId,
};

impl Queues {
    /// The injected faults.
    pub fn faults(&mut self) -> &mut Faults {
        &mut self.faults
    }

    /// True if a fault refuses a message of JMS, which then must not be sent.
    pub fn refuses_send(&mut self, session: SessionId, to: &Address, message: &Message) -> bool {
        let Some(vhost) = self
            .vhosts
            .get(self.jms.vhost())
            .filter(|_| !self.faults.rules.is_empty())
        else {
            return false;
        };
        let message = addressed(message.clone(), to);
        let route = vhost.route(&message.exchange, &message, true, false);
        self.refuses_publish(session, &message.exchange, &route.queues)
    }

    /// True if a fault loses these acks of a transaction, which then must not be committed.
    pub fn loses_acks(
        &mut self,
        session: SessionId,
        deliveries: impl Iterator<Item = DeliveryId>,
    ) -> bool {
        !self.faults.rules.is_empty()
            && self.fault_of_acks(session, &Vec::from_iter(deliveries)) == Some(Effect::Reject)
    }

    pub(super) fn check_connect(
        &mut self,
        connection: ConnectionId,
        client: &Client,
    ) -> Result<(), Error> {
        match self.take_fault(Api::Connect, connection, client, None, &[]) {
            Some(Effect::Reject) => Err(ErrorKind::NotAllowed.because(REFUSAL)),
            _ => Ok(()),
        }
    }

    pub(super) fn refuses_publish(
        &mut self,
        session: SessionId,
        exchange: &Name,
        route: &[QueueId],
    ) -> bool {
        if self.faults.rules.is_empty() {
            return false;
        }
        let Some(state) = self.sessions.get(&session).filter(|it| !it.is_cut) else {
            return false;
        };
        let client = state.client.clone();
        self.take_fault(
            Api::Publish,
            session.connection,
            &client,
            Some(exchange),
            route,
        ) == Some(Effect::Reject)
    }

    /// True if a fault delays or loses these acks. The acks of a transaction are exempt, because
    /// `loses_acks` has checked them.
    pub(super) fn withholds_acks(&mut self, session: SessionId, deliveries: &[DeliveryId]) -> bool {
        if self.store.journal.is_in_group() {
            return false;
        }
        let effect = self.fault_of_acks(session, deliveries);
        if let Some(Effect::Delay(delay)) = effect {
            self.faults.late_acks.extend(
                deliveries
                    .iter()
                    .map(|id| ((self.now + delay, *id), session)),
            );
        }
        effect.is_some()
    }

    /// The time at which the next delayed ack takes effect.
    pub(super) fn next_late_ack(&self) -> Option<Instant> {
        self.faults.late_acks.keys().next().map(|(at, _)| *at)
    }

    pub(super) fn settle_late_acks(&mut self) {
        while let Some(entry) = self
            .faults
            .late_acks
            .first_entry()
            .filter(|it| it.key().0 <= self.now)
        {
            let ((_, delivery), session) = entry.remove_entry();
            self.settle_with(session, &[delivery], Outcome::Ack, false);
        }
    }

    /// Takes the delayed acks of a session that ends. They were sent before its end, so they count.
    pub(super) fn take_late_acks(&mut self, session: SessionId) -> BTreeSet<DeliveryId> {
        self.faults
            .late_acks
            .extract_if(.., |_, owner| *owner == session)
            .map(|((_, id), _)| id)
            .collect()
    }

    fn fault_of_acks(&mut self, id: SessionId, deliveries: &[DeliveryId]) -> Option<Effect> {
        if self.faults.rules.is_empty() || deliveries.is_empty() {
            return None;
        }
        let session = self.sessions.get(&id)?;
        if session.is_cut {
            return Some(Effect::Reject);
        }
        let queues = Vec::from_iter(
            deliveries
                .iter()
                .filter_map(|it| Some(session.held.get(it.0)?.queue)),
        );
        self.take_fault(
            Api::Ack,
            id.connection,
            &session.client.clone(),
            None,
            &queues,
        )
    }

    /// Counts a hit of the oldest rule that matches, and asks for its disruption.
    fn take_fault(
        &mut self,
        api: Api,
        connection: ConnectionId,
        client: &Client,
        exchange: Option<&Name>,
        queues: &[QueueId],
    ) -> Option<Effect> {
        // Faults spare jobs, shovels, and requests of the management API, which have no protocol.
        client
            .protocol
            .filter(|protocol| ![JobQueue::PROTOCOL, SHOVEL_PROTOCOL].contains(protocol))?;

        let ids = ["connection_name", "container_id"]
            .map(|key| client.properties.get(key).and_then(|it| it.as_str()));
        let names = || {
            queues
                .iter()
                .filter_map(|id| Some(&self.queues.get(id)?.name))
        };
        let rule = self.faults.rules.iter_mut().find(|rule| {
            rule.api == api
                && rule.hits_left > 0
                && rule
                    .client_id
                    .as_deref()
                    .is_none_or(|id| ids.contains(&Some(id)))
                && rule
                    .exchange
                    .as_deref()
                    .is_none_or(|name| exchange.is_some_and(|it| **it == *name))
                && rule
                    .queue
                    .as_deref()
                    .is_none_or(|name| names().any(|it| **it == *name))
        })?;

        rule.hits_left -= 1;
        self.faults.hits.push(Hit {
            id: rule.id,
            client_id: rule
                .client_id
                .as_deref()
                .or(ids[0])
                .or(ids[1])
                .unwrap_or_default()
                .to_owned(),
            queue: rule
                .queue
                .as_deref()
                .map(Name::from)
                .or_else(|| names().next().cloned()),
            exchange: exchange.cloned(),
        });

        let effect = rule.effect;
        match effect {
            Effect::Delay(delay) => self
                .faults
                .disruptions
                .push_back((connection, Disruption::Delay(self.now + delay))),
            Effect::Reject if api != Api::Ack => {}
            Effect::Reject | Effect::LoseResponse => self.cut(connection),
        }
        Some(effect)
    }

    fn cut(&mut self, connection: ConnectionId) {
        self.faults
            .disruptions
            .push_back((connection, Disruption::Cut));
        for (_, session) in self.sessions.range_mut(sessions_of(connection)) {
            session.is_cut = true;
        }
    }
}
