//! Finds the records for a member's fetch. They come from the caches of the group's partitions. If
//! a cache lacks records that the log has, the fetch waits until they are read.
//!
//! A read is about as large as the fetch that needs it. When a member has got records, those for
//! its next fetches are read while it works and while its acknowledgements are written.
//!
//! | all caches have | then |
//! |---|---|
//! | up to `SPARE_BYTES` | partitions take turns, and are read ahead |
//! | more | members first get what is in the caches |
//! | more than `CACHED_BYTES_MAX` | delivered batches are dropped, and then the caches that were not used for longest |

use std::rc::Rc;

use bytes::Bytes;

use tabmq_base::types::LogId;
use tabmq_coordinator::ShareKey;
use tabmq_effects::PeerResult;
use tabmq_protocol::Response;

use super::cache::{Demand, Stretch};
use super::internal_requests::{InternalRequest, fetch_body};
use super::partition::AcquireRequest;
use super::schedule::SessionKey;
use super::{Context, Fetch, FetchedRecords, RETRY, Shares};

const SPARE_BYTES: usize = 24 * 1024 * 1024;
const CACHED_BYTES_MAX: usize = 48 * 1024 * 1024;
const READ_BYTES_MIN: usize = 64 * 1024;
const READ_BYTES_MAX: usize = 4 * 1024 * 1024;
/// The most partitions that are read for one fetch at a time.
const READS_MAX: usize = 8;

/// What a fetch would get of a partition.
struct Offer {
    key: ShareKey,
    position: i64,
    stretch: Stretch,
}

impl Shares {
    /// Acquires records for a fetch, or starts the reads that it must wait for. True if a
    /// partition's records have changed.
    pub(super) fn acquire_for(
        &mut self,
        cx: &mut Context<'_>,
        session: &SessionKey,
        fetch: &mut Fetch,
    ) -> bool {
        let now = cx.turn.now;
        let may_read = fetch.reading.is_empty() || now <= fetch.deadline;
        let mut unread = std::mem::take(&mut fetch.reading);
        if unread.is_empty() {
            unread = self.unread_partitions(cx, session, fetch);
        }

        // Collect what the caches have, and start reads for what they lack.
        let mut offers = Vec::new();
        let mut has_skipped = false;
        let mut records_left = fetch.records_max;
        let mut bytes = 0;
        let mut reads = 0;
        let mut is_full = false;
        for (key, high_watermark) in &unread {
            if is_full || reads == READS_MAX || (records_left <= 0 && bytes >= fetch.bytes_min) {
                break;
            }
            let Some(shared) = self.partitions.get_mut(key) else {
                continue;
            };
            let Some(records) = &mut shared.records else {
                continue;
            };
            let Some(position) = records.position(&shared.config) else {
                continue;
            };

            let (until, count) = records.reach(records_left.max(0), &shared.config);
            let demand = Demand {
                until,
                bytes_min: fetch.bytes_min.saturating_sub(bytes),
                bytes_max: fetch.bytes_max.saturating_sub(bytes),
                min_one: bytes == 0,
            };
            let stretch = shared.cache.stretch(position, demand);
            if stretch.bytes == 0 && stretch.next > position {
                records.skip(position, stretch.next);
                self.touch(key);
                has_skipped = true;
                continue;
            }
            bytes += stretch.bytes;
            is_full = stretch.is_full || bytes >= fetch.bytes_max;

            // The records after a redelivered one are mostly acquired by other members, so they are
            // not worth a read.
            let lacks_records =
                stretch.lacking > 0 && (stretch.bytes == 0 || stretch.next >= records.end());
            let is_short = (lacks_records || bytes < fetch.bytes_min)
                && stretch.next < *high_watermark
                && !is_full;
            let read_bytes = shared
                .cache
                .bytes_for(stretch.lacking)
                .max(fetch.bytes_min.saturating_sub(bytes));
            let awaits_read = is_short
                && (shared.is_reading
                    || (may_read && self.read_shared(cx, key, stretch.next, read_bytes)));
            reads += usize::from(awaits_read);

            records_left -= (if awaits_read {
                *high_watermark
            } else {
                stretch.next
            } - position)
                .clamp(0, count);
            if stretch.bytes > 0 {
                offers.push(Offer {
                    key: key.clone(),
                    position,
                    stretch,
                });
            }
        }

        // The fetch acquires nothing while it waits for reads, or for its minimum of bytes.
        if reads > 0 {
            fetch.reading = unread;
            return has_skipped;
        }
        if offers.is_empty() || (bytes < fetch.bytes_min && !is_full && now < fetch.deadline) {
            return has_skipped;
        }
        self.acquire_offers(cx, &Rc::from(session.1.as_str()), fetch, offers) || has_skipped
    }

