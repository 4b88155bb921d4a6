//! The admin client. A call that fails with a retriable error is repeated until its deadline.

mod acls;
mod calls;
mod errors;
mod fallback;
mod lost_responses;
mod missing_topics;
mod permissions;
mod requests;
mod responses;

use tabmq_base::coded;
use tabmq_base::coded::Coded;
use tabmq_base::config::{KeyType, refusals_of};
use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_base::types::{BrokerId, TopicName};
use tabmq_protocol::messages::FindCoordinatorRequest;
use tabmq_protocol::{ApiKey, ErrorCode, Request, Response, StrBytes};

use super::net::{Backoff, BackoffPolicy, Lane, Net, RETRY, Tag};
use super::{
    CallId, Client, ClientError, ClientInput, ClientOptions, ClientOutput, FailureKind, NetError,
    OutputQueue, Resource, not_before,
};
pub use calls::*;
use missing_topics::UnknownTopic;
use requests::{follow_up, request, version_max};
use responses::conclude;

const FIND_VERSION_MAX: i16 = 3;

/// The receiver of a request.
enum Target {
    Any,
    Broker(BrokerId),
    Every,
    /// The coordinator of a group or of a transactional id.
    Coordinator(KeyType, String),
    /// The leaders of these partitions of a topic, or of all its partitions.
    Leaders(String, Option<Vec<i32>>),
}

/// A call that has no result yet, with its requests in flight and their responses so far.
#[derive(Debug, Clone)]
struct Task {
    call: AdminCall,
    unknown_topic: Option<UnknownTopic>,
    backoff: Backoff,
    /// True if an earlier attempt may have taken effect.
    may_have_taken_effect: bool,
    /// The topics to create that did not exist when the call began.
    were_missing: Vec<String>,
    deadline: Instant,
    /// When to send the call next; `None` while requests are in flight.
    try_at: Option<Instant>,
    waiting: SortedMap<Tag, Step>,
    responses_so_far: Vec<Response>,
    coordinator: Option<BrokerId>,
    /// The broker for the next attempt, after another one has refused a call that is not its own.
    redirect: Option<BrokerId>,
    last_error: Option<ClientError>,
    approach: Approach,
}

/// How a task carries out its call.
#[derive(Debug, Clone)]
enum Approach {
    Usual,
    /// It begins with another call, because its own has failed with this error.
    Fallback(Box<(AdminCall, ClientError)>),
    /// It asks for the permissions on the resource that the call describes.
    Probe,
    /// It first asks which of the topics to create exist, with this call.
    LookFirst(Box<AdminCall>),
}

impl Task {
    fn is_probe(&self) -> bool {
        matches!(self.approach, Approach::Probe)
    }

    fn is_looking(&self) -> bool {
        matches!(self.approach, Approach::LookFirst(_))
    }

    fn target(&self) -> Target {
        match (self.redirect, &self.call) {
            (Some(broker), _) => Target::Broker(broker),
            (None, AdminCall::DescribeTransaction(_)) if self.is_probe() => Target::Any,
            (None, call) => target(call),
        }
    }

    /// The request to a broker that leads these partitions, and its newest version to use.
    fn request(&self, partitions: Option<&[i32]>) -> (Request, i16) {
        let call = match &self.approach {
            Approach::Usual => &self.call,
            Approach::Fallback(instead) => &instead.0,
            Approach::LookFirst(look) => &**look,
            Approach::Probe => return permissions::probe(&self.call),
        };
        (request(call, partitions), version_max(call))
    }
}

/// The purpose of a task's request: to find a coordinator, or to carry out the call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Step {
    Find,
    Ask,
}

