//! The consumer for JavaScript. The public API is in `www/sdk/kafka/consumer`, which calls this
//! module.

use std::rc::Rc;

use bytes::Bytes;
use js_sys::{Array, Function, Object, Promise, Uint8Array};
use wasm_bindgen::JsValue;
use wasm_bindgen::prelude::wasm_bindgen;

use tabmq_base::rng::Rng;
use tabmq_base::sorted::SortedMap;
use tabmq_base::types::{Generation, TopicName, TopicPartition};
use tabmq_client::{
    Assignor, Consumer, ConsumerCall, ConsumerEvent, ConsumerOptions, ConsumerReply, FetchedBatch,
    GroupProtocol, Strategy,
};
use tabmq_protocol::error::wire_name;

use super::args::{FromJs, field};
use super::client::{Engine, Notification, error_object, ms, set};
use super::{clock, packed};

/// A consumer for JavaScript.
#[cfg_attr(feature = "app", wasm_bindgen(js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen)]
pub struct ConsumerHost {
    pub(super) engine: Rc<Engine<Consumer>>,
}

#[cfg_attr(feature = "app", wasm_bindgen(js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen)]
impl ConsumerHost {
    /// Opens no connection yet. `tell(type, payload)` gets events such as rebalances and
    /// crashes.
    #[wasm_bindgen(constructor)]
    pub fn new(
        client: &JsValue,
        config: &JsValue,
        connect: Function,
        tell: Function,
    ) -> Result<ConsumerHost, JsValue> {
        let assignors: Vec<_> = field(config, "assignors")?;
        let options = ConsumerOptions {
            client: FromJs::from_js(client)?,
            group_id: field(config, "groupId")?,
            protocol: match field(config, "incremental")? {
                false => GroupProtocol::Classic,
                true => GroupProtocol::Consumer {
                    member_id: Rng::new(clock::seed()).uuid().to_string(),
                    assignor: field(config, "remoteAssignor")?,
                },
            },
            assignors: assignors.into_iter().filter_map(strategy).collect(),
            session_timeout: field(config, "sessionTimeoutMs")?,
            max_poll_interval: field(config, "maxPollIntervalMs")?,
            max_poll_records: field(config, "maxPollRecords")?,
            heartbeat_interval: field(config, "heartbeatIntervalMs")?,
            auto_commit: field(config, "autoCommitMs")?,
            fetch_min_bytes: field(config, "minBytes")?,
            fetch_bytes: field(config, "maxBytes")?,
            partition_bytes: field(config, "maxBytesPerPartition")?,
            fetch_wait: field(config, "maxWaitMs")?,
            read_committed: field(config, "readCommitted")?,
            create_topics: field(config, "createTopics")?,
        };

        let concurrency: Option<usize> = field(config, "concurrency")?;
        let has_group = options.group_id.is_some();
        let mut consumer = Consumer::new(options);
        if !has_group {
            consumer.set_software(tabmq_broker::GROUPLESS_SOFTWARE);
        }
        consumer.set_concurrency(concurrency.unwrap_or(1));
        if field::<Option<bool>>(config, "pacedBatches")? == Some(true) {
            consumer.pace_batches();
        }
        if let Some(instance_id) = field(config, "groupInstanceId")? {
            consumer = consumer.with_instance_id(instance_id);
        }

        let engine = Engine::new(consumer, connect, move |notification| {
            if let Notification::Event(event) = notification {
                let (kind, payload) = event_object(&event);
                // An error that a listener throws is ignored: it must not stop the consumer.
                let _ = tell.call2(&JsValue::NULL, &kind.into(), &payload);
            }
        });
        Ok(ConsumerHost { engine })
    }

    /// Adds topics to the subscription.
    pub fn subscribe(&self, topics: Vec<String>, from_beginning: bool) -> Promise {
        let topics = topics
            .iter()
            .map(|topic| TopicName::from(topic.as_str()))
            .collect();
        self.engine.done(ConsumerCall::Subscribe {
            topics,
            from_beginning,
        })
    }

    /// Joins the group.
    pub fn start(&self) -> Promise {
        self.engine.done(ConsumerCall::Start)
    }

