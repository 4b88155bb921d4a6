//! Tries a start without the fence, so that a server that can't start leaves the running one alone.
//!
//! It checks the permissions and the topic, reads the journal into queues of its own, and imports
//! the definitions into those queues. Then it drops the queues: the running server goes on writing,
//! so the real load comes after the fence.

use tabmq_base::time::{Instant, earliest};
use tabmq_base::types::ProducerId;
use tabmq_client::net::{Net, Tag};
use tabmq_management::{Management, Request};
use tabmq_protocol::messages::metadata_request::MetadataRequestTopic;
use tabmq_protocol::messages::{MetadataRequest, MetadataResponse};
use tabmq_protocol::{ErrorCode, Response};
use tabmq_queues::{ConnectionId, Name, Options, Queues};

use super::fatal::FatalError;
use super::identity::Identity;
use super::load::Load;
use super::records::Pages;
use super::topic::Topic;
use crate::JOURNAL_TOPIC;
use crate::partition::{Failure, REQUEST_TIMEOUT, wire_topic};
use crate::retry::{RequestResult, Retry};

/// The bits of Kafka's authorized operations (KIP-430).
const NEEDED: [(i32, &str, &str); 2] = [(1 << 3, "Read", "read"), (1 << 4, "Write", "write to")];
const DESCRIBE: i32 = 1 << 8;

/// The check that is under way.
#[derive(Debug, Clone)]
enum Step {
    /// First, because the coordinator's topic waits until enough brokers have registered, and the
    /// journal's replicas are counted after that.
    TransactionalId,
    Permissions,
    /// Definitions may bind a topic of the cluster.
    Topics,
    Load(Box<Load>),
}

/// A dry run of the start, which writes no fence.
#[derive(Debug, Clone)]
pub(crate) struct Preflight {
    definitions: Option<String>,
    refuses_guest: bool,
    step: Step,
    identity: Identity,
    topic: Topic,
    metadata: Retry,
    topics: Vec<(Name, u64)>,
}

impl Preflight {
    /// See `Sharing` for the arguments.
    pub(crate) fn new(
        now: Instant,
        net: &mut Net,
        definitions: Option<String>,
        refuses_guest: bool,
    ) -> Self {
        let (identity, metadata, topics) = Default::default();
        let step = Step::TransactionalId;
        let topic = Topic::new(now, net);
        Self {
            definitions,
            refuses_guest,
            step,
            identity,
            topic,
            metadata,
            topics,
        }
    }

    /// Sends what is due. True when all checks have passed.
    pub(crate) fn advance(&mut self, now: Instant, net: &mut Net) -> Result<bool, FatalError> {
        self.topic.watch(now, net)?;
        if matches!(self.step, Step::TransactionalId) {
            self.identity.probe(now, net);
            return Ok(false);
        }
        let Some((partition, _)) = self.topic.open(now, net) else {
            return Ok(false);
        };
        if let Step::Load(load) = &mut self.step {
            let Some((queues, ..)) = load.advance(now, net, &partition)? else {
                return Ok(false);
            };
            return self.rehearse(now, queues).map(|()| true);
        }
        if self.metadata.is_free(now) {
            let is_own = matches!(self.step, Step::Permissions);
            let own = MetadataRequestTopic::default().with_name(Some(wire_topic(JOURNAL_TOPIC)));
            let body = MetadataRequest::default()
                .with_topics(is_own.then(|| vec![own]))
                .with_allow_auto_topic_creation(false)
                .with_include_topic_authorized_operations(is_own);
            self.metadata
                .sent(Some(net.send_to_any(now, body.into(), 12, REQUEST_TIMEOUT)));
        }
        Ok(false)
    }

