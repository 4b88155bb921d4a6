//! An injected fault, as `www/sdk/amqp/test-hooks.js` passes it.

use wasm_bindgen::prelude::*;

use tabmq_base::time::Duration;
use tabmq_queue_server::faults::{Api, Effect, Rule};

#[wasm_bindgen]
extern "C" {
    /// A fault that `injectFault` has checked, with `id` and `hitsLeft`.
    #[wasm_bindgen(typescript_type = "object")]
    pub type QueueFault;
    #[wasm_bindgen(method, getter)]
    fn id(this: &QueueFault) -> u32;
    #[wasm_bindgen(method, getter, js_name = hitsLeft)]
    fn hits_left(this: &QueueFault) -> u32;
    #[wasm_bindgen(method, getter)]
    fn api(this: &QueueFault) -> String;
    #[wasm_bindgen(method, getter)]
    fn error(this: &QueueFault) -> Option<String>;
    #[wasm_bindgen(method, getter, js_name = delayMs)]
    fn delay_ms(this: &QueueFault) -> Option<u32>;
    #[wasm_bindgen(method, getter, js_name = clientId)]
    fn client_id(this: &QueueFault) -> Option<String>;
    #[wasm_bindgen(method, getter)]
    fn queue(this: &QueueFault) -> Option<String>;
    #[wasm_bindgen(method, getter)]
    fn exchange(this: &QueueFault) -> Option<String>;
}

pub(crate) fn rule_of(given: &QueueFault) -> Rule {
    let api = match &*given.api() {
        "connect" => Api::Connect,
        "publish" => Api::Publish,
        _ => Api::Ack,
    };
    let effect = match (given.error(), given.delay_ms()) {
        (Some(_), _) => Effect::Reject,
        (None, Some(ms)) => Effect::Delay(Duration::from_millis(ms.into())),
        (None, None) => Effect::LoseResponse,
    };
    let mut rule = Rule::new(given.id(), api, effect, given.hits_left());
    (rule.client_id, rule.queue, rule.exchange) =
        (given.client_id(), given.queue(), given.exchange());
    rule
}
