//! Finds the configs and the replication factor with which a cluster creates a topic. Managed
//! clusters have policies, and each words its refusals differently, so the search uses only whether
//! a request is accepted.
//!
//! 1. `Wanted`: create the topic as it is wanted. Most clusters accept that.
//! 2. `Base`: validate the essential configs and the replication, in all their variants, until one
//!    is accepted.
//! 3. `Tuning`: add the other settings one at a time, and keep the first choice of each that is
//!    accepted.
//! 4. `Agreed`: create the topic with what was accepted.

const MIN_ISR: &str = "min.insync.replicas";
const REPLICAS_MAX: usize = 3;
/// The replication factor that asks for the cluster's default.
const DEFAULT_REPLICAS: i16 = -1;

/// Names and values.
pub type Configs = Vec<(String, String)>;
/// The configs that would do for one purpose, best first.
pub type Setting = Vec<Configs>;

/// A CreateTopics request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Attempt {
    /// -1 for the cluster's default.
    pub replication_factor: i16,
    /// The topic's own configs.
    pub configs: Configs,
    /// False if this attempt creates the topic.
    pub validate_only: bool,
}

/// The stage that a negotiation has reached.
#[derive(Debug, Clone, Copy)]
enum Step {
    Wanted,
    Base(usize),
    Tuning { setting: usize, choice: usize },
    Agreed,
}

/// A search for the configs and the replication factor with which a cluster will create a topic.
#[derive(Debug, Clone)]
pub struct Negotiation {
    /// Replication factors with essential configs, best first.
    bases: Vec<(i16, Configs)>,
    tuning: Vec<Setting>,
    step: Step,
    accepted: (i16, Configs),
    /// The reasons for which the broker has refused the attempts of this step.
    reasons: Vec<String>,
    refusals: Vec<String>,
}

impl Negotiation {
    /// Starts a negotiation for a topic with a replica on each of up to three brokers, of which a
    /// majority must be in sync. One choice of the first setting is required; the other settings
    /// are optional.
    pub fn new(brokers: usize, mut settings: Vec<Setting>) -> Self {
        let replicas = brokers.clamp(1, REPLICAS_MAX);
        let in_sync = (MIN_ISR.to_owned(), replicas.div_ceil(2).to_string());
        let tuning = settings.split_off(settings.len().min(1));
        let essential = settings.pop().unwrap_or_else(|| vec![Configs::new()]);
        let mut bases = Vec::new();
        for configs in &essential {
            bases.push((replicas as i16, [configs, &[in_sync.clone()][..]].concat()));
            bases.push((replicas as i16, configs.clone()));
        }
        bases.extend(
            essential
                .into_iter()
                .map(|configs| (DEFAULT_REPLICAS, configs)),
        );
        let (accepted, reasons, refusals) = Default::default();
        Self {
            bases,
            tuning,
            step: Step::Wanted,
            accepted,
            reasons,
            refusals,
        }
    }

    /// Starts a negotiation for the copy of a topic, after the cluster has refused the wanted
    /// configs. Every config is optional.
    pub fn for_copy(brokers: i16, replicas: i16, keeps_replicas: bool, wanted: &Configs) -> Self {
        let is_alternative =
            |factor: &i16| !keeps_replicas && *factor <= brokers && *factor != replicas;
        let mut bases = Vec::new();
        for factor in [replicas].into_iter().chain(
            [3, 5, 4, 2, DEFAULT_REPLICAS, 1]
                .into_iter()
                .filter(is_alternative),
        ) {
            let in_sync_max = if factor == DEFAULT_REPLICAS {
                brokers
            } else {
                factor
            };
            for in_sync in [0, 2, 1, 3]
                .into_iter()
                .filter(|count| *count <= in_sync_max)
            {
                // A policy may require the retention configs, or any other. So try none of the
                // wanted configs, then only the cleanup and retention configs, then all.
                for prefixes in [&[][..], &["cleanup.", "retention."], &[""]] {
                    let mut configs = wanted.clone();
                    configs.retain(|(name, _)| {
                        name != MIN_ISR && prefixes.iter().any(|prefix| name.starts_with(prefix))
                    });
                    configs
                        .extend((in_sync > 0).then(|| (MIN_ISR.to_owned(), in_sync.to_string())));
                    bases.push((factor, configs));
                }
            }
        }
        let (accepted, reasons, refusals) = Default::default();
        let tuning = wanted.iter().map(choices).collect();
        Self {
            bases,
            tuning,
            step: Step::Base(0),
            accepted,
            reasons,
            refusals,
        }
    }

