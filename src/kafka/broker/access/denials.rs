//! Reports each refusal once. Kafka's errors name neither the principal nor the operation, and
//! clients repeat a refused request many times.

use std::collections::VecDeque;

use tabmq_base::event::ClusterEvent;
use tabmq_base::sorted::SortedSet;
use tabmq_controller::Identity;
use tabmq_protocol::acl::{Operation, ResourceType};

/// An operation on the resource of this type and name.
pub(super) type Action<'a> = (Operation, ResourceType, &'a str);

/// How much of a resource's name an event has, in bytes.
const NAME_BYTES_MAX: usize = 256;
/// The most events of one turn. A request can name any number of resources.
const EVENTS_MAX: usize = 100;
/// Above this many refusals, all are forgotten.
const REPORTED_MAX: usize = 10_000;

/// The refusals that were reported, and the events that the broker has yet to emit.
#[derive(Clone, Default)]
pub(super) struct Denials {
    reported: SortedSet<String>,
    events: VecDeque<ClusterEvent>,
}

impl Denials {
    pub(super) fn report(&mut self, who: &Identity, action: Action<'_>, api: &str) {
        if self.events.len() >= EVENTS_MAX {
            return;
        }
        if self.reported.len() >= REPORTED_MAX {
            self.forget();
        }

        let (operation, resource_type, name) = action;
        let name = &name[..name.floor_char_boundary(NAME_BYTES_MAX)];
        let key = [
            &who.principal,
            &who.address,
            operation.name(),
            resource_type.name(),
            name,
        ];
        if self.reported.insert(key.join("\0")) {
            self.events.push_back(ClusterEvent::AccessDenied {
                principal: who.principal.clone(),
                host: who.address.clone(),
                operation: operation.name(),
                resource_type: resource_type.name(),
                resource_name: name.to_owned(),
                api: api.to_owned(),
            });
        }
    }

    pub(super) fn pop(&mut self) -> Option<ClusterEvent> {
        self.events.pop_front()
    }

    pub(super) fn forget(&mut self) {
        self.reported.clear();
    }
}