    /// The partitions that may have records for a fetch, each with its high watermark, in the order
    /// in which they are used.
    fn unread_partitions(
        &mut self,
        cx: &mut Context<'_>,
        session_key: &SessionKey,
        fetch: &Fetch,
    ) -> Vec<(ShareKey, i64)> {
        let mut cached = Vec::new();
        let mut others = Vec::new();
        let has_spare = self.cached_bytes <= SPARE_BYTES;
        let Some(session) = self.sessions.get_mut(session_key) else {
            return Vec::new();
        };

        // Each fetch begins with another partition, so that the partitions take turns.
        let mut logs: Vec<LogId> = std::mem::take(&mut session.candidates)
            .into_iter()
            .collect();
        let first_index = logs.partition_point(|log| Some(*log) < fetch.first);
        logs.rotate_left(first_index);

        let group = session_key.0.as_str();
        let mut still_candidates = Vec::new();
        for log in logs {
            let Some((_, _, high_watermark)) = cx
                .replicas
                .led(log)
                .filter(|_| fetch.only.as_ref().is_none_or(|only| only.contains(&log)))
            else {
                still_candidates.push(log);
                continue;
            };
            let Some(shared) = self.shared(cx, group, log) else {
                continue;
            };
            let key = || ShareKey {
                group: group.to_owned(),
                log,
            };
            let Some(records) = &shared.records else {
                if !shared.awaits_state && shared.retry_at.is_none_or(|at| at <= cx.turn.now) {
                    self.ask_state(cx, &key());
                    self.touch(&key());
                }
                continue;
            };
            if let Some(position) = records
                .position(&shared.config)
                .filter(|at| *at < high_watermark.0)
            {
                let is_cached = || {
                    shared
                        .cache
                        .stretch(position, Demand::until(position + 1))
                        .bytes
                        > 0
                };
                let list = if !has_spare && is_cached() {
                    &mut cached
                } else {
                    &mut others
                };
                list.push((key(), high_watermark.0));
                still_candidates.push(log);
            }
        }

        if let Some(session) = self.sessions.get_mut(session_key) {
            session.candidates.extend(still_candidates);
        }
        cached.append(&mut others);
        cached
    }

    /// Locks the offered records for the member, and reads ahead for its next fetches. True if a
    /// partition's records have changed.
    fn acquire_offers(
        &mut self,
        cx: &mut Context<'_>,
        member: &Rc<str>,
        fetch: &mut Fetch,
        offers: Vec<Offer>,
    ) -> bool {
        let now = cx.turn.now;
        let mut records_left = fetch.records_max;
        let mut has_changed = false;
        let reads_ahead = self.cached_bytes <= SPARE_BYTES;
        for Offer {
            key,
            position,
            stretch,
        } in offers
        {
            if records_left <= 0 {
                break;
            }
            self.touch(&key);
            let Some(shared) = self.partitions.get_mut(&key) else {
                continue;
            };
            let Some(records) = &mut shared.records else {
                continue;
            };

            let config = &shared.config;
            let is_strict_limit = fetch.is_strict_limit;
            let together = fetch.batch_size;
            let offsets: Vec<(i64, i64)> = shared
                .cache
                .batches(&stretch)
                .map(|span| (span.first, span.last))
                .collect();
            let wanted = AcquireRequest {
                now,
                member,
                config,
                records: records_left,
                is_strict_limit,
                together,
            };
            let acquired = records.acquire(wanted, position, &offsets);
            has_changed |= !acquired.is_empty() || records.position(config) != Some(position);
            let count: i64 = acquired
                .iter()
                .map(|range| range.last - range.first + 1)
                .sum();
            if count == 0 {
                continue;
            }
            records_left -= count;
            shared.used_at = now;

            let needed = shared.cache.batches(&stretch).filter(|span| {
                let at = acquired.partition_point(|range| range.last < span.first);
                acquired
                    .get(at)
                    .is_some_and(|range| range.first <= span.last)
            });
            let bytes = match needed
                .map(|span| span.batch.clone())
                .collect::<Vec<Bytes>>()
                .as_slice()
            {
                [only] => only.clone(),
                several => several.concat().into(),
            };
            fetch.found.push(FetchedRecords {
                log: key.log,
                records: bytes,
                acquired,
            });

            // Read ahead, unless the cache has enough for two more fetches of this size.
            let end = records.end();
            let ahead = shared
                .cache
                .stretch(end, Demand::until(end.saturating_add(2 * count)));
            let wanted = shared.cache.bytes_for(count);
            if reads_ahead && ahead.lacking > 0 {
                self.read_shared(cx, &key, ahead.next, wanted);
            }
        }
        self.evict();
        has_changed
    }

