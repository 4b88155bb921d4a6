//! The JavaScript bindings of `files::journal`, which reads and checks the queue server's journal.
//! Offsets and ids are doubles, which are exact up to 2^53.

use bytes::Bytes;
use js_sys::{Array, Object, Uint8Array};
use wasm_bindgen::prelude::wasm_bindgen;
use wasm_bindgen::{JsError, JsValue};

use tabmq_files::journal::{
    FENCE_KEY, Index, Marker, Negotiation, QueueKind, check_topic, topic_settings,
};
use tabmq_protocol::records::{BatchBuilder, BatchOptions};

use super::client::set;

fn object(fields: &[(&str, JsValue)]) -> JsValue {
    let object = Object::new();
    fields
        .iter()
        .for_each(|(name, value)| set(&object, name, value));
    object.into()
}

fn bytes(bytes: &[u8]) -> JsValue {
    Uint8Array::from(bytes).into()
}

/// The jobs of a journal whose files are outside it.
#[cfg_attr(feature = "app", wasm_bindgen(js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen)]
#[derive(Default)]
pub struct JobsWithFiles(tabmq_files::journal::JobsWithFiles);

#[cfg_attr(feature = "app", wasm_bindgen(js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen)]
impl JobsWithFiles {
    /// Starts without jobs.
    #[wasm_bindgen(constructor)]
    pub fn new() -> Self {
        Self::default()
    }

    /// Takes the journal's next batches.
    pub fn read(&mut self, batches: Vec<u8>) {
        self.0.read(&Bytes::from(batches));
    }

    /// `{ message, token, bodyBytes }` of each job.
    pub fn all(&self) -> Array {
        let job = |(id, token, bytes): (u64, &str, u32)| {
            object(&[
                ("message", (id as f64).into()),
                ("token", token.into()),
                ("bodyBytes", bytes.into()),
            ])
        };
        self.0.all().map(job).collect()
    }

    /// `{ key, value }` of the records that give a message its files.
    pub fn records(&self, message: f64, files: &[u8]) -> Array {
        let records = self.0.records(message as u64, files).into_iter().flatten();
        records
            .map(|(key, value)| object(&[("key", bytes(&key)), ("value", bytes(&value))]))
            .collect()
    }
}

/// The state of a journal.
#[cfg_attr(feature = "app", wasm_bindgen(js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen)]
pub struct JournalIndex(Index);

#[cfg_attr(feature = "app", wasm_bindgen(js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen)]
impl JournalIndex {
    /// `start`: the log start offset.
    #[wasm_bindgen(constructor)]
    pub fn new(start: f64) -> Self {
        Self(Index::new(start as i64))
    }

    /// Adds the batches of a fetch at `next`.
    pub fn add(&mut self, batches: Vec<u8>) -> Result<(), JsError> {
        self.0
            .add(&Bytes::from(batches), i64::MAX)
            .map_err(|error| JsError::new(&error.to_string()))
    }

    /// The offset to read next.
    pub fn next(&self) -> f64 {
        self.0.next as f64
    }

    /// The number of offsets that compaction has removed from what was read.
    pub fn gaps(&self) -> f64 {
        self.0.gaps as f64
    }

    /// `{ lastId, isUnused, isNewer, hasHoles, hasOnlyDefaults, jobsWithFiles, markers: [{ name,
    /// isValid }] }`.
    pub fn status(&self) -> JsValue {
        let marker = |(name, is_valid): (&String, &bool)| {
            object(&[("name", name.into()), ("isValid", (*is_valid).into())])
        };
        object(&[
            ("lastId", (self.0.last_id as f64).into()),
            ("isUnused", self.0.is_unused.into()),
            ("isNewer", self.0.is_newer.into()),
            ("hasHoles", self.0.has_holes.into()),
            ("hasOnlyDefaults", self.0.has_only_defaults().into()),
            (
                "jobsWithFiles",
                (self.0.jobs_with_files.len() as f64).into(),
            ),
            (
                "markers",
                Array::from_iter(self.0.markers.iter().map(marker)).into(),
            ),
        ])
    }

    /// `{ id, vhost, name, kind, topic?, messages }` of each queue.
    pub fn queues(&self) -> Array {
        Array::from_iter(self.0.queues().map(|queue| {
            let kind = match queue.kind {
                QueueKind::Stream => "stream",
                QueueKind::Exchange => "exchange",
                _ => "queue",
            };
            object(&[
                ("id", (queue.id as f64).into()),
                ("vhost", queue.vhost.into()),
                ("name", queue.name.into()),
                ("kind", kind.into()),
                ("topic", queue.topic.into()),
                ("messages", (self.0.count(queue.id, 0) as f64).into()),
            ])
        }))
    }

    /// `{ queue, partition, offset, topicId? }` of each position.
    pub fn positions(&self) -> Array {
        Array::from_iter(self.0.positions().filter_map(|position| {
            let (topic, offset) = position.next?;
            Some(object(&[
                ("queue", (position.queue as f64).into()),
                ("partition", position.partition.0.into()),
                ("offset", (offset.0 as f64).into()),
                (
                    "topicId",
                    (!topic.0.is_nil()).then(|| topic.0.to_string()).into(),
                ),
            ]))
        }))
    }

