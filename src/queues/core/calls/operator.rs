//! An operator's changes: virtual hosts, users, permissions and policies.
//!
//! These calls check no permissions. A `put_*` returns true if it has created the object, and a
//! missing object is `NotFound`. A name has 1 to 255 bytes, and a definition at most 256 KiB.
//! `sync` reports when a change is committed.

use super::checks::{check_length, check_size, detach, exchange_named, no_vhost, refuse};
use crate::access::{Access, Hashing};
use crate::store::record;
use crate::vhost::Vhost;
use crate::{
    Client, ConnectionId, Destination, Error, ErrorKind, Output, Permission, Policy, Queues, User,
    VhostSpec,
};

/// The limit on a virtual host's policies, because each queue and exchange is matched against all.
const POLICIES_MAX: usize = 1000;

impl Queues {
    /// Adds a virtual host, or changes its description, tags and default queue type.
    pub fn put_vhost(&mut self, name: &str, spec: VhostSpec) -> Result<bool, Error> {
        if let Some(kind) = spec
            .default_queue_type
            .as_deref()
            .filter(|it| !["classic", "quorum", "stream"].contains(it))
        {
            return refuse(format!("unknown queue type '{kind}'"));
        }

        let value = record::vhost(
            &spec.description,
            &spec.tags,
            spec.default_queue_type.as_deref(),
        );
        self.define(record::VHOST, &[name], value)?;

        if let Some(vhost) = self.vhosts.get_mut(name) {
            vhost.spec = spec;
            return Ok(false);
        }
        self.vhosts.insert(name.into(), Vhost::new(spec));
        self.show_topics();
        Ok(true)
    }

    /// Deletes a virtual host and all that is in it, and evicts its connections.
    pub fn delete_vhost(&mut self, name: &str) -> Result<(), Error> {
        self.vhost_mut(name)?;

        // This record goes first: if the server stops midway, the remaining records are orphans.
        self.store.undefine(&record::key(record::VHOST, &[name]));
        self.delete_parameters(name);
        for user in Vec::from_iter(self.users.keys().cloned()) {
            self.delete_topic_permissions(name, &user, None);
        }

        let vhost = self.vhosts.get(name).ok_or_else(|| no_vhost(name))?;
        for user in vhost.permissions.keys() {
            self.store
                .undefine(&record::key(record::PERMISSION, &[name, user]));
        }
        for policy in vhost.policies.keys() {
            self.store
                .undefine(&record::key(record::POLICY, &[name, policy]));
        }

        for exchange in Vec::from_iter(vhost.exchanges.keys().cloned()) {
            self.remove_destination(name, Destination::Exchange(exchange));
        }
        for queue in self
            .vhosts
            .remove(name)
            .into_iter()
            .flat_map(|vhost| vhost.queues.into_values())
        {
            self.remove_queue(queue, None);
        }

        self.evict_all(
            |client| *client.vhost == *name,
            &format!("vhost '{name}' is deleted"),
        );
        self.forget_permits();
        Ok(())
    }

    /// Adds or replaces a user. The user's connections stay.
    pub fn put_user(&mut self, name: &str, user: User) -> Result<bool, Error> {
        let value = record::user(
            user.hashing == Hashing::Sha512,
            &user.password_hash,
            &user.tags,
        );
        self.define(record::USER, &[name], value)?;
        Ok(self.users.insert(name.into(), user).is_none())
    }

    /// Deletes a user with all permissions, and evicts the user's connections.
    pub fn delete_user(&mut self, name: &str) -> Result<(), Error> {
        self.users
            .remove(name)
            .ok_or_else(|| missing("user", name))?;
        self.store.undefine(&record::key(record::USER, &[name]));

        for (vhost_name, vhost) in &mut self.vhosts {
            if vhost.permissions.remove(name).is_some() {
                self.store
                    .undefine(&record::key(record::PERMISSION, &[vhost_name, name]));
            }
        }
        for vhost in Vec::from_iter(self.vhosts.keys().cloned()) {
            self.delete_topic_permissions(&vhost, name, None);
        }

        self.evict_all(
            |client| client.is_checked && *client.user == *name,
            &format!("user '{name}' is deleted"),
        );
        self.forget_permits();
        Ok(())
    }

