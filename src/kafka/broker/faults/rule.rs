//! A fault as the host describes it: which requests it matches, and what happens to them.

use tabmq_base::time::Duration;
use tabmq_protocol::{ApiKey, ErrorCode};

use crate::items::Target;

/// What happens to one request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fault {
    /// It is not carried out, and gets this error.
    Error(ErrorCode),
    /// It is carried out, and its response leaves this much later.
    Delay(Duration),
    /// It is carried out, and the connection is closed in place of the response.
    LostResponse,
}

/// How a broker asks its host for faults.
#[derive(Debug, Clone, Copy)]
pub struct FaultRules {
    /// The pending faults for an API, oldest first.
    pub pending: fn(ApiKey) -> Vec<FaultRule>,
    /// Counts a hit. Returns false if the fault has been used up or removed since `pending`.
    pub claim: fn(&FaultRule, &FaultHit<'_>) -> bool,
}

impl FaultRules {
    pub(super) fn pending_for(self, key: ApiKey, client_id: &str) -> Vec<FaultRule> {
        let mut rules = (self.pending)(key);
        rules.retain(|rule| rule.client_id.as_ref().is_none_or(|id| id == client_id));
        rules
    }
}

/// A fault, and the filters that a request must match.
#[derive(Debug, Clone)]
pub struct FaultRule {
    /// The host's number for it.
    pub id: u32,
    /// What happens to a request that matches.
    pub fault: Fault,
    /// Only this client's requests match.
    pub client_id: Option<String>,
    /// Only requests that name this group match. An error leaves other groups of the request alone.
    pub group_id: Option<String>,
    /// Only requests that name this topic match.
    pub topic: Option<String>,
    /// Only requests that name this partition match. An error leaves other partitions of the
    /// request alone.
    pub partition: Option<i32>,
}

impl FaultRule {
    /// A rule that matches every request.
    pub fn new(id: u32, fault: Fault) -> Self {
        Self {
            id,
            fault,
            client_id: None,
            group_id: None,
            topic: None,
            partition: None,
        }
    }

    pub(super) fn has_filter(&self) -> bool {
        self.group_id.is_some() || self.topic.is_some() || self.partition.is_some()
    }

    pub(super) fn matches(&self, target: &Target) -> bool {
        let is_topic = |name: &String| {
            target
                .topic
                .as_ref()
                .is_some_and(|topic| topic.name == **name)
        };
        self.is_group(target)
            && self.topic.as_ref().is_none_or(is_topic)
            && self
                .partition
                .is_none_or(|partition| target.partition == Some(partition))
    }

    /// True if the rule's error applies to `target`, in a request that matches. The `topic` filter
    /// only selects requests, and does not limit the error.
    pub(super) fn covers(&self, target: &Target) -> bool {
        if self.partition.is_some() {
            self.matches(target)
        } else {
            self.is_group(target)
        }
    }

    fn is_group(&self, target: &Target) -> bool {
        self.group_id
            .as_deref()
            .is_none_or(|group| target.group.as_deref() == Some(group))
    }
}

/// A request that matches a rule, with the first of its groups, topics and partitions that matches.
#[derive(Debug, Clone, PartialEq, Eq)]
#[allow(missing_docs)]
pub struct FaultHit<'a> {
    pub client_id: &'a str,
    pub group_id: Option<&'a str>,
    pub topic: Option<&'a str>,
    pub partition: Option<i32>,
}

impl<'a> FaultHit<'a> {
    pub(super) fn new(client_id: &'a str, target: Option<&'a Target>) -> Self {
        Self {
            client_id,
            group_id: target.and_then(|it| it.group.as_deref()),
            topic: target
                .and_then(|it| it.topic.as_ref())
                .map(|topic| topic.name.as_str()),
            partition: target.and_then(|it| it.partition),
        }
    }
}
