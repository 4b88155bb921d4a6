//! The JavaScript binding of the share consumer.

use std::rc::Rc;

use js_sys::{Array, Function, Object, Promise};
use wasm_bindgen::JsValue;
use wasm_bindgen::prelude::wasm_bindgen;

use tabmq_base::rng::Rng;
use tabmq_base::types::TopicName;
use tabmq_client::{
    CallId, Client, ClientInput, Outcome, ShareBatch, ShareCall, ShareConsumer, ShareOptions,
    ShareReply,
};

use super::args::{FromJs, field};
use super::client::{Engine, Notification, ms, set};
use super::clock;
use super::consumer::{batch_object, event_object};

/// A share consumer for JavaScript.
#[cfg_attr(feature = "app", wasm_bindgen(js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen)]
pub struct ShareConsumerHost {
    engine: Rc<Engine<ShareConsumer>>,
}

#[cfg_attr(feature = "app", wasm_bindgen(js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen)]
impl ShareConsumerHost {
    /// Opens no connection yet. `tell(type, payload)` gets a consumer's events.
    #[wasm_bindgen(constructor)]
    pub fn new(
        client: &JsValue,
        config: &JsValue,
        connect: Function,
        tell: Function,
    ) -> Result<ShareConsumerHost, JsValue> {
        let options = ShareOptions {
            client: FromJs::from_js(client)?,
            group_id: field(config, "groupId")?,
            member_id: Rng::new(clock::seed()).uuid().to_string(),
            records_max: 1,
            strict_limit: true,
            fetch_wait: field(config, "maxWaitMs")?,
            create_topics: field(config, "createTopics")?,
            extends_locks: field(config, "extendsLocks")?,
            is_end_uncounted: true,
        };
        let engine = Engine::new(ShareConsumer::new(options), connect, move |notification| {
            if let Notification::Event(event) = notification {
                let (kind, payload) = event_object(&event);
                // An error that a listener throws is ignored: it must not stop the consumer.
                let _ = tell.call2(&JsValue::NULL, &kind.into(), &payload);
            }
        });
        Ok(ShareConsumerHost { engine })
    }

    /// Adds topics to the subscription.
    pub fn subscribe(&self, topics: Vec<String>) -> Promise {
        let topics = topics
            .iter()
            .map(|topic| TopicName::from(topic.as_str()))
            .collect();
        self.engine.done(ShareCall::Subscribe(topics))
    }

    /// Joins the group.
    pub fn start(&self) -> Promise {
        self.engine.done(ShareCall::Start)
    }

    /// The next records, in batches with the fields `firstDelivery` and `deliveryCount` besides a
    /// consumer's. Empty if none has come within `wait_ms`. `reserve`: the most records that a
    /// fetch acquires for this poll and later ones.
    #[wasm_bindgen(unchecked_return_type = "Promise<any[]>")]
    pub fn poll(&self, records_max: usize, reserve: i32, wait_ms: u32) -> Promise {
        self.engine.machine.borrow_mut().reserve(reserve);
        self.engine.promise(
            ShareCall::Poll {
                records_max,
                wait: ms(wait_ms),
            },
            |reply| match reply {
                ShareReply::Batches(batches) => batches
                    .iter()
                    .map(share_batch_object)
                    .collect::<Array>()
                    .into(),
                ShareReply::Done => Array::new().into(),
            },
        )
    }

    /// See `ShareConsumer::waiting`.
    pub fn waiting(&self) -> usize {
        self.engine.machine.borrow().waiting()
    }

    /// The name of the error that the consumer is retrying.
    #[wasm_bindgen(js_name = lastError)]
    pub fn last_error(&self) -> Option<String> {
        self.engine
            .machine
            .borrow()
            .last_error()
            .map(tabmq_protocol::error::wire_name)
    }

    /// See `ShareConsumer::is_locked`.
    #[wasm_bindgen(js_name = isLocked)]
    pub fn is_locked(&self, delivery: f64) -> bool {
        self.engine.machine.borrow().is_locked(delivery as u64)
    }

    /// The handler has finished a record. `outcome`: 1 accepts it, 2 releases it, 3 rejects it,
    /// and 5 releases it without using up a delivery.
    pub fn finish(&self, delivery: f64, outcome: u8) {
        let outcome = outcome_of(outcome);
        self.engine.call_coalesced(ShareCall::Finish {
            delivery: delivery as u64,
            outcome,
        });
    }

    /// Like `finish` for `count` consecutive deliveries, which are all accepted.
    pub fn accept(&self, first: f64, count: u32) {
        let now = clock::now();
        let mut calls =
            (first as u64..first as u64 + u64::from(count)).map(|delivery| ShareCall::Finish {
                delivery,
                outcome: Outcome::Accept,
            });
        let Some(last) = calls.next_back() else {
            return;
        };
        for call in calls {
            self.engine
                .machine
                .borrow_mut()
                .take(now, ClientInput::Call(CallId(0), call));
        }
        self.engine.call_coalesced(last);
    }

    /// Like `finish`, but resolves when the broker has stored it. `outcome` 4 extends the record's
    /// lock.
    pub fn acknowledge(&self, delivery: f64, outcome: u8) -> Promise {
        let outcome = outcome_of(outcome);
        self.engine.done(ShareCall::Acknowledge {
            delivery: delivery as u64,
            outcome,
        })
    }

    /// The page is being closed: acknowledges and leaves the group without waiting for responses.
    pub fn depart(&self) {
        self.engine.call_without_result(ShareCall::Depart);
    }

    /// The cluster was closed. Every call fails from now on, with this reason.
    pub fn end(&self, reason: &str) {
        self.engine.end(reason);
    }

    /// Waits for the handlers, leaves the group and closes the connections.
    pub fn close(&self) -> Promise {
        self.engine.done(ShareCall::Close)
    }
}

fn outcome_of(number: u8) -> Outcome {
    match number {
        1 => Outcome::Accept,
        3 => Outcome::Reject,
        4 => Outcome::Renew,
        5 => Outcome::ReleaseUncounted,
        _ => Outcome::Release,
    }
}

fn share_batch_object(batch: &ShareBatch) -> JsValue {
    let object = Object::from(batch_object(&batch.batch));
    set(
        &object,
        "firstDelivery",
        &(batch.first_delivery as f64).into(),
    );
    set(&object, "deliveryCount", &batch.delivery_count.into());
    object.into()
}
