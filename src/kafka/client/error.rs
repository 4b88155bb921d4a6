//! The failures of calls, and how all clients react to a broker's error.

use tabmq_base::coded;
use tabmq_base::coded::Coded;
use tabmq_base::excerpt::short_message;
use tabmq_base::types::{TopicName, topic_name_fault};
use tabmq_protocol::error::wire_name;
use tabmq_protocol::{ApiKey, ErrorCode};

use super::net::{Net, NetError, lack};

/// What an ACL applies to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Resource {
    /// A topic.
    Topic(String),
    /// A group.
    Group(String),
    /// A transactional id.
    TransactionalId(String),
    /// The cluster.
    Cluster,
}

/// What a client does about an error. The classes follow Kafka's Java client.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reaction {
    /// Repeats the request until the call's deadline.
    Retry,
    /// The group has moved on. A member catches up or joins again, and other clients report the
    /// error.
    Rejoin,
    /// Reports the error at once. If it concerns one partition's records, a consumer goes on with
    /// the others.
    Report,
    /// Reports the error at once, and a consumer stops: nothing will work until somebody changes
    /// the cluster or the program.
    Stop,
}

impl Reaction {
    pub(crate) fn to(error: ErrorCode) -> Self {
        match error {
            _ if error.is_retriable() => Self::Retry,
            ErrorCode::IllegalGeneration
            | ErrorCode::UnknownMemberId
            | ErrorCode::RebalanceInProgress
            | ErrorCode::FencedInstanceId
            | ErrorCode::FencedMemberEpoch
            | ErrorCode::StaleMemberEpoch
            | ErrorCode::GroupIdNotFound => Self::Rejoin,
            ErrorCode::TopicAuthorizationFailed
            | ErrorCode::GroupAuthorizationFailed
            | ErrorCode::ClusterAuthorizationFailed
            | ErrorCode::TransactionalIdAuthorizationFailed
            | ErrorCode::InvalidTopicException
            | ErrorCode::UnsupportedVersion => Self::Stop,
            _ => Self::Report,
        }
    }

    /// True unless a member of a group recovers from the error by itself.
    pub(crate) fn is_fatal(self) -> bool {
        matches!(self, Self::Report | Self::Stop)
    }
}

/// The kind of a failure.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FailureKind {
    /// A broker answered with one of Kafka's error codes.
    Protocol(ErrorCode),
    /// The call's deadline passed without a response. The call may have taken effect.
    Timeout,
    /// The call's deadline passed before any broker could be reached.
    Connection,
    /// The client was closed.
    Closed,
    /// The call is invalid.
    Invalid,
    /// The broker is too old for the call. The message says what it needs.
    Unsupported,
}

/// The failure of a call.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClientError {
    /// Its kind.
    pub kind: FailureKind,
    /// A message for people.
    pub message: String,
    /// The topic concerned.
    pub topic: Option<String>,
    /// The partition concerned.
    pub partition: Option<i32>,
    /// The errors of other topics of the same call, when topics are created, grown or deleted.
    pub others: Vec<ClientError>,
    /// The code of `message`, if it has one in addition to Kafka's. See [`ClientError::coded`].
    pub own_code: Option<Box<Coded>>,
}

impl ClientError {
    /// A failure of this kind, with a message for the user.
    pub fn new(kind: FailureKind, message: impl Into<String>) -> Self {
        Self {
            kind,
            message: short_message(&message.into()),
            topic: None,
            partition: None,
            others: Vec::new(),
            own_code: None,
        }
    }

    pub(crate) fn of(kind: FailureKind, coded: Coded) -> Self {
        Self {
            own_code: Some(Box::new(coded.clone())),
            ..Self::new(kind, coded.text)
        }
    }

    /// The failure as a code with values. A broker's error has Kafka's name as its code, unless the
    /// client knows more.
    pub fn coded(&self) -> Coded {
        let mut coded = self.bare_coded();
        coded
            .values
            .extend(self.topic.clone().map(|topic| ("topic", topic)));
        coded.values.extend(
            self.partition
                .map(|partition| ("partition", partition.to_string())),
        );
        coded
    }

    fn bare_coded(&self) -> Coded {
        match (&self.own_code, self.kind) {
            (Some(coded), _) => Coded::clone(coded),
            (None, FailureKind::Protocol(error)) => Coded {
                text: self.message.clone(),
                ..error.coded()
            },
            (None, _) => Coded::other(&self.message),
        }
    }

    /// A broker's error, with its message if it has sent one.
    pub(crate) fn protocol(error: ErrorCode, message: Option<&str>) -> Self {
        let message = message.filter(|message| !message.is_empty());
        Self::new(
            FailureKind::Protocol(error),
            message.map_or_else(|| wire_name(error), ToOwned::to_owned),
        )
    }

    /// Names the request that has failed. UNSUPPORTED_VERSION then says what the cluster needs.
    pub(crate) fn to(mut self, api: ApiKey) -> Self {
        let unsupported = ErrorCode::UnsupportedVersion;
        if self.code() == Some(unsupported) {
            let is_bare = self.message == wire_name(unsupported);
            self.message = if is_bare {
                lack(api)
            } else {
                format!("{} {}", self.message, lack(api))
            };
        }
        self
    }

