//! Damage that no replica can repair. Clients read past it (`log::Losses`), and the host keeps a
//! list of it.
//!
//! The host learns of it by a `LogRecovered` with the code `recordsMissing`. The offsets `from` to
//! `to` (exclusive; -1 if unknown) of `log` are lost once `copies` brokers have reported them. If
//! `stays` is true, the gap is permanent, and later starts may report it again.

use std::ops::Range;

use bytes::Bytes;

use tabmq_base::coded;
use tabmq_base::event::ClusterEvent;
use tabmq_base::types::{LogId, Offset, TopicPartition};
use tabmq_effects::Turn;
use tabmq_log::Damaged;
use tabmq_log::io::Chunk;
use tabmq_protocol::ErrorCode;
use tabmq_protocol::marker::TxnMarker;

use super::damage;
use crate::state::partition::Partition;
use crate::state::replicas::Replicas;

/// Offsets that a replica lacks.
pub(crate) enum Missing {
    /// A permanent gap, whose offsets are not used again.
    Hole(Range<Offset>),
    /// The lost end of a log. New records will get these offsets.
    End(Range<Offset>),
    /// The whole log.
    All,
}

impl Missing {
    pub(crate) fn report(
        self,
        turn: &mut Turn<'_>,
        log: LogId,
        tp: &TopicPartition,
        copies: usize,
    ) {
        let stays = matches!(self, Missing::Hole(_));
        let (from, to) = match self {
            Missing::Hole(offsets) | Missing::End(offsets) if offsets.is_empty() => return,
            Missing::Hole(offsets) | Missing::End(offsets) => (offsets.start, offsets.end),
            Missing::All => (Offset::ZERO, Offset(-1)),
        };
        // The message must contain every value, because the host looks up the values by the
        // message's text.
        let why = coded!(
            "recordsMissing",
            "log {log} lacks the records from offset {from} up to {to}, which are lost if {copies} of its replicas lack them (permanent gap: {stays})",
            log,
            from,
            to,
            copies,
            stays
        );
        let TopicPartition { topic, partition } = tp.clone();
        turn.fx
            .event_because(why, |reason, coded| ClusterEvent::LogRecovered {
                topic,
                partition,
                end: from,
                bytes_cut: 0,
                reason,
                coded,
            });
    }
}

/// The offsets that a read has shown to be unreadable. The damage may extend beyond them.
pub(crate) fn hole(
    Damaged { at, next }: Damaged,
    chunks: &[Chunk],
    up_to: Offset,
) -> Range<Offset> {
    // A read returns at least two chunks if the log has them. So without `next`, the last chunk
    // bounds the hole.
    let last = chunks
        .last()
        .map(|chunk| chunk.base)
        .filter(|base| *base > at);
    at..next.or(last).unwrap_or(at.plus(1)).min(up_to)
}

/// The batches that a client or a coordinator gets for a read from storage, or for the hole that it
/// has found. With `waits_for_replicas`, it fails while a broker that is down may have what is
/// missing.
pub(crate) fn served(
    replicas: &mut Replicas,
    turn: &mut Turn<'_>,
    log: LogId,
    from: Offset,
    read: Result<Bytes, Range<Offset>>,
    waits_for_replicas: bool,
) -> Result<Bytes, ErrorCode> {
    let partition = replicas
        .partitions
        .get(&log)
        .ok_or(ErrorCode::NotLeaderOrFollower)?;

    let (records, lost, damaged) = match read {
        Err(hole) => (
            partition.log.fill(hole.clone()),
            hole.clone(),
            Damaged {
                at: hole.start,
                next: Some(hole.end),
            },
        ),
        Ok(records) => {
            let mut records = partition.log.with_abort_markers(from, records);
            let Some(txn) = partition.log.withhold(&mut records) else {
                return Ok(records);
            };
            let hole = partition
                .log
                .holes()
                .iter()
                .find(|hole| hole.contains(&txn.marker));
            (
                records,
                txn.first..txn.marker,
                Damaged {
                    at: txn.marker,
                    next: hole.map(|hole| hole.end),
                },
            )
        }
    };

    let is_down = |id| id != replicas.node_id && !replicas.directory.is_alive(id);
    let waits_for_replicas = waits_for_replicas
        && !partition.damage.is_shared
        && partition.replicas.iter().copied().any(is_down);
    let error = damage::found(replicas, turn, log, damaged);
    let is_lost = error == ErrorCode::CorruptMessage && !waits_for_replicas;
    let partition = replicas
        .partitions
        .get_mut(&log)
        .filter(|_| is_lost)
        .ok_or(error)?;

    if partition.damage.lost.insert((lost.start, lost.end)) {
        Missing::Hole(lost).report(turn, log, &partition.tp, 1);
    }
    Ok(records)
}

/// Reports the transactions of `markers::abort_stale` whose markers are committed. Until then, this
/// broker may only be a former leader that has missed the real marker.
pub(crate) fn report_stale(partition: &mut Partition, turn: &mut Turn<'_>) {
    for (epoch, txn) in partition
        .damage
        .stale
        .extract_if(.., |(_, txn)| txn.end < partition.high_watermark)
    {
        if partition.log.epoch_at(txn.end) == Some(epoch) {
            Missing::End(txn).report(turn, partition.id, &partition.tp, 1);
        }
    }
}

/// Aborts the open transactions of a leader that has lost the end of its log. No other replica has
/// that end, or this one would not lead. The end may have held the markers of these transactions,
/// and without an abort their producers' next commits would apply to them.
pub(crate) fn settle_lost_end(replicas: &mut Replicas, turn: &mut Turn<'_>, log: LogId) {
    let Some(partition) = replicas.partitions.get_mut(&log) else {
        return;
    };
    if partition.damage.lost_end.is_none() || partition.leading().is_none() {
        return;
    }

    let end = partition.log.log_end_offset();
    let Some(lost) = partition
        .damage
        .lost_end
        .take_if(|_| !partition.log.is_truncating())
    else {
        return;
    };
    if end >= lost.stored {
        return;
    }

    Missing::End(end..lost.committed).report(turn, log, &partition.tp, 1);
    for (id, producer) in partition.log.producers().clone().iter() {
        let Some(first) = producer.txn_start else {
            continue;
        };
        let coordinator_epoch = producer
            .last_marker
            .map_or(0, |marker| marker.coordinator_epoch);
        let abort = TxnMarker {
            commit: false,
            coordinator_epoch,
        }
        .batch(turn.date().as_timestamp(), id, producer.epoch);
        match partition
            .log
            .append_as_leader(&abort, partition.leader_epoch, turn.date())
        {
            Ok(_) => Missing::End(first..end).report(turn, log, &partition.tp, 1),
            Err(_) => partition.damage.lost_end = Some(lost),
        }
    }
    replicas.ios.submit_log(turn, partition);
}