/// An admin client, which manages a cluster's topics, configs, groups, transactions and ACLs.
#[derive(Clone)]
pub struct Admin {
    now: Instant,
    timeout: Duration,
    request_timeout: Duration,
    net: Net,
    out: OutputQueue<AdminReply, ()>,
    /// The calls without a result. There may be thousands, because the host makes one call for each
    /// group.
    tasks: SortedMap<CallId, Task>,
    closed: bool,
    /// `Net::metadata_version` at the last turn.
    seen_metadata: u64,
    /// False if this client lacks the permission: see `missing_topics`.
    may_ask_controller: bool,
    /// See `recognize_own_creations`.
    looks_first: bool,
}

impl Client for Admin {
    type Call = AdminCall;
    type Reply = AdminReply;
    type Event = ();

    fn take(&mut self, now: Instant, input: ClientInput<AdminCall>) {
        self.now = now;
        if let Some((id, call)) = self.net.take(now, input) {
            self.call(now, id, call);
        }
    }

    fn turn(&mut self, now: Instant) {
        self.net.tick(now);
        while let Some((tag, result)) = self.net.pop_result(now) {
            self.on_result(now, tag, result);
        }

        // Calls that wait for metadata are due as soon as it arrives. They must use it before the
        // next call discards the metadata of its topic.
        let version = self.net.metadata_version();
        if std::mem::replace(&mut self.seen_metadata, version) != version {
            for task in self
                .tasks
                .values_mut()
                .filter(|task| task.last_error.is_none())
            {
                task.try_at = task.try_at.map(|_| now);
            }
        }

        let is_due = |task: &Task| task.deadline <= now || task.try_at.is_some_and(|at| at <= now);
        let due: Vec<CallId> = self
            .tasks
            .iter()
            .filter(|(_, task)| is_due(task))
            .map(|(id, _)| *id)
            .collect();
        for id in due {
            let Some(mut task) = self.tasks.remove(&id) else {
                continue;
            };
            if task.deadline > now && task.try_at.is_some_and(|at| at <= now) {
                self.attempt(now, &mut task);
            }
            if task.deadline <= now {
                self.forget_topic_of(&task.call);
                let mut error = task.last_error.unwrap_or_else(|| {
                    ClientError::of(
                        FailureKind::Timeout,
                        coded!("unanswered", "The call was not answered in time."),
                    )
                });
                if task.may_have_taken_effect {
                    error = lost_responses::in_doubt(&task.call, error);
                }
                self.out.reply(id, Err(error));
                continue;
            }
            self.tasks.insert(id, task);
        }
        self.net.refresh_if_due(now);
    }

    fn poll_output(&mut self) -> ClientOutput<AdminReply, ()> {
        self.out
            .pop(&mut self.net)
            .unwrap_or_else(|| ClientOutput::Wait(not_before(self.now, self.next_deadline())))
    }
}

impl Admin {
    /// An admin client whose calls take at most `timeout`.
    pub fn new(options: ClientOptions, timeout: Duration) -> Self {
        let mut net = Net::new(
            options.client_id.clone(),
            options.bootstrap.clone(),
            options.request_timeout,
        );
        net.forbid_creation();
        Self {
            now: Instant::default(),
            timeout,
            request_timeout: options.request_timeout,
            net,
            out: OutputQueue::default(),
            tasks: SortedMap::new(),
            closed: false,
            seen_metadata: 0,
            may_ask_controller: true,
            looks_first: false,
        }
    }

    /// Makes CreateTopics succeed after a lost response if its topics were missing when it began.
    /// Without this it fails with TOPIC_ALREADY_EXISTS, but needs one request less.
    pub fn recognize_own_creations(&mut self) {
        self.looks_first = true;
    }

    /// Prepares this client for one more independent user. An idle client forgets its metadata, so
    /// that the new user sees the cluster as it is now.
    pub fn add_user(&mut self) {
        if self.tasks.is_empty() {
            self.net.forget_cluster();
        }
    }