    /// Names the resource of a broker's error, unless the code says that another kind of resource
    /// was denied. A group or a transactional id becomes a value of `coded`.
    pub(crate) fn about(mut self, resource: Resource) -> Self {
        let denied = match self.code() {
            None => return self,
            Some(ErrorCode::TopicAuthorizationFailed) => Some("topic"),
            Some(ErrorCode::GroupAuthorizationFailed) => Some("group"),
            Some(ErrorCode::TransactionalIdAuthorizationFailed) => Some("transactionalId"),
            Some(_) => None,
        };
        let (kind, name) = match resource {
            Resource::Topic(topic) => ("topic", topic),
            Resource::Group(group) => ("group", group),
            Resource::TransactionalId(id) => ("transactionalId", id),
            Resource::Cluster => return self,
        };

        if denied.is_some_and(|denied| denied != kind) {
            return self;
        }
        if kind == "topic" {
            return if self.topic.is_some() {
                self
            } else {
                self.at(&name, None)
            };
        }

        let mut coded = self.bare_coded();
        if coded.values.iter().all(|(known, _)| *known != kind) {
            coded.values.push((kind, name));
        }
        self.own_code = Some(Box::new(coded));
        self
    }

    /// Extends a timeout's message with the last error that the client has retried.
    pub(crate) fn after(mut self, last: Option<ErrorCode>) -> Self {
        if let Some(last) = last {
            self.message = format!("{} The last error was {}.", self.message, wire_name(last));
            self.own_code
                .iter_mut()
                .for_each(|coded| coded.text.clone_from(&self.message));
        }
        self
    }

    /// Adds to the message that the client retries the request by itself.
    pub(crate) fn repeated(mut self, api: ApiKey) -> Self {
        self.message = format!("{api:?} has failed, and is tried again: {}", self.message);
        self
    }

    /// Kafka's code, if a broker has sent one.
    pub(crate) fn code(&self) -> Option<ErrorCode> {
        if let FailureKind::Protocol(error) = self.kind {
            Some(error)
        } else {
            None
        }
    }

    pub(crate) fn reaction(&self) -> Reaction {
        match self.kind {
            FailureKind::Protocol(error) => Reaction::to(error),
            FailureKind::Timeout | FailureKind::Connection => Reaction::Retry,
            FailureKind::Closed | FailureKind::Invalid | FailureKind::Unsupported => Reaction::Stop,
        }
    }

    /// Names the topic and the partition that the failure concerns.
    pub(crate) fn at(mut self, topic: &str, partition: Option<i32>) -> Self {
        if self.kind == FailureKind::Protocol(ErrorCode::InvalidTopicException) {
            self.own_code = topic_name_fault(topic).map(Box::new);
        }
        self.topic = Some(topic.to_owned());
        self.partition = partition;
        self
    }

    /// True if the same call may succeed later.
    pub fn retriable(&self) -> bool {
        self.reaction() == Reaction::Retry
    }
}

impl Net {
    /// The failure of a request without a response. If the broker does not support the request, the
    /// message names the versions that are needed.
    pub(crate) fn failure(&self, error: &NetError) -> ClientError {
        match error {
            NetError::Unsupported(api) => {
                ClientError::new(FailureKind::Unsupported, self.why_unsupported(*api))
            }
            _ => error.into(),
        }
    }

    /// The failure of a request without a response, unless another attempt may get one.
    pub(crate) fn fatal<T>(&self, result: &Result<T, NetError>) -> Option<ClientError> {
        result
            .as_ref()
            .err()
            .map(|error| self.failure(error))
            .filter(|error| !error.retriable())
    }

    /// Why the brokers will never name the topic's leaders. Other errors in the metadata don't
    /// count, because they may end when somebody creates the topic.
    pub(crate) fn topic_refusal(&self, topic: &TopicName) -> Option<ClientError> {
        let error = self
            .topic(topic)?
            .error
            .filter(|error| Reaction::to(*error) == Reaction::Stop)?;
        Some(
            ClientError::protocol(error, None)
                .to(ApiKey::Metadata)
                .at(topic.as_str(), None),
        )
    }
}

impl From<&NetError> for ClientError {
    fn from(error: &NetError) -> Self {
        match error {
            NetError::Unreachable => Self::of(
                FailureKind::Connection,
                coded!("brokerAway", "The broker could not be reached."),
            ),
            NetError::Disconnected => Self::of(
                FailureKind::Connection,
                coded!("connectionLost", "The connection was lost."),
            ),
            NetError::TimedOut => Self::of(
                FailureKind::Timeout,
                coded!("unanswered", "The broker did not answer in time."),
            ),
            NetError::Undecodable => Self::of(
                FailureKind::Connection,
                coded!("undecodable", "The broker's answer could not be read."),
            ),
            NetError::Unsupported(api) => Self::new(FailureKind::Unsupported, lack(*api)),
        }
    }
}
