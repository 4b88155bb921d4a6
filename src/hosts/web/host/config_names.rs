//! Tells the package which configs there are, and which values they accept.

use wasm_bindgen::prelude::wasm_bindgen;

use tabmq_base::config::{BrokerConfig, Profile, check_topic_configs};
use tabmq_base::types::BrokerId;

/// True if brokers have a config of this name.
#[cfg_attr(feature = "app", wasm_bindgen(js_name = isBrokerConfig, js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen(js_name = isBrokerConfig))]
pub fn is_broker_config(name: &str) -> bool {
    BrokerConfig::has(name)
}

/// Why brokers, or topics, refuse this config; nothing if they accept it.
#[cfg_attr(feature = "app", wasm_bindgen(js_name = configRefusal, js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen(js_name = configRefusal))]
pub fn config_refusal(name: &str, value: &str, of_topic: bool) -> Option<String> {
    let mut broker = BrokerConfig::new(Profile::Kafka, BrokerId(1), vec![BrokerId(1)]);
    let checked = if of_topic {
        check_topic_configs(
            &broker,
            &[(name.to_owned(), value.to_owned())].into_iter().collect(),
        )
    } else {
        broker.set(name, value)
    };
    checked.err().map(|error| error.to_string())
}
