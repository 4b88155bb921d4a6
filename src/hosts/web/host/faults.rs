//! Injected faults: checks the APIs and errors that a fault names, and lets a broker look up the
//! faults that www/sdk/broker/faults.js keeps.

use std::cell::RefCell;

use wasm_bindgen::prelude::wasm_bindgen;

use tabmq_base::time::Duration;
use tabmq_broker::{Fault, FaultFilters, FaultRule, FaultRules};
use tabmq_protocol::error::wire_name;
use tabmq_protocol::{ApiKey, ErrorCode, advertised_versions};

#[wasm_bindgen]
extern "C" {
    /// The faults, as one broker sees them.
    #[wasm_bindgen(typescript_type = "object")]
    pub type BrokerFaults;
    /// The rules that wait for a request of this API. Undefined if there are none.
    #[wasm_bindgen(method)]
    fn pending(this: &BrokerFaults, api: i16) -> Option<Vec<Rule>>;
    #[wasm_bindgen(method)]
    fn claim(
        this: &BrokerFaults,
        id: u32,
        client_id: &str,
        group_id: Option<&str>,
        topic: Option<&str>,
        partition: Option<i32>,
    ) -> bool;

    type Rule;
    #[wasm_bindgen(method, getter)]
    fn id(this: &Rule) -> u32;
    /// The error code; 0 for none.
    #[wasm_bindgen(method, getter)]
    fn code(this: &Rule) -> i16;
    #[wasm_bindgen(method, getter, js_name = delayMs)]
    fn delay_ms(this: &Rule) -> Option<u32>;
    #[wasm_bindgen(method, getter, js_name = clientId)]
    fn client_id(this: &Rule) -> Option<String>;
    #[wasm_bindgen(method, getter, js_name = groupId)]
    fn group_id(this: &Rule) -> Option<String>;
    #[wasm_bindgen(method, getter)]
    fn topic(this: &Rule) -> Option<String>;
    #[wasm_bindgen(method, getter)]
    fn partition(this: &Rule) -> Option<i32>;
}

thread_local! {
    static FAULTS: RefCell<Option<BrokerFaults>> = const { RefCell::new(None) };
}

/// Gives this worker's broker its faults.
#[cfg_attr(feature = "app", wasm_bindgen(js_name = useFaults, js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen(js_name = useFaults))]
pub fn use_faults(faults: BrokerFaults) {
    FAULTS.set(Some(faults));
}

pub(crate) const RULES: FaultRules = FaultRules {
    pending: |api| {
        let rules = FAULTS.with_borrow(|faults| faults.as_ref()?.pending(api as i16));
        rules.iter().flatten().map(rule_of).collect()
    },
    claim: |rule, hit| {
        let claim = |it: &BrokerFaults| {
            it.claim(
                rule.id,
                hit.client_id,
                hit.group_id,
                hit.topic,
                hit.partition,
            )
        };
        FAULTS.with_borrow(|faults| faults.as_ref().is_some_and(claim))
    },
};

fn rule_of(given: &Rule) -> FaultRule {
    let fault = match (ErrorCode::try_from_code(given.code()), given.delay_ms()) {
        (Some(error), _) => Fault::Error(error),
        (None, Some(ms)) => Fault::Delay(Duration::from_millis(ms.into())),
        (None, None) => Fault::LostResponse,
    };
    let mut rule = FaultRule::new(given.id(), fault);
    (rule.client_id, rule.group_id) = (given.client_id(), given.group_id());
    (rule.topic, rule.partition) = (given.topic(), given.partition());
    rule
}

/// True if a fault with these filters can match a request of the API.
#[cfg_attr(feature = "app", wasm_bindgen(js_name = faultCanMatch, js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen(js_name = faultCanMatch))]
pub fn fault_can_match(api: i16, group: bool, topic: bool, partition: bool) -> bool {
    ApiKey::try_from(api)
        .map(FaultFilters::of)
        .is_ok_and(|has| {
            (has.group || !group)
                && (has.topic || !topic)
                && (has.partition || !partition)
                && (has.topic_of_group || !(group && topic))
        })
}

/// The key of a clients' API, such as `Produce`.
#[cfg_attr(feature = "app", wasm_bindgen(js_name = apiKeyNamed, js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen(js_name = apiKeyNamed))]
pub fn api_key_named(name: &str) -> Option<i16> {
    advertised_versions()
        .find(|(key, ..)| key.name() == name)
        .map(|(key, ..)| key as i16)
}

/// The code of an error, such as `NOT_ENOUGH_REPLICAS`.
#[cfg_attr(feature = "app", wasm_bindgen(js_name = errorCodeNamed, js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen(js_name = errorCodeNamed))]
pub fn error_code_named(name: &str) -> Option<i16> {
    (-1..256)
        .find(|code| ErrorCode::try_from_code(*code).is_some_and(|error| wire_name(error) == name))
}