    /// The request to send next.
    pub fn attempt(&self) -> Attempt {
        let (replication_factor, mut configs) = match self.step {
            Step::Wanted => self.bases[0].clone(),
            Step::Base(at) => self.bases[at].clone(),
            Step::Tuning { .. } | Step::Agreed => self.accepted.clone(),
        };
        match self.step {
            Step::Wanted => {
                configs.extend(self.tuning.iter().flat_map(|setting| setting[0].clone()))
            }
            Step::Tuning { setting, choice } => {
                let added = &self.tuning[setting][choice];
                configs.retain(|old| added.iter().all(|new| new.0 != old.0));
                configs.extend(added.clone());
            }
            Step::Base(_) | Step::Agreed => {}
        }
        let validate_only = matches!(self.step, Step::Base(_) | Step::Tuning { .. });
        Attempt {
            replication_factor,
            configs,
            validate_only,
        }
    }

    /// Records that the cluster has accepted the attempt. Returns true if it created the topic.
    pub fn accepted(&mut self) -> bool {
        let Attempt {
            replication_factor,
            configs,
            ..
        } = self.attempt();
        self.accepted = (replication_factor, configs);
        match self.step {
            Step::Wanted | Step::Agreed => return true,
            Step::Base(at) => {
                let [wanted, got] = [0, at].map(|at| format_base(&self.bases[at]));
                self.end_step(0, &wanted, &format!("has {got}"));
            }
            Step::Tuning { setting, choice } => {
                let [wanted, got] = [0, choice].map(|at| format_configs(&self.tuning[setting][at]));
                self.end_step(setting + 1, &wanted, &format!("has {got}"));
            }
        }
        false
    }

    /// Records that the cluster has refused the attempt. If no attempt is left, the error says why
    /// the topic can't be created.
    pub fn refused(&mut self, reason: &str) -> Result<(), String> {
        if !matches!(self.step, Step::Wanted) && !self.reasons.iter().any(|known| known == reason) {
            self.reasons.push(reason.to_owned());
        }
        match self.step {
            Step::Wanted => self.step = Step::Base(0),
            Step::Base(at) if at + 1 < self.bases.len() => self.step = Step::Base(at + 1),
            Step::Base(_) | Step::Agreed => return Err(self.reasons.join("; ")),
            Step::Tuning { setting, choice } if choice + 1 < self.tuning[setting].len() => {
                self.step = Step::Tuning {
                    setting,
                    choice: choice + 1,
                };
            }
            Step::Tuning { setting, .. } => {
                self.end_step(
                    setting + 1,
                    &format_configs(&self.tuning[setting][0]),
                    "has the cluster's default",
                );
            }
        }
        Ok(())
    }

    /// A warning for each setting that was refused.
    pub fn warnings(&self, topic: &str) -> Vec<String> {
        self.refusals
            .iter()
            .map(|refusal| format!("the topic {topic} {refusal}"))
            .collect()
    }

    fn end_step(&mut self, next_setting: usize, wanted: &str, outcome: &str) {
        if !self.reasons.is_empty() {
            let reasons = std::mem::take(&mut self.reasons).join("; ");
            self.refusals.push(format!(
                "{outcome} instead of {wanted}, which the cluster refuses: {reasons}"
            ));
        }
        let has_more_settings = next_setting < self.tuning.len();
        self.step = if has_more_settings {
            Step::Tuning {
                setting: next_setting,
                choice: 0,
            }
        } else {
            Step::Agreed
        };
    }
}

/// The values to try for a config. For `max.message.bytes`, the wanted value is followed by the
/// powers of two down to 1 MiB, because a policy's limit is usually above the cluster's default.
fn choices((name, value): &(String, String)) -> Setting {
    let bytes: u64 = if name == "max.message.bytes" {
        value.parse().unwrap_or(0)
    } else {
        0
    };
    let smaller = (20..31)
        .rev()
        .map(|bits| 1u64 << bits)
        .filter(|it| *it < bytes)
        .map(|it| it.to_string());
    [value.clone()]
        .into_iter()
        .chain(smaller)
        .map(|value| vec![(name.clone(), value)])
        .collect()
}

fn format_configs(configs: &Configs) -> String {
    Vec::from_iter(
        configs
            .iter()
            .map(|(name, value)| format!("{name}={value}")),
    )
    .join(" ")
}

