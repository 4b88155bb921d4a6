//! Describes a stage as JSON for the page to draw. `www/js/lab/types.d.ts` has the shapes.

use std::collections::BTreeMap;
use std::ops::Range;

use serde_json::{Value, json};
use tabmq_base::types::{BrokerId, Offset, TopicPartition};
use tabmq_client::murmur2;
use tabmq_protocol::marker::TxnMarker;
use tabmq_protocol::records::decode_records;

use crate::actors::{Actor, Spec};
use crate::command::Name;
use crate::fact::RecordId;
use crate::figures::{Figure, Kind, Measure, is_skipped};
use crate::hosts::CUT_PERMILLE;
use crate::ledger::{GroupProgress, Partition, RecordStatus, Slot};
use crate::logs::{each_batch, known_id};
use crate::stage::Stage;

/// How many of a group's last records the ledger lists.
const ORDER_MAX: usize = 30;
/// How many of a partition's last lost records are drawn.
const LOST_MAX: usize = 12;

/// The cluster with its clients. Each partition shows `cells` offsets, which end `back` offsets
/// before its last one.
pub(crate) fn scene(stage: &Stage, cells: i64, back: i64) -> Value {
    let controller = stage.controller();
    let voters = stage.voters();
    let brokers = stage.hosts.ids().map(|id| {
        let quorum = stage.lab.world.broker(id).map(|broker| broker.quorum());
        json!({
            "id": id, "state": stage.hosts.states[&id], "isVoter": voters.contains(&id), "isController": controller == Some(id),
            "role": quorum.map(|quorum| quorum.role_name()), "epoch": quorum.map(|quorum| quorum.epoch()),
        })
    });
    let links = stage.hosts.links.iter().map(|((from, to), link)| {
        json!({
            "from": from, "to": to, "cut": link.loss_permille == CUT_PERMILLE, "held": link.loses_replication,
            "delayMs": link.delay.as_millis() as u64, "lossPercent": link.loss_permille % CUT_PERMILLE / 10,
        })
    });
    let partitions = stage
        .lab
        .ledger
        .partitions
        .iter()
        .map(|(tp, ledger_partition)| partition(stage, tp, ledger_partition, cells, back));
    let lag = |group: &Name| {
        Figure::new(Measure::Lag, Kind::Group, group)
            .of(stage)
            .value
    };
    let lags: BTreeMap<_, _> = stage
        .lab
        .ledger
        .groups
        .keys()
        .map(|group| (group, lag(group)))
        .collect();
    let mut scene = json!({
        "lags": lags,
        "brokers": Value::from_iter(brokers),
        "links": Value::from_iter(links),
        "partitions": Value::from_iter(partitions),
        "clients": Value::from_iter(stage.actors.iter().map(|actor| client(stage, actor))),
    });
    if let Some(queues) = &stage.queues {
        scene["queues"] = queues.scene();
    }
    scene
}

/// The ledger's figures for each producer, topic and group, and for each publisher, queue and
/// worker.
pub(crate) fn ledger(stage: &Stage) -> Value {
    use Measure::*;
    let row = |kind, name: &str, measures: &[Measure]| {
        let of = |measure: &Measure| json!([measure, Figure::new(*measure, kind, name).of(stage)]);
        json!({ "name": name, "figures": Value::from_iter(measures.iter().map(of)) })
    };
    let write_measures = [
        Sent, Acked, Waiting, Failed, InLog, Duplicates, Aborted, Deleted, Missing, Lost,
    ];
    let read_measures = [
        Delivered,
        DeliveredAgain,
        Processed,
        ProcessedAgain,
        Skipped,
        Lag,
    ];
    let writes = |actor: &&Actor| !matches!(&actor.spec, Spec::Consumer(spec) if spec.written().next().is_none());
    let groups = stage.lab.ledger.groups.iter().map(|(name, group)| {
        let last = group
            .order
            .iter()
            .rev()
            .take(ORDER_MAX)
            .rev()
            .map(|id| &stage.lab.ledger.records[*id]);
        let mut row = row(Kind::Group, name, &read_measures);
        row["order"] = last
            .map(|entry| json!({ "number": entry.number, "key": entry.key, "lane": entry.lane() }))
            .collect();
        row
    });
    let topics = stage
        .lab
        .ledger
        .partitions
        .keys()
        .filter(|tp| tp.partition.0 == 0);
    let mut ledger = json!({
        "producers": Value::from_iter(stage.actors.iter().filter(writes).map(|actor| row(Kind::Client, &actor.name, &write_measures))),
        "topics": Value::from_iter(topics.map(|tp| row(Kind::Topic, tp.topic.as_str(), &write_measures))),
        "groups": Value::from_iter(groups),
    });

    let of_queues: [(&str, &[Measure]); 3] = [
        (
            "publishers",
            &[
                Published,
                Republished,
                Confirmed,
                Unconfirmed,
                Unrouted,
                Vanished,
            ],
        ),
        (
            "queues",
            &[Queued, Ready, Unacked, Finished, DeadLettered, Discarded],
        ),
        ("workers", &[Finished, FinishedAgain, Redelivered, Rejected]),
    ];
    for (names, (part, measures)) in stage
        .queues
        .iter()
        .flat_map(|queues| queues.subjects())
        .zip(of_queues)
    {
        ledger[part] = names
            .into_iter()
            .map(|name| row(Kind::Client, name, measures))
            .collect();
    }
    ledger
}

