//! Prepares acquired records for the host. They are decoded, each gets a delivery number by which
//! the host finishes it, and they wait for a poll.

use crate::fetcher::{DECODED_BYTES_MAX, FetchedBatch, unreadable};
use tabmq_base::time::Instant;

use super::super::Out;
use super::super::api::{Outcome, ShareBatch};
use super::super::locks::{Lock, RecordKey};
use super::super::session::GAP;
use super::super::unread::Unread;
use super::Sessions;

impl Sessions {
    /// Decodes acquired records for the host, up to `DECODED_BYTES_MAX`. Those that this client
    /// can't read are released for others. False if there were none to decode.
    pub(crate) fn decode(&mut self, now: Instant, out: &mut Out) -> bool {
        let had_any = self
            .sessions
            .values()
            .any(|session| !session.unread.is_empty());

        let mut bytes_left = DECODED_BYTES_MAX;
        while bytes_left > 0 {
            let Some(session) = self
                .sessions
                .values_mut()
                .find(|session| !session.unread.is_empty())
            else {
                break;
            };
            let Some(mut unread) = session.unread.pop_front() else {
                break;
            };
            let partition = unread.partition;
            let renew_at = unread.renew_at;
            let Some(topic) = self.names.get(&partition.0) else {
                continue;
            };

            let (parts, bytes) = match unread.read_on(&mut self.decoded) {
                Ok(read) => read,
                Err(error) => {
                    session.release(now, &unread, Outcome::Release);
                    self.fail(now, partition, unreadable(&error), out);
                    continue;
                }
            };
            bytes_left = bytes_left.saturating_sub(bytes);
            if !unread.ranges.is_empty() {
                session.unread.push_front(unread);
            }

            for part in parts {
                for offset in part.gaps {
                    session.acknowledge(now, RecordKey { partition, offset }, GAP);
                }

                let first_delivery = self.next_delivery;
                for record in &part.records {
                    let delivery = self.next_delivery;
                    let key = RecordKey {
                        partition,
                        offset: record.offset.0,
                    };
                    session.locks.push(Lock {
                        delivery,
                        key,
                        renew_at,
                        with_host: false,
                    });
                    self.next_delivery += 1;
                }

                let delivery_count = part.delivery_count;
                let records = part.records;
                let batch = FetchedBatch {
                    topic: topic.clone(),
                    partition: partition.1,
                    high_watermark: -1,
                    records,
                    leader_epoch: -1,
                };
                let share_batch = ShareBatch {
                    first_delivery,
                    delivery_count,
                    batch,
                };
                match self.waiting.back_mut() {
                    Some(last) if last.is_followed_by(&share_batch) => {
                        last.batch.records.extend(share_batch.batch.records)
                    }
                    _ if share_batch.batch.records.is_empty() => {}
                    _ => self.waiting.push_back(share_batch),
                }
            }
        }
        had_any
    }

    /// See `ShareConsumer::waiting`.
    pub(crate) fn waiting(&self) -> usize {
        let unread = self
            .sessions
            .values()
            .flat_map(|session| &session.unread)
            .map(Unread::count);
        unread
            .chain(self.waiting.iter().map(|one| one.batch.records.len()))
            .fold(0, usize::saturating_add)
    }

    /// Takes up to `records_max` records for the host, all of one partition.
    pub(crate) fn take(&mut self, records_max: usize) -> Option<ShareBatch> {
        while let Some(mut next) = self.waiting.pop_front() {
            // The locks of some records may have been lost while they waited.
            let is_locked = |at: usize| self.lock(next.first_delivery + at as u64).is_some();
            let count = next.batch.records.len();
            let lost_count = (0..count).take_while(|at| !is_locked(*at)).count();
            let locked_count = (lost_count..count)
                .take(records_max)
                .take_while(|at| is_locked(*at))
                .count();

            if lost_count > 0 {
                let Some(rest) = next.split_off(lost_count) else {
                    continue;
                };
                next = rest;
            }
            if let Some(rest) = next.split_off(locked_count) {
                self.waiting.push_front(rest);
            }

            for delivery in (next.first_delivery..).take(locked_count) {
                if let Some(lock) = self
                    .sessions
                    .values_mut()
                    .find_map(|session| session.locks.get_mut(delivery))
                {
                    lock.with_host = true;
                    if !self.options.extends_locks {
                        lock.renew_at = lock.renew_at + self.lock_time / 2;
                    }
                }
            }
            return Some(next);
        }
        None
    }
}

impl ShareBatch {
    /// True if `next` continues its deliveries, and nothing else tells their records apart.
    fn is_followed_by(&self, next: &ShareBatch) -> bool {
        self.first_delivery + self.batch.records.len() as u64 == next.first_delivery
            && (self.delivery_count, self.batch.partition)
                == (next.delivery_count, next.batch.partition)
            && self.batch.topic == next.batch.topic
    }

    /// Removes and returns all records after the first `count`. `None` if there are no more.
    fn split_off(&mut self, count: usize) -> Option<ShareBatch> {
        let batch = self.batch.split_off(count)?;
        Some(ShareBatch {
            first_delivery: self.first_delivery + count as u64,
            batch,
            ..*self
        })
    }
}
