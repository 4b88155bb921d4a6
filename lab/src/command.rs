//! The commands of a script. `docs/dev/lessons.md` explains each field.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Deref;
use std::rc::Rc;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use crate::fields::{Described, Field, choices, commands, spec, with_defaults};
use crate::input::{InputError, InputResult, Whole, read, require};
use crate::queues::jms::spec::{ReceiverSpec, SenderSpec};
use crate::queues::spec::{BindingSpec, ExchangeSpec, PublisherSpec, QueueSpec, WorkerSpec};
use crate::service::Service;

/// The longest run, in ms.
pub(crate) const TIME_MAX: i32 = 300_000;
pub(crate) const BROKERS_MAX: i32 = 9;
/// The most partitions of one topic.
pub(crate) const PARTITIONS_MAX: i32 = 12;

pub type Broker = Whole<1, BROKERS_MAX>;
pub type Time = Whole<0, TIME_MAX>;
pub type Interval = Whole<5, 60_000>;
pub type Count = Whole<0, 5000>;

/// The feature that a command or a figure needs. A file's version must be at least the one that
/// has introduced it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Feature {
    Kafka,
    Queues,
    Jms,
    SingleActiveConsumer,
    Services,
}

impl Feature {
    pub(crate) fn script_version(self) -> u64 {
        [1, 2, 3, 4, 5][self as usize]
    }

    pub(crate) fn lesson_version(self) -> u64 {
        [1, 3, 4, 5, 6][self as usize]
    }

    pub(crate) fn name(self) -> &'static str {
        [
            "Kafka",
            "queues",
            "JMS",
            "a single active consumer",
            "services",
        ][self as usize]
    }
}

/// A command and its time.
#[derive(Debug)]
pub struct Timed {
    /// In ms since the start of the run.
    pub at: i32,
    pub command: Command,
    /// A copy of the command for each further instance of a service.
    pub instances: Vec<Command>,
    /// The command as it was written, with `at`.
    pub json: Value,
}

impl Timed {
    /// Reads `{ "at": 100, "do": "crash", "broker": 1 }`. `at` counts from `begin`, and is 0 by
    /// default.
    pub(crate) fn read(json: &Value, begin: i32) -> InputResult<Self> {
        let mut fields = json
            .as_object()
            .ok_or_else(|| InputError::new("", "must be an object"))?
            .clone();
        let at: Time =
            read(&fields.remove("at").unwrap_or(0.into())).map_err(|error| error.within("at"))?;
        let Some(Value::String(name)) = fields.remove("do") else {
            return Err(InputError::new("do", "must be the name of a command"));
        };

        let service = Rc::new(Service::take(&name, &mut fields)?);
        let command = Command::read(&name, &fields, &service)?;
        let instances = (2..=service.instances.0)
            .map(|number| {
                fields.insert(
                    "client".to_owned(),
                    format!("{}-{number}", service.name).into(),
                );
                Command::read(&name, &fields, &service)
            })
            .collect::<InputResult<_>>()?;

        let at = begin + at.0;
        let mut json = json.clone();
        json["at"] = at.into();
        Ok(Self {
            at,
            command,
            instances,
            json,
        })
    }
}

