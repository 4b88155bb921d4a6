//! A cluster in Web Workers, and its builder.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::Serialize;
use serde::de::DeserializeOwned;
use tabmq_base::config::{BrokerConfig, Profile};
use tabmq_base::types::BrokerId;
use wasm_bindgen::JsValue;
use wasm_bindgen_futures::JsFuture;

use super::admin::{Admin, NewTopic};
use super::consumer::ConsumerBuilder;
use super::events::Events;
use super::js::{self, Shared};
use super::messages::Messages;
use super::outbox::OutboxBuilder;
use super::producer::Producer;
use super::table::Table;
use super::waits::Wait;
use crate::error::Error;

/// A cluster in a browser. Each broker runs in a Web Worker and stores its records in IndexedDB.
///
/// Tabs that open the same name share one cluster, whether they use this crate or the npm package.
/// Clones are cheap. The cluster closes when all clones, and all clients and streams of messages
/// made from them, have been dropped.
///
/// Clones are equal, and the type is `Send + Sync` unless the wasm is built with atomics, so it
/// fits the context of Yew and Leptos.
#[derive(Clone, PartialEq, Eq)]
pub struct Cluster {
    pub(super) shared: Arc<Shared>,
}
js::opaque_debug!(Cluster);

/// The options of a [`Cluster`].
#[derive(Debug, Clone)]
#[must_use]
pub struct ClusterBuilder {
    options: Options,
}

#[derive(Debug, Clone, Default, Serialize)]
struct Options {
    name: String,
    brokers: Option<u32>,
    profile: Option<&'static str>,
    storage: Option<&'static str>,
    config: BTreeMap<String, String>,
    topics: Vec<super::admin::TopicSpec>,
}

impl ClusterBuilder {
    /// Sets the number of brokers of a new cluster, from 1 (the default) to 9.
    pub fn brokers(mut self, count: u32) -> Self {
        self.options.brokers = Some(count);
        self
    }

    /// Creates a topic, also after [`Cluster::reset`], or adds the partitions that it lacks. As in
    /// Kafka, it has one replica unless you set `default.replication.factor`.
    pub fn topic(self, name: impl Into<String>, partitions: u32) -> Self {
        self.topic_with(NewTopic::new(name, partitions))
    }

    /// Like [`topic`](Self::topic), with replicas and configs. An existing topic gets the configs.
    pub fn topic_with(mut self, topic: NewTopic) -> Self {
        self.options.topics.push(topic.spec);
        self
    }

    /// Sets a broker config by its Kafka name. Configs are stored with the cluster.
    pub fn config(mut self, name: impl Into<String>, value: impl ToString) -> Self {
        self.options.config.insert(name.into(), value.to_string());
        self
    }

    /// Chooses the default timeouts. A failover takes about 9 s with [`Profile::Kafka`], the
    /// default, and 1 s with [`Profile::Lab`].
    pub fn profile(mut self, profile: Profile) -> Self {
        self.options.profile = Some(if profile == Profile::Lab {
            "lab"
        } else {
            "kafka"
        });
        self
    }

    /// Chooses the profile `test` instead of a [`Profile`]. It has Kafka's timeouts, but groups
    /// form and rebalance sooner. It is not stored with the cluster.
    pub fn test_profile(mut self) -> Self {
        self.options.profile = Some("test");
        self
    }

    /// Keeps the records in memory until the cluster closes. Such a cluster is not shared, whatever
    /// its name.
    pub fn in_memory(mut self) -> Self {
        self.options.storage = Some("memory");
        self
    }

    /// Starts the brokers, or joins the tab that runs them. If that tab has another profile or
    /// other configs, this one takes over to apply its own.
    pub async fn open(self) -> Result<Cluster, Error> {
        let mut config = BrokerConfig::new(Profile::Kafka, BrokerId(1), Vec::new());
        for (name, value) in &self.options.config {
            config.set(name, value).map_err(Error::of_config)?;
        }
        Ok(Cluster {
            shared: Shared::open(&self.options).await?,
        })
    }
}

impl Cluster {
    /// Begins to configure a cluster. The same name opens the same data again.
    pub fn builder(name: impl Into<String>) -> ClusterBuilder {
        ClusterBuilder {
            options: Options {
                name: name.into(),
                ..Options::default()
            },
        }
    }

    /// Wraps a cluster that the npm package's `createCluster` has opened. Dropping the result does
    /// not close it.
    pub fn from_js(cluster: JsValue) -> Result<Self, Error> {
        Ok(Self {
            shared: Shared::new(cluster, false)?,
        })
    }

    /// The cluster as the npm package presents it, for features such as transactions and snapshots.
    pub fn as_js(&self) -> &JsValue {
        &self.shared.cluster
    }