    /// Starts a call that asks what this client may do with a resource. Its reply is `Names`, with
    /// Kafka's names of the operations, or `Done` if the broker does not tell.
    pub fn authorized_operations(&mut self, now: Instant, id: CallId, resource: Resource) {
        self.take(now, ClientInput::Call(id, resource.into_call()));
        if let Some(task) = self.tasks.get_mut(&id) {
            task.approach = Approach::Probe;
        }
    }

    fn call(&mut self, now: Instant, id: CallId, call: AdminCall) {
        if matches!(call, AdminCall::Close) {
            self.closed = true;
            self.net.close();
            for (task, _) in std::mem::take(&mut self.tasks) {
                let error = ClientError::of(
                    FailureKind::Closed,
                    coded!("closedFirst", "The admin was closed first."),
                );
                self.out.reply(task, Err(error));
            }
            return self.out.reply(id, Ok(AdminReply::Done(true)));
        }
        if self.closed {
            return self.out.reply(
                id,
                Err(ClientError::of(
                    FailureKind::Closed,
                    coded!("clientClosed", "The admin is closed."),
                )),
            );
        }

        match target(&call) {
            // The metadata may be older than the topic's new partitions, so the call looks the
            // topic up.
            Target::Leaders(..) => self.forget_topic_of(&call),
            _ => self.net.refresh(now),
        }

        let approach = match &call {
            AdminCall::CreateTopics {
                topics,
                validate_only: false,
            } if self.looks_first => {
                let names = topics.iter().map(|new| new.topic.clone()).collect();
                Approach::LookFirst(Box::new(AdminCall::FetchTopicMetadata(Some(names))))
            }
            _ => Approach::Usual,
        };
        let task = Task {
            call,
            unknown_topic: None,
            backoff: Backoff::default(),
            may_have_taken_effect: false,
            were_missing: Vec::new(),
            deadline: now + self.timeout,
            try_at: Some(now),
            waiting: SortedMap::new(),
            responses_so_far: Vec::new(),
            coordinator: None,
            redirect: None,
            last_error: None,
            approach,
        };
        self.tasks.insert(id, task);
    }

    fn next_deadline(&self) -> Option<Instant> {
        self.tasks
            .values()
            .fold(self.net.next_deadline(), |next, task| {
                earliest(
                    next,
                    Some(task.try_at.unwrap_or(task.deadline).min(task.deadline)),
                )
            })
    }

    /// Sends the task's requests, after asking for metadata that they need.
    fn attempt(&mut self, now: Instant, task: &mut Task) {
        task.responses_so_far.clear();
        task.try_at = Some(now + RETRY);
        let timeout = task.deadline.since(now).min(self.request_timeout);

        let mut sends: Vec<(BrokerId, (Request, i16))> = Vec::new();
        match task.target() {
            Target::Any => {
                let (body, version_max) = task.request(None);
                let tag = self.net.send_to_any(now, body, version_max, timeout);
                task.waiting.insert(tag, Step::Ask);
            }
            Target::Broker(id) => sends.push((id, task.request(None))),
            Target::Every => {
                sends.extend(
                    self.net
                        .brokers()
                        .keys()
                        .map(|id| (*id, task.request(None))),
                );
            }
            Target::Coordinator(kind, key) => match task.coordinator {
                Some(id) => sends.push((id, task.request(None))),
                None => {
                    let key = StrBytes::from_string(key);
                    let body = FindCoordinatorRequest::default()
                        .with_key(key)
                        .with_key_type(kind as i8);
                    let tag = self
                        .net
                        .send_to_any(now, body.into(), FIND_VERSION_MAX, timeout);
                    task.waiting.insert(tag, Step::Find);
                }
            },
            Target::Leaders(topic, wanted) => {
                let name = TopicName::from(topic.as_str());
                self.net.want_topic(now, &name);
                let Some(meta) = self.net.topic(&name) else {
                    return;
                };
                if let Some(error) = meta.error {
                    let error = ClientError::protocol(error, None)
                        .to(ApiKey::Metadata)
                        .at(&topic, None);
                    if self.is_final_unknown_topic(now, task, &error) || !error.retriable() {
                        task.deadline = now;
                    }
                    self.net.refresh_soon(now);
                    task.last_error = Some(error);
                    return;
                }

                let mut leaders: SortedMap<BrokerId, Vec<i32>> = SortedMap::new();
                let all_partitions = || meta.partitions.keys().copied().collect();
                for partition in &wanted.unwrap_or_else(all_partitions) {
                    if !meta.partitions.contains_key(partition) {
                        let error = ClientError::protocol(ErrorCode::UnknownTopicOrPartition, None);
                        task.last_error = Some(error.at(&topic, Some(*partition)));
                        task.deadline = now;
                        return;
                    }
                    let Some(leader) = self.net.leader(&name, *partition) else {
                        let error = ClientError::protocol(ErrorCode::LeaderNotAvailable, None);
                        task.last_error = Some(error.at(&topic, Some(*partition)));
                        self.net.refresh_soon(now);
                        return;
                    };
                    leaders.entry(leader).or_default().push(*partition);
                }
                sends.extend(
                    leaders
                        .iter()
                        .map(|(id, partitions)| (*id, task.request(Some(partitions)))),
                );
            }
        }

        for (id, (body, version_max)) in sends {
            let tag = self
                .net
                .send(now, id, Lane::Meta, body, version_max, timeout);
            task.waiting.insert(tag, Step::Ask);
        }
        if !task.waiting.is_empty() {
            task.try_at = None;
        }
    }

