//! A row of the config tables, and a config's value with its source.

use super::{Kind, Profile};

/// A config: its name, type, defaults and documentation.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Row {
    /// The name in Kafka.
    pub name: &'static str,
    /// The type of its values.
    pub kind: Kind,
    /// Documentation in one sentence. It also says if the config has no effect here.
    pub doc: &'static str,
    /// The defaults of the profiles `kafka` and `lab`. `None`: the config has no value by default.
    defaults: [Option<&'static str>; 2],
    /// For a broker config: true if it can change while the broker runs.
    pub dynamic: bool,
    /// For a topic or group config: the broker configs that it inherits from, each with the factor
    /// that converts its unit. The first one that has a value counts.
    pub broker: &'static [(&'static str, i64)],
}

impl Row {
    /// A config with the same default in both profiles.
    pub(super) const fn new(
        name: &'static str,
        kind: Kind,
        default: &'static str,
        doc: &'static str,
    ) -> Row {
        Row {
            name,
            kind,
            doc,
            defaults: [Some(default), Some(default)],
            dynamic: false,
            broker: &[],
        }
    }

    /// A config that has no value by default.
    pub(super) const fn unset(name: &'static str, kind: Kind, doc: &'static str) -> Row {
        Row {
            name,
            kind,
            doc,
            defaults: [None, None],
            dynamic: false,
            broker: &[],
        }
    }

    /// Sets the default of the profile `lab`.
    pub(super) const fn lab(self, default: &'static str) -> Row {
        Row {
            defaults: [self.defaults[0], Some(default)],
            ..self
        }
    }

    /// Makes the config changeable while the broker runs.
    pub(super) const fn dynamic(self) -> Row {
        Row {
            dynamic: true,
            ..self
        }
    }

    /// Inherits the default from these broker configs.
    pub(super) const fn from(self, broker: &'static [(&'static str, i64)]) -> Row {
        Row { broker, ..self }
    }

    /// The default in `profile`.
    pub(crate) fn default(&self, profile: Profile) -> Option<&'static str> {
        match profile {
            Profile::Kafka => self.defaults[0],
            Profile::Lab => self.defaults[1],
        }
    }
}

/// The source of a value, with Kafka's number for it (`ConfigEntry.ConfigSource`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Source {
    /// Set on the topic.
    Topic = 1,
    /// Dynamic config of this broker.
    DynamicBroker = 2,
    /// Dynamic config of all brokers.
    DynamicDefaultBroker = 3,
    /// Static config, given to this broker at its start.
    StaticBroker = 4,
    /// The profile's default.
    Default = 5,
    /// Set on the client metrics subscription.
    ClientMetrics = 7,
    /// Set on the group.
    Group = 8,
}

/// One of the places where a config's value can be set. The first one in the list counts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Synonym {
    /// The name of the config that is set there.
    pub name: String,
    /// The value set there.
    pub value: String,
    /// The kind of place.
    pub source: Source,
}

/// A config as described by DescribeConfigs.
#[derive(Debug, Clone, PartialEq)]
pub struct ConfigEntry {
    /// The name of the config.
    pub name: String,
    /// The current value, if there is one.
    pub value: Option<String>,
    /// The type of the value. `None` for an unknown config, whose value is not shown.
    pub kind: Option<Kind>,
    /// True if the config can't change while brokers run.
    pub read_only: bool,
    /// All places where the value is set, in the order in which they count.
    pub synonyms: Vec<Synonym>,
    /// Documentation in one sentence.
    pub doc: &'static str,
}

impl ConfigEntry {
    /// The source of the current value.
    pub fn source(&self) -> Source {
        self.synonyms
            .first()
            .map_or(Source::Default, |synonym| synonym.source)
    }
}
