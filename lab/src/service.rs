//! A service is a client with instances, outputs, failures and retries, on any kind of broker.
//! These are the fields that a client's command has for that. `docs/dev/lessons.md` explains each.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use tabmq_base::rng::Rng;

use crate::command::Name;
use crate::fields::{Described, Field, Spec, spec, with_defaults};
use crate::input::{InputResult, Whole, read, require};

pub(crate) const OUTPUTS_MAX: usize = 8;
/// The longest name of a destination. It has room for the queue of a virtual topic.
pub(crate) const NAME_MAX: usize = 48;

spec! {
    /// The order of the fields matters: each kind of client has only the last few. See `fields_of`.
    #[derive(Default)]
    pub struct Service {
        pub retry_queue: Option<Name>,
        pub outputs: Vec<Target> = [],
        fail_percent: Whole<0, 100> = 0,
        pub retries: Whole<0, 100> = 0,
        pub retry_ms: Whole<0, 60_000> = 0,
        pub dead_letters: Option<Target>,
        skips: bool = false,
        pub instances: Whole<1, 16> = 1,
        pub replaces: bool = false,
    }
    unwritten {
        /// The command's `client`, which is also the name of the first instance.
        pub name: Name,
        /// False if the command has none of these fields.
        pub is_given: bool,
    }
}

impl Service {
    /// The fields that a command has as a service.
    pub(crate) fn fields_of(command: &str) -> Vec<Field> {
        let count = match command {
            "producer" | "publisher" | "sender" => 2,
            "consumer" | "receiver" => 8,
            "worker" => 9,
            _ => 0,
        };
        let mut fields = Self::fields();
        fields
            .drain(fields.len() - count..)
            .map(|field| Field {
                is_of_service: true,
                ..field
            })
            .collect()
    }

    /// Removes the service's fields from a command's `fields`, and parses them.
    pub(crate) fn take(command: &str, fields: &mut Map<String, Value>) -> InputResult<Self> {
        let allowed_kinds: &[Kind] = match command {
            "consumer" => &[Kind::Topic],
            "receiver" => &[Kind::Queue, Kind::Topic],
            "worker" => &[Kind::Queue, Kind::Exchange],
            _ => &[],
        };

        let service_fields: Map<_, _> = Self::fields_of(command)
            .iter()
            .filter_map(|field| fields.remove_entry(&field.name))
            .collect();
        let name = Name::of(fields.get("client").and_then(Value::as_str).unwrap_or(""));
        let service = Self {
            name,
            is_given: !service_fields.is_empty(),
            ..read(&with_defaults(service_fields, Self::fields()).into())?
        };

        require(
            service.outputs.len() <= OUTPUTS_MAX,
            "outputs",
            format!("must be at most {OUTPUTS_MAX}"),
        )?;
        for (place, targets) in [
            ("outputs", &service.outputs[..]),
            ("deadLetters", service.dead_letters.as_slice()),
        ] {
            let are_allowed = targets
                .iter()
                .all(|target| allowed_kinds.contains(&target.kind));
            require(
                are_allowed,
                place,
                format!("a {command} can't send to this kind of destination"),
            )?;
        }
        Ok(service)
    }

    pub(crate) fn targets(&self) -> impl Iterator<Item = &Target> {
        self.outputs.iter().chain(&self.dead_letters)
    }

    /// Draws whether an attempt fails. Without a failure rate it draws no number, so that the run's
    /// other random choices stay the same.
    pub(crate) fn fails(&self, rng: &mut Rng) -> bool {
        self.fail_percent.0 > 0 && rng.below(100) < self.fail_percent.0 as u64
    }

    /// True if the service acknowledges a message whose last attempt has failed.
    pub(crate) fn gives_up(&self) -> bool {
        self.skips || self.dead_letters.is_some()
    }

    /// Where a message goes after its last attempt, and the route of those copies. A route lists
    /// the services that a message has passed, so that it goes around a cycle only once.
    pub(crate) fn onward(&self, route: &str, has_failed: bool) -> (&[Target], Name) {
        if has_failed {
            return (self.dead_letters.as_slice(), Name::of(route));
        }
        let has_passed = route.split('/').any(|name| *name == *self.name);
        (
            if has_passed { &[] } else { &self.outputs },
            Name::of(&format!("{route}/{}", self.name)),
        )
    }
}

/// `/topic/NAME`, `/queue/NAME`, `/exchange/NAME` or `/exchange/NAME/KEY`.
#[derive(Debug, Clone, Deserialize, Serialize)]
#[serde(try_from = "String")]
pub struct Target {
    pub kind: Kind,
    pub name: Name,
    pub key: Name,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Kind {
    Topic,
    Queue,
    Exchange,
}

impl Described for Target {
    fn field() -> Field {
        Field::text(NAME_MAX)
    }
}

impl TryFrom<String> for Target {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let word = |text| Name::up_to(text, NAME_MAX).map_err(|what| format!("`{text}` {what}"));
        let (kind, name, key) = match text.split('/').collect::<Vec<_>>()[..] {
            ["", "topic", name] => (Kind::Topic, name, Name::default()),
            ["", "queue", name] => (Kind::Queue, name, Name::default()),
            ["", "exchange", name] => (Kind::Exchange, name, Name::default()),
            ["", "exchange", name, key] => (Kind::Exchange, name, word(key)?),
            _ => return Err("must be /topic/NAME, /queue/NAME or /exchange/NAME/KEY".to_owned()),
        };
        Ok(Self {
            kind,
            name: word(name)?,
            key,
        })
    }
}