    /// Sets what a user may do in a virtual host, from the next call on.
    pub fn put_permission(
        &mut self,
        vhost: &str,
        user: &str,
        permission: Permission,
    ) -> Result<bool, Error> {
        self.vhost_mut(vhost)?;
        self.users.get(user).ok_or_else(|| missing("user", user))?;

        let patterns =
            [Access::Configure, Access::Write, Access::Read].map(|it| permission.pattern(it));
        self.define(
            record::PERMISSION,
            &[vhost, user],
            record::permission(&patterns),
        )?;

        self.forget_permits();
        Ok(self
            .vhost_mut(vhost)?
            .permissions
            .insert(user.into(), permission)
            .is_none())
    }

    /// Removes a user's permissions in a virtual host. The user's consumers keep running.
    pub fn delete_permission(&mut self, vhost: &str, user: &str) -> Result<(), Error> {
        self.vhost_mut(vhost)?
            .permissions
            .remove(user)
            .ok_or_else(|| missing("permission of user", user))?;
        self.store
            .undefine(&record::key(record::PERMISSION, &[vhost, user]));
        self.forget_permits();
        Ok(())
    }

    /// Adds or replaces a policy. It applies to the existing queues and exchanges at once, but a
    /// message keeps its expiry.
    pub fn put_policy(&mut self, vhost: &str, name: &str, policy: Policy) -> Result<bool, Error> {
        let is_new = self.store_policy(vhost, name, policy)?;
        self.policy_changed(vhost, Some(name));
        self.run();
        Ok(is_new)
    }

    /// Refuses a policy with which this user could dead-letter the records of a topic that the user
    /// may not read.
    pub fn permit_policy(&self, vhost: &str, user: &str, policy: &Policy) -> Result<(), Error> {
        let client = Client {
            user: user.into(),
            is_checked: true,
            ..Client::default()
        };
        let fed_by_topics = self
            .topics
            .sources
            .values()
            .filter_map(|id| self.queues.get(id));
        fed_by_topics
            .filter(|queue| vhost != "/" && *queue.vhost == *vhost)
            .filter(|queue| policy.is_for(queue.settings.kind.target()) && policy.fits(&queue.name))
            .filter_map(|queue| queue.settings.source_topic.as_ref())
            .try_for_each(|topic| self.permit_topic(&client, topic))
    }

    /// Like `put_policy`, for setting many policies: the existing queues and exchanges don't change
    /// until `apply_policies` is called.
    pub fn store_policy(
        &mut self,
        vhost: &str,
        name: &str,
        mut policy: Policy,
    ) -> Result<bool, Error> {
        let Vhost {
            policies,
            queues,
            exchanges,
            ..
        } = &*self.vhost_mut(vhost)?;
        if policies.len() >= POLICIES_MAX && !policies.contains_key(name) {
            return refuse(format!(
                "vhost '{vhost}' has {POLICIES_MAX} policies, which is the limit"
            ));
        }
        if policies
            .get(name)
            .is_none_or(|old| old.pattern() != policy.pattern())
        {
            policy.check_cost(queues.keys().chain(exchanges.keys()).map(|name| &**name))?;
        }

        // A definitions file puts its policies again at each start.
        policy.has_old_rules |= policies.get(name).is_some_and(|old| old.has_old_rules);
        policy.definition = detach(&policy.definition)?;
        self.define(
            record::POLICY,
            &[vhost, name],
            record::encode_policy(&policy),
        )?;

        self.audit_policy(vhost, name, &policy);
        Ok(self
            .vhost_mut(vhost)?
            .policies
            .insert(name.into(), policy)
            .is_none())
    }

