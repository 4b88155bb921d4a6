//! The rules around the ACLs: the authorizer's configs, and the queue server's hidden topics.

use std::cell::RefCell;

use tabmq_base::config::BrokerConfig;
use tabmq_base::sorted::SortedSet;
use tabmq_controller::{Acls, Identity};
use tabmq_protocol::acl::{Operation, ResourceType};

use super::denials::{Action, Denials};
use super::grants::Grants;

/// The rules that a broker applies beside the ACLs.
#[derive(Clone)]
pub(super) struct Policy {
    pub has_authorizer: bool,
    super_users: SortedSet<String>,
    /// The decision about a resource that has no ACL.
    allows_by_default: bool,
    /// The topics of the queue server's streams. `None` unless its topics are hidden.
    pub hidden_streams: Option<SortedSet<String>>,
    /// Grows whenever a decision may have changed.
    pub generation: u64,
    /// These two change while the broker's other state is borrowed.
    pub denials: RefCell<Denials>,
    pub grants: RefCell<Grants>,
}

pub(super) fn identity(user: &str, address: &str) -> Identity {
    Identity {
        principal: ["User:", user].concat(),
        address: address.to_owned(),
    }
}

impl Policy {
    pub(super) fn new(config: &BrokerConfig) -> Self {
        let value = |name| config.value(name).unwrap_or_default();
        Self {
            has_authorizer: !value("authorizer.class.name").is_empty(),
            super_users: value("super.users")
                .split(';')
                .map(|principal| principal.trim().to_owned())
                .collect(),
            allows_by_default: value("allow.everyone.if.no.acl.found") == "true",
            hidden_streams: None,
            generation: 0,
            denials: RefCell::default(),
            grants: RefCell::default(),
        }
    }

    /// True if the ACLs decide what `who` may do.
    pub(super) fn needs_acls(&self, who: &Identity) -> bool {
        self.has_authorizer && !self.super_users.contains(&who.principal)
    }

    /// True for the queue server's topics, while they are hidden.
    pub(super) fn hides(&self, topic: &str) -> bool {
        self.hidden_streams.as_ref().is_some_and(|streams| {
            topic == "__queues" || topic.starts_with("amq.stream.") || streams.contains(topic)
        })
    }

    /// True if no ACL can allow this, and not even a super user may do it.
    pub(super) fn bars(&self, (operation, resource_type, name): Action<'_>) -> bool {
        let is_writing = matches!(operation, Operation::Create | Operation::Write);
        resource_type == ResourceType::Topic
            && (self.hides(name) || (is_writing && is_restore_topic(name)))
    }

    pub(super) fn allows(&self, acls: &Acls, who: &Identity, action: Action<'_>) -> bool {
        let (operation, resource_type, name) = action;
        if self.bars(action) {
            return false;
        }
        !self.needs_acls(who)
            || acls
                .decide(who, operation, resource_type, name)
                .unwrap_or(self.allows_by_default)
    }

    /// Reports a refusal, unless no ACL could lift it.
    pub(super) fn report(&self, who: &Identity, action: Action<'_>, api: &str) {
        if !self.bars(action) {
            self.denials.borrow_mut().report(who, action, api);
        }
    }
}

/// `__tabmq_restore` has the plan of a running restore, and the host deletes the topics that an
/// unfinished plan names. A name that collides with it would block all restores.
fn is_restore_topic(name: &str) -> bool {
    let unified = name.bytes().map(|it| if it == b'.' { b'_' } else { it });
    unified.eq(*b"__tabmq_restore")
}