    fn on_result(&mut self, now: Instant, tag: Tag, result: Result<Response, NetError>) {
        let call_id = self
            .tasks
            .iter()
            .find(|(_, task)| task.waiting.contains_key(&tag))
            .map(|(id, _)| *id);
        let Some((id, mut task)) = call_id.and_then(|id| Some((id, self.tasks.remove(&id)?)))
        else {
            self.on_controller_answer(now, tag, result);
            return;
        };

        let step = task.waiting.remove(&tag);
        match (step, result) {
            (Some(Step::Find), Ok(Response::FindCoordinator(body))) => {
                match ErrorCode::try_from_code(body.error_code) {
                    None => {
                        let coordinator = BrokerId(body.node_id.0);
                        self.net
                            .learn_broker(coordinator, body.host.to_string(), body.port as u16);
                        task.coordinator = Some(coordinator);
                        task.try_at = Some(now);
                    }
                    Some(error) => {
                        let error = ClientError::protocol(error, body.error_message.as_deref());
                        return self.retry_or_fail(now, id, task, error.to(tag.api));
                    }
                }
            }
            (_, Ok(response)) if task.is_probe() => {
                return match permissions::operations(&response) {
                    Ok(reply) => self.out.reply(id, Ok(reply)),
                    Err(error) => self.retry_or_fail(now, id, task, error),
                };
            }
            (_, Ok(Response::Metadata(body))) if task.is_looking() => {
                task.were_missing = lost_responses::missing_in(&body);
                task.approach = Approach::Usual;
                task.try_at = Some(now);
            }
            (_, Ok(response)) => {
                task.responses_so_far.push(response);
                let next = follow_up(&task.responses_so_far)
                    .or_else(|| fallback::follow_up(&task.call, &task.responses_so_far));
                if let Some(body) = next {
                    let timeout = task.deadline.since(now).min(self.request_timeout);
                    let tag = match task.coordinator {
                        Some(coordinator) => {
                            self.net
                                .send(now, coordinator, Lane::Meta, body, i16::MAX, timeout)
                        }
                        None => self.net.send_to_any(now, body, i16::MAX, timeout),
                    };
                    task.waiting.insert(tag, Step::Ask);
                }
                if task.waiting.is_empty() {
                    return self.conclude(now, id, task);
                }
            }
            // An older broker does not know the groups of newer protocols, so it has none.
            (_, Err(NetError::Unsupported(_)))
                if matches!(task.call, AdminCall::DescribeGroups(_))
                    && !task.responses_so_far.is_empty() =>
            {
                return self.conclude(now, id, task);
            }
            (step, Err(error)) => {
                let is_unsent = matches!(error, NetError::Unreachable | NetError::Unsupported(_));
                task.may_have_taken_effect |=
                    step == Some(Step::Ask) && !is_unsent && !task.is_looking();
                let error = self.net.failure(&error);
                return self.retry_or_fail(now, id, task, error);
            }
        }
        self.tasks.insert(id, task);
    }

