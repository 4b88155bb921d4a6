//! Setting, listing and checking topic permissions.
//!
//! A user without one for an exchange may use all its keys. As with the calls of `operator.rs`, a
//! change applies from each session's next call on, and existing bindings stay.

use super::checks::{check_length, check_size, exchange_named, no_vhost};
use super::operator::missing;
use crate::store::record;
use crate::vhost::Vhost;
use crate::{Client, Error, ErrorKind, Name, Queues, SessionId, TopicAccess, TopicPermission};

impl Queues {
    /// Sets the expressions for the keys with which a user may publish to an exchange and bind to
    /// it. The exchange need not exist.
    pub fn put_topic_permission(
        &mut self,
        vhost: &str,
        user: &str,
        exchange: &str,
        write: &str,
        read: &str,
    ) -> Result<(), Error> {
        let state = self.vhosts.get_mut(vhost).ok_or_else(|| no_vhost(vhost))?;
        self.users.get(user).ok_or_else(|| missing("user", user))?;
        check_length("the name", exchange.as_bytes())?;
        let permission = TopicPermission::new(vhost, user, [write, read])?;
        let value = record::permission(&[write, read]);
        check_size(&value)?;

        self.store
            .require_format(record::TOPIC_PERMISSIONS_FORMAT_VERSION);
        self.store.define(key(vhost, user, exchange), value);
        state.insert_topic_permission(user.into(), exchange.into(), permission);
        Ok(())
    }

    /// Removes a user's topic permission for one exchange, or for all. A missing one is no error.
    pub fn delete_topic_permissions(&mut self, vhost: &str, user: &str, exchange: Option<&str>) {
        let Some(all) = self
            .vhosts
            .get_mut(vhost)
            .map(|it| &mut it.topic_permissions)
        else {
            return;
        };
        let Some(own) = all.get_mut(user) else {
            return;
        };

        own.retain(|name, _| {
            let is_kept = exchange.is_some_and(|exchange| exchange != &**name);
            if !is_kept {
                self.store.undefine(&key(vhost, user, name));
            }
            is_kept
        });
        if own.is_empty() {
            all.remove(user);
        }
    }

    /// The topic permissions in a virtual host, each with its user and its exchange.
    pub fn topic_permissions<'a>(
        &'a self,
        vhost: &str,
    ) -> impl Iterator<Item = (&'a Name, &'a Name, &'a TopicPermission)> + use<'a> {
        let by_user = self.vhosts.get(vhost).into_iter();
        by_user
            .flat_map(|vhost| &vhost.topic_permissions)
            .flat_map(|(user, own)| own.iter().map(move |(exchange, it)| (user, exchange, it)))
    }

    /// True if a user has a topic permission in a virtual host.
    pub fn has_topic_permissions(&self, vhost: &str, user: &str) -> bool {
        self.vhosts
            .get(vhost)
            .is_some_and(|it| it.topic_permissions.contains_key(user))
    }

    /// Makes only the check of topic permissions that `bind` would make.
    pub fn check_binding_key(
        &self,
        session: SessionId,
        exchange: &str,
        key: &[u8],
    ) -> Result<(), Error> {
        let (state, vhost) = self.scope(session)?;
        vhost.permit_keys(&state.client, TopicAccess::Read, exchange, [key])
    }
}

impl Vhost {
    pub(super) fn insert_topic_permission(
        &mut self,
        user: Name,
        exchange: Name,
        permission: TopicPermission,
    ) {
        let own = self.topic_permissions.entry(user).or_default();
        own.insert(exchange, permission);
    }

    /// Refuses the first key on which the client lacks this right. The keys share one step limit.
    #[inline]
    pub(super) fn permit_keys<'a>(
        &self,
        client: &Client,
        access: TopicAccess,
        exchange: &str,
        keys: impl IntoIterator<Item = &'a [u8]>,
    ) -> Result<(), Error> {
        // Each publish gets here, and most virtual hosts have no topic permissions.
        if self.topic_permissions.is_empty() || !client.is_checked {
            return Ok(());
        }
        // As in RabbitMQ, the declared type counts, so a delayed exchange is never restricted.
        let is_topic = |_: &_| {
            self.exchanges
                .get(exchange)
                .is_some_and(|it| it.spec.kind == "topic")
        };
        let own = self.topic_permissions.get(&client.user);
        let Some(permission) = own.and_then(|own| own.get(exchange)).filter(is_topic) else {
            return Ok(());
        };

        if permission.allows_all(access) {
            return Ok(());
        }

        let texts = Vec::from_iter(keys.into_iter().map(String::from_utf8_lossy));
        let keys = Vec::from_iter(texts.iter().map(|key| &**key));
        let (key, reason) = match permission.allows_each(access, &keys) {
            Some(allowed) => match allowed.iter().position(|is_allowed| !is_allowed) {
                Some(at) => (keys[at], ""),
                None => return Ok(()),
            },
            None => (keys[0], ": its pattern takes too many steps for these keys"),
        };
        Err(ErrorKind::AccessRefused.because(format!(
            "{} access to topic '{key:.255}' in {} refused for user '{}'{reason}",
            access.as_str(),
            exchange_named(&client.vhost, exchange),
            client.user
        )))
    }
}

fn key(vhost: &str, user: &str, exchange: &str) -> Vec<u8> {
    record::key(record::TOPIC_PERMISSION, &[vhost, user, exchange])
}
