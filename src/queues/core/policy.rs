//! Policies: settings for all queues or exchanges whose names match a pattern.

use crate::pattern::Pattern;
use crate::{Error, ErrorKind, Name, Table, Value};

/// A policy. Of those that match, only the one with the highest priority applies.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Policy {
    pattern: Pattern,
    /// `all`, `exchanges`, `queues`, `classic_queues`, `quorum_queues` or `streams`.
    pub apply_to: String,
    /// Higher ones win.
    pub priority: i64,
    /// Arguments without their `x-`.
    pub definition: Table,
    /// True for a policy that 0.3.0 stored and that keeps that release's rules. The current rules
    /// could put its queues under other limits, and drop their messages.
    pub(crate) has_old_rules: bool,
}

/// What a policy may apply to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Target {
    /// An exchange.
    Exchange,
    /// A classic queue.
    Classic,
    /// A quorum queue.
    Quorum,
    /// A stream.
    Stream,
}

impl Target {
    /// False for the `unsupported_policies` of RabbitMQ's queue types.
    fn supports(self, key: &str) -> bool {
        match key {
            _ if self == Self::Exchange => true,
            "queue-mode" | "queue-master-locator" => self == Self::Classic,
            "ha-mode" | "ha-params" | "ha-sync-mode" => self == Self::Classic,
            "ha-promote-on-shutdown" | "ha-promote-on-failure" => self == Self::Classic,
            "delivery-limit" | "dead-letter-strategy" | "target-group-size" => self == Self::Quorum,
            "max-in-memory-length" | "max-in-memory-bytes" => self == Self::Quorum,
            "max-age" | "stream-max-segment-size-bytes" | "initial-cluster-size" => {
                self == Self::Stream
            }
            "expires" | "message-ttl" | "max-length" | "overflow" => self != Self::Stream,
            "dead-letter-exchange" | "dead-letter-routing-key" => self != Self::Stream,
            _ => true,
        }
    }
}

const APPLY_TO: [&str; 6] = [
    "all",
    "exchanges",
    "queues",
    "classic_queues",
    "quorum_queues",
    "streams",
];

fn refuse(why: String) -> Error {
    ErrorKind::PreconditionFailed.because(format!("Validation failed\n\n{why}\n"))
}

impl Policy {
    /// True if a policy's definition may have this key.
    pub fn is_known_key(key: &str) -> bool {
        is_valid(key, &Value::text("")).is_some()
    }

    /// Checks a policy.
    pub fn new(
        pattern: &str,
        apply_to: &str,
        priority: i64,
        definition: Table,
    ) -> Result<Self, Error> {
        let policy = Self::stored(pattern, apply_to, priority, definition)?;
        policy.pattern_error().map(refuse).map_or(Ok(policy), Err)
    }

    /// Like `new`, for a stored policy. With an invalid pattern, it applies to nothing.
    pub(crate) fn stored(
        pattern: &str,
        apply_to: &str,
        priority: i64,
        definition: Table,
    ) -> Result<Self, Error> {
        if !APPLY_TO.contains(&apply_to) {
            return Err(refuse(format!(
                "apply-to '{apply_to}' unrecognised; should be one of: {}",
                APPLY_TO.join(", ")
            )));
        }
        if definition.0.is_empty() {
            return Err(refuse("no policy provided".into()));
        }
        for (key, value) in &definition.0 {
            let key = String::from_utf8_lossy(key);
            match is_valid(&key, value) {
                Some(true) => {}
                Some(false) => {
                    return Err(refuse(format!("{value} is not a valid value of {key}")));
                }
                None => return Err(refuse(format!("{key} is not a recognised policy setting"))),
            }
        }
        Ok(Self {
            pattern: Pattern::stored(pattern),
            apply_to: apply_to.into(),
            priority,
            definition,
            has_old_rules: false,
        })
    }

    /// The regular expression for the names.
    pub fn pattern(&self) -> &str {
        self.pattern.as_str()
    }

    /// What is wrong with the pattern of a stored policy.
    pub(crate) fn pattern_error(&self) -> Option<String> {
        self.pattern.error()
    }

    /// True if the pattern is found in this name.
    pub(crate) fn fits(&self, name: &str) -> bool {
        self.pattern.matches(name)
    }

