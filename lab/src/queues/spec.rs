//! The fields of the commands about queues. `docs/dev/lessons.md` explains each.

use std::ops::Deref;
use std::rc::Rc;

use serde::Deserialize;

use super::jms::spec::{ReceiverSpec, SenderSpec};
use crate::command::{Count, Interval, Name};
use crate::fields::{Described, Field, choices, spec};
use crate::input::Whole;
use crate::service::Service;

const PATTERN_MAX: usize = 40;

/// A message's number in the picture.
pub type Number = Whole<1, 5000>;

spec! {
    pub struct ExchangeSpec {
        pub exchange: Name,
        pub r#type: ExchangeType = "direct",
    }
}

choices! {
    pub enum ExchangeType {
        Direct,
        Fanout,
        Topic,
    }
}

impl ExchangeType {
    /// The name, as it is sent on the wire.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Direct => "direct",
            Self::Fanout => "fanout",
            Self::Topic => "topic",
        }
    }
}

spec! {
    pub struct QueueSpec {
        pub queue: Name,
        pub ttl_ms: Option<Whole<1, 60_000>>,
        pub max_length: Option<Count>,
        pub dead_letter_exchange: Option<Name>,
        pub dead_letter_key: Option<Name>,
        pub single_active_consumer: Option<bool>,
    }
}

spec! {
    pub struct BindingSpec {
        pub exchange: Name,
        pub queue: Name,
        pub pattern: Pattern = "",
    }
}

spec! {
    pub struct PublisherSpec {
        pub client: Name,
        /// `None` for the default exchange, which takes the name of a queue as the key.
        pub exchange: Option<Name>,
        pub keys: Vec<Name> = [],
        pub every_ms: Interval = 500,
        pub count: Option<Count>,
        pub confirms: bool = true,
        pub persistent: bool = true,
    }
    unwritten {
        /// Set if it is a sender.
        pub jms: Option<Rc<SenderSpec>>,
        pub service: Rc<Service>,
    }
}

spec! {
    pub struct WorkerSpec {
        pub client: Name,
        pub queue: Name,
        /// 0 for no limit.
        pub prefetch: Count = 1,
        pub work_ms: Interval = 300,
        pub auto_ack: bool = false,
        pub fails_on: Vec<Number> = [],
        /// How long a message keeps failing after its first attempt has ended; `None` for ever.
        pub fails_for_ms: Option<Whole<1, 60_000>>,
        pub on_failure: OnFailure = "reject",
        pub crash_on: Option<Number>,
        pub crash_point: CrashPoint = "midway",
    }
    unwritten {
        /// Set if it is a receiver.
        pub jms: Option<Rc<ReceiverSpec>>,
        pub service: Rc<Service>,
    }
}

choices! {
    /// What a worker does with a message on which it has failed.
    pub enum OnFailure {
        Reject,
        Requeue,
    }
}

choices! {
    /// When in its work on a message a worker is killed.
    pub enum CrashPoint {
        Midway,
        BeforeAck,
    }
}

/// The key of a binding, which may have `*` and `#`.
#[derive(Debug, Deserialize)]
#[serde(try_from = "String")]
pub struct Pattern(String);

impl Described for Pattern {
    fn field() -> Field {
        Field::text(PATTERN_MAX)
    }
}

impl TryFrom<String> for Pattern {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let is_plain = text
            .chars()
            .all(|letter| letter.is_alphanumeric() || "._-*#".contains(letter));
        if is_plain && text.chars().count() <= PATTERN_MAX {
            return Ok(Self(text));
        }
        Err(format!(
            "must have at most {PATTERN_MAX} letters, digits, dots, hyphens, underscores, * and #"
        ))
    }
}

impl Deref for Pattern {
    type Target = str;

    fn deref(&self) -> &str {
        &self.0
    }
}
