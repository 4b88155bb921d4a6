//! The admin client: `AdminHost` takes each call as an object with its name and arguments.

use js_sys::Function;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::{Value, json};
use tabmq::web::AdminHost;
use wasm_bindgen::JsValue;

use super::BROKERS;
use crate::support::{TIMEOUT_MS, from_js, to_js, until};

pub struct Admin(AdminHost);

/// A partition, as the cluster's metadata has it.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Partition {
    #[serde(rename = "partitionId")]
    pub id: i32,
    /// -1 while there is none.
    pub leader: i32,
    pub leader_epoch: i32,
    /// The in-sync replicas: the brokers that have every acknowledged record.
    pub isr: Vec<i32>,
}

#[derive(Deserialize)]
struct Topic {
    partitions: Vec<Partition>,
}

#[derive(Deserialize)]
struct ClusterDescription {
    brokers: Vec<IgnoredAny>,
}

impl Admin {
    pub(super) fn new(client: &JsValue, connect: Function) -> Admin {
        Admin(AdminHost::new(client, TIMEOUT_MS, connect).unwrap())
    }

    /// Creates a topic with a replica of each partition on every broker.
    pub async fn create_topic(&self, topic: &str, partitions: i32) {
        let topic = json!({
            "topic": topic,
            "partitions": partitions,
            "replicationFactor": BROKERS.len(),
            "replicas": [],
            "configs": [],
        });
        self.call(json!({ "call": "createTopics", "topics": [topic], "validateOnly": false })).await.unwrap();
    }

    /// The partitions of a topic. A broker learns of a new topic a moment after the controller.
    pub async fn partitions(&self, topic: &str) -> Vec<Partition> {
        let call = json!({ "call": "fetchTopicMetadata", "topics": [topic] });
        let found = until("the topic is known", async || self.call(call.clone()).await.ok()).await;
        from_js::<Vec<Topic>>(found).remove(0).partitions
    }

    /// Waits until the first partition of a topic meets a condition.
    pub async fn wait_for(&self, topic: &str, what: &str, is_met: impl Fn(&Partition) -> bool) -> Partition {
        until(what, async || Some(self.partitions(topic).await.remove(0)).filter(&is_met)).await
    }

    pub(super) async fn wait_for_brokers(&self, count: usize) {
        until("all brokers have joined", async || {
            let found = self.call(json!({ "call": "describeCluster" })).await.ok()?;
            (from_js::<ClusterDescription>(found).brokers.len() == count).then_some(())
        })
        .await;
    }

    async fn call(&self, call: Value) -> Result<JsValue, JsValue> {
        self.0.call(to_js(call)).await
    }
}
