//! Loading the journal.

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::Instant;

use super::checks::{exchange_named, queue_named};
use super::jobs::without_policy_deadline;
use crate::entry::QueueId;
use crate::queue::{Positions, Queue, Role};
use crate::settings::{ExchangeSettings, QueueType};
use crate::store::record::{self, Definition};
use crate::vhost::{Exchange, Vhost};
use crate::{DropReason, LoadError, Permission, Queues, Record, Table, User, VhostSpec};

/// A server derives its first id from the clock. That way it doesn't reuse an id of an earlier
/// server, even if the journal no longer has that id.
const IDS_PER_MS: u64 = 1024;

impl Queues {
    /// Takes the journal's records, in order, before any other call. It copies what it keeps.
    pub fn load(&mut self, offset: i64, record: Record) -> Result<(), LoadError> {
        let result = self.store.load(&mut self.loading, offset, &record);
        result.map_err(|LoadError(why)| {
            LoadError(format!("at offset {offset} of the journal, {why}"))
        })
    }

    /// Ends loading. After an empty journal it makes the virtual host `/` and the user guest.
    /// Messages expire at the next `tick`.
    pub fn loaded(&mut self, now: Instant) -> Result<(), LoadError> {
        self.now = self.now.max(now);
        self.store.journal.skip_ids(
            now.max(self.skew.date(now))
                .0
                .saturating_mul(IDS_PER_MS)
                .min(1 << 52),
        );

        let is_incomplete = self.store.is_incomplete();
        let definitions = self.store.loaded_definitions(&mut self.loading);
        let is_empty_journal = definitions.is_empty();
        let is_first_format = definitions
            .iter()
            .any(|(key, value)| record::is_first_format(key, value));

        let mut orphans = Vec::new();
        let mut positions = SortedMap::new();
        let mut has_applied_policies = false;
        for (key, value) in definitions {
            // Definitions come sorted by kind. After the last policy, apply the policies once to
            // the built-in exchanges. Later queues and exchanges choose theirs when added.
            if key.first() > Some(&record::POLICY)
                && !std::mem::replace(&mut has_applied_policies, true)
            {
                self.apply_policies();
            }

            let definition = Definition::read(key.clone(), value)?;
            if is_incomplete {
                self.repair_vhost_of(&definition)?;
            }
            if is_first_format
                && let Definition::Queue {
                    vhost, name, spec, ..
                } = &definition
            {
                self.keep_old_rules(vhost, name, &spec.arguments)?;
            }

            if !self.restore(definition, &mut positions)? {
                orphans.push(key);
            }
        }
        orphans.iter().for_each(|key| self.store.undefine(key));

        if is_incomplete {
            self.repair_queues()?;
        }

        self.store.loaded(
            std::mem::take(&mut self.loading),
            |queue, entry, has_content| {
                let Some(queue) = self
                    .queues
                    .get_mut(&queue)
                    .filter(|queue| queue.topic().is_none())
                else {
                    return false;
                };
                if has_content {
                    let vhost = self.vhosts.get(&queue.vhost);
                    queue.add(vhost.map_or(entry, |it| without_policy_deadline(it, queue, entry)));
                } else {
                    self.trace.dropped(queue, entry.message, DropReason::Lost);
                }
                true
            },
        );

        for id in Vec::from_iter(self.queues.keys().copied()) {
            self.create_topic(id, None);
            self.open_source(id, positions.remove(&id).unwrap_or_default());
        }
        self.list_for_dead_letters();

        let has_lost_users = is_incomplete && self.users.is_empty();
        if has_lost_users {
            self.repairs
                .push("no user is left, so guest was created with the password guest".into());
        }
        if is_empty_journal || has_lost_users {
            self.put_vhost(
                "/",
                VhostSpec {
                    description: "Default virtual host".into(),
                    ..VhostSpec::default()
                },
            )?;
            let salt = (self.random() as u32).to_be_bytes();
            self.put_user(
                "guest",
                User::new(b"guest", salt, vec!["administrator".into()]),
            )?;
            self.put_permission("/", "guest", Permission::new(".*", ".*", ".*")?)?;
        }

        // The stored format does not tell, if damage has taken its record.
        let has_topic_permissions = self
            .vhosts
            .values()
            .any(|it| !it.topic_permissions.is_empty());
        self.store.require_format(if has_topic_permissions {
            record::TOPIC_PERMISSIONS_FORMAT_VERSION
        } else {
            record::FORMAT_VERSION
        });
        self.choose_jms_vhost();
        Ok(())
    }