/// What is at each offset of each partition, and how often each group has processed it.
pub(crate) fn logs(stage: &Stage) -> Value {
    let ledger = &stage.lab.ledger;
    let slots = ledger.partitions.iter().flat_map(|(tp, ledger_partition)| {
        ledger_partition.slots.iter().map(move |slot| (tp, slot))
    });
    Value::from_iter(slots.filter(|(_, (_, slot))| !slot.is_deleted).map(|(tp, (offset, slot))| {
        let entry = &ledger.records[slot.record];
        let uses = ledger.groups.values().filter_map(|group| group.uses.get(&slot.record));
        json!({
            "partition": tp.to_string(), "offset": offset, "producer": entry.producer, "number": entry.number,
            "isAborted": slot.is_aborted, "processed": uses.map(|uses| uses.processed).sum::<u32>(),
        })
    }))
}

/// A record's entry in the ledger; null if it was not sent yet.
pub(crate) fn record(stage: &Stage, id: RecordId) -> Value {
    let Some(entry) = stage.lab.ledger.records.get(id) else {
        return Value::Null;
    };
    json!({
        "id": id, "producer": entry.producer, "number": entry.number, "key": entry.key, "content": entry.content,
        "hash": entry.key.as_ref().map(|key| murmur2(key.as_bytes()) & i32::MAX),
        "place": entry.place, "fate": entry.status(stage.now()),
    })
}

fn client(stage: &Stage, actor: &Actor) -> Value {
    let mut client = json!(actor.status);
    client["name"] = json!(actor.name);
    client["topic"] = json!(actor.topic);
    client["outputs"] = json!(actor.service().outputs);
    client["group"] = json!(actor.group());
    client["working"] = json!(
        actor
            .status
            .working
            .map(|id| stage.lab.ledger.records[id].number)
    );
    client["hindrance"] = json!(actor.retry_error(&stage.lab));
    if let Spec::Producer(spec) = &actor.spec {
        client["acks"] = spec.acks.0.into();
        let sent_records = stage
            .lab
            .ledger
            .records
            .iter()
            .filter(|entry| entry.producer.as_ref() == Some(&actor.name));
        let mut fates = BTreeMap::<RecordStatus, u32>::new();
        sent_records.for_each(|entry| *fates.entry(entry.status(stage.now())).or_default() += 1);
        client["fates"] = json!(fates);
    } else {
        let received = actor
            .status
            .received
            .iter()
            .zip((1..=actor.status.done).rev());
        let received = received.map(|(&(record, is_again), id)| {
            let entry = &stage.lab.ledger.records[record];
            json!({
                "id": id, "record": record, "label": format!("#{}", entry.number), "key": entry.key, "lane": entry.lane(),
                "mark": is_again.then_some("twice"),
            })
        });
        client["received"] = received.collect();
    }
    client
}

fn partition(
    stage: &Stage,
    tp: &TopicPartition,
    ledger_partition: &Partition,
    cells: i64,
    back: i64,
) -> Value {
    let progress = |id: &BrokerId| {
        ledger_partition
            .progress
            .get(id)
            .cloned()
            .unwrap_or_default()
    };
    let end = ledger_partition
        .replicas
        .iter()
        .map(|id| progress(id).end.0)
        .max()
        .unwrap_or(0);
    // The window moves in jumps, so that the eye can follow a record.
    let jump = (cells / 4).max(1);
    let first = Offset((end - back - cells + jump - 1).max(0) / jump * jump);
    let replicas = ledger_partition.replicas.iter().map(|id| {
        let progress = progress(id);
        json!({
            "broker": id, "start": progress.start, "end": progress.end, "segments": progress.segments,
            "cells": stored_cells(stage, *id, tp, ledger_partition, first.max(progress.start)..first.plus(cells)),
        })
    });
    let groups = stage.lab.ledger.groups.iter();
    let committed: BTreeMap<_, _> = groups
        .filter_map(|(name, group)| Some((name, group.committed.get(tp)?)))
        .collect();
    json!({
        "topic": tp.topic,
        "partition": tp.partition,
        "leader": ledger_partition.leader,
        "leaderEpoch": ledger_partition.leader_epoch,
        "isr": ledger_partition.isr,
        "elr": ledger_partition.elr,
        "highWatermark": ledger_partition.offsets.high_watermark,
        "first": first,
        "committed": committed,
        "replicas": Value::from_iter(replicas),
        "lost": lost_cells(stage, tp, ledger_partition),
    })
}