    /// `{ vhost, name }` of each shovel that begins to read a stream at a numbered offset.
    #[wasm_bindgen(js_name = shovelsWithOffsets)]
    pub fn shovels_with_offsets(&self) -> Array {
        let shovels = self.0.shovels_with_offsets();
        Array::from_iter(
            shovels.map(|(vhost, name)| object(&[("vhost", vhost.into()), ("name", name.into())])),
        )
    }

    /// `{ missing, extra }`: the number of the source's keys whose value is absent or different
    /// here, and the keys that only this index has.
    pub fn difference(&self, source: &JournalIndex) -> JsValue {
        let difference = self.0.difference(&source.0);
        let extra = Array::from_iter(difference.extra.iter().map(|key| bytes(key)));
        object(&[
            ("missing", (difference.missing as f64).into()),
            ("extra", extra.into()),
        ])
    }
}

/// `{ key, value }` of a migration's marker, or of its tombstone without `checked_to`.
#[cfg_attr(feature = "app", wasm_bindgen(js_name = journalMarker, js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen(js_name = journalMarker))]
pub fn journal_marker(name: &str, checked_to: Option<f64>) -> JsValue {
    let value = checked_to.map_or(JsValue::NULL, |offset| bytes(&Marker::value(offset as i64)));
    object(&[("key", bytes(&Marker::key(name))), ("value", value)])
}

/// `{ key, value }` of a fence, which ends a running queue server.
#[cfg_attr(feature = "app", wasm_bindgen(js_name = journalFence, js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen(js_name = journalFence))]
pub fn journal_fence() -> JsValue {
    object(&[("key", bytes(FENCE_KEY)), ("value", bytes(&Marker::FENCE))])
}

/// A batch of records, each of which is `{ key, value }`.
#[cfg_attr(feature = "app", wasm_bindgen(js_name = journalBatch, js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen(js_name = journalBatch))]
pub fn journal_batch(records: Vec<JsValue>, timestamp_ms: f64) -> Result<JsValue, JsValue> {
    let mut builder = BatchBuilder::new(BatchOptions::default());
    for record in &records {
        let field = |name: &str| {
            js_sys::Reflect::get(record, &name.into())
                .map(|found| found.is_object().then(|| Uint8Array::from(found).to_vec()))
        };
        builder.push(
            timestamp_ms as i64,
            field("key")?.as_deref(),
            field("value")?.as_deref(),
            &[],
        );
    }
    Ok(bytes(&builder.build()))
}

/// `{ warnings }`, or `{ error }` if a topic with these configs can't be the journal.
#[cfg_attr(feature = "app", wasm_bindgen(js_name = checkJournalTopic, js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen(js_name = checkJournalTopic))]
pub fn check_journal_topic(partitions: usize, names: Vec<String>, values: Vec<String>) -> JsValue {
    match check_topic(partitions, |name| {
        values
            .get(names.iter().position(|candidate| candidate == name)?)
            .cloned()
    }) {
        Ok(warnings) => object(&[(
            "warnings",
            Array::from_iter(warnings.iter().map(JsValue::from)).into(),
        )]),
        Err(error) => object(&[("error", error.into())]),
    }
}

/// Finds the configs with which a cluster creates a topic.
#[cfg_attr(feature = "app", wasm_bindgen(js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen)]
pub struct TopicNegotiation(Negotiation);

#[cfg_attr(feature = "app", wasm_bindgen(js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen)]
impl TopicNegotiation {
    /// For the journal, on a cluster with this many brokers.
    #[wasm_bindgen(js_name = forJournal)]
    pub fn for_journal(brokers: usize) -> Self {
        Self(Negotiation::new(brokers, topic_settings()))
    }

    /// See `Negotiation::for_copy`.
    #[wasm_bindgen(js_name = forCopy)]
    pub fn for_copy(
        brokers: i16,
        factor: i16,
        keeps: bool,
        names: Vec<String>,
        values: Vec<String>,
    ) -> Self {
        Self(Negotiation::for_copy(
            brokers,
            factor,
            keeps,
            &names.into_iter().zip(values).collect(),
        ))
    }

    /// `{ replicationFactor, configs }` to try next.
    pub fn attempt(&self) -> JsValue {
        let attempt = self.0.attempt();
        let configs = Object::new();
        attempt
            .configs
            .iter()
            .for_each(|(name, value)| set(&configs, name, &value.into()));
        object(&[
            ("replicationFactor", attempt.replication_factor.into()),
            ("configs", configs.into()),
        ])
    }

    /// The cluster has accepted the attempt. Returns the journal's warnings if that was the last
    /// one.
    pub fn accepted(&mut self) -> Option<Vec<String>> {
        self.0
            .accepted()
            .then(|| self.0.warnings(tabmq_files::journal::TOPIC))
    }

    /// The cluster has refused the attempt. Returns its reasons if the topic can't be created.
    pub fn refused(&mut self, reason: &str) -> Option<String> {
        self.0.refused(reason).err()
    }
}