    /// Answers the call, or repeats it, once all its responses have arrived.
    fn conclude(&mut self, now: Instant, id: CallId, task: Task) {
        let result = match conclude(
            &task.call,
            &task.responses_so_far,
            &self.net,
            task.coordinator,
        ) {
            Err(error) if task.may_have_taken_effect => {
                lost_responses::unexplained(&task.call, &task.were_missing, error)
                    .map_or(Ok(AdminReply::Done(true)), Err)
            }
            result => result,
        };
        match result {
            Ok(reply) => {
                self.forget_topic_of(&task.call);
                self.out.reply(id, Ok(reply));
            }
            Err(error) => {
                let api = task
                    .responses_so_far
                    .last()
                    .map_or(ApiKey::Metadata, Response::key);
                self.retry_or_fail(now, id, task, error.to(api));
            }
        }
    }

    /// Forgets metadata that only this call needed.
    fn forget_topic_of(&mut self, call: &AdminCall) {
        if let Target::Leaders(topic, _) = target(call) {
            self.net.forget_topic(&TopicName::from(topic.as_str()));
        }
    }

    /// Repeats the call if the error is retriable and there is time left.
    fn retry_or_fail(&mut self, now: Instant, id: CallId, mut task: Task, mut error: ClientError) {
        if let Some(reply) = permissions::operations_after(&error).filter(|_| task.is_probe()) {
            return self.out.reply(id, Ok(reply));
        }

        match &task.approach {
            Approach::Usual => {
                if let Some(call) = fallback::instead(&task.call, &error) {
                    task.approach = Approach::Fallback(Box::new((call, error)));
                    task.try_at = Some(now);
                    self.tasks.insert(id, task);
                    return;
                }
            }
            // The user has not asked for the fallback's API, so the original error is reported.
            Approach::Fallback(instead) if error.kind == FailureKind::Unsupported => {
                error = instead.1.clone()
            }
            _ => {}
        }

        task.redirect = self.redirect(&task, &error);
        if (!error.retriable() && task.redirect.is_none())
            || self.is_final_unknown_topic(now, &mut task, &error)
        {
            if let Some(coded) = config_refusal(&task.call, &error.message) {
                error.own_code = Some(Box::new(coded));
            }
            error = match (error.code(), target(&task.call)) {
                (
                    Some(ErrorCode::GroupAuthorizationFailed),
                    Target::Coordinator(KeyType::Group, group),
                ) => error.about(Resource::Group(group)),
                (_, Target::Coordinator(KeyType::Transaction, id)) => {
                    error.about(Resource::TransactionalId(id))
                }
                _ => error,
            };
            self.forget_topic_of(&task.call);
            return self.out.reply(id, Err(error));
        }

        task.may_have_taken_effect |=
            error.kind == FailureKind::Protocol(ErrorCode::RequestTimedOut);
        // Brokers forward the call, so the controller has resigned while it had it. The next one
        // may commit its records.
        task.may_have_taken_effect |=
            error.kind == FailureKind::Protocol(ErrorCode::NotController) && self.net.is_kraft();

        task.last_error = Some(error);
        task.coordinator = None;
        task.waiting.clear();
        task.try_at = Some(
            task.backoff
                .retry_at(now, BackoffPolicy::REQUEST, self.net.salt()),
        );
        self.net.refresh(now);
        self.tasks.insert(id, task);
    }

