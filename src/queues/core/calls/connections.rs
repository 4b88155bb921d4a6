//! Opening and closing connections and sessions.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::sync::Arc;

use super::checks::detach;
use crate::mutation::{Mutation, mutated};
use crate::session::{Connection, PendingOutput, Session};
use crate::state::Timer;
use crate::stats::Stat;
use crate::{Client, ConnectionId, Error, ErrorKind, Name, Queues, SessionId};

/// The ids of all sessions that a connection can have.
pub(super) fn sessions_of(connection: ConnectionId) -> RangeInclusive<SessionId> {
    SessionId {
        connection,
        number: 0,
    }..=SessionId {
        connection,
        number: u32::MAX,
    }
}

impl Queues {
    /// True if this user exists and has this password.
    pub fn authenticate(&self, user: &str, password: &[u8]) -> bool {
        // As in RabbitMQ, where a user with an empty password can log in only with a certificate.
        !password.is_empty()
            && self
                .users
                .get(user)
                .is_some_and(|user| user.has_password(password))
    }

    /// Opens a connection. `NotAllowed` if the virtual host is missing or not the user's.
    pub fn connect(&mut self, connection: ConnectionId, mut client: Client) -> Result<(), Error> {
        let Client {
            vhost: name, user, ..
        } = &client;
        let Some(vhost) = self.vhosts.get(name) else {
            return Err(ErrorKind::NotAllowed.because(format!("vhost {name} not found")));
        };
        if client.is_checked && !vhost.permissions.contains_key(user) {
            return Err(ErrorKind::NotAllowed.because(format!(
                "access to vhost '{name}' refused for user '{user}'"
            )));
        }
        self.check_connect(connection, &client)?;

        client.properties = detach(&client.properties)?;
        self.disconnect(connection);
        self.churn.counts[Stat::ConnectionCreated] += u64::from(client.protocol.is_some());
        let state = Connection {
            client: Arc::new(client),
            connected_at: self.date(),
            is_writable: true,
            exclusive_queues: BTreeSet::new(),
            meter: Box::default(),
            tuning: None,
        };
        self.connections.insert(connection, state);
        Ok(())
    }

    /// Closes a connection with its sessions, and deletes its exclusive queues. An unknown
    /// connection is no error.
    pub fn disconnect(&mut self, connection: ConnectionId) {
        let Some(state) = self.connections.remove(&connection) else {
            return;
        };
        self.churn.counts[Stat::ConnectionClosed] += u64::from(state.client.protocol.is_some());

        let date = self.date();
        if let Some(recording) = &mut self.trace.recording {
            recording.clients.close(date, connection);
        }

        for session in self.session_ids(connection) {
            self.remove_session(session);
        }
        for queue in state.exclusive_queues {
            self.remove_queue(queue, None);
        }
        self.run();
    }

    /// While false, the connection's consumers are passed over, because its client does not read.
    pub fn set_writable(&mut self, connection: ConnectionId, is_writable: bool) {
        let Some(state) = self.connections.get_mut(&connection) else {
            return;
        };
        if std::mem::replace(&mut state.is_writable, is_writable) == is_writable {
            return;
        }
        for id in self.session_ids(connection) {
            if let Some(session) = self.sessions.get_mut(&id) {
                session.is_writable = is_writable;
            }
            self.resume(id);
        }
        self.run();
    }

    /// Opens a session, unless it is open or its connection is not.
    pub fn open_session(&mut self, session: SessionId) {
        let serial = self.next_id();
        if let Some(connection) = self.connections.get(&session.connection) {
            self.sessions.entry(session).or_insert_with(|| {
                self.churn.counts[Stat::SessionCreated] +=
                    u64::from(connection.client.protocol.is_some());
                Box::new(Session::new(serial, connection))
            });
        }
    }

    /// Closes a session: cancels its consumers, requeues what it holds, and drops its outputs.
    pub fn close_session(&mut self, session: SessionId) {
        self.remove_session(session);
        self.run();
    }

    /// Returns `prefix` followed by 22 random characters.
    pub fn generate_name(&mut self, prefix: &str) -> Name {
        const LETTERS: &[u8; 64] =
            b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
        let random = (0..22).map(|_| char::from(LETTERS[self.rng.below(64) as usize]));
        prefix.chars().chain(random).collect::<String>().into()
    }

    fn session_ids(&self, connection: ConnectionId) -> Vec<SessionId> {
        self.sessions
            .range(sessions_of(connection))
            .map(|(id, _)| *id)
            .collect()
    }

    fn remove_session(&mut self, id: SessionId) {
        let Some(mut session) = self.sessions.remove(&id) else {
            return;
        };
        self.count_closed(&session);
        self.work_list
            .timers
            .remove(&(session.timer, Timer::Session(id)));

        let mut unsent = BTreeSet::new();
        for pending in &session.outputs {
            if let PendingOutput::Delivery(outgoing) = pending {
                unsent.extend(outgoing.id);
                if outgoing.message.is_none() {
                    self.store.end_lease(outgoing.message_id);
                }
            }
        }

        let acked = self.take_late_acks(id);
        for held in session
            .held
            .drain()
            .filter(|_| !mutated(Mutation::NoRequeueOnClose))
        {
            if acked.contains(&held.id) {
                self.acknowledge(&held);
                continue;
            }
            let was_sent = !unsent.contains(&held.id);
            if was_sent && session.link.is_some() {
                self.count_failure(&held);
            }
            self.requeue(held.queue, held.message, was_sent);
        }

        for consumer in session.consumers {
            self.remove_consumer(consumer);
        }
    }
}
