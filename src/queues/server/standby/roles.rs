//! What the members of the group tell each other. Numbers are big-endian. A later version may only
//! add flags.
//!
//! ```text
//! a member's metadata   u8 version (0), u8 flags (1: active), u32 declines, u32 ms in contact, UTF-8 label
//! its assignment        u8 version (0), u8 flags (1: another member is active, 2: next), UTF-8 label of that member
//! ```

use std::cmp::Reverse;

use bytes::{Buf, Bytes};
use tabmq_base::time::Duration;

const ACTIVE: u8 = 1;
const NEXT: u8 = 2;
const LABEL_BYTES_MAX: usize = 400;

/// What a server says about itself.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Status {
    /// True if it has the journal, or is about to take it.
    pub is_active: bool,
    /// How often it was next and could not take over.
    pub declines: u32,
    /// Where clients find it, as text for people to read.
    pub label: String,
}

/// What a rebalance tells a server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Role {
    /// Another member is active, and has this label.
    Follower(String),
    /// No member is active, and this one may take over.
    Next,
    /// No other member is active, and this one is not next.
    Unchanged,
}

impl Status {
    /// `in_contact`: for how long the coordinator has answered without interruption.
    pub(crate) fn encode(&self, in_contact: Duration) -> Bytes {
        let head = [0, if self.is_active { ACTIVE } else { 0 }];
        let in_contact = u32::try_from(in_contact.as_millis()).unwrap_or(u32::MAX);
        [
            &head[..],
            &self.declines.to_be_bytes(),
            &in_contact.to_be_bytes(),
            self.label.as_bytes(),
        ]
        .concat()
        .into()
    }

    fn decode(mut bytes: &[u8]) -> Option<(Self, u32)> {
        let [_, flags] = bytes.try_get_u16().ok()?.to_be_bytes();
        let declines = bytes.try_get_u32().ok()?;
        let in_contact = bytes.try_get_u32().ok()?;
        Some((
            Self {
                is_active: flags & ACTIVE != 0,
                declines,
                label: label(bytes),
            },
            in_contact,
        ))
    }
}

impl Role {
    pub(crate) fn decode(bytes: &[u8]) -> Self {
        match bytes {
            [_, flags, rest @ ..] if flags & ACTIVE != 0 => Self::Follower(label(rest)),
            [_, flags, ..] if flags & NEXT != 0 => Self::Next,
            _ => Self::Unchanged,
        }
    }
}

fn label(bytes: &[u8]) -> String {
    String::from_utf8_lossy(&bytes[..bytes.len().min(LABEL_BYTES_MAX)]).into_owned()
}

/// The assignment of each member, from the metadata of all. An active member is never asked to give
/// way.
pub(crate) fn assign(members: &[&[u8]]) -> Vec<Bytes> {
    let statuses = members
        .iter()
        .enumerate()
        .filter_map(|(at, bytes)| Some((at, Status::decode(bytes)?)));
    let (active, waiting): (Vec<_>, Vec<_>) =
        statuses.partition(|(_, (status, _))| status.is_active);

    // Prefer the member that has declined least often, and then the one longest in contact.
    let next = waiting
        .iter()
        .min_by_key(|(_, (status, in_contact))| (status.declines, Reverse(*in_contact)));
    let assignment = |member: usize| match active.iter().find(|(at, _)| *at != member) {
        Some((_, (other, _))) => [&[0, ACTIVE], other.label.as_bytes()].concat().into(),
        None if active.is_empty() && next.is_some_and(|(at, _)| *at == member) => {
            Bytes::from_static(&[0, NEXT])
        }
        None => Bytes::from_static(&[0, 0]),
    };
    (0..members.len()).map(assignment).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each member: whether it is active, its declines, and its seconds in contact.
    fn roles(members: &[(bool, u32, u64)]) -> Vec<Role> {
        let encode = |&(is_active, declines, seconds): &(bool, u32, u64)| {
            Status {
                is_active,
                declines,
                label: seconds.to_string(),
            }
            .encode(Duration::from_secs(seconds))
        };
        let metadata: Vec<Bytes> = members.iter().map(encode).collect();
        let metadata: Vec<&[u8]> = metadata.iter().map(|bytes| &bytes[..]).collect();
        assign(&metadata)
            .iter()
            .map(|bytes| Role::decode(bytes))
            .collect()
    }

    #[test]
    fn one_member_is_next_only_if_none_is_active() {
        use Role::*;
        assert_eq!(
            roles(&[(false, 0, 9), (true, 0, 1)]),
            [Follower("1".into()), Unchanged]
        );
        assert_eq!(
            roles(&[(true, 0, 1), (true, 0, 2)]),
            [Follower("2".into()), Follower("1".into())]
        );
        assert_eq!(
            roles(&[(false, 0, 1), (false, 0, 9), (false, 0, 9)]),
            [Unchanged, Next, Unchanged]
        );
        assert_eq!(roles(&[(false, 0, 1), (false, 1, 9)]), [Next, Unchanged]);
    }

    #[test]
    fn a_member_with_unreadable_metadata_is_never_next() {
        assert_eq!(Role::decode(&assign(&[&[0, 0, 1]])[0]), Role::Unchanged);
    }
}