fn format_base((replicas, configs): &(i16, Configs)) -> String {
    match *replicas {
        DEFAULT_REPLICAS => format!(
            "{} and the default replication factor",
            format_configs(configs)
        ),
        _ => format!(
            "{} and replication factor {replicas}",
            format_configs(configs)
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::super::topic::{check_topic, topic_configs, topic_settings};
    use super::*;

    type Policy = fn(i16, &dyn Fn(&str) -> Option<String>) -> Option<&'static str>;

    /// What a cluster with three brokers creates, with the warnings and the number of requests.
    fn create(policy: Policy) -> Result<(Attempt, String, usize), String> {
        let mut negotiation = Negotiation::new(3, topic_settings());
        for requests in 1..100 {
            let attempt = negotiation.attempt();
            let config =
                |name: &str| Some(attempt.configs.iter().find(|it| it.0 == name)?.1.clone());
            match policy(attempt.replication_factor, &config) {
                Some(reason) => negotiation.refused(reason)?,
                None if negotiation.accepted() => {
                    assert!(!attempt.validate_only);
                    assert_eq!(check_topic(1, config), Ok(Vec::new()));
                    return Ok((attempt, negotiation.warnings("t").join("\n"), requests));
                }
                None => assert!(attempt.validate_only),
            }
        }
        panic!("the negotiation does not end");
    }

    #[test]
    fn a_cluster_without_a_policy_gets_one_request() {
        let (mut attempt, warnings, requests) = create(|_, _| None).unwrap();
        assert_eq!(
            (attempt.replication_factor, warnings.as_str(), requests),
            (3, "", 1)
        );
        attempt
            .configs
            .retain(|config| *config != (MIN_ISR.to_owned(), "2".to_owned()));
        assert_eq!(attempt.configs, topic_configs());
    }

    #[test]
    fn a_topic_does_without_what_a_policy_refuses() {
        fn number(value: Option<String>) -> Option<u64> {
            value?.parse().ok()
        }
        let cases: [(Policy, &str, &str); 8] = [
            (
                |_, config| {
                    number(config("segment.bytes"))
                        .filter(|it| *it < 50 << 20)
                        .map(|_| "small")
                },
                "segment.bytes=52428800",
                "has segment.bytes=52428800 instead of segment.bytes=1048576, which the cluster refuses: small",
            ),
            (
                |_, config| {
                    number(config("max.message.bytes"))
                        .filter(|it| *it > 3 << 20)
                        .map(|_| "large")
                },
                "max.message.bytes=2097164",
                "refuses: large",
            ),
            (
                |_, config| {
                    config("compression.type")
                        .or(config("min.cleanable.dirty.ratio"))
                        .map(|_| "no")
                },
                "delete.retention.ms=120000 unclean",
                "has the cluster's default instead of compression.type=producer",
            ),
            (
                |_, config| {
                    config("cleanup.policy")
                        .filter(|it| it.contains(','))
                        .map(|_| "one policy")
                },
                "cleanup.policy=compact min.insync.replicas=2",
                "refuses: one policy",
            ),
            (
                |_, config| config("retention.ms").map(|_| "limited"),
                "cleanup.policy=compact min.insync.replicas=2",
                "refuses: limited",
            ),
            (
                |_, config| {
                    config("cleanup.policy")
                        .filter(|it| it != "delete")
                        .map(|_| "no compaction")
                },
                "cleanup.policy=delete retention.ms=-1 retention.bytes=-1",
                "refuses: no compaction",
            ),
            (
                |_, config| {
                    let lacks = config("min.insync.replicas").is_none();
                    (lacks || config("compression.type").is_some()).then_some("rules")
                },
                "min.insync.replicas=2",
                "instead of compression.type=producer",
            ),
            (
                |replicas, _| (replicas != -1).then_some("five"),
                "retention.bytes=-1 segment",
                "the default replication factor",
            ),
        ];
        for (policy, configs, warning) in cases {
            let (attempt, warnings, _) = create(policy).unwrap();
            assert!(
                format_configs(&attempt.configs).contains(configs),
                "{attempt:?}"
            );
            assert!(warnings.contains(warning), "{warnings}");
        }
    }

    #[test]
    fn a_topic_that_would_lose_records_is_not_created() {
        let policy: Policy = |_, config| match config("cleanup.policy") {
            Some(policy) if policy.contains("compact") => Some("no compaction"),
            _ => config("retention.ms").map(|_| "at most 7 days"),
        };
        assert_eq!(
            create(policy),
            Err("no compaction; at most 7 days".to_owned())
        );
    }
}