    /// Returns the cluster's producer. It is fine to call this for each send.
    pub fn producer(&self) -> Producer {
        Producer {
            shared: Arc::clone(&self.shared),
        }
    }

    /// Begins to configure a new member of a consumer group.
    pub fn consumer(&self, group: impl Into<String>) -> ConsumerBuilder {
        ConsumerBuilder::new(Arc::clone(&self.shared), group.into())
    }

    /// Reads all partitions of a topic without a group. `from` has pairs of a partition and the
    /// first offset to read there. Other partitions begin with their first record, and an offset
    /// beyond the end means the end. At the end of the topic, the stream waits for new records.
    ///
    /// This fails with the code `UNKNOWN_TOPIC_OR_PARTITION` if the topic or one of these
    /// partitions does not exist.
    pub async fn read(
        &self,
        topic: &str,
        from: impl IntoIterator<Item = (i32, i64)>,
    ) -> Result<Messages, Error> {
        Messages::without_group(self.admin(), topic, from, false).await
    }

    /// Like [`read`](Self::read), but the stream ends after the records that exist now. It waits
    /// for the open transactions among them. If the topic is deleted before the end, the last item
    /// is an error.
    pub async fn read_to_end(
        &self,
        topic: &str,
        from: impl IntoIterator<Item = (i32, i64)>,
    ) -> Result<Messages, Error> {
        Messages::without_group(self.admin(), topic, from, true).await
    }

    /// Opens a topic as a table, and waits until its rows are loaded. A topic that does not exist
    /// is created, with compaction.
    pub async fn table<T: Serialize + DeserializeOwned>(
        &self,
        topic: &str,
    ) -> Result<Table<T>, Error> {
        Table::open(Arc::clone(&self.shared), topic).await
    }

    /// Begins to configure an outbox, which delivers the records of a topic, or the changes of one
    /// table, to your server.
    pub fn outbox(&self, topic: impl Into<String>) -> OutboxBuilder {
        OutboxBuilder::of_topic(Arc::clone(&self.shared), topic.into())
    }

    /// Begins to configure an outbox for related tables, which delivers their changes in the order
    /// of the writes.
    pub fn outbox_for(&self, tables: impl IntoIterator<Item = impl Into<String>>) -> OutboxBuilder {
        let topics = tables.into_iter().map(Into::into).collect();
        OutboxBuilder::of_tables(Arc::clone(&self.shared), topics)
    }

    /// Returns a client that manages topics and looks up offsets.
    pub fn admin(&self) -> Admin {
        Admin {
            shared: Arc::clone(&self.shared),
        }
    }

    /// Returns a stream of elections, rebalances and other events from now on.
    pub fn events(&self) -> Events {
        Events::new(&self.shared)
    }

    /// Waits until a group has at least this many consumers, and they will get every record that is
    /// sent afterwards.
    pub fn wait_for(&self, group: impl Into<String>, consumers: u32) -> Wait {
        Wait::new(&self.shared, "waitFor", Some(consumers)).group(group)
    }

    /// Waits until every group with members has committed all its records, and every queue with
    /// consumers is empty.
    pub fn drained(&self) -> Wait {
        Wait::new(&self.shared, "drained", None)
    }

    /// Whether the brokers currently run in this tab.
    pub fn is_owner(&self) -> bool {
        js::get(self.as_js(), "role") == "owner"
    }

    /// Crashes a broker, which keeps only what it has stored. Brokers are numbered from 1.
    pub async fn kill(&self, broker: i32) -> Result<(), Error> {
        self.shared
            .call(self.as_js(), "kill", broker.into())
            .await
            .map(drop)
    }

    /// Starts a broker again, and waits until it may lead partitions.
    pub async fn start(&self, broker: i32) -> Result<(), Error> {
        self.shared
            .call(self.as_js(), "start", broker.into())
            .await
            .map(drop)
    }

    /// Deletes all topics and groups, and creates the builder's topics again. Consumers join their
    /// groups anew.
    pub async fn reset(&self) -> Result<(), Error> {
        self.shared
            .call(self.as_js(), "reset", JsValue::UNDEFINED)
            .await
            .map(drop)
    }

    /// Waits up to 10 s for pending sends, then closes the cluster in this tab and keeps its data.
    /// If other tabs have it open, one of them takes over.
    pub async fn close(&self) -> Result<(), Error> {
        self.end("close").await
    }

    /// Closes the cluster in all tabs and deletes its data.
    pub async fn destroy(&self) -> Result<(), Error> {
        self.end("destroy").await
    }

    async fn end(&self, how: &str) -> Result<(), Error> {
        JsFuture::from(self.shared.clients.end(how))
            .await
            .map(drop)
            .map_err(|thrown| js::error(&thrown))
    }
}
