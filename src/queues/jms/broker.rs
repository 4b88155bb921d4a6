//! What all clients share: client ids, temporary destinations, and the consumers for wildcards and
//! advisories.

use bytes::Bytes;
use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_queues::jms::{Address, AddressKind, Notice, SubscriberSpec};
use tabmq_queues::{ConnectionId, ExchangeSpec, Name, QueueSpec, Queues, SessionId};

use crate::advisory::Advisory;
use crate::limits::OBJECTS_MAX;
use crate::producers::Producers;
use crate::{Error, Exception};

/// The session with which a connection sends.
pub(crate) fn control(connection: ConnectionId) -> SessionId {
    SessionId {
        connection,
        number: 0,
    }
}

/// What the broker knows of one connection.
#[derive(Debug, Clone)]
struct Member {
    client_id: Name,
    /// Identifies a client that reconnects, which then may take its client id back.
    token: Option<Bytes>,
    temporary: SortedSet<Address>,
}

/// The state that all JMS connections of a server share.
#[derive(Debug, Clone, Default)]
pub struct Broker {
    members: SortedMap<ConnectionId, Member>,
    client_ids: SortedMap<Name, ConnectionId>,
    /// The temporary destinations, each with its owner.
    temporary: SortedMap<Address, ConnectionId>,
    /// The consumers, each with its destinations.
    consumers: SortedMap<SessionId, Vec<Address>>,
    /// The number of consumers of each destination.
    counts: SortedMap<Address, u32>,
    /// The consumers that also read queues that are made later.
    wildcards: SortedMap<SessionId, SubscriberSpec>,
    pub(crate) producers: Producers,
    has_had_members: bool,
}

impl Broker {
    /// Handles the queues' notices about destinations. True if there were any, in which case the
    /// queues may have new outputs.
    pub fn serve(&mut self, queues: &mut Queues) -> bool {
        let mut has_served = false;
        while self.has_had_members
            && let Some(notice) = queues.pop_notice()
        {
            has_served = true;
            Advisory::of_notice(&notice).send(queues, None);
            let Notice::Added(
                queue @ Address {
                    kind: AddressKind::Queue,
                    ..
                },
            ) = notice
            else {
                continue;
            };
            for (session, spec) in &self.wildcards {
                let mut patterns = self.consumers.get(session).into_iter().flatten();
                if patterns.any(|pattern| reads_many_queues(pattern) && pattern.matches(&queue)) {
                    // A queue that was declared through AMQP may refuse the subscriber.
                    queues.subscribe(*session, &queue.name, spec).ok();
                }
            }
        }
        has_served
    }

    /// Reserves a client id. A connection that has it with the same token is closed.
    pub(crate) fn join(
        &mut self,
        connection: ConnectionId,
        client_id: Name,
        token: Option<Bytes>,
        queues: &mut Queues,
    ) -> Result<(), Error> {
        self.has_had_members = true;
        self.serve(queues);

        if let Some(&other) = self.client_ids.get(&client_id) {
            if token.is_none()
                || self
                    .members
                    .get(&other)
                    .is_none_or(|member| member.token != token)
            {
                let name = queues
                    .connection(other)
                    .map_or("", |other| &other.client.name);
                let from = name.split(' ').next().unwrap_or(name);
                let text = format!(
                    "Broker: localhost - Client: {client_id} already connected from tcp://{from}"
                );
                return Err(Exception::InvalidClientId.because(text));
            }
            queues.evict(other, "The client has connected again.");
            self.leave(other, queues);
            queues.disconnect(other);
        }

        self.client_ids.insert(client_id.clone(), connection);
        self.members.insert(
            connection,
            Member {
                client_id,
                token,
                temporary: SortedSet::new(),
            },
        );
        Ok(())
    }

    /// Frees a connection's client id, consumers and temporary destinations. Call it before the
    /// connection is removed from the queues.
    pub(crate) fn leave(&mut self, connection: ConnectionId, queues: &mut Queues) {
        let Some(member) = self.members.remove(&connection) else {
            return;
        };
        self.client_ids.remove(&member.client_id);
        let sessions = self
            .consumers
            .range(control(connection)..)
            .map(|(session, _)| *session);
        for session in
            Vec::from_iter(sessions.take_while(|session| session.connection == connection))
        {
            self.remove_consumer(session, queues);
        }
        for address in member.temporary.iter() {
            self.end_temporary(connection, address, queues);
        }
    }

    pub(crate) fn add_consumer(
        &mut self,
        session: SessionId,
        destinations: Vec<Address>,
        spec: SubscriberSpec,
        queues: &mut Queues,
    ) {
        if !spec.is_browser && destinations.iter().any(reads_many_queues) {
            self.wildcards.insert(session, spec);
        }
        for destination in destinations.iter().filter(|it| !it.is_advisory()) {
            let count = self.counts.entry(destination.clone()).or_default();
            *count += 1;
            Advisory::of_consumer(destination, session, true, *count).send(queues, None);
        }
        self.consumers.insert(session, destinations);
    }

    pub(crate) fn remove_consumer(&mut self, session: SessionId, queues: &mut Queues) {
        self.wildcards.remove(&session);
        for destination in self.consumers.remove(&session).into_iter().flatten() {
            let Some(count) = self.counts.get_mut(&destination) else {
                continue;
            };
            *count -= 1;
            Advisory::of_consumer(&destination, session, false, *count).send(queues, None);
            if *count == 0 {
                self.counts.remove(&destination);
            }
        }
    }