    /// Refuses a pattern that would hold the server up while it is matched with these names.
    pub fn check_cost<'a>(&self, names: impl Iterator<Item = &'a str>) -> Result<(), Error> {
        if self.pattern.matches_each(&Vec::from_iter(names)).is_some() {
            return Ok(());
        }
        Err(ErrorKind::PreconditionFailed.because(format!(
            "the pattern '{:.255}' takes too many steps for the names of the queues and exchanges. Avoid nested \
             repetitions such as (a+)+, and very large patterns",
            self.pattern()
        )))
    }

    /// True if the pattern has reached the step limit since the last call.
    pub(crate) fn take_given_up(&self) -> bool {
        self.pattern.take_given_up()
    }

    /// True if `apply_to` includes this target.
    pub(crate) fn is_for(&self, target: Target) -> bool {
        match self.apply_to.as_str() {
            "exchanges" => target == Target::Exchange,
            "queues" => target != Target::Exchange,
            "classic_queues" => target == Target::Classic,
            "quorum_queues" => target == Target::Quorum,
            "streams" => target == Target::Stream,
            _ => true,
        }
    }

    /// A key that keeps the whole policy off this type of queue.
    pub(crate) fn unsupported_key(&self, target: Target) -> Option<&str> {
        let mut keys = self
            .definition
            .0
            .iter()
            .filter_map(|(key, _)| std::str::from_utf8(key).ok());
        keys.find(|key| !target.supports(key))
    }

    /// True if 0.3.0 derived other settings for this queue from the policy: that release skipped no
    /// policy, and let `x-overflow` win. A stream is not affected, because it uses a policy only to
    /// create its topic.
    pub(crate) fn differed_for(&self, target: Target, arguments: &Table) -> bool {
        let overflows = arguments
            .get("x-overflow")
            .zip(self.definition.get("overflow"));
        let overrides =
            overflows.is_some_and(|(argument, of_policy)| argument.as_str() != of_policy.as_str());
        target != Target::Stream && self.unsupported_key(target).is_some()
            || target == Target::Quorum && overrides
    }

    /// The policy that applies to a queue or exchange, of those of its virtual host. A queue skips
    /// a policy that has a key of another queue type.
    pub fn choose<'a>(
        policies: impl IntoIterator<Item = (&'a Name, &'a Policy), IntoIter: DoubleEndedIterator>,
        target: Target,
        name: &str,
    ) -> Option<(&'a Name, &'a Policy)> {
        let mut best: Option<(&Name, &Policy)> = None;
        // Among policies of equal priority the last wins. Going backwards saves matching the rest.
        for (key, policy) in policies.into_iter().rev() {
            if best.is_none_or(|(_, best)| policy.priority > best.priority)
                && policy.is_for(target)
                && (policy.has_old_rules && target != Target::Stream
                    || policy.unsupported_key(target).is_none())
                && policy.fits(name)
            {
                best = Some((key, policy));
            }
        }
        best
    }
}

/// True if the value is valid for this policy key. `None` for an unknown key.
fn is_valid(key: &str, value: &Value) -> Option<bool> {
    let at_least = |least| value.as_integer().is_some_and(|n| n >= least);
    let one_of = |words: &[&str]| value.as_str().is_some_and(|word| words.contains(&word));
    Some(match key {
        "alternate-exchange" | "dead-letter-exchange" | "dead-letter-routing-key" => {
            value.as_str().is_some_and(|name| name.len() <= 255)
        }
        "message-ttl" | "max-length" | "max-length-bytes" | "consumer-timeout" => at_least(0),
        "expires" => at_least(1),
        "delivery-limit" => value.as_integer().is_some(),
        "overflow" => one_of(&["drop-head", "reject-publish", "reject-publish-dlx"]),
        "dead-letter-strategy" => one_of(&["at-most-once", "at-least-once"]),
        "max-age" => value.as_str().and_then(crate::age::parse).is_some(),
        // These concern RabbitMQ's own storage and cluster. They are accepted so that its
        // definitions load; see `audit`.
        "queue-mode"
        | "queue-version"
        | "queue-master-locator"
        | "queue-leader-locator"
        | "initial-cluster-size"
        | "target-group-size"
        | "max-in-memory-length"
        | "max-in-memory-bytes"
        | "stream-max-segment-size-bytes"
        | "stream-filter-size-bytes"
        | "federation-upstream"
        | "federation-upstream-set" => true,
        _ if key.starts_with("ha-") => true,
        _ => return None,
    })
}