    /// The next batches, at most one per partition. Empty if none has come within `wait_ms`.
    #[wasm_bindgen(unchecked_return_type = "Promise<any[]>")]
    pub fn poll(&self, batches_max: usize, wait_ms: u32) -> Promise {
        self.engine.promise(
            ConsumerCall::Poll {
                batches_max,
                wait: ms(wait_ms),
            },
            |reply| match reply {
                ConsumerReply::Batches(batches) => {
                    batches.iter().map(batch_object).collect::<Array>().into()
                }
                ConsumerReply::Done => Array::new().into(),
            },
        )
    }

    /// The handler has processed its batch up to `next` (exclusive), and continues with it.
    pub fn progress(&self, topic: &str, partition: i32, next: f64) {
        let topic = TopicName::from(topic);
        self.engine.call_without_result(ConsumerCall::Progress {
            topic,
            partition,
            next: next as i64,
        });
    }

    /// The handler returns its batch, processed up to `next` (exclusive).
    pub fn processed(&self, topic: &str, partition: i32, next: f64) {
        let topic = TopicName::from(topic);
        self.engine.call_without_result(ConsumerCall::Processed {
            topic,
            partition,
            next: next as i64,
        });
    }

    /// The offsets that are processed but not committed: `[[topic, partition, next], ...]`.
    pub fn uncommitted(&self) -> Array {
        let offsets = self.engine.machine.borrow().uncommitted();
        let offsets = offsets.into_iter().map(|(topic, partition, next)| {
            Array::of3(
                &topic.as_str().into(),
                &partition.into(),
                &(next as f64).into(),
            )
        });
        offsets.collect()
    }

    /// The assignments made by a custom assignor: `[[member, bytes], ...]`, for `generation` of the
    /// `assign` event.
    pub fn assign(&self, generation: i32, assignments: &JsValue) -> Result<(), JsValue> {
        let assignments = FromJs::from_js(assignments)?;
        self.engine.call_without_result(ConsumerCall::Assign {
            generation: Generation(generation),
            assignments,
        });
        Ok(())
    }

    /// See `Consumer::position`.
    pub fn position(&self, topic: &str, partition: i32) -> Option<f64> {
        let tp = TopicPartition::new(topic, partition);
        self.engine
            .machine
            .borrow()
            .position(&tp)
            .map(|offset| offset as f64)
    }

    /// The name of the error that the consumer is retrying.
    #[wasm_bindgen(js_name = lastError)]
    pub fn last_error(&self) -> Option<String> {
        self.engine.machine.borrow().last_error().map(wire_name)
    }

    /// True if the partition is paused.
    #[wasm_bindgen(js_name = isPaused)]
    pub fn is_paused(&self, topic: &str, partition: i32) -> bool {
        self.engine
            .machine
            .borrow()
            .is_paused(&TopicName::from(topic), partition)
    }

    /// Commits `offsets`: `[[topic, partition, next, metadata], ...]`.
    pub fn commit(&self, offsets: JsValue) -> Result<Promise, JsValue> {
        Ok(self
            .engine
            .done(ConsumerCall::Commit(FromJs::from_js(&offsets)?)))
    }

    /// Continues to read at `offset`. -1 is the end of the partition, -2 its beginning.
    pub fn seek(&self, topic: &str, partition: i32, offset: f64) {
        let topic = TopicName::from(topic);
        self.engine.call_without_result(ConsumerCall::Seek {
            topic,
            partition,
            offset: offset as i64,
        });
    }

    /// Pauses or resumes `topics`: `[[topic, partitions], ...]`. An empty list of partitions means
    /// all.
    #[wasm_bindgen(js_name = setPaused)]
    pub fn set_paused(&self, topics: &JsValue, paused: bool) -> Result<(), JsValue> {
        let topics = FromJs::from_js(topics)?;
        let call = if paused {
            ConsumerCall::Pause(topics)
        } else {
            ConsumerCall::Resume(topics)
        };
        self.engine.call_without_result(call);
        Ok(())
    }

    /// Sends the next heartbeat at once, because the group may be rebalancing.
    pub fn heartbeat(&self) {
        self.engine.call_without_result(ConsumerCall::Heartbeat);
    }

    /// The page is being closed: commits and leaves the group without waiting for responses.
    pub fn depart(&self) {
        self.engine.call_without_result(ConsumerCall::Depart);
    }

