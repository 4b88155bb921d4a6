//! Errors on demand: the names that an order may have, and the way from a broker to the orders (www/sdk/broker/faults.js).

use std::cell::RefCell;

use js_sys::Array;
use wasm_bindgen::prelude::wasm_bindgen;

use tabmq_base::time::Duration;
use tabmq_broker::{Fault, FaultSource};
use tabmq_protocol::error::wire_name;
use tabmq_protocol::{ApiKey, Caller, ErrorCode, caller_of};

#[wasm_bindgen]
extern "C" {
    /// The orders, as one broker sees them.
    #[wasm_bindgen(typescript_type = "object")]
    pub type FaultOrders;
    #[wasm_bindgen(method)]
    fn concerns(this: &FaultOrders, api: i16) -> bool;
    /// `[code of an error, delay in ms]`; with two zeros the response is lost.
    #[wasm_bindgen(method)]
    fn take(this: &FaultOrders, api: i16, client_id: &str, topics: Array) -> Option<Array>;
}

thread_local! {
    static ORDERS: RefCell<Option<FaultOrders>> = const { RefCell::new(None) };
}

/// Gives this worker's broker its orders.
#[wasm_bindgen(js_name = useFaultOrders)]
pub fn use_fault_orders(orders: FaultOrders) {
    ORDERS.set(Some(orders));
}

pub const SOURCE: FaultSource = FaultSource {
    concerns: |api| ORDERS.with_borrow(|orders| orders.as_ref().is_some_and(|it| it.concerns(api as i16))),
    take: |api, client_id, topics| {
        let topics = topics.iter().map(|topic| wasm_bindgen::JsValue::from_str(topic)).collect();
        let taken = ORDERS.with_borrow(|orders| orders.as_ref()?.take(api as i16, client_id, topics))?;
        Some(match (taken.get(0).as_f64()? as i16, taken.get(1).as_f64()? as u64) {
            (0, 0) => Fault::LostResponse,
            (0, ms) => Fault::Delay(Duration::from_millis(ms)),
            (code, _) => Fault::Error(ErrorCode::try_from_code(code)?),
        })
    },
};

/// The key of a clients' API, such as `Produce`.
#[wasm_bindgen(js_name = apiKeyNamed)]
pub fn api_key_named(name: &str) -> Option<i16> {
    let is_named = |api| caller_of(api) != Caller::Peer && format!("{api:?}") == name;
    (0..256).find(|key| ApiKey::try_from(*key).is_ok_and(is_named))
}

/// The code of an error, such as `NOT_ENOUGH_REPLICAS`.
#[wasm_bindgen(js_name = errorCodeNamed)]
pub fn error_code_named(name: &str) -> Option<i16> {
    (-1..256).find(|code| ErrorCode::try_from_code(*code).is_some_and(|error| wire_name(error) == name))
}
