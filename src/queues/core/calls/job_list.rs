//! Lists the jobs of one job queue, in the order in which they were added.

use std::collections::BinaryHeap;

use tabmq_base::sorted::SortedMap;

use super::dispatch::outgoing;
use super::jobs::{JobQueue, PAGE_BYTES};
use crate::entry::Entry;
use crate::session::{OutgoingDelivery, PendingOutput};
use crate::store::Mark;
use crate::{DeliveryId, MessageId, Queues, SessionId};

/// The bytes that a job counts towards a page in addition to its body.
const HEAD_BYTES: u64 = 256;
/// The codes of the states waiting, delayed, active and failed, in the order of the counts.
const STATES: [u8; 4] = [0, 1, 2, 3];

/// The time at which the job was added, its message, its state, and the progress that its worker
/// has reported.
pub type JobRow = (u64, u64, u8, String);

impl JobQueue {
    /// The next page of the jobs that were added after `after`. The session `reader` is also sent
    /// their messages, except those in `known`, a sorted list of the ids that the client has.
    pub fn list(
        &self,
        queues: &mut Queues,
        reader: SessionId,
        (state, after, count): (Option<u8>, u64, usize),
        known: &[u64],
    ) -> Vec<JobRow> {
        let sessions = queues.sessions.values().filter(|session| session.runs_jobs);
        let mut progress = SortedMap::from_iter(sessions.flat_map(|session| {
            let all = session.progress.iter();
            all.filter_map(|(id, text)| Some((session.held.get(*id)?.message, text.clone())))
        }));

        let mut rows = Vec::new();
        let mut bytes = 0;
        for (added, state, entry) in self.oldest(queues, state, after, count) {
            if bytes >= PAGE_BYTES {
                break;
            }
            rows.push((
                added,
                entry.message.0,
                state,
                progress.remove(&entry.message).unwrap_or_default(),
            ));
            if known.binary_search(&entry.message.0).is_err() {
                bytes += HEAD_BYTES + u64::from(entry.body_bytes);
                self.send_to_reader(queues, reader, &entry);
            }
        }
        rows
    }

    /// Keeps a delivery's progress for as long as the session holds it. False if it does not.
    pub fn set_progress(&self, queues: &mut Queues, delivery: DeliveryId, text: &str) -> bool {
        let is_held = self.held(queues, delivery).is_some();
        let Some(session) = queues.sessions.get_mut(&self.session).filter(|_| is_held) else {
            return false;
        };
        if session.progress.len() > 2 * session.held.len() {
            session
                .progress
                .retain(|id, _| session.held.get(*id).is_some());
        }
        session.progress.insert(delivery.0, text.to_owned());
        true
    }

    /// The id of the first message of the job that `message` holds. It stays the same when the job
    /// moves.
    pub(super) fn added(queues: &Queues, message: MessageId) -> u64 {
        queues
            .store
            .first_messages
            .get(&message)
            .copied()
            .unwrap_or(message.0)
    }

    /// The `count` oldest jobs that were added after `after`, in the state `only` or in any.
    fn oldest(
        &self,
        queues: &Queues,
        only: Option<u8>,
        after: u64,
        count: usize,
    ) -> Vec<(u64, u8, Entry)> {
        let Some([main, delayed, failed]) = self.parts(queues) else {
            return Vec::new();
        };
        let [waiting, later, active, dead] = STATES;
        let ready = [(waiting, main), (later, delayed), (dead, failed)].into_iter();
        let lists = ready
            .flat_map(|(state, queue)| queue.ready.levels().map(move |level| (state, level)))
            .chain([(active, &main.held), (dead, &failed.held)]);

        // Lists are sorted by message id. A job that has moved is older than its id suggests, so if
        // there are any, the whole lists must be searched.
        let scan_limit = if queues.store.first_messages.is_empty() {
            count
        } else {
            usize::MAX
        };
        let is_wanted = |state| only.is_none_or(|only| only == state);
        let stored = lists
            .filter(|(state, _)| is_wanted(*state))
            .flat_map(|(state, list)| {
                list.iter_from(after.saturating_add(1))
                    .take(scan_limit)
                    .map(move |entry| (state, entry))
            });
        let leaving = [(waiting, delayed), (dead, main)]
            .into_iter()
            .filter(|(state, _)| is_wanted(*state));
        let leaving = leaving
            .flat_map(|(state, queue)| queue.leaving.iter().map(move |it| (state, it.entry)));

        // Keep the `count` oldest jobs in a max-heap of indexes into `entries`.
        let mut latest_first = BinaryHeap::new();
        let mut entries = Vec::new();
        for (state, entry) in stored.chain(leaving) {
            let added = Self::added(queues, entry.message);
            let is_full = latest_first.len() >= count;
            if added <= after
                || is_full
                    && latest_first
                        .peek()
                        .is_none_or(|(latest, _)| added >= *latest)
            {
                continue;
            }
            match is_full.then(|| latest_first.pop()).flatten() {
                Some((_, at)) => {
                    entries[at] = (added, state, entry);
                    latest_first.push((added, at));
                }
                None => {
                    latest_first.push((added, entries.len()));
                    entries.push((added, state, entry));
                }
            }
        }

        latest_first
            .into_sorted_vec()
            .into_iter()
            .map(|(_, at)| entries[at])
            .collect()
    }

    /// Sends a job's message to `reader`, without waiting for the job's commit.
    fn send_to_reader(&self, queues: &mut Queues, reader: SessionId, entry: &Entry) {
        let id = self.parts(queues).map(|[main, ..]| main.id);
        if let Some(queue) = id.and_then(|id| queues.queues.get(&id))
            && let Some(session) = queues.sessions.get_mut(&reader)
        {
            let shown = OutgoingDelivery {
                mark: Mark::default(),
                ..outgoing(&mut queues.store, queue, entry, 0)
            };
            queues
                .work_list
                .send(reader, session, PendingOutput::Delivery(shown));
        }
    }
}
