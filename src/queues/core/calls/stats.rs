//! Counting, sampling and reading the statistics. `crate::stats` explains the samples.
//!
//! A message is counted in its session, its exchange and its queues. A virtual host has the sum of
//! its open sessions, plus what its closed ones have left in its own meter.

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant};

use crate::queue::{Queue, Role};
use crate::session::Session;
use crate::stats::{Counts, SessionMode, Stat, Stats, Tuning, next_sample};
use crate::{ConnectionId, Name, Queues, SessionId};

impl Queues {
    /// The connections, sessions and queues that were opened and closed.
    pub fn churn_stats(&self) -> Stats<'_> {
        self.churn.view(self.now, self.churn.counts)
    }

    /// The statistics of each virtual host. This takes a pass over all queues and sessions.
    pub fn vhost_stats(&self) -> SortedMap<Name, Stats<'_>> {
        let all = self.vhosts.iter().zip(self.vhost_counts().into_values());
        all.map(|((name, vhost), counts)| (name.clone(), vhost.meter.view(self.now, counts)))
            .collect()
    }

    /// What clients have published to an exchange.
    pub fn exchange_stats(&self, vhost: &str, name: &str) -> Option<Stats<'_>> {
        let meter = &self.vhosts.get(vhost)?.exchanges.get(name)?.meter;
        Some(meter.view(self.now, meter.counts))
    }

    /// The statistics of one queue.
    pub fn queue_stats(&self, vhost: &str, name: &str) -> Option<Stats<'_>> {
        let queue = self.lookup(vhost, name)?;
        Some(
            queue
                .meter
                .view(self.now, queue_counts(queue, self.ready_count(queue))),
        )
    }

    /// The bytes that a queue takes for itself and its entries. Contents are shared between queues,
    /// and don't count.
    pub fn queue_memory(&self, vhost: &str, name: &str) -> usize {
        self.lookup(vhost, name).map_or(0, |queue| {
            let lists = queue
                .ready
                .levels()
                .chain([&queue.held, &queue.dead.entries]);
            size_of::<Queue>() + lists.map(|entries| entries.heap_bytes()).sum::<usize>()
        })
    }

    /// How long a queue's consumers may take for an ack.
    pub fn consumer_timeout(&self, vhost: &str, queue: &str) -> Duration {
        self.lookup(vhost, queue)
            .and_then(|queue| queue.settings.consumer_timeout)
            .unwrap_or(self.limits.consumer_timeout)
    }

    /// The bytes of a connection, and what it has negotiated if its protocol does that.
    pub fn connection_stats(
        &self,
        connection: ConnectionId,
    ) -> Option<(Stats<'_>, Option<Tuning>)> {
        let connection = self.connections.get(&connection)?;
        Some((
            connection.meter.view(self.now, connection.meter.counts),
            connection.tuning,
        ))
    }

    /// The statistics of one session, and the mode that its client has chosen.
    pub fn session_stats(&self, session: SessionId) -> Option<(Stats<'_>, SessionMode)> {
        let session = self.sessions.get(&session)?;
        Some((
            session.meter.view(self.now, session.meter.counts),
            session.mode,
        ))
    }

    /// Notes what an open connection has negotiated.
    pub fn set_tuning(&mut self, connection: ConnectionId, tuning: Tuning) {
        if let Some(connection) = self.connections.get_mut(&connection) {
            connection.tuning = Some(tuning);
        }
    }

    /// Notes what a client has chosen for its session.
    pub fn set_session_mode(&mut self, session: SessionId, change: impl FnOnce(&mut SessionMode)) {
        if let Some(session) = self.sessions.get_mut(&session) {
            change(&mut session.mode);
        }
    }

    /// Counts the bytes from and to a client.
    pub fn count_bytes(&mut self, connection: ConnectionId, received: usize, sent: usize) {
        if let Some(connection) = self.connections.get_mut(&connection) {
            connection.meter.counts[Stat::ReceivedBytes] += received as u64;
            connection.meter.counts[Stat::SentBytes] += sent as u64;
        }
    }

    /// Counts something that a session has done.
    pub fn count(&mut self, session: SessionId, stat: Stat) {
        if let Some(session) = self.sessions.get_mut(&session) {
            session.meter.counts[stat] += 1;
        }
    }

    pub(super) fn count_publish(&mut self, vhost: &str, exchange: &str, is_routed: bool) {
        if let Some(exchange) = self
            .vhosts
            .get_mut(vhost)
            .and_then(|it| it.exchanges.get_mut(exchange))
        {
            exchange.meter.counts[Stat::Published] += 1;
            exchange.meter.counts[Stat::Unroutable] += u64::from(!is_routed);
        }
    }

    pub(super) fn count_closed(&mut self, session: &Session) {
        self.churn.counts[Stat::SessionClosed] += u64::from(session.client.protocol.is_some());
        if let Some(vhost) = self.vhosts.get_mut(&session.client.vhost) {
            vhost.meter.counts.add(&session.meter.counts);
        }
    }

    /// Samples all meters if an interval has ended since the last `tick`. The samples get the time
    /// of that end, since nothing has changed after it.
    pub(super) fn sample(&mut self, now: Instant) {
        let at = self.next_sample;
        if now < at {
            return;
        }
        self.next_sample = next_sample(now);

        let totals = Vec::from_iter(self.vhost_counts().into_values());
        for (vhost, counts) in self.vhosts.values_mut().zip(totals) {
            vhost.meter.sample(at, counts);
            vhost
                .exchanges
                .values_mut()
                .for_each(|it| it.meter.sample(at, it.meter.counts));
        }

        let ready = Vec::from_iter(self.queues.values().map(|queue| self.ready_count(queue)));
        for (queue, ready) in self.queues.values_mut().zip(ready) {
            let counts = queue_counts(queue, ready);
            queue.meter.sample(at, counts);
        }

        let sessions = self.sessions.values_mut().map(|session| &mut session.meter);
        let connections = self
            .connections
            .values_mut()
            .map(|connection| &mut *connection.meter);
        sessions
            .chain(connections)
            .chain([&mut self.churn])
            .for_each(|meter| meter.sample(at, meter.counts));
    }

    fn vhost_counts(&self) -> SortedMap<&str, Counts> {
        let mut by_vhost: SortedMap<_, _> = self
            .vhosts
            .iter()
            .map(|(name, it)| (&**name, it.meter.counts))
            .collect();

        for session in self.sessions.values() {
            if let Some(counts) = by_vhost.get_mut(&*session.client.vhost) {
                counts.add(&session.meter.counts);
            }
        }

        for queue in self
            .queues
            .values()
            .filter(|queue| queue.role != Role::Reply && !queue.is_delay())
        {
            if let Some(counts) = by_vhost.get_mut(&*queue.vhost) {
                counts[Stat::Ready] += self.ready_count(queue);
                counts[Stat::Unacked] += queue.held.len() as u64;
            }
        }
        by_vhost
    }
}

fn queue_counts(queue: &Queue, ready: u64) -> Counts {
    let mut counts = queue.meter.counts;
    counts[Stat::Published] = queue.counters.published;
    counts[Stat::Redelivered] = queue.counters.redelivered;
    counts[Stat::Acked] = queue.counters.acked;
    counts[Stat::Ready] = ready;
    counts[Stat::Unacked] = queue.held.len() as u64;
    counts
}
