//! Remembers what the ACLs have allowed. A client asks for the same few topics in each request, and
//! a decision for each would take as long as serving them.

use tabmq_base::sorted::SortedMap;
use tabmq_controller::Identity;
use tabmq_protocol::acl::ResourceType;

use super::denials::Action;

/// The most pairs of a principal and an address whose grants are remembered.
const HOLDERS_MAX: usize = 10_000;
/// Above this many bytes of names, all grants are forgotten.
const BYTES_MAX: usize = 8 * 1024 * 1024;
/// The memory of an entry, without its name.
const ENTRY_BYTES: usize = 32;

/// Stands for an `Identity`, and is faster to look up.
#[derive(Clone, Copy)]
pub(super) struct Holder(usize);

/// The actions that were allowed since the rules last changed.
#[derive(Clone, Default)]
pub(super) struct Grants {
    /// By address and principal. An address has no space in it.
    holders: SortedMap<String, Holder>,
    /// For each holder and name, the `bit_of` each allowed action.
    by_holder: Vec<SortedMap<String, u64>>,
    bytes: usize,
}

/// 0 for the types of resources that no request needs.
fn bit_of((operation, resource_type, _): Action<'_>) -> u64 {
    let type_index = resource_type as u32 - ResourceType::Topic as u32;
    1u64.unbounded_shl(16 * type_index + operation as u32)
}

impl Grants {
    /// `None` if there are too many.
    pub(super) fn holder(&mut self, who: &Identity) -> Option<Holder> {
        let key = [&who.address, " ", &who.principal].concat();
        let known = self.holders.get(&key).copied();
        if known.is_some() || self.holders.len() == HOLDERS_MAX {
            return known;
        }

        let holder = Holder(self.by_holder.len());
        self.holders.insert(key, holder);
        self.by_holder.push(SortedMap::new());
        Some(holder)
    }

    pub(super) fn has(&self, holder: Holder, action: Action<'_>) -> bool {
        let bits = self.by_holder[holder.0].get(action.2);
        bits.is_some_and(|bits| bits & bit_of(action) != 0)
    }

    pub(super) fn add(&mut self, holder: Holder, action: Action<'_>) {
        if self.bytes > BYTES_MAX {
            self.forget();
        }
        self.bytes += ENTRY_BYTES + action.2.len();
        *self.by_holder[holder.0]
            .entry(action.2.to_owned())
            .or_default() |= bit_of(action);
    }

    pub(super) fn forget(&mut self) {
        if std::mem::take(&mut self.bytes) > 0 {
            self.by_holder.iter_mut().for_each(SortedMap::clear);
        }
    }
}
