//! The voters (KIP-853). The configuration's voters are in force until the log has a VotersRecord.
//! From then on the newest VotersRecord is in force, as soon as it is appended. Earlier sets are
//! kept, because the end of the log may be truncated.

use bytes::Bytes;

use tabmq_base::mutation::{Mutation, mutated};
use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::types::{BrokerId, Offset, Uuid};
use tabmq_protocol::batch::batches;
use tabmq_protocol::control::{ControlRecord, Voter, read_control};

use super::Snapshot;

/// The history of the quorum's voters, of which the newest set is in force.
#[derive(Debug, Clone)]
pub(super) struct Voters {
    /// The voters that the configuration names. Once the log names others, this node still asks
    /// them for the leader.
    configured: SortedSet<BrokerId>,
    /// The sets of voters that the log names, with the offsets of their records. Ascending by
    /// offset.
    sets: Vec<(Offset, Vec<Voter>)>,
    /// The voters in force, with their directory ids; nil for a voter that has not announced its
    /// own yet.
    in_force: SortedMap<BrokerId, Uuid>,
}

impl Voters {
    /// Reads the sets from a snapshot and from the log's control batches after it.
    pub(super) fn read(
        configured: &[BrokerId],
        control: &[Bytes],
        snapshot: Option<&Snapshot>,
    ) -> Voters {
        let configured = configured.iter().copied().collect();
        let mut voters = Voters {
            configured,
            sets: Vec::new(),
            in_force: SortedMap::new(),
        };
        let start = snapshot.map_or(Offset::ZERO, |snapshot| snapshot.id.end);
        voters.begin_at(start, snapshot.and_then(|snapshot| snapshot.voters.clone()));
        voters.sets.extend(
            control
                .iter()
                .flat_map(voter_sets_in)
                .filter(|(offset, _)| *offset >= start),
        );
        voters.put_in_force();
        voters
    }

    fn put_in_force(&mut self) {
        self.in_force = match self.sets.last() {
            Some((_, voters)) => voters
                .iter()
                .map(|voter| (voter.id, voter.directory))
                .collect(),
            None => self
                .configured
                .iter()
                .map(|id| (*id, Uuid::nil()))
                .collect(),
        };
    }

    /// Starts again with the voters of a snapshot that ends at `start`.
    pub(super) fn begin_at(&mut self, start: Offset, voters: Option<Vec<Voter>>) {
        self.sets = voters
            .map(|voters| (start.plus(-1), voters))
            .into_iter()
            .collect();
        self.put_in_force();
    }

    /// If the appended batches contain sets of voters, puts the last one in force.
    pub(super) fn appended(&mut self, bytes: &Bytes) {
        let named = voter_sets_in(bytes);
        if !named.is_empty() {
            self.sets.extend(named);
            self.put_in_force();
        }
    }

    /// Removes the sets at `end` and after it, and puts the one before them in force. True if there
    /// were any.
    pub(super) fn truncate(&mut self, end: Offset) -> bool {
        let before = self.sets.len();
        self.sets.retain(|(offset, _)| *offset < end);
        let truncated = self.sets.len() < before;
        if truncated {
            self.put_in_force();
        }
        truncated
    }

    /// Removes the sets that are older than the one in force at `start`.
    pub(super) fn trim(&mut self, start: Offset) {
        let obsolete_count = self
            .sets
            .iter()
            .take_while(|(offset, _)| *offset < start)
            .count()
            .saturating_sub(1);
        self.sets.drain(..obsolete_count);
    }

    /// The voters in force before offset `end`; `None` while they are the configuration's.
    pub(super) fn at(&self, end: Offset) -> Option<&[Voter]> {
        self.sets
            .iter()
            .rev()
            .find(|(offset, _)| *offset < end)
            .map(|(_, voters)| voters.as_slice())
    }

    /// True if the previous set has this voter and the newest set has no voter with its id.
    pub(super) fn leaves_out(&self, id: BrokerId, directory: Uuid) -> bool {
        let mut newest_first = self.sets.iter().rev().map(|(_, voters)| voters);
        let is_named = newest_first
            .next()
            .is_some_and(|last| last.iter().any(|voter| voter.id == id));
        !is_named
            && newest_first
                .next()
                .is_some_and(|before| find(before, id, directory).is_some())
    }

    /// The newest set of voters, and the offset of its record.
    pub(super) fn latest(&self) -> Option<(Offset, &[Voter])> {
        self.sets
            .last()
            .map(|(offset, voters)| (*offset, voters.as_slice()))
    }

    /// The voters in force.
    pub(super) fn ids(&self) -> impl ExactSizeIterator<Item = BrokerId> {
        self.in_force.keys().copied()
    }

    /// The voters in force without this node.
    pub(super) fn others(&self, node: BrokerId) -> Vec<BrokerId> {
        self.ids().filter(|id| *id != node).collect()
    }

    /// The other nodes that may know the leader: the voters in force, and the configuration's.
    pub(super) fn to_ask(&self, node: BrokerId) -> Vec<BrokerId> {
        // The configured ones are included because the voters in this node's log may all have been
        // replaced.
        let all: SortedSet<BrokerId> = self.ids().chain(self.configured.iter().copied()).collect();
        all.into_iter().filter(|id| *id != node).collect()
    }

    /// The directory id of a voter in force; nil until the voter has announced it.
    pub(super) fn directory(&self, id: BrokerId) -> Option<Uuid> {
        self.in_force.get(&id).copied()
    }

    /// True if `id` is a voter in force with this directory id. A nil id on either side matches
    /// any.
    pub(super) fn votes(&self, id: BrokerId, directory: Uuid) -> bool {
        let known = self.directory(id);
        known.is_some_and(|known| known == directory || known.is_nil() || directory.is_nil())
            || (known.is_some() && mutated(Mutation::OtherStorageVotes))
    }

    /// The voters in force, as a VotersRecord names them. `own` is this node's entry while the log
    /// names none.
    pub(super) fn list(&self, own: Voter) -> Vec<Voter> {
        if let Some((_, voters)) = self.latest() {
            return voters.to_vec();
        }
        let entry_of = |id: &BrokerId| match *id == own.id {
            true => own.clone(),
            false => Voter {
                id: *id,
                directory: Uuid::nil(),
                endpoint: None,
            },
        };
        self.configured.iter().map(entry_of).collect()
    }
}

/// The voter `id` with this directory id. A nil id on either side matches any.
pub(super) fn find(voters: &[Voter], id: BrokerId, directory: Uuid) -> Option<&Voter> {
    let same = |voter: &&Voter| {
        voter.id == id
            && (voter.directory == directory || voter.directory.is_nil() || directory.is_nil())
    };
    voters.iter().find(same)
}

/// The sets of voters in `bytes`, with the offsets of their records.
fn voter_sets_in(bytes: &Bytes) -> Vec<(Offset, Vec<Voter>)> {
    let control = batches(bytes)
        .map_while(Result::ok)
        .filter(|(header, _)| header.is_control());
    let records =
        control.flat_map(|(_, range)| read_control(&bytes.slice(range)).unwrap_or_default());
    let voters = records.filter_map(|(offset, record)| match record {
        ControlRecord::Voters(voters) => Some((offset, voters)),
        _ => None,
    });
    voters.collect()
}
