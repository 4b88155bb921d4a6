//! A cluster on TCP ports, for the tests of native programs.

mod host;
mod listener;

use std::collections::BTreeSet;
use std::sync::mpsc::{RecvTimeoutError, Sender, SyncSender, channel, sync_channel};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use tabmq_base::config::{BrokerConfig, Profile, Source, topic_entries};
use tabmq_base::types::BrokerId;
use tabmq_broker::TEST_PROFILE_CONFIGS;

use crate::error::{Error, ErrorKind};
use host::{Cluster, Event};
use listener::Listener;

/// Maximum number of events that wait for the brokers' thread.
const EVENTS_MAX: usize = 64;
const BROKERS_MAX: u32 = 9;
const READY_WAIT: Duration = Duration::from_secs(60);

/// Brokers that listen on 127.0.0.1, for any Kafka client. They run in a background thread, need no
/// async runtime, and keep their records in memory. Dropping the cluster stops them and frees their
/// ports.
///
/// ```
/// # use tabmq_api as tabmq;
/// let cluster = tabmq::TcpCluster::builder().brokers(3).profile(tabmq::Profile::Lab).start()?;
/// let servers = cluster.bootstrap_servers();    // "127.0.0.1:40001,…", for rdkafka or rskafka
/// assert_eq!(servers.split(',').count(), 3);
///
/// cluster.kill(2)?;     // closes its connections; the other brokers elect new leaders
/// cluster.start(2)?;    // with the same port and the records that it had
/// # Ok::<(), tabmq::Error>(())
/// ```
#[derive(Debug)]
pub struct TcpCluster {
    listeners: Vec<Listener>,
    events: SyncSender<Event>,
    brokers: Option<JoinHandle<()>>,
}

/// The options of a [`TcpCluster`].
#[derive(Debug, Clone)]
#[must_use]
pub struct TcpClusterBuilder {
    brokers: u32,
    port: u16,
    profile: Profile,
    has_test_profile: bool,
    configs: Vec<(String, String)>,
}

impl TcpClusterBuilder {
    /// Sets the number of brokers, from 1 (the default) to 9. The first 1, 3 or 5 elect the
    /// controller.
    pub fn brokers(self, count: u32) -> Self {
        Self {
            brokers: count,
            ..self
        }
    }

    /// Sets the port of broker 1. The others get the following ports. By default, each broker takes
    /// a free port.
    pub fn port(self, port: u16) -> Self {
        Self { port, ..self }
    }

    /// Chooses the default timeouts. A failover takes about 9 s with [`Profile::Kafka`], the
    /// default, and 1 s with [`Profile::Lab`].
    pub fn profile(self, profile: Profile) -> Self {
        Self {
            profile,
            has_test_profile: false,
            ..self
        }
    }

    /// Chooses the profile `test` instead of a [`Profile`]. It has Kafka's timeouts, but clients
    /// with their default settings join, rebalance and stop sooner.
    pub fn test_profile(self) -> Self {
        Self {
            profile: Profile::Kafka,
            has_test_profile: true,
            ..self
        }
    }

    /// Sets a broker config by its Kafka name, such as `default.replication.factor`.
    pub fn config(mut self, name: impl Into<String>, value: impl ToString) -> Self {
        self.configs.push((name.into(), value.to_string()));
        self
    }

    /// Starts the brokers, and waits until they are ready.
    pub fn start(self) -> Result<TcpCluster, Error> {
        if !(1..=BROKERS_MAX).contains(&self.brokers) {
            return Err(invalid(format!(
                "brokers: must be from 1 to {BROKERS_MAX}, not {}",
                self.brokers
            )));
        }
        if self.port.checked_add(self.brokers as u16 - 1).is_none() {
            return Err(invalid(format!(
                "port: {} leaves too few ports for {} brokers",
                self.port, self.brokers
            )));
        }

        // The listeners are declared before the channel. After an error the channel is therefore
        // dropped first, and no listener stays blocked on it.
        let mut listeners = Vec::new();
        let mut configs = Vec::new();
        let (events, inbox) = sync_channel(EVENTS_MAX);
        for index in 0..self.brokers as u16 {
            let mut config = self.config_of(BrokerId(i32::from(index) + 1))?;
            if index == 0 {
                warn_of_ignored(&config);
            }
            let port = if self.port == 0 { 0 } else { self.port + index };
            let listener =
                Listener::open(config.node_id, port, events.clone()).map_err(|cause| {
                    Error::new(
                        ErrorKind::Start,
                        format!("cannot listen on port {port}: {cause}"),
                    )
                })?;
            (config.host, config.port) =
                (listener.address.ip().to_string(), listener.address.port());
            listeners.push(listener);
            configs.push(config);
        }

        let to_brokers = events.clone();
        let brokers = thread::Builder::new()
            .name("tabmq".into())
            .spawn(move || Cluster::new(configs, self.has_test_profile, to_brokers).run(&inbox));
        let brokers = brokers.map_err(|cause| Error::new(ErrorKind::Start, cause))?;

        let cluster = TcpCluster {
            listeners,
            events,
            brokers: Some(brokers),
        };
        cluster.ask(Event::AwaitReady)?;
        Ok(cluster)
    }