    /// The cluster was closed. Every call fails from now on, with this reason.
    pub fn end(&self, reason: &str) {
        self.engine.end(reason);
    }

    /// Commits, leaves the group and closes the connections.
    pub fn close(&self) -> Promise {
        self.engine.done(ConsumerCall::Close)
    }
}

/// The assignor with this name, or a custom one if there is metadata. `None` if the name is
/// unknown.
fn strategy((name, metadata): (String, Option<Bytes>)) -> Option<Strategy> {
    match metadata {
        Some(metadata) => Some(Strategy::Host { name, metadata }),
        None => Assignor::by_name(&name).map(Strategy::Own),
    }
}

/// `{ topic, partition, highWatermark, bytes, numbers }`; for the last two see `packed`.
pub(super) fn batch_object(batch: &FetchedBatch) -> JsValue {
    let (bytes, numbers) = packed::pack(&batch.records);
    let object = Object::new();
    set(&object, "topic", &batch.topic.as_str().into());
    set(&object, "partition", &batch.partition.into());
    set(
        &object,
        "highWatermark",
        &batch.high_watermark.to_string().into(),
    );
    set(&object, "bytes", &bytes);
    set(&object, "numbers", &numbers);
    object.into()
}

/// Returns `[[topic, partitions], ...]`. These are pairs, because a topic named `__proto__` can't
/// be a key of a plain object.
fn by_topic(partitions: &SortedMap<TopicName, Vec<i32>>) -> JsValue {
    let pairs = partitions.iter().map(|(topic, partitions)| {
        let partitions: Array = partitions
            .iter()
            .map(|partition| JsValue::from(*partition))
            .collect();
        Array::of2(&topic.as_str().into(), &partitions)
    });
    pairs.collect::<Array>().into()
}

pub(super) fn event_object(event: &ConsumerEvent) -> (&'static str, JsValue) {
    let payload = Object::new();
    match event {
        ConsumerEvent::Assigned {
            generation,
            member_id,
            leader_id,
            protocol,
            partitions,
        } => {
            set(&payload, "generationId", &generation.0.into());
            set(&payload, "memberId", &member_id.into());
            set(&payload, "leaderId", &leader_id.into());
            set(&payload, "isLeader", &(member_id == leader_id).into());
            set(&payload, "groupProtocol", &protocol.into());
            set(&payload, "memberAssignment", &by_topic(partitions));
            ("assigned", payload.into())
        }
        ConsumerEvent::Revoked(partitions) => {
            set(&payload, "partitions", &by_topic(partitions));
            ("revoked", payload.into())
        }
        ConsumerEvent::Lost => ("lost", payload.into()),
        ConsumerEvent::Assign {
            generation,
            protocol,
            members,
            topics,
        } => {
            let members = members.iter().map(|(member, metadata)| {
                Array::of2(&member.into(), &Uint8Array::from(metadata.as_ref()).into())
            });
            set(&payload, "generationId", &generation.0.into());
            set(&payload, "protocol", &protocol.into());
            set(&payload, "members", &members.collect::<Array>());
            let (names, counts) = (Array::new(), Array::new());
            for (topic, count) in topics {
                names.push(&topic.as_str().into());
                counts.push(&(*count).into());
            }
            set(&payload, "topics", &names);
            set(&payload, "partitionCounts", &counts);
            ("assign", payload.into())
        }
        ConsumerEvent::Heartbeat => ("heartbeat", payload.into()),
        ConsumerEvent::Committed(offsets) => {
            let offsets = offsets.iter().map(|(topic, partition, next)| {
                Array::of3(
                    &topic.as_str().into(),
                    &(*partition).into(),
                    &(*next as f64).into(),
                )
            });
            ("committed", offsets.collect::<Array>().into())
        }
        ConsumerEvent::NotAcknowledged { error, offsets } => {
            let offsets = offsets
                .iter()
                .map(|offset| JsValue::from(offset.to_string()));
            set(&payload, "error", &error_object(error));
            set(&payload, "offsets", &offsets.collect::<Array>());
            ("notAcknowledged", payload.into())
        }
        ConsumerEvent::PartitionFailed(error) => ("partitionFailed", error_object(error)),
        ConsumerEvent::Crashed(error) => ("crashed", error_object(error)),
    }
}