/// The last records that are gone although a client relied on them: lost, missing, or deleted
/// before a group read them.
fn lost_cells(stage: &Stage, tp: &TopicPartition, ledger_partition: &Partition) -> Vec<Value> {
    let records = stage.lab.ledger.records.iter().enumerate();
    let vanished = records
        .filter(|(_, entry)| entry.topic == tp.topic && entry.lane() == Some(tp.partition.0))
        .filter(|(_, entry)| {
            matches!(
                entry.status(stage.now()),
                RecordStatus::Lost | RecordStatus::Missing
            )
        })
        .map(|(id, entry)| (id, entry.place.as_ref().map(|place| place.offset), None));
    let deleted = ledger_partition
        .slots
        .iter()
        .filter(|(_, slot)| slot.is_deleted);
    let unread = deleted
        .filter(|(offset, slot)| mark(stage, tp, **offset, slot) == Some("skipped"))
        .map(|(offset, slot)| (slot.record, Some(*offset), Some("skipped")));

    let mut all_lost: Vec<_> = vanished.chain(unread).collect();
    all_lost.sort_unstable();
    let last = &all_lost[all_lost.len().saturating_sub(LOST_MAX)..];
    last.iter()
        .map(|&(id, offset, mark)| cell(stage, id, offset, "lost", mark))
        .collect()
}

/// The mark of a record that a group has skipped or processed twice.
fn mark(stage: &Stage, tp: &TopicPartition, offset: Offset, slot: &Slot) -> Option<&'static str> {
    let ledger = &stage.lab.ledger;
    if ledger
        .groups
        .keys()
        .any(|group| is_skipped(stage, group, tp, offset, slot))
    {
        return Some("skipped");
    }
    let original = ledger.records[slot.record].original;
    let repeats =
        |group: &GroupProgress| group.has_processed(slot.record) && group.times[&original] > 1;
    ledger.groups.values().any(repeats).then_some("twice")
}

fn cell(
    stage: &Stage,
    id: RecordId,
    offset: Option<Offset>,
    state: &str,
    mark: Option<&str>,
) -> Value {
    let entry = &stage.lab.ledger.records[id];
    json!({
        "offset": offset, "state": state, "record": id, "number": entry.number, "key": entry.key,
        "content": entry.content, "mark": mark,
    })
}

/// The records in a broker's storage, which can also be read while the broker is down.
fn stored_cells(
    stage: &Stage,
    broker: BrokerId,
    tp: &TopicPartition,
    ledger_partition: &Partition,
    shown: Range<Offset>,
) -> Vec<Value> {
    let (Some(storage), Some((log, _))) =
        (stage.lab.world.storage(broker), ledger_partition.source)
    else {
        return Vec::new();
    };
    let records = &stage.lab.ledger.records;
    let mut cells = Vec::new();
    for (header, batch) in storage
        .read(log, shown.start, usize::MAX)
        .iter()
        .flat_map(|chunk| each_batch(&chunk.bytes))
    {
        if header.last_offset() < shown.start || header.base_offset >= shown.end {
            continue;
        }
        if let Some(marker) = TxnMarker::read(&header, &batch) {
            cells.push(json!({ "offset": header.base_offset, "state": if marker.commit { "commit" } else { "abort" } }));
            continue;
        }
        for record in decode_records(&batch)
            .unwrap_or_default()
            .iter()
            .filter(|record| shown.contains(&record.offset))
        {
            let slot = ledger_partition
                .slots
                .get(&record.offset)
                .filter(|slot| slot.epoch == header.partition_leader_epoch);
            let Some(id) = known_id(records, tp, record).or(slot.map(|slot| slot.record)) else {
                continue;
            };
            let entry = &records[id];
            let state = match slot {
                None if matches!(
                    entry.status(stage.now()),
                    RecordStatus::Lost | RecordStatus::Missing
                ) =>
                {
                    "lost"
                }
                None => "stale",
                Some(slot) if slot.is_aborted => "aborted",
                Some(slot) if slot.open.is_some() => "open",
                Some(_) if record.offset >= ledger_partition.offsets.high_watermark => "pending",
                Some(_) => "committed",
            };
            let mark = slot.and_then(|slot| mark(stage, tp, record.offset, slot));
            cells.push(cell(stage, id, Some(record.offset), state, mark));
        }
    }
    cells
}