    /// Builds a broker's config, with the same defaults as the npm package.
    fn config_of(&self, id: BrokerId) -> Result<BrokerConfig, Error> {
        let voters = (self.brokers.min(5) as i32 - 1) | 1;
        let mut config = BrokerConfig::new(self.profile, id, (1..=voters).map(BrokerId).collect());
        config.cluster_id = "tcp".to_owned();

        let replicas = self.brokers.min(3);
        let in_sync = self.brokers.min(2);
        let defaults = [
            ("socket.request.max.bytes", 102 << 20),
            ("group.initial.rebalance.delay.ms", 0),
            ("offsets.topic.replication.factor", replicas),
            ("transaction.state.log.replication.factor", replicas),
            ("transaction.state.log.min.isr", in_sync),
            ("share.coordinator.state.topic.replication.factor", replicas),
            ("share.coordinator.state.topic.min.isr", in_sync),
        ];
        for (name, value) in defaults {
            config
                .set(name, &value.to_string())
                .map_err(Error::of_config)?;
        }

        for (name, value) in TEST_PROFILE_CONFIGS
            .iter()
            .filter(|_| self.has_test_profile)
        {
            config.set(name, value).map_err(Error::of_config)?;
        }
        for (name, value) in &self.configs {
            config.set(name, value).map_err(Error::of_config)?;
        }
        Ok(config)
    }
}

impl TcpCluster {
    /// Begins to configure a cluster.
    pub fn builder() -> TcpClusterBuilder {
        TcpClusterBuilder {
            brokers: 1,
            port: 0,
            profile: Profile::Kafka,
            has_test_profile: false,
            configs: Vec::new(),
        }
    }

    /// The addresses of brokers 1, 2 and so on, separated by commas, for a client's
    /// `bootstrap.servers`.
    pub fn bootstrap_servers(&self) -> String {
        self.listeners
            .iter()
            .map(|listener| listener.address.to_string())
            .collect::<Vec<_>>()
            .join(",")
    }

    /// Crashes a broker, which keeps its records. It also keeps its port, but closes every
    /// connection at once.
    pub fn kill(&self, broker: i32) -> Result<(), Error> {
        self.ask(|answer| Event::Kill(BrokerId(broker), answer))?
            .map_err(invalid)
    }

    /// Starts a killed broker again. Waits until it may lead partitions, unless too few brokers run
    /// to elect a controller.
    pub fn start(&self, broker: i32) -> Result<(), Error> {
        self.ask(|answer| Event::Start(BrokerId(broker), answer))?
            .map_err(invalid)?;
        self.ask(Event::AwaitReady)
    }

    fn ask<T>(&self, question: impl FnOnce(Sender<T>) -> Event) -> Result<T, Error> {
        let (answer, answered) = channel();
        // A failed send drops the sender of the answer, so `recv_timeout` below reports it.
        let _ = self.events.send(question(answer));
        answered
            .recv_timeout(READY_WAIT)
            .map_err(|cause| match cause {
                RecvTimeoutError::Timeout => Error::new(
                    ErrorKind::Start,
                    format!("the brokers were not ready within {READY_WAIT:?}"),
                ),
                _ => Error::new(ErrorKind::Closed, "a broker has panicked"),
            })
    }
}

impl Drop for TcpCluster {
    fn drop(&mut self) {
        // Fails if the brokers' thread has panicked, which the join below reports.
        let _ = self.events.send(Event::Stop);
        let ended = self.brokers.take().map(JoinHandle::join);
        if !thread::panicking() {
            assert!(
                ended.is_none_or(|ended| ended.is_ok()),
                "a broker has panicked"
            );
        }
    }
}

/// Warns of given configs that have no effect. A config has no effect if its documentation says so,
/// or that of the topic config that inherits it.
fn warn_of_ignored(config: &BrokerConfig) {
    let entries = config
        .entries()
        .into_iter()
        .chain(topic_entries(config, &Default::default()));
    let ignored = entries
        .filter(|entry| entry.doc.contains("no effect here"))
        .flat_map(|entry| entry.synonyms);
    let given = ignored.filter(|synonym| synonym.source == Source::StaticBroker);
    let names = Vec::from_iter(BTreeSet::from_iter(given.map(|synonym| synonym.name)));
    if !names.is_empty() {
        eprintln!(
            "tabmq: these configs have no effect here: {}",
            names.join(", ")
        );
    }
}

fn invalid(message: impl ToString) -> Error {
    Error::new(ErrorKind::InvalidInput, message)
}