    /// Marks the policy that 0.3.0 chose for a queue, if today's rules would change the queue's
    /// settings.
    fn keep_old_rules(
        &mut self,
        vhost: &str,
        queue: &str,
        arguments: &Table,
    ) -> Result<(), LoadError> {
        let Some(Vhost { policies, .. }) = self.vhosts.get_mut(vhost) else {
            return Ok(());
        };
        let target = QueueType::of(queue_named(vhost, queue), arguments)?.target();
        let matching = policies
            .iter_mut()
            .filter(|(_, policy)| policy.is_for(target) && policy.fits(queue));
        if let Some((name, policy)) = matching.max_by_key(|(_, policy)| policy.priority)
            && policy.differed_for(target, arguments)
        {
            policy.has_old_rules = true;
            self.store.define(
                record::key(record::POLICY, &[vhost, name]),
                record::encode_policy(policy),
            );
        }
        Ok(())
    }

    /// Applies a definition. False if it is an orphan: its virtual host or other parent is gone.
    fn restore(
        &mut self,
        definition: Definition,
        positions: &mut SortedMap<QueueId, Positions>,
    ) -> Result<bool, LoadError> {
        match definition {
            Definition::Vhost { name, spec } => drop(self.vhosts.insert(name, Vhost::new(spec))),
            Definition::User { name, user } => drop(self.users.insert(name, user)),
            Definition::Permission {
                vhost,
                user,
                permission,
            } => {
                self.audit_permission(&vhost, &user, &permission);
                let Some(vhost) = self
                    .vhosts
                    .get_mut(&vhost)
                    .filter(|_| self.users.contains_key(&user))
                else {
                    return Ok(false);
                };
                vhost.permissions.insert(user, permission);
            }
            Definition::TopicPermission {
                vhost,
                user,
                exchange,
                permission,
            } => {
                self.audit_topic_permission(&vhost, &user, &exchange, &permission);
                let Some(vhost) = self
                    .vhosts
                    .get_mut(&vhost)
                    .filter(|_| self.users.contains_key(&user))
                else {
                    return Ok(false);
                };
                vhost.insert_topic_permission(user, exchange, permission);
            }
            Definition::Policy {
                vhost,
                name,
                policy,
            } => {
                self.audit_policy(&vhost, &name, &policy);
                let Some(vhost) = self.vhosts.get_mut(&vhost) else {
                    return Ok(false);
                };
                vhost.policies.insert(name, policy);
            }
            Definition::Exchange {
                vhost,
                name,
                spec,
                delayed,
            } => {
                if !self.vhosts.contains_key(&vhost) {
                    return Ok(false);
                }
                let settings = ExchangeSettings::new(exchange_named(&vhost, &name), &spec, None)?;
                self.insert_exchange(&vhost, name, Exchange::new(spec, settings), delayed);
            }
            Definition::Queue {
                vhost,
                name,
                id,
                spec,
                owns_topic,
                is_separate,
            } => {
                if !self.vhosts.contains_key(&vhost) {
                    return Ok(false);
                }
                let kind = QueueType::of(queue_named(&vhost, &name), &spec.arguments)?;
                let role = if kind == QueueType::Stream {
                    Self::stream_role(&vhost, &name, owns_topic, is_separate)
                } else {
                    Role::Plain
                };
                self.insert_queue(Queue::new(self.now, id, vhost, name, role, kind, spec));
            }
            Definition::Binding {
                vhost,
                source,
                binding,
                rank,
            } => {
                let has_source = self
                    .vhosts
                    .get(&vhost)
                    .is_some_and(|vhost| vhost.exchanges.contains_key(&source));
                if !has_source || self.is_durable(&vhost, &binding.destination).is_none() {
                    return Ok(false);
                }
                self.insert_binding(&vhost, source, binding, rank);
            }
            Definition::Position {
                queue,
                partition,
                offset,
                topic_id,
            } => {
                if !self.queues.contains_key(&queue) {
                    return Ok(false);
                }
                let positions = positions.entry(queue).or_default();
                positions.topic_id = topic_id;
                positions.offsets.insert(partition, offset);
            }
            Definition::Format => {}
            Definition::Parameter { key, parameter } => {
                return Ok(self.restore_parameter(key, parameter)?);
            }
        }
        Ok(true)
    }
}
