//! All ACLs of a cluster, and the decision that they give, as in Kafka's StandardAuthorizer. A
//! decision takes a few searches, however many ACLs there are.

use std::sync::Arc;

use tabmq_base::sorted::SortedMap;
use tabmq_base::types::Uuid;
use tabmq_protocol::acl::{Operation, PatternType, Permission, ResourceType};

use super::acl::{Acl, EVERYONE, Identity, WILDCARD};

/// The resources that an ACL is about.
pub(super) type Pattern<'a> = (ResourceType, PatternType, &'a str);

/// The ACLs of a cluster.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Acls {
    ids: SortedMap<Arc<Acl>, Uuid>,
    by_id: SortedMap<Uuid, Arc<Acl>>,
    /// How many prefixed ACLs have each length. Only these prefixes of a name are looked up.
    prefix_lengths: SortedMap<usize, usize>,
    bytes: usize,
}

pub(super) fn pattern_of(acl: &Acl) -> Pattern<'_> {
    (acl.resource_type, acl.pattern_type, &acl.name)
}

impl Acls {
    /// Whether `who` may perform an operation on a resource. `None` if the resource has no ACL for
    /// anyone.
    pub fn decide(
        &self,
        who: &Identity,
        operation: Operation,
        resource_type: ResourceType,
        name: &str,
    ) -> Option<bool> {
        let literals = [name, WILDCARD].map(|name| (PatternType::Literal, name));
        let prefixes = self
            .prefix_lengths
            .keys()
            .take_while(|length| **length <= name.len())
            .filter_map(|length| Some((PatternType::Prefixed, name.get(..*length)?)));

        let mut verdict = None;
        for (pattern_type, name) in literals.into_iter().chain(prefixes) {
            let pattern = (resource_type, pattern_type, name);
            if self.of(pattern, None).next().is_none() {
                continue;
            }

            let is_allowed = verdict.get_or_insert(false);
            for principal in [who.principal.as_str(), EVERYONE] {
                for (acl, _) in self.of(pattern, Some(principal)) {
                    if acl.covers_operation(operation) && acl.covers_address(&who.address) {
                        match acl.permission {
                            Permission::Deny => return Some(false),
                            Permission::Allow => *is_allowed = true,
                        }
                    }
                }
            }
        }
        verdict
    }

    /// True if an ACL lets `who` write to some topic, and no other ACL takes all of that back.
    pub fn allows_any_write(&self, who: &Identity) -> bool {
        self.iter().any(|(acl, _)| {
            // No topic has a NUL in its name, so only prefixes and the wildcard decide about this.
            let suffix = match acl.pattern_type {
                PatternType::Literal if acl.name != WILDCARD => "",
                _ => "\0",
            };
            acl.resource_type == ResourceType::Topic
                && (acl.principal == who.principal || acl.principal == EVERYONE)
                && self.decide(
                    who,
                    Operation::Write,
                    ResourceType::Topic,
                    &(acl.name.clone() + suffix),
                ) == Some(true)
        })
    }

    /// All ACLs in their order, with their ids.
    pub(super) fn iter(&self) -> impl Iterator<Item = (&Acl, Uuid)> {
        self.ids.iter().map(|(acl, id)| (&**acl, *id))
    }

    /// The ACLs of one pattern, for one principal or for all.
    pub(super) fn of<'a>(
        &'a self,
        pattern: Pattern<'_>,
        principal: Option<&str>,
    ) -> impl Iterator<Item = (&'a Acl, Uuid)> {
        let first = (pattern, principal.unwrap_or_default());
        self.ids
            .range_by(|acl| (pattern_of(acl), acl.principal.as_str()) < first)
            .map(|(acl, id)| (&**acl, *id))
            .take_while(move |(acl, _)| {
                pattern_of(acl) == pattern && principal.is_none_or(|it| acl.principal == it)
            })
    }

    pub(super) fn contains(&self, acl: &Acl) -> bool {
        self.ids.contains_key(acl)
    }

    pub(super) fn has_id(&self, id: Uuid) -> bool {
        self.by_id.contains_key(&id)
    }

    pub(super) fn count(&self) -> usize {
        self.ids.len()
    }

    /// The sum of their `Acl::bytes`.
    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }

    pub(super) fn insert(&mut self, id: Uuid, acl: Acl) {
        self.bytes += acl.bytes();
        if acl.pattern_type == PatternType::Prefixed {
            *self.prefix_lengths.entry(acl.name.len()).or_default() += 1;
        }

        let acl = Arc::new(acl);
        self.ids.insert(acl.clone(), id);
        self.by_id.insert(id, acl);
    }

    pub(super) fn remove(&mut self, id: Uuid) {
        let Some(acl) = self.by_id.remove(&id) else {
            return;
        };
        self.ids.remove(&acl);
        self.bytes -= acl.bytes();

        if acl.pattern_type == PatternType::Prefixed {
            let count = self.prefix_lengths.entry(acl.name.len()).or_default();
            *count -= 1;
            if *count == 0 {
                self.prefix_lengths.remove(&acl.name.len());
            }
        }
    }
}
