//! Read-only views of the state. Each list is sorted by name or id, and is empty if its virtual
//! host, queue or other parent doesn't exist.

use super::connections::sessions_of;
use crate::entry::Entry;
use crate::queue::{Queue, Role};
use crate::session::Connection;
use crate::vhost::{Exchange, Vhost};
use crate::{
    Binding, ConnectionId, ConnectionView, ConsumerId, ConsumerView, Destination, ExchangeView,
    MessageView, Name, Permission, Policy, QueueView, Queues, SessionView, User, VhostSpec,
};

impl Queues {
    /// All virtual hosts.
    pub fn vhosts(&self) -> impl Iterator<Item = (&Name, &VhostSpec)> {
        self.vhosts.iter().map(|(name, vhost)| (name, &vhost.spec))
    }

    /// One virtual host.
    pub fn vhost(&self, name: &str) -> Option<&VhostSpec> {
        Some(&self.vhosts.get(name)?.spec)
    }

    /// All users.
    pub fn users(&self) -> impl Iterator<Item = (&Name, &User)> {
        self.users.iter()
    }

    /// One user.
    pub fn user(&self, name: &str) -> Option<&User> {
        self.users.get(name)
    }

    /// The permissions in a virtual host, by user.
    pub fn permissions<'a>(
        &'a self,
        vhost: &str,
    ) -> impl Iterator<Item = (&'a Name, &'a Permission)> + use<'a> {
        self.vhosts
            .get(vhost)
            .into_iter()
            .flat_map(|vhost| &vhost.permissions)
    }

    /// A user's permission in a virtual host.
    pub fn permission(&self, vhost: &str, user: &str) -> Option<&Permission> {
        self.vhosts.get(vhost)?.permissions.get(user)
    }

    /// The policies of a virtual host.
    pub fn policies<'a>(
        &'a self,
        vhost: &str,
    ) -> impl Iterator<Item = (&'a Name, &'a Policy)> + use<'a> {
        self.vhosts
            .get(vhost)
            .into_iter()
            .flat_map(|vhost| &vhost.policies)
    }

    /// One policy.
    pub fn policy(&self, vhost: &str, name: &str) -> Option<&Policy> {
        self.vhosts.get(vhost)?.policies.get(name)
    }

    /// The exchanges of a virtual host, with the built-in ones.
    pub fn exchanges<'a>(
        &'a self,
        vhost: &str,
    ) -> impl Iterator<Item = ExchangeView<'a>> + use<'a> {
        let all = |vhost: &'a Vhost| {
            vhost
                .exchanges
                .iter()
                .map(move |named| self.exchange_view(vhost, named))
        };
        self.vhosts.get(vhost).map(all).into_iter().flatten()
    }

    /// One exchange.
    pub fn exchange(&self, vhost: &str, name: &str) -> Option<ExchangeView<'_>> {
        let vhost = self.vhosts.get(vhost)?;
        Some(self.exchange_view(vhost, vhost.exchanges.get_key_value(name)?))
    }

    /// The bindings of a virtual host with their sources, without the implicit ones of the default
    /// exchange.
    pub fn bindings<'a>(
        &'a self,
        vhost: &str,
    ) -> impl Iterator<Item = (&'a Name, &'a Binding)> + use<'a> {
        let exchanges = self
            .vhosts
            .get(vhost)
            .into_iter()
            .flat_map(|vhost| &vhost.exchanges);
        exchanges.flat_map(|(name, exchange)| {
            exchange.bindings.iter().map(move |binding| (name, binding))
        })
    }

    /// The bindings of one source.
    pub fn bindings_from<'a>(
        &'a self,
        vhost: &str,
        source: &str,
    ) -> impl Iterator<Item = &'a Binding> + use<'a> {
        let exchange = self
            .vhosts
            .get(vhost)
            .and_then(|vhost| vhost.exchanges.get(source));
        exchange
            .into_iter()
            .flat_map(|exchange| exchange.bindings.iter())
    }

    /// The bindings to one destination, with their sources.
    pub fn bindings_to<'a>(
        &'a self,
        vhost: &str,
        destination: &Destination,
    ) -> impl Iterator<Item = (&'a Name, &'a Binding)> + use<'a> {
        let bindings = self
            .vhosts
            .get(vhost)
            .and_then(|vhost| vhost.bound_to.get(destination));
        bindings
            .into_iter()
            .flatten()
            .map(|(source, binding)| (source, binding))
    }

    /// The queues of a virtual host. `/` also lists the Kafka topics, with `is_declared: false`.
    pub fn queues<'a>(&'a self, vhost: &str) -> impl Iterator<Item = QueueView<'a>> + use<'a> {
        self.listed_queues(vhost)
            .map(|queue| self.queue_view(queue))
    }

    /// One queue.
    pub fn queue(&self, vhost: &str, name: &str) -> Option<QueueView<'_>> {
        self.lookup(vhost, name).map(|queue| self.queue_view(queue))
    }

    /// A queue's ready messages, in the order of delivery.
    pub fn ready_messages<'a>(
        &'a self,
        vhost: &str,
        queue: &str,
    ) -> impl Iterator<Item = MessageView<'a>> + use<'a> {
        self.lookup(vhost, queue)
            .into_iter()
            .flat_map(|queue| queue.ready.iter())
            .map(|entry| self.message_view(entry))
    }

    /// The consumers in a virtual host, without those of direct replies.
    pub fn consumers<'a>(
        &'a self,
        vhost: &str,
    ) -> impl Iterator<Item = ConsumerView<'a>> + use<'a> {
        self.listed_queues(vhost)
            .flat_map(|queue| self.consumer_views(queue))
    }

    /// The consumers of one queue, oldest first.
    pub fn consumers_of<'a>(
        &'a self,
        vhost: &str,
        queue: &str,
    ) -> impl Iterator<Item = ConsumerView<'a>> + use<'a> {
        self.lookup(vhost, queue)
            .into_iter()
            .flat_map(|queue| self.consumer_views(queue))
    }

    /// The number of message groups that a consumer owns.
    pub fn groups_of(&self, consumer: ConsumerId) -> usize {
        let queue = self
            .consumers
            .get(&consumer)
            .and_then(|consumer| self.queues.get(&consumer.queue));
        queue.map_or(0, |queue| queue.selection.groups.count(consumer))
    }

    /// The messages that a consumer has not acknowledged, oldest first. Empty for a stream.
    pub fn held_messages(&self, consumer: ConsumerId) -> impl Iterator<Item = MessageView<'_>> {
        let session = self
            .consumers
            .get(&consumer)
            .and_then(|consumer| self.sessions.get(&consumer.session));
        let held = session.into_iter().flat_map(|session| session.held.iter());
        held.filter(move |held| held.consumer == Some(consumer) && held.needs_ack)
            .filter_map(|held| {
                Some(self.message_view(self.queues.get(&held.queue)?.held.get(held.message.0)?))
            })
    }

    /// All connections, also those with `protocol: None`.
    pub fn connections(&self) -> impl Iterator<Item = ConnectionView<'_>> {
        self.connections
            .iter()
            .map(|(id, connection)| self.connection_view(*id, connection))
    }

    /// One connection.
    pub fn connection(&self, connection: ConnectionId) -> Option<ConnectionView<'_>> {
        Some(self.connection_view(connection, self.connections.get(&connection)?))
    }

    /// The sessions of a connection.
    pub fn sessions(&self, connection: ConnectionId) -> impl Iterator<Item = SessionView> {
        self.sessions
            .range(sessions_of(connection))
            .map(|(id, session)| SessionView {
                id: *id,
                consumers: session.consumers.len() as u32,
                unacked: session.held.len() as u64,
                unconfirmed: session.unconfirmed,
                prefetch: session.prefetch,
            })
    }

    fn listed_queues<'a>(&'a self, vhost: &str) -> impl Iterator<Item = &'a Queue> + use<'a> {
        let ids = self
            .vhosts
            .get(vhost)
            .into_iter()
            .flat_map(|vhost| vhost.queues.values());
        ids.filter_map(|id| self.queues.get(id))
            .map(|queue| &**queue)
            .filter(|queue| queue.role != Role::Reply)
    }

    fn exchange_view<'a>(
        &self,
        vhost: &'a Vhost,
        (name, exchange): (&'a Name, &'a Exchange),
    ) -> ExchangeView<'a> {
        let delayed = exchange.delayed.and_then(|id| self.queues.get(&id));
        ExchangeView {
            name,
            spec: &exchange.spec,
            policy: exchange
                .policy
                .as_ref()
                .and_then(|name| vhost.policies.get_key_value(name)),
            delayed: delayed.map_or(0, |queue| queue.ready.len() + queue.leaving.len() as u64),
        }
    }

    fn queue_view<'a>(&'a self, queue: &'a Queue) -> QueueView<'a> {
        QueueView {
            name: &queue.name,
            spec: &queue.spec,
            settings: &queue.settings,
            policy: queue
                .policy
                .as_ref()
                .and_then(|name| self.vhosts.get(&queue.vhost)?.policies.get_key_value(name)),
            owner: queue.owner,
            topic: queue.topic(),
            is_declared: queue.is_declared(),
            ready: self.ready_count(queue),
            unacked: queue.held.len() as u64,
            ready_bytes: queue.ready.bytes(),
            unacked_bytes: queue.held_bytes,
            consumers: queue.consumers.len() as u32,
            counters: queue.counters,
        }
    }

    fn message_view(&self, entry: Entry) -> MessageView<'_> {
        MessageView {
            id: entry.message,
            message: self.store.message(entry.message),
            redelivered: entry.is_redelivered,
            is_stored: entry.is_stored,
        }
    }

    fn consumer_views<'a>(&'a self, queue: &'a Queue) -> impl Iterator<Item = ConsumerView<'a>> {
        queue.consumers.iter().filter_map(|id| {
            let consumer = self.consumers.get(id)?;
            Some(ConsumerView {
                id: *id,
                session: consumer.session,
                queue: &queue.name,
                spec: &consumer.spec,
                is_active: queue.is_active(*id),
                unacked: consumer.unacked,
            })
        })
    }

    fn connection_view<'a>(
        &self,
        id: ConnectionId,
        connection: &'a Connection,
    ) -> ConnectionView<'a> {
        let sessions = self.sessions.range(sessions_of(id)).count() as u32;
        ConnectionView {
            id,
            client: &connection.client,
            connected_at: connection.connected_at,
            sessions,
        }
    }
}
