//! Finds settings that are accepted but have no effect, and warns of them. The table of settings is
//! in `crate::audit`.

use std::borrow::Cow;
use std::fmt::Display;

use tabmq_base::sorted::SortedMap;

use crate::audit::Place;
use crate::entry::QueueId;
use crate::exchange_types::Router;
use crate::jms::SELECTOR;
use crate::settings::{Overflow, QueueType, Resource, chosen_text};
use crate::stream_filter::{FILTER, MATCH_UNFILTERED};
use crate::vhost::Exchange;
use crate::{
    ConsumerSpec, Permission, Policy, QueueSettings, Queues, Table, TopicPermission, Value,
};

fn named_entries(table: &Table) -> impl Iterator<Item = (Cow<'_, str>, &Value)> {
    table
        .0
        .iter()
        .map(|(name, value)| (String::from_utf8_lossy(name), value))
}

/// False for a value that passes RabbitMQ's checks, but can't be used.
fn is_usable(name: &str, value: &Value) -> bool {
    let is_text = |value: &Value| matches!(value, Value::Text(_));
    match (name, value) {
        ("x-delivery-limit", _) => value.as_integer().is_some(),
        ("x-consumer-timeout", _) => value.as_integer().is_some_and(|ms| ms >= 0),
        ("x-stream-max-segment-size-bytes" | "stream-max-segment-size-bytes", _) => value
            .as_integer()
            .is_some_and(|bytes| (1 << 20..1 << 31).contains(&bytes)),
        (SELECTOR, _) => value.as_str().is_some(),
        (FILTER, Value::Array(values)) => values.iter().all(is_text),
        (FILTER, _) => is_text(value),
        (MATCH_UNFILTERED, _) => matches!(value, Value::Bool(_)),
        _ => true,
    }
}

/// A setting's name as the user wrote it: that of the argument if there is one, or else the policy
/// key.
fn as_given<'a>(argument: &'a str, arguments: &Table) -> &'a str {
    if arguments.get(argument).is_some() {
        argument
    } else {
        argument.trim_start_matches("x-")
    }
}

const INVALID_PATTERNS: &str = "invalid patterns";

impl Queues {
    /// All warnings so far, oldest first: settings without effect, and dead letters that are stuck.
    /// The list is bounded.
    pub fn warnings(&self) -> &[String] {
        &self.warnings.texts
    }

    /// Adds a warning, unless this subject has had one. `kind` is a plural noun that names a group
    /// of warnings, and each group has a limited size.
    pub fn warn(&mut self, kind: &'static str, subject: &str, text: &str) {
        self.warnings
            .add(kind, subject.into(), format_args!("{text}"));
    }

    /// Warns if a setting is unknown, or never has an effect.
    pub fn audit_setting(&mut self, place: Place, name: &str, owner: &dyn Display) {
        self.warnings.audit(place, name, owner);
    }

    /// Warns that this use of a setting has no effect.
    pub fn ignore_setting(&mut self, place: Place, name: &str, owner: &dyn Display) {
        self.warnings.ignored(place, name, owner);
    }

    pub(super) fn audit_arguments(&mut self, place: Place, arguments: &Table, owner: &dyn Display) {
        for (name, value) in named_entries(arguments) {
            if name.starts_with("x-") {
                self.audit_value(place, &name, value, owner);
            } else {
                // Only an `x-` name can be an argument. The other names in the table of settings
                // are policy keys and flags.
                self.warnings.unknown(place, &name, owner);
            }
        }
    }

    fn audit_value(&mut self, place: Place, name: &str, value: &Value, owner: &dyn Display) {
        if is_usable(name, value) {
            self.warnings.audit(place, name, owner);
        } else {
            self.warnings.ignored(place, name, owner);
        }
    }