    /// The broker to try next, if the call has reached the wrong one. Kafka's brokers don't forward
    /// a change of another broker's configs, and with ZooKeeper they don't forward calls for the
    /// controller.
    fn redirect(&self, task: &Task, error: &ClientError) -> Option<BrokerId> {
        let broker = match (&task.call, error.kind) {
            (_, FailureKind::Protocol(ErrorCode::NotController)) => self.net.controller()?,
            (
                AdminCall::AlterConfigs { resources, .. },
                FailureKind::Protocol(ErrorCode::InvalidRequest),
            ) => resources
                .iter()
                .find_map(|(kind, name, _)| broker_named(*kind, name))?,
            _ => return None,
        };
        (task.redirect.is_none() && self.net.brokers().contains_key(&broker)).then_some(broker)
    }
}

/// The broker that a config resource names, if its type is 4 (broker).
fn broker_named(kind: i8, name: &str) -> Option<BrokerId> {
    name.parse().ok().filter(|_| kind == 4).map(BrokerId)
}

fn target(call: &AdminCall) -> Target {
    match call {
        AdminCall::DescribeLogDirs(id) => Target::Broker(BrokerId(*id)),
        AdminCall::DeleteRecords {
            topic, partitions, ..
        } => Target::Leaders(
            topic.clone(),
            Some(partitions.iter().map(|(partition, _)| *partition).collect()),
        ),
        AdminCall::FetchOffsets { group, .. }
        | AdminCall::CommitOffsets { group, .. }
        | AdminCall::FetchShareOffsets(group)
        | AdminCall::SetShareOffsets { group, .. }
        | AdminCall::DeleteShareOffsets { group, .. }
        | AdminCall::RemoveShareMember { group, .. }
        | AdminCall::ReleaseStaticMember { group, .. }
        | AdminCall::RemoveMembers { group, .. } => {
            Target::Coordinator(KeyType::Group, group.clone())
        }
        AdminCall::ListGroups | AdminCall::ListTransactions(_) => Target::Every,
        AdminCall::DescribeTransaction(id) | AdminCall::ForceTerminateTransaction(id) => {
            Target::Coordinator(KeyType::Transaction, id.clone())
        }
        AdminCall::ListOffsets {
            topic, partitions, ..
        }
        | AdminCall::DescribeProducers { topic, partitions } => {
            Target::Leaders(topic.clone(), partitions.clone())
        }
        AdminCall::AbortTransaction(txn) => {
            Target::Leaders(txn.topic.clone(), Some(vec![txn.partition]))
        }
        // The host makes one call for each group.
        AdminCall::DescribeGroups(groups) | AdminCall::DeleteGroups(groups) => {
            Target::Coordinator(KeyType::Group, groups.first().cloned().unwrap_or_default())
        }
        AdminCall::DescribeConfigs(resources) => {
            let broker = resources
                .iter()
                .find_map(|(kind, name)| broker_named(*kind, name));
            broker.map_or(Target::Any, Target::Broker)
        }
        _ => Target::Any,
    }
}

/// The error code for a config that a broker has refused. It is the code of the client's own check,
/// if that check gives the same message.
fn config_refusal(call: &AdminCall, message: &str) -> Option<Coded> {
    let matching_refusal = |name: &str, value: &str| {
        refusals_of(name, value)
            .into_iter()
            .find(|refusal| refusal.text == message)
    };
    match call {
        AdminCall::CreateTopics { topics, .. } => topics
            .iter()
            .flat_map(|topic| &topic.configs)
            .find_map(|(name, value)| matching_refusal(name, value)),
        AdminCall::AlterConfigs { resources, .. } => {
            let mut changes = resources.iter().flat_map(|(_, _, changes)| changes);
            changes.find_map(|(name, value)| {
                matching_refusal(name, value.as_deref().unwrap_or_default())
            })
        }
        _ => None,
    }
}