commands! {
    pub enum Command {
        Crash { broker: Broker },
        Stop { broker: Broker },
        Start { broker: Broker },
        Freeze { broker: Broker },
        AddBroker {},
        RemoveBroker { broker: Broker },
        Link {
            from: Broker,
            to: Broker,
            cut: bool = false,
            delay_ms: Whole<0, 60_000> = 0,
            loss_percent: Whole<0, 100> = 0,
        },
        Isolate { brokers: Vec<Broker> },
        HoldReplication { broker: Broker },
        Heal {},

        Topic(TopicSpec),
        Partitions { topic: Name, count: Whole<1, PARTITIONS_MAX> },
        ConfigureTopic { topic: Name, config: Configs },
        ConfigureGroup { group: Name, config: Configs },
        Reassign { topic: Name, partition: Whole<0, 11>, on: Vec<Broker> },
        ElectPreferred {},
        AddVoter { broker: Broker },

        Producer(Rc<ProducerSpec>),
        Consumer(Rc<ConsumerSpec>),
        Send { client: Name, key: Option<Name>, kind: Content = "plain" },
        Seek { client: Name, offset: Option<Count>, time: Option<Time> },
        Pace { client: Name, ms: Interval },
        KeepSending { client: Name },
        LoseAck { client: Name },
        CrashClient { client: Name },
        StopClient { client: Name },
        StartClient { client: Name },

        Exchange(ExchangeSpec),
        Queue(QueueSpec),
        Bind(BindingSpec),
        Unbind(BindingSpec),
        Publisher(Rc<PublisherSpec>),
        Worker(Rc<WorkerSpec>),
        Sender(Rc<SenderSpec>),
        Receiver(Rc<ReceiverSpec>),
        CrashQueueServer {},
        FreezeQueueServer {},
        StartQueueServer {},

        Request { conn: u32, broker: Broker, #[serde(with = "hex")] frame: Vec<u8> },
        HangUp { conn: u32 },
    }
}

impl Command {
    fn read(name: &str, fields: &Map<String, Value>, service: &Rc<Service>) -> InputResult<Self> {
        let fields = with_defaults(fields.clone(), Self::fields(name));
        // With the name as the only key, serde's error has the path of the field that is wrong.
        let mut command: Command = read(&json!({ name: fields })).map_err(|error| {
            let place = error
                .place
                .strip_prefix(name)
                .map_or("do", |place| place.trim_start_matches('.'));
            InputError::new(place, error.what.replace("unknown variant", "unknown word"))
        })?;

        let service_field = match &mut command {
            Command::Producer(spec) => Rc::get_mut(spec).map(|spec| &mut spec.service),
            Command::Consumer(spec) => Rc::get_mut(spec).map(|spec| &mut spec.service),
            Command::Publisher(spec) => Rc::get_mut(spec).map(|spec| &mut spec.service),
            Command::Worker(spec) => Rc::get_mut(spec).map(|spec| &mut spec.service),
            Command::Sender(spec) => Rc::get_mut(spec).map(|spec| &mut spec.service),
            Command::Receiver(spec) => Rc::get_mut(spec).map(|spec| &mut spec.service),
            _ => None,
        };
        if let Some(service_field) = service_field {
            service_field.clone_from(service);
        }

        command.check()?;
        Ok(command)
    }

    pub(crate) fn feature(&self) -> Feature {
        use Command::*;
        match self {
            _ if self
                .new_client()
                .is_some_and(|(_, service)| service.is_given) =>
            {
                Feature::Services
            }
            Queue(spec) if spec.single_active_consumer.is_some() => Feature::SingleActiveConsumer,
            Exchange(_) | Queue(_) | Bind(_) | Unbind(_) | Publisher(_) | Worker(_) => {
                Feature::Queues
            }
            CrashQueueServer {} | FreezeQueueServer {} | StartQueueServer {} => Feature::Queues,
            Sender(_) | Receiver(_) => Feature::Jms,
            _ => Feature::Kafka,
        }
    }

    /// The name of the client that the command adds, and its service.
    pub(crate) fn new_client(&self) -> Option<(&Name, &Service)> {
        match self {
            Command::Producer(spec) => Some((&spec.client, &spec.service)),
            Command::Consumer(spec) => Some((&spec.client, &spec.service)),
            Command::Publisher(spec) => Some((&spec.client, &spec.service)),
            Command::Worker(spec) => Some((&spec.client, &spec.service)),
            Command::Sender(spec) => Some((&spec.client, &spec.service)),
            Command::Receiver(spec) => Some((&spec.client, &spec.service)),
            _ => None,
        }
    }

    /// The name of the client to which the command is given.
    pub(crate) fn client(&self) -> Option<&Name> {
        use Command::*;
        match self {
            Send { client, .. }
            | Seek { client, .. }
            | Pace { client, .. }
            | KeepSending { client }
            | LoseAck { client }
            | CrashClient { client }
            | StopClient { client }
            | StartClient { client } => Some(client),
            _ => None,
        }
    }

    /// Checks the fields that depend on each other.
    fn check(&self) -> InputResult<()> {
        match self {
            Command::Link { from, to, .. } => require(from != to, "to", "must be another broker"),
            Command::Seek { offset, time, .. } => require(
                offset.is_some() != time.is_some(),
                "",
                "needs either `offset` or `time`",
            ),
            Command::Producer(spec) => require(
                spec.idempotent != Some(true) || spec.acks == Acks::ALL,
                "idempotent",
                "needs acks \"all\"",
            ),
            Command::Consumer(spec) => {
                let is_shared = spec.protocol == Protocol::Share;
                require(
                    spec.written().next().is_some() || !spec.transactional,
                    "transactional",
                    "needs an `output` topic",
                )?;
                require(
                    !is_shared || spec.output.is_none(),
                    "output",
                    "is not for share groups",
                )?;
                require(
                    !is_shared || !spec.transactional,
                    "transactional",
                    "is not for share groups",
                )
            }
            Command::Sender(spec) => spec.check(),
            Command::Receiver(spec) => spec.check(),
            _ => Ok(()),
        }
    }
}

spec! {
    pub struct TopicSpec {
        pub topic: Name,
        pub partitions: Whole<1, PARTITIONS_MAX> = 1,
        pub replicas: Option<Broker>,
        pub on: Option<Vec<Broker>>,
        pub config: Configs = {},
    }
}

spec! {
    pub struct ProducerSpec {
        pub client: Name,
        pub topic: Name,
        pub every_ms: Interval = 500,
        pub count: Option<Count>,
        pub acks: Acks = "all",
        pub idempotent: Option<bool>,
        pub keys: Vec<Name> = [],
        pub partitioner: Placement = "sticky",
        pub linger_ms: Whole<0, 10_000> = 0,
        pub batch_bytes: Whole<1, 1_000_000> = 16_384,
        pub timeout_ms: Whole<100, TIME_MAX> = 30_000,
        pub bootstrap: Option<Vec<Broker>>,
    }
    unwritten {
        pub service: Rc<Service>,
    }
}

spec! {
    pub struct ConsumerSpec {
        pub client: Name,
        pub topic: Name,
        pub group: Name,
        pub protocol: Protocol = "classic",
        pub work_ms: Interval = 20,
        pub batch: Whole<1, 500> = 5,
        pub commit: Commit = "after",
        pub from_beginning: bool = true,
        pub read_committed: bool = false,
        pub max_poll_ms: Whole<100, TIME_MAX> = 30_000,
        pub output: Option<Name>,
        pub transactional: bool = false,
        pub crash_after: Option<Whole<1, 5000>>,
    }
    unwritten {
        pub service: Rc<Service>,
    }
}

impl ConsumerSpec {
    /// The topics to which it may write.
    pub(crate) fn written(&self) -> impl Iterator<Item = &Name> {
        self.output
            .iter()
            .chain(self.service.targets().map(|target| &target.name))
    }
}

choices! {
    /// What a record is for its consumers.
    #[derive(Serialize)]
    pub enum Content {
        Plain,
        /// Every consumer fails to process it.
        Poison,
        /// It has no value.
        Tombstone,
    }
}

choices! {
    /// How a producer places records without a key.
    pub enum Placement {
        Sticky,
        RoundRobin,
        Random,
    }
}

choices! {
    pub enum Protocol {
        Classic,
        /// The classic protocol with KIP-429.
        Cooperative,
        /// KIP-848.
        Consumer,
        /// KIP-932.
        Share,
    }
}

choices! {
    /// When a consumer commits a batch: before or after it has processed the records.
    pub enum Commit {
        After,
        Before,
        Never,
    }
}

/// A producer's `acks`, as the number in a Produce request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(try_from = "Value")]
pub struct Acks(pub i16);

impl Acks {
    pub(crate) const ALL: Acks = Acks(-1);
}

impl Described for Acks {
    fn field() -> Field {
        Field::of(json!(["all", 1, 0]))
    }
}

impl TryFrom<Value> for Acks {
    type Error = String;

    fn try_from(json: Value) -> Result<Self, String> {
        match text_of(&json).as_str() {
            "0" => Ok(Acks(0)),
            "1" => Ok(Acks(1)),
            "all" | "-1" => Ok(Acks::ALL),
            _ => Err(format!("must be 0, 1 or \"all\", not {json}")),
        }
    }
}

/// Configs by Kafka's names.
#[derive(Debug, Clone, Default, Deserialize)]
pub struct Configs(BTreeMap<String, Value>);

impl Described for Configs {
    fn field() -> Field {
        Field::of("config")
    }
}

impl Configs {
    pub(crate) fn pairs(&self) -> impl Iterator<Item = (String, String)> {
        self.0
            .iter()
            .map(|(name, value)| (name.clone(), text_of(value)))
    }
}

fn text_of(json: &Value) -> String {
    json.as_str()
        .map_or_else(|| json.to_string(), str::to_owned)
}

/// The name of a client, a topic, a group or a key. It is short enough for the page's picture, and
/// a `Check` reads it as one word.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Deserialize, Serialize)]
#[serde(try_from = "String")]
pub struct Name(Rc<str>);

impl Name {
    const MAX: usize = 24;

    pub(crate) fn of(name: &str) -> Self {
        Self(name.into())
    }

    /// Checks a name that may have up to `max` characters.
    pub(crate) fn up_to(name: &str, max: usize) -> Result<Self, String> {
        let is_word = name.starts_with(char::is_alphabetic)
            && name
                .chars()
                .all(|letter| letter.is_alphanumeric() || "._-".contains(letter));
        if is_word && name.chars().count() <= max {
            return Ok(Self::of(name));
        }
        Err(format!(
            "must begin with a letter, and have at most {max} letters, digits, dots, hyphens and underscores"
        ))
    }
}

impl Described for Name {
    fn field() -> Field {
        Field::text(Self::MAX)
    }
}

impl TryFrom<String> for Name {
    type Error = String;

    fn try_from(name: String) -> Result<Self, String> {
        Self::up_to(&name, Self::MAX)
    }
}

impl Deref for Name {
    type Target = str;

    fn deref(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}