    /// Warns of arguments that differ in a redeclaration. Only some of them have to be equal, and
    /// the others keep their first values.
    pub(super) fn audit_redeclaration(
        &mut self,
        resource: Resource,
        current: Table,
        received: &Table,
    ) {
        let current = SortedMap::from_iter(current.0);
        for (name, value) in received.0.iter().filter(|(name, _)| name != "x-queue-type") {
            if !current
                .get(name)
                .is_some_and(|declared| declared.is_equivalent(value))
            {
                let name = String::from_utf8_lossy(name);
                let text = format_args!(
                    "ignored '{name}' of {resource}. It keeps the arguments of its first declaration."
                );
                self.warnings
                    .add("changed arguments", name.to_string(), text);
            }
        }
    }

    pub(super) fn audit_exchange(&mut self, resource: Resource, exchange: &Exchange) {
        for (name, _) in named_entries(&exchange.spec.arguments) {
            if name == "x-delayed-type" && !exchange.settings.is_delayed
                || !Router::reads(exchange.settings.kind, &name)
            {
                self.warnings.ignored(Place::Exchange, &name, &resource);
            } else {
                self.warnings.audit(Place::Exchange, &name, &resource);
            }
        }
    }

    pub(super) fn audit_consumer(
        &mut self,
        id: QueueId,
        spec: &ConsumerSpec,
        asks_exclusive: bool,
    ) {
        let Some(queue) = self.queues.get(&id) else {
            return;
        };
        let owner = format!("a consumer of {}", queue.resource());
        if asks_exclusive && !spec.exclusive {
            self.warnings.ignored(Place::Consumer, "exclusive", &owner);
        }
        if queue.settings.single_active && spec.arguments.get("x-priority").is_some() {
            self.warnings.ignored(Place::Consumer, "x-priority", &owner);
        }
        self.audit_arguments(Place::Consumer, &spec.arguments, &owner);
    }

    pub(super) fn audit_policy(&mut self, vhost: &str, name: &str, policy: &Policy) {
        let owner = Resource {
            what: "policy",
            name,
            vhost,
        };
        if let Some(why) = policy.pattern_error() {
            let text =
                format_args!("{owner} applies to nothing until you replace its pattern: {why}");
            self.warnings.add(INVALID_PATTERNS, owner.to_string(), text);
        }

        let apply_to = &policy.apply_to;
        for (key, value) in named_entries(&policy.definition) {
            let place = if key == "alternate-exchange" {
                Place::Exchange
            } else {
                Place::Queue
            };
            let fits_both = apply_to == "all" || key.starts_with("federation-");
            if fits_both || (apply_to == "exchanges") == (place == Place::Exchange) {
                self.audit_value(place, &key, value, &owner);
            } else {
                let text = format_args!(
                    "ignored '{key}' of {owner}. The policy applies only to {apply_to}."
                );
                self.warnings
                    .add("misplaced policy keys", key.to_string(), text);
            }
        }
    }

    /// Warns of the invalid patterns of a stored permission.
    pub(super) fn audit_permission(&mut self, vhost: &str, user: &str, permission: &Permission) {
        let owner = Resource {
            what: "user",
            name: user,
            vhost,
        };
        for (access, why) in permission.pattern_errors() {
            let right = access.as_str();
            let text =
                format_args!("{owner} has no {right} access until you replace its pattern: {why}");
            self.warnings
                .add(INVALID_PATTERNS, format!("{owner} {right}"), text);
        }
    }

    /// Warns of the invalid patterns of a stored topic permission.
    pub(super) fn audit_topic_permission(
        &mut self,
        vhost: &str,
        user: &str,
        exchange: &str,
        permission: &TopicPermission,
    ) {
        let owner = Resource {
            what: "user",
            name: user,
            vhost,
        };
        for (access, why) in permission.pattern_errors() {
            let right = format!("{} access to the topics of '{exchange}'", access.as_str());
            let text = format_args!("{owner} has no {right} until you replace its pattern: {why}");
            self.warnings
                .add(INVALID_PATTERNS, format!("{owner} {right}"), text);
        }
    }

