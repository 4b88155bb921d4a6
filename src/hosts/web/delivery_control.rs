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

#[cfg_attr(feature = "app", wasm_bindgen(js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen)]
impl ConsumerHost {
    /// Makes a new consumer keep the start positions that an earlier one has chosen.
    #[wasm_bindgen(js_name = keepStarts)]
    pub fn keep_starts(&self, earlier: &ConsumerHost) {
        self.engine
            .machine
            .borrow_mut()
            .keep_starts_of(&earlier.engine.machine.borrow());
    }

    /// Resolves when the start of each assigned partition is known, or after `wait_ms`.
    #[wasm_bindgen(js_name = awaitStarts)]
    pub fn await_starts(&self, wait_ms: u32) -> Promise {
        let start =
            move |consumer: &mut Consumer, now, id| consumer.await_starts(now, id, ms(wait_ms));
        let call = Rc::clone(&self.engine).call_with(start);
        future_to_promise(async move { call.await.map(|_| JsValue::UNDEFINED) })
    }

    /// The id of the topic that the consumer reads under this name.
    #[wasm_bindgen(js_name = consumedTopicId)]
    pub fn consumed_topic_id(&self, topic: &str) -> Option<String> {
        let consumer = self.engine.machine.borrow();
        let id = consumer.topic_id(&TopicName::from(topic))?;
        Some(id.to_string())
    }

    /// Pauses a partition before a retry.
    #[wasm_bindgen(js_name = postponePartition)]
    pub fn postpone_partition(&self, topic: &str, partition: i32, pause_ms: u32) {
        let tp = TopicPartition::new(topic, partition);
        self.engine
            .machine
            .borrow_mut()
            .postpone(clock::now(), &tp, ms(pause_ms));
    }

    /// Requests metadata at once.
    #[wasm_bindgen(js_name = refreshMetadata)]
    pub fn refresh_metadata(&self) {
        self.engine
            .machine
            .borrow_mut()
            .refresh_metadata(clock::now());
        self.engine.turn();
    }

    /// Tells the consumer whether somebody is waiting for its commits.
    #[wasm_bindgen(js_name = setPromptCommits)]
    pub fn set_prompt_commits(&self, is_prompt: bool) {
        self.engine
            .machine
            .borrow_mut()
            .set_prompt_commits(is_prompt);
        self.engine.turn();
    }

    /// The page is being frozen, or runs again.
    #[wasm_bindgen(js_name = setSuspended)]
    pub fn set_suspended(&self, is_suspended: bool) {
        self.engine
            .machine
            .borrow_mut()
            .set_suspended(clock::now(), is_suspended);
        self.engine.turn();
    }

    /// Takes the notices that are to be logged, each with the fields that it has:
    /// `[{ kind, topic, partition, offset, to, error }, ...]`.
    #[wasm_bindgen(js_name = takeNotices)]
    pub fn take_notices(&self) -> Array {
        let notices = self.engine.machine.borrow_mut().take_notices(clock::now());
        notices.iter().map(notice_object).collect()
    }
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
