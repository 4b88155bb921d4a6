//! Reads a broker's config from JavaScript.

use js_sys::{Object, Reflect};
use wasm_bindgen::JsValue;

use tabmq_base::config::{BrokerConfig, Profile};
use tabmq_base::types::BrokerId;
use tabmq_broker::TEST_PROFILE_CONFIGS;

use crate::args::{ArgumentError, FromJs, field};

/// True if a broker's options name the profile `test`: a layer on top of `Profile::Kafka`.
pub(super) fn has_test_profile(options: &JsValue) -> bool {
    field::<String>(options, "profile").is_ok_and(|profile| profile == "test")
}

/// The options that the page sets for a broker. `config`: broker configs by Kafka's names.
impl FromJs for BrokerConfig {
    fn from_js(value: &JsValue) -> Result<Self, ArgumentError> {
        let profile: String = field(value, "profile")?;
        let profile = match profile.as_str() {
            "lab" => Profile::Lab,
            "kafka" | "test" => Profile::Kafka,
            _ => {
                return Err(ArgumentError::new(format!(
                    "profile '{profile}' is not 'kafka', 'lab' or 'test'"
                )));
            }
        };
        let voters: Vec<i32> = field(value, "voters")?;
        let voters = voters.into_iter().map(BrokerId).collect();
        let mut broker = BrokerConfig::new(profile, BrokerId(field(value, "nodeId")?), voters);
        broker.cluster_id = field(value, "clusterId")?;
        broker.host = field(value, "host")?;
        broker.port = field(value, "port")?;
        broker.has_run = field(value, "hasRun").unwrap_or_default();
        if field(value, "hasKafka3Defaults").unwrap_or_default() {
            broker.use_kafka_3_defaults();
        }
        for (name, default) in TEST_PROFILE_CONFIGS
            .iter()
            .filter(|_| has_test_profile(value))
        {
            broker
                .set(name, default)
                .map_err(|error| ArgumentError::new(error.to_string()))?;
        }

        let configs: Object = Reflect::get(value, &"config".into())
            .unwrap_or_default()
            .into();
        for (name, value) in Vec::<(String, String)>::from_js(&Object::entries(&configs))? {
            broker
                .set(&name, &value)
                .map_err(|error| ArgumentError::new(error.to_string()))?;
        }
        Ok(broker)
    }
}
