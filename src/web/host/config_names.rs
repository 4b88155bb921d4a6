//! Tells the package which broker configs there are.

use wasm_bindgen::prelude::wasm_bindgen;

use tabmq_base::config::BrokerConfig;

/// True if brokers have a config of this name.
#[wasm_bindgen(js_name = isBrokerConfig)]
pub fn is_broker_config(name: &str) -> bool {
    BrokerConfig::has(name)
}
