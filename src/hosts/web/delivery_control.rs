//! The consumer's calls for the JavaScript that runs a program's handlers in turns.

use std::rc::Rc;

use js_sys::{Array, Object, Promise};
use wasm_bindgen::JsValue;
use wasm_bindgen::prelude::wasm_bindgen;
use wasm_bindgen_futures::future_to_promise;

use tabmq_base::types::{TopicName, TopicPartition};
use tabmq_client::{Consumer, ConsumerNotice};
use tabmq_protocol::error::wire_name;

use super::client::{ms, set};
use super::{ConsumerHost, clock};

/// Makes a new consumer keep the start positions that an earlier one has chosen.
#[cfg_attr(feature = "app", wasm_bindgen(js_name = keepStarts, js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen(js_name = keepStarts))]
pub fn keep_starts(host: &ConsumerHost, earlier: &ConsumerHost) {
    host.engine
        .machine
        .borrow_mut()
        .keep_starts_of(&earlier.engine.machine.borrow());
}

/// Resolves when the start of each assigned partition is known, or after `wait_ms`.
#[cfg_attr(feature = "app", wasm_bindgen(js_name = awaitStarts, js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen(js_name = awaitStarts))]
pub fn await_starts(host: &ConsumerHost, wait_ms: u32) -> Promise {
    let start = move |consumer: &mut Consumer, now, id| consumer.await_starts(now, id, ms(wait_ms));
    let call = Rc::clone(&host.engine).call_with(start);
    future_to_promise(async move { call.await.map(|_| JsValue::UNDEFINED) })
}

/// The id of the topic that the consumer reads under this name.
#[cfg_attr(feature = "app", wasm_bindgen(js_name = consumedTopicId, js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen(js_name = consumedTopicId))]
pub fn consumed_topic_id(host: &ConsumerHost, topic: &str) -> Option<String> {
    let consumer = host.engine.machine.borrow();
    let id = consumer.topic_id(&TopicName::from(topic))?;
    Some(id.to_string())
}

/// Pauses a partition before a retry.
#[cfg_attr(feature = "app", wasm_bindgen(js_name = postponePartition, js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen(js_name = postponePartition))]
pub fn postpone_partition(host: &ConsumerHost, topic: &str, partition: i32, pause_ms: u32) {
    let tp = TopicPartition::new(topic, partition);
    host.engine
        .machine
        .borrow_mut()
        .postpone(clock::now(), &tp, ms(pause_ms));
}

/// Requests metadata at once.
#[cfg_attr(feature = "app", wasm_bindgen(js_name = refreshMetadata, js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen(js_name = refreshMetadata))]
pub fn refresh_metadata(host: &ConsumerHost) {
    host.engine
        .machine
        .borrow_mut()
        .refresh_metadata(clock::now());
    host.engine.turn();
}

/// Tells the consumer whether somebody is waiting for its commits.
#[cfg_attr(feature = "app", wasm_bindgen(js_name = setPromptCommits, js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen(js_name = setPromptCommits))]
pub fn set_prompt_commits(host: &ConsumerHost, is_prompt: bool) {
    host.engine
        .machine
        .borrow_mut()
        .set_prompt_commits(is_prompt);
    host.engine.turn();
}

/// The page is being frozen, or runs again.
#[cfg_attr(feature = "app", wasm_bindgen(js_name = suspendConsumer, js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen(js_name = suspendConsumer))]
pub fn suspend_consumer(host: &ConsumerHost, is_suspended: bool) {
    host.engine
        .machine
        .borrow_mut()
        .set_suspended(clock::now(), is_suspended);
    host.engine.turn();
}

/// Takes the notices that are to be logged: `[{ kind, topic, partition, offset, to, error }, ...]`,
/// each with the fields that it has.
#[cfg_attr(feature = "app", wasm_bindgen(js_name = takeNotices, js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen(js_name = takeNotices))]
pub fn take_notices(host: &ConsumerHost) -> Array {
    let notices = host.engine.machine.borrow_mut().take_notices(clock::now());
    notices.iter().map(notice_object).collect()
}

fn notice_object(notice: &ConsumerNotice) -> JsValue {
    let object = Object::new();
    let set_partition = |tp: &TopicPartition| {
        set(&object, "topic", &tp.topic.as_str().into());
        set(&object, "partition", &tp.partition.0.into());
    };
    let set_offset = |name, offset: &i64| set(&object, name, &offset.to_string().into());

    let kind = match notice {
        ConsumerNotice::OffsetReset {
            partition,
            from,
            to,
        } => {
            set_partition(partition);
            set_offset("offset", from);
            set_offset("to", to);
            "offsetReset"
        }
        ConsumerNotice::Overdue(partition) => {
            set_partition(partition);
            "overdue"
        }
        ConsumerNotice::Removed(error) => {
            set(&object, "error", &wire_name(*error).into());
            "removed"
        }
        ConsumerNotice::NoCoordinator => "noCoordinator",
        ConsumerNotice::NoAssignment => "noAssignment",
        ConsumerNotice::PendingOffsets => "pendingOffsets",
        ConsumerNotice::NoTopic(topic) => {
            set(&object, "topic", &topic.as_str().into());
            "noTopic"
        }
        ConsumerNotice::NoLeader(partition) => {
            set_partition(partition);
            "noLeader"
        }
        ConsumerNotice::FetchFails(partition, error) => {
            set_partition(partition);
            set(&object, "error", &wire_name(*error).into());
            "fetchFails"
        }
        ConsumerNotice::CommitFails(error) => {
            set(&object, "error", &wire_name(*error).into());
            "commitFails"
        }
        ConsumerNotice::OpenTransaction { partition, offset } => {
            set_partition(partition);
            set_offset("offset", offset);
            "openTransaction"
        }
    };
    set(&object, "kind", &kind.into());
    object.into()
}