    /// Begins to read about `bytes` of a partition into its cache. False if there is nothing to
    /// read, if a read is in flight, or during the pause after a failed read.
    fn read_shared(
        &mut self,
        cx: &mut Context<'_>,
        key: &ShareKey,
        from: i64,
        bytes: usize,
    ) -> bool {
        let now = cx.turn.now;
        let Some((_, _, high_watermark)) = cx.replicas.led(key.log) else {
            return false;
        };
        let Some(shared) = self.partitions.get_mut(key) else {
            return false;
        };
        let read_range = Some((from, high_watermark.0));
        let must_wait = shared.is_reading || shared.retry_at.is_some_and(|at| at > now);
        if must_wait || from >= high_watermark.0 || shared.nothing_at == read_range {
            return false;
        }

        shared.is_reading = true;
        shared.nothing_at = read_range;
        shared.used_at = now;
        let read_committed = shared.config.read_committed;
        let purpose = InternalRequest::Records(key.clone(), shared.epoch);
        let body = fetch_body(
            key.log,
            from,
            bytes.clamp(READ_BYTES_MIN, READ_BYTES_MAX),
            read_committed,
        );
        self.ask(cx, cx.config.node_id, body, purpose);
        self.touch(key);
        true
    }

    /// Handles the result of a read that `read_shared` began.
    pub(super) fn shared_read(&mut self, cx: &mut Context<'_>, key: &ShareKey, result: PeerResult) {
        let Some(shared) = self.partitions.get_mut(key) else {
            return;
        };
        shared.is_reading = false;
        // `None` if the group's isolation level has changed meanwhile.
        let read_range = shared.nothing_at.take();
        let Some((from, _)) = read_range else { return };

        let topic = match result {
            Ok(Response::Fetch(response)) => response.responses.into_iter().next(),
            _ => None,
        };
        match topic.and_then(|topic| topic.partitions.into_iter().next()) {
            Some(read) if read.error_code == 0 => {
                let aborted = read.aborted_transactions.unwrap_or_default();
                let records = read.records.unwrap_or_default();
                if !shared.change_cache(&mut self.cached_bytes, |cache| {
                    cache.add(from, &records, aborted)
                }) {
                    shared.nothing_at = read_range;
                }
            }
            _ => shared.retry_at = Some(cx.turn.now + RETRY),
        }
    }

    /// Keeps the caches within `CACHED_BYTES_MAX`, except for what is being collected for a fetch.
    fn evict(&mut self) {
        if self.cached_bytes <= CACHED_BYTES_MAX {
            return;
        }

        // First drop the batches that have been delivered.
        let mut trimmed = Vec::new();
        for (key, shared) in self.partitions.iter_mut() {
            let Some(records) = &shared.records else {
                continue;
            };
            let next = records.position(&shared.config).unwrap_or(records.end());
            let bytes = self.cached_bytes;
            shared.change_cache(&mut self.cached_bytes, |cache| cache.drop_before(next));
            if self.cached_bytes < bytes {
                trimmed.push(key.clone());
            }
        }

        // Then drop whole caches, the least recently used first.
        while self.cached_bytes > CACHED_BYTES_MAX {
            let fetches = || {
                self.waiting
                    .values()
                    .filter_map(|waiting| waiting.fetch.as_ref())
            };
            let is_awaited = |key: &ShareKey| {
                fetches().any(|fetch| fetch.reading.iter().any(|(awaited, _)| awaited == key))
            };
            let idle = self
                .partitions
                .iter_mut()
                .filter(|(key, shared)| shared.cache.bytes() > 0 && !is_awaited(key));
            let Some((key, oldest)) = idle.min_by_key(|(_, shared)| shared.used_at) else {
                break;
            };
            oldest.change_cache(&mut self.cached_bytes, std::mem::take);
            trimmed.push(key.clone());
        }

        trimmed.iter().for_each(|key| self.touch(key));
    }
}