    /// Warns of the policies whose patterns have reached the step limit.
    pub(super) fn audit_patterns(&mut self, vhost: &str) {
        let policies = self
            .vhosts
            .get(vhost)
            .into_iter()
            .flat_map(|vhost| &vhost.policies);
        for (name, _) in policies.filter(|(_, policy)| policy.take_given_up()) {
            let owner = Resource {
                what: "policy",
                name,
                vhost,
            };
            let text = format_args!(
                "{owner} does not apply to names for which its pattern takes too many steps."
            );
            self.warnings
                .add("costly patterns", owner.to_string(), text);
        }
    }

    /// Warns of settings that have no effect in the combination of a queue's arguments and policy,
    /// and of policies that are skipped because of the queue's type.
    pub(super) fn audit_queue(&mut self, id: QueueId) {
        let Some(queue) = self.queues.get(&id).filter(|queue| queue.is_declared()) else {
            return;
        };
        let vhost = self.vhosts.get(&queue.vhost);
        let Some(vhost) = vhost.filter(|vhost| !super::jobs::holds_jobs(vhost, queue)) else {
            return;
        };

        let settings = &queue.settings;
        let arguments = &queue.spec.arguments;
        let resource = queue.resource();
        let chosen = queue
            .policy
            .as_ref()
            .and_then(|name| vhost.policies.get(name));
        let is_requested =
            |key, word| chosen_text(settings.kind, key, arguments, chosen) == Some(word);
        for (name, is_ignored) in [
            (
                "x-overflow",
                is_requested("overflow", "reject-publish-dlx")
                    && settings.overflow == Overflow::DropHead,
            ),
            (
                "x-dead-letter-strategy",
                is_requested("dead-letter-strategy", "at-least-once") && !queue.dead.is_enabled,
            ),
            (
                "x-dead-letter-routing-key",
                settings.dead_letter_key.is_some() && settings.dead_letter_exchange.is_none(),
            ),
        ] {
            if is_ignored {
                self.warnings
                    .ignored(Place::Queue, as_given(name, arguments), &resource);
            }
        }

        let target = settings.kind.target();
        let kind = settings.kind.as_str();
        if let Some(name) = &queue.policy
            && chosen.is_some_and(|policy| {
                policy.has_old_rules && policy.differed_for(target, arguments)
            })
        {
            let text = format_args!(
                "policy '{name}' applies to {resource} as it did in tabmq 0.3.0, so that no messages are dropped. RabbitMQ \
                 would apply it differently. Before you delete it, add one with a higher priority and only the keys of {kind} \
                 queues, and check that the queue uses it."
            );
            self.warnings.add(
                "old policies",
                format!("{kind} {} {name}", queue.vhost),
                text,
            );
        }

        for (name, policy) in &vhost.policies {
            if chosen.is_none_or(|chosen| policy.priority > chosen.priority)
                && policy.is_for(target)
                && let Some(key) = policy.unsupported_key(target)
                && policy.fits(&queue.name)
            {
                let text = format_args!(
                    "policy '{name}' does not apply to {resource}, because a {kind} queue does not support '{key}'."
                );
                self.warnings.add(
                    "skipped policies",
                    format!("{kind} {} {name}", queue.vhost),
                    text,
                );
            }
        }

        self.audit_patterns(&queue.vhost.clone());
    }

    /// Warns of a stream's retention settings that differ from `applied`. They have no effect,
    /// because the stream's topic exists already.
    pub(super) fn audit_retention(&mut self, id: QueueId, applied: &QueueSettings) {
        let Some(queue) = self
            .queues
            .get(&id)
            .filter(|it| it.settings.kind == QueueType::Stream)
        else {
            return;
        };
        for (name, differs) in [
            ("x-max-age", queue.settings.max_age != applied.max_age),
            (
                "x-max-length-bytes",
                queue.settings.max_bytes != applied.max_bytes,
            ),
            (
                "x-stream-max-segment-size-bytes",
                queue.settings.segment_bytes != applied.segment_bytes,
            ),
        ] {
            if differs {
                self.warnings.ignored(
                    Place::Queue,
                    as_given(name, &queue.spec.arguments),
                    &queue.resource(),
                );
            }
        }
    }
}