    pub(crate) fn has_consumers(&self, destination: &Address) -> bool {
        self.counts.contains_key(destination)
    }

    /// Sends advisories for the existing destinations and consumers to the queue of a new
    /// subscription.
    pub(crate) fn replay(&self, topics: &[&Address], queue: &str, queues: &mut Queues) {
        let is_wanted =
            |advisory: &Advisory| topics.iter().any(|topic| topic.matches(&advisory.topic));
        let wants = |kind| {
            is_wanted(&Advisory::of_destination(
                &Address {
                    kind,
                    name: "".into(),
                },
                true,
            ))
        };

        let mut destinations = Vec::from_iter(self.temporary.keys().cloned());
        if wants(AddressKind::Queue) {
            destinations.extend(public_queues(queues));
        }
        if wants(AddressKind::Topic) {
            destinations.extend(queues.topics().map(|(name, _)| Address {
                kind: AddressKind::Topic,
                name: name.clone(),
            }));
        }
        let mut advisories = Vec::from_iter(
            destinations
                .iter()
                .map(|it| Advisory::of_destination(it, true)),
        );

        // Every Java client subscribes to the advisories of temporary destinations, so scan the
        // consumers only if a topic can match their advisories.
        if topics
            .iter()
            .any(|topic| topic.is_pattern() || topic.name.contains(".Consumer."))
        {
            for (session, destinations) in &self.consumers {
                let counted = destinations
                    .iter()
                    .filter_map(|it| Some((it, *self.counts.get(it)?)));
                advisories.extend(
                    counted.map(|(it, count)| Advisory::of_consumer(it, *session, true, count)),
                );
            }
        }

        advisories
            .into_iter()
            .filter(is_wanted)
            .for_each(|advisory| advisory.send(queues, Some(queue)));
    }

    /// Refuses a temporary destination that is gone, or another connection's.
    pub(crate) fn check_owner(
        &self,
        connection: ConnectionId,
        address: &Address,
    ) -> Result<(), Error> {
        match self.temporary.get(address) {
            Some(owner) if *owner == connection => Ok(()),
            Some(_) => Err(Error::new(
                "Subscribing to a temporary queue created by another connection is not permitted",
            )),
            None => Err(Exception::DestinationDoesNotExist.because(address.to_string())),
        }
    }

    pub(crate) fn add_temporary(
        &mut self,
        owner: ConnectionId,
        address: &Address,
        queues: &mut Queues,
    ) -> Result<(), Error> {
        address.check()?;
        let Some(member) = self
            .members
            .get_mut(&owner)
            .filter(|_| !self.temporary.contains_key(address))
        else {
            return self.check_owner(owner, address);
        };
        if member.temporary.len() >= OBJECTS_MAX {
            return Err(Error::too_many(
                "temporary destinations of a connection",
                OBJECTS_MAX,
            ));
        }

        if address.kind.is_queue() {
            let spec = QueueSpec {
                exclusive: true,
                ..QueueSpec::default()
            };
            queues.declare_queue(control(owner), &address.key(), Some(spec))?;
        } else {
            let spec = ExchangeSpec {
                kind: "fanout".into(),
                ..ExchangeSpec::default()
            };
            queues.declare_exchange(control(owner), &address.key(), Some(spec))?;
        }

        member.temporary.insert(address.clone());
        self.temporary.insert(address.clone(), owner);
        Advisory::of_destination(address, true).send(queues, None);
        Ok(())
    }

    /// Deletes a temporary destination. It is not an error if that is already gone.
    pub(crate) fn remove_temporary(
        &mut self,
        owner: ConnectionId,
        address: &Address,
        queues: &mut Queues,
    ) -> Result<(), Error> {
        if self
            .members
            .get_mut(&owner)
            .is_some_and(|member| member.temporary.remove(address))
        {
            self.end_temporary(owner, address, queues);
        } else if self.temporary.contains_key(address) {
            return Err(Error::new(format!(
                "Cannot delete remote temporary destination: {address}"
            )));
        }
        Ok(())
    }

    fn end_temporary(&mut self, owner: ConnectionId, address: &Address, queues: &mut Queues) {
        self.temporary.remove(address);
        // These fail only if the virtual host is gone.
        if address.kind.is_queue() {
            queues
                .delete_queue(control(owner), &address.key(), false, false)
                .ok();
        } else {
            queues
                .delete_exchange(control(owner), &address.key(), false)
                .ok();
        }
        Advisory::of_destination(address, false).send(queues, None);
    }
}

/// True for a pattern of queues. A pattern of virtual topics doesn't count: it names a single
/// queue, which gets the messages of all matching topics.
pub(crate) fn reads_many_queues(address: &Address) -> bool {
    address.kind == AddressKind::Queue && address.is_pattern() && address.virtual_topic().is_none()
}

/// The queues that all clients may read.
pub(crate) fn public_queues(queues: &Queues) -> impl Iterator<Item = Address> {
    let plain = queues
        .queues(queues.jms_vhost())
        .filter(|queue| queue.topic.is_none() && queue.owner.is_none());
    plain.filter_map(|queue| Address::of_queue(queue.name))
}