    /// Takes a response.
    pub(crate) fn handle_response(
        &mut self,
        now: Instant,
        net: &mut Net,
        tag: Tag,
        answer: RequestResult,
    ) -> Result<(), FatalError> {
        if self.metadata.ends(tag) {
            let is_read = match answer {
                Ok(Response::Metadata(body)) => self.read(body)?,
                _ => false,
            };
            if !is_read {
                self.metadata.failed(now, net);
            }
            return Ok(());
        }
        match &mut self.step {
            Step::TransactionalId => {
                if self
                    .identity
                    .handle_response(now, net, tag, answer)?
                    .is_some()
                {
                    self.step = Step::Permissions;
                }
                Ok(())
            }
            Step::Load(load) => load.handle_response(now, net, tag, answer),
            Step::Permissions | Step::Topics => self.topic.handle_response(now, net, tag, answer),
        }
    }

    /// False if the broker does not know the journal yet.
    fn read(&mut self, body: MetadataResponse) -> Result<bool, FatalError> {
        if matches!(self.step, Step::Permissions) {
            let Some(topic) = body.topics.first().filter(|topic| topic.error_code == 0) else {
                return Ok(false);
            };
            check_permissions(topic.topic_authorized_operations)?;
            if self.definitions.is_some() {
                self.step = Step::Topics;
                return Ok(true);
            }
        } else {
            let listed = body
                .topics
                .iter()
                .filter(|topic| topic.error_code == 0 && !topic.is_internal);
            let names = listed
                .filter_map(|topic| topic.name.as_ref())
                .filter(|name| name.as_str() != JOURNAL_TOPIC);
            self.topics = names.map(|name| (name.as_str().into(), 0)).collect();
        }
        let options = Options {
            seed: 0,
            cache_bytes: 0,
        };
        let pages = Pages::new(ProducerId(-1));
        self.step = Step::Load(Box::new(Load::following(options, pages)));
        Ok(true)
    }

    fn rehearse(&mut self, now: Instant, mut queues: Queues) -> Result<(), FatalError> {
        if let Some(body) = self.definitions.take() {
            queues.set_topics(std::mem::take(&mut self.topics));
            let request = Request {
                method: "POST".into(),
                path: "/api/definitions".into(),
                body,
                login: None,
            };
            let mut management = Management::default();
            management.request(now, ConnectionId(2), request, &mut queues);
            // A refusal comes at once. A success would wait for its commit.
            if let Some((_, response)) =
                management.pop_response().filter(|(_, it)| it.status >= 300)
            {
                return Err(FatalError::Failed(format!(
                    "definitions: {}",
                    response.body
                )));
            }
        }
        if self.refuses_guest && queues.authenticate("guest", b"guest") {
            return Err(FatalError::Failed(
                "guest: it has the password guest".to_owned(),
            ));
        }
        Ok(())
    }

    /// The next warning about the topic.
    pub(crate) fn pop_warning(&mut self) -> Option<String> {
        self.topic.warnings.pop()
    }

    /// Why the checks do not end.
    pub(crate) fn pending_reason(&self, now: Instant) -> Option<String> {
        self.identity
            .pending_reason(now)
            .filter(|_| matches!(self.step, Step::TransactionalId))
    }

    /// When `advance` is due.
    pub(crate) fn deadline(&self, now: Instant) -> Option<Instant> {
        match &self.step {
            Step::TransactionalId => self.identity.retry.deadline(now),
            Step::Load(load) => load.retry.deadline(now),
            Step::Permissions | Step::Topics => {
                earliest(self.topic.retry.deadline(now), self.metadata.deadline(now))
            }
        }
    }
}

/// The response itself proves Describe. A broker that does not list it does not report operations.
fn check_permissions(allowed: i32) -> Result<(), FatalError> {
    let missing = NEEDED
        .iter()
        .find(|(bit, ..)| allowed & DESCRIBE != 0 && allowed & bit == 0);
    let Some((_, operation, action)) = missing else {
        return Ok(());
    };
    let failure = Failure::Code(ErrorCode::TopicAuthorizationFailed);
    Err(FatalError::Failed(format!(
        "Can't {action} the topic {JOURNAL_TOPIC}: {failure}. The user needs the permission {operation} on the topic {JOURNAL_TOPIC}."
    )))
}