    /// Chooses the policy of each queue and exchange again.
    pub fn apply_policies(&mut self) {
        for vhost in Vec::from_iter(self.vhosts.keys().cloned()) {
            self.policy_changed(&vhost, None);
        }
        self.run();
    }

    /// Deletes a policy.
    pub fn delete_policy(&mut self, vhost: &str, name: &str) -> Result<(), Error> {
        self.vhost_mut(vhost)?
            .policies
            .remove(name)
            .ok_or_else(|| missing("policy", name))?;
        self.store
            .undefine(&record::key(record::POLICY, &[vhost, name]));
        self.policy_changed(vhost, Some(name));
        self.run();
        Ok(())
    }

    /// Asks the server to close a connection, with an `Output::Evicted`. False if it doesn't exist.
    pub fn evict(&mut self, connection: ConnectionId, reason: &str) -> bool {
        let exists = self.connections.contains_key(&connection);
        self.work_list
            .outputs
            .extend(exists.then(|| Output::Evicted {
                connection,
                reason: reason.into(),
            }));
        exists
    }

    /// Random bits, for a password's salt.
    pub fn random(&mut self) -> u64 {
        self.rng.next_u64()
    }

    /// Chooses the policy again for each queue and exchange that has the policy `changed` or
    /// matches its pattern. No others can be affected. With `None`, chooses again for all.
    fn policy_changed(&mut self, vhost_name: &str, changed: Option<&str>) {
        let Some(vhost) = self.vhosts.get_mut(vhost_name) else {
            return;
        };
        let policy = changed.and_then(|name| vhost.policies.get(name));
        let is_concerned = |name: &str, current: Option<&str>| {
            changed.is_none()
                || current == changed
                || policy.is_some_and(|policy| policy.fits(name))
        };

        for (name, exchange) in &mut vhost.exchanges {
            if is_concerned(name, exchange.policy.as_deref()) {
                exchange.apply_policy(exchange_named(vhost_name, name), &vhost.policies);
            }
        }

        let queues = vhost.queues.values().filter_map(|id| self.queues.get(id));
        let concerned = queues.filter(|queue| is_concerned(&queue.name, queue.policy.as_deref()));
        for (queue, before) in
            Vec::from_iter(concerned.map(|queue| (queue.id, queue.settings.clone())))
        {
            self.apply_queue_policy(queue);
            self.audit_retention(queue, &before);
        }

        self.audit_patterns(vhost_name);
        self.topology_changed();
    }

    fn vhost_mut(&mut self, name: &str) -> Result<&mut Vhost, Error> {
        self.vhosts.get_mut(name).ok_or_else(|| no_vhost(name))
    }

    fn define(&mut self, kind: u8, names: &[&str], value: Vec<u8>) -> Result<(), Error> {
        if names.contains(&"") {
            return refuse("the name is empty");
        }
        names
            .iter()
            .try_for_each(|name| check_length("the name", name.as_bytes()))?;
        check_size(&value)?;
        self.store.define(record::key(kind, names), value);
        Ok(())
    }

    fn evict_all(&mut self, is_concerned: impl Fn(&Client) -> bool, reason: &str) {
        let concerned = self
            .connections
            .iter()
            .filter(|(_, connection)| is_concerned(&connection.client));
        self.work_list
            .outputs
            .extend(concerned.map(|(id, _)| Output::Evicted {
                connection: *id,
                reason: reason.into(),
            }));
    }

    /// Clears each session's cached result of a permission check.
    fn forget_permits(&mut self) {
        self.sessions
            .values_mut()
            .for_each(|session| session.permitted = None);
    }
}

pub(super) fn missing(what: &str, name: &str) -> Error {
    ErrorKind::NotFound.because(format!("no {what} '{name}'"))
}
