//! Handles a journal with damaged or foreign records, and makes substitutes for definitions that
//! are lost together with their backup copies.

use std::ops::Range;

use crate::queue::{Queue, Role};
use crate::settings::QueueType;
use crate::store::record::{self, Definition};
use crate::{Error, MessageId, Name, QueueSpec, Queues, Record, VhostSpec};

/// The virtual host for recovered queues whose own is not known. Nobody has a permission in it.
const RECOVERED: &str = "recovered";

impl Record {
    /// True if no queue server has written it, not even a newer one. Don't pass such a record to
    /// `Queues::load`.
    pub fn is_foreign(&self) -> bool {
        record::is_foreign(&self.key, self.value.as_ref())
    }
}

impl Queues {
    /// Reports that these offsets of the journal can't be read, while loading or later.
    pub fn damaged(&mut self, offsets: Range<i64>) {
        self.store.damaged_before(offsets.end);
    }

    /// Takes the descriptions of the substitutes that `loaded` has made for lost definitions.
    pub fn take_repairs(&mut self) -> Vec<String> {
        std::mem::take(&mut self.repairs)
    }

    pub(super) fn repair_vhost_of(&mut self, definition: &Definition) -> Result<(), Error> {
        use Definition::{Exchange, Permission, Policy, Queue, TopicPermission};
        match definition {
            Permission { vhost, .. }
            | TopicPermission { vhost, .. }
            | Policy { vhost, .. }
            | Exchange { vhost, .. }
            | Queue { vhost, .. } => self.repair_vhost(vhost),
            _ => Ok(()),
        }
    }

    fn repair_vhost(&mut self, name: &str) -> Result<(), Error> {
        if !self.vhosts.contains_key(name) {
            self.put_vhost(name, VhostSpec::default())?;
            self.repairs.push(format!("the vhost '{name}' was created"));
        }
        Ok(())
    }

    /// Makes a queue for the messages of each queue that has no definition.
    pub(super) fn repair_queues(&mut self) -> Result<(), Error> {
        let vhost: Name = if self.vhosts.keys().all(|name| &**name == "/") {
            "/"
        } else {
            RECOVERED
        }
        .into();

        for (id, first) in self.store.loaded_queues(&self.loading) {
            if self.queues.contains_key(&id) {
                continue;
            }

            self.repair_vhost(&vhost)?;
            let name = self
                .addressee(first)
                .filter(|name| self.lookup(&vhost, name).is_none());
            let name = name.unwrap_or_else(|| format!("{RECOVERED}-{}", id.0).into());
            self.repairs.push(format!(
                "the messages of a lost queue are in queue '{name}' of vhost '{vhost}', which has no arguments"
            ));

            let spec = QueueSpec {
                durable: true,
                ..QueueSpec::default()
            };
            self.store.preserve(&mut self.loading, id);
            self.insert_queue(Queue::new(
                self.now,
                id,
                vhost.clone(),
                name,
                Role::Plain,
                QueueType::Classic,
                spec,
            ));
            self.store_queue(id);
        }
        Ok(())
    }

    /// The queue to which a message was sent, if it is in memory and came through the default
    /// exchange.
    fn addressee(&self, id: MessageId) -> Option<Name> {
        let message = self
            .store
            .message(id)
            .filter(|it| it.exchange.is_empty() && !it.routing_key.is_empty())?;
        str::from_utf8(&message.routing_key).ok().map(Name::from)
    }
}
