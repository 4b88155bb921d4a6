//! What the sender of one request may do.

use tabmq_base::types::{TopicId, TopicName, Uuid};
use tabmq_controller::{Identity, MetadataImage};
use tabmq_protocol::acl::{CLUSTER_NAME, Operation, ResourceType};
use tabmq_protocol::{ApiKey, ErrorCode};

use super::grants::Holder;
use super::policy::Policy;

/// The sender of a request that is checked.
#[derive(Clone)]
pub(super) struct Caller {
    pub identity: Identity,
    /// See `Policy::needs_acls`.
    pub needs_acls: bool,
    pub holder: Option<Holder>,
    /// The number of its connection.
    pub connection: u64,
    pub api: ApiKey,
}

/// Answers the questions about one request. `check…` and `permits…` report a refusal, and the other
/// methods don't.
pub(crate) struct Rights<'a> {
    policy: &'a Policy,
    image: &'a MetadataImage,
    /// `None` for a trusted sender.
    caller: Option<&'a Caller>,
}

impl<'a> Rights<'a> {
    pub(super) fn new(
        policy: &'a Policy,
        image: &'a MetadataImage,
        caller: Option<&'a Caller>,
    ) -> Self {
        Self {
            policy,
            image,
            caller,
        }
    }

    /// False if the sender may do everything.
    pub(crate) fn is_limited(&self) -> bool {
        self.needs_acls() || (self.caller.is_some() && self.policy.hidden_streams.is_some())
    }

    fn needs_acls(&self) -> bool {
        self.caller.is_some_and(|caller| caller.needs_acls)
    }

    /// Differs between two requests whose rights may differ. `None` for a trusted sender.
    pub(crate) fn stamp(&self) -> Option<(u64, u64)> {
        Some((self.caller?.connection, self.policy.generation))
    }

    pub(crate) fn allows(
        &self,
        operation: Operation,
        resource_type: ResourceType,
        name: &str,
    ) -> bool {
        let Some(Caller {
            identity, holder, ..
        }) = self.caller
        else {
            return true;
        };
        let action = (operation, resource_type, name);
        let mut grants = self.policy.grants.borrow_mut();
        if holder.is_some_and(|holder| grants.has(holder, action)) {
            return true;
        }

        let is_allowed = self.policy.allows(self.image.acls(), identity, action);
        if let Some(holder) = holder.filter(|_| is_allowed) {
            grants.add(holder, action);
        }
        is_allowed
    }

    pub(super) fn allows_on_cluster(&self, operation: Operation) -> bool {
        self.allows(operation, ResourceType::Cluster, CLUSTER_NAME)
    }

    pub(super) fn check(
        &self,
        operation: Operation,
        resource_type: ResourceType,
        name: &str,
    ) -> bool {
        let is_allowed = self.allows(operation, resource_type, name);
        if !is_allowed && let Some(Caller { identity, api, .. }) = self.caller {
            self.policy
                .report(identity, (operation, resource_type, name), api.name());
        }
        is_allowed
    }

    pub(super) fn check_cluster(&self, operation: Operation) -> bool {
        self.check(operation, ResourceType::Cluster, CLUSTER_NAME)
    }

    /// The operation that the API table still asks for on resources of this type.
    pub(super) fn needed_on(&self, resource_type: ResourceType) -> Option<Operation> {
        let needs = self.caller.filter(|_| self.needs_acls())?.api.needs();
        let operation = needs.on(resource_type)?;
        let is_waived = needs
            .or_cluster
            .is_some_and(|it| self.allows_on_cluster(it));
        (!is_waived).then_some(operation)
    }

    pub(super) fn is_hidden(&self, resource_type: ResourceType, name: &str) -> bool {
        resource_type == ResourceType::Topic && self.caller.is_some() && self.policy.hides(name)
    }

    /// See `Policy::bars`.
    fn is_barred(&self, operation: Operation, resource_type: ResourceType, name: &str) -> bool {
        self.caller.is_some() && self.policy.bars((operation, resource_type, name))
    }

    /// True if the request may name this resource.
    pub(crate) fn permits(&self, resource_type: ResourceType, name: &str) -> bool {
        match self.needed_on(resource_type) {
            Some(operation) => self.check(operation, resource_type, name),
            None => self.caller.is_none_or(|caller| {
                let operation = caller.api.needs().on(resource_type);
                !self.is_barred(
                    operation.unwrap_or(Operation::Describe),
                    resource_type,
                    name,
                )
            }),
        }
    }

    /// True if the response may list this resource.
    pub(crate) fn lists(&self, resource_type: ResourceType, name: &str) -> bool {
        match self.needed_on(resource_type) {
            Some(operation) => self.allows(operation, resource_type, name),
            None => !self.is_hidden(resource_type, name),
        }
    }

    /// True if the request may cause the creation of this topic.
    pub(crate) fn permits_creation(&self, topic: &str) -> bool {
        let operation = Operation::Create;
        !self.is_barred(operation, ResourceType::Topic, topic)
            && (self.allows_on_cluster(operation)
                || self.check(operation, ResourceType::Topic, topic))
    }

    /// True if the sender may get a producer id without a transactional id (KIP-679).
    pub(super) fn permits_idempotence(&self) -> bool {
        // No topic has the empty name, so only the wildcard or the default decides about it.
        self.allows(Operation::Write, ResourceType::Topic, "")
            || self
                .caller
                .is_some_and(|it| self.image.acls().allows_any_write(&it.identity))
            || self.check_cluster(Operation::IdempotentWrite)
    }

    /// The name of a topic in a message, where an id counts before a name. `None` if the id is
    /// unknown.
    pub(super) fn topic_name<'b>(&'b self, name: &'b str, id: Uuid) -> Option<&'b str> {
        match id.is_nil() {
            true => Some(name),
            false => Some(self.image.topic(TopicId(id))?.name.as_str()),
        }
    }

    /// `None` if the topic is missing or hidden.
    pub(super) fn topic_id(&self, name: &str) -> Option<Uuid> {
        let id = self.image.topic_id(&TopicName::from(name))?;
        (!self.is_hidden(ResourceType::Topic, name)).then_some(id.0)
    }

    pub(super) fn has_partition(&self, topic: &str, index: i32) -> bool {
        let found = self.image.topic_named(&TopicName::from(topic));
        found.is_some_and(|(id, _)| self.image.partition(id, index.into()).is_some())
    }

    /// Like `permits`, for a topic that may be named by its id.
    pub(super) fn check_topic(&self, name: &str, id: Uuid) -> Result<(), ErrorCode> {
        match self.topic_name(name, id) {
            Some(name) if self.permits(ResourceType::Topic, name) => Ok(()),
            Some(_) => Err(ErrorCode::TopicAuthorizationFailed),
            // The controller may know the id already, and this broker may before it is served.
            None if self.needed_on(ResourceType::Topic).is_some() => Err(ErrorCode::UnknownTopicId),
            None => Ok(()),
        }
    }

    /// Checks one topic of a Fetch. `as_replica`: the request has a broker's id.
    pub(crate) fn check_fetch(
        &self,
        name: &str,
        id: Uuid,
        as_replica: bool,
    ) -> Result<(), ErrorCode> {
        if !as_replica {
            return self.check_topic(name, id);
        }
        let is_hidden =
            (self.topic_name(name, id)).is_some_and(|it| self.is_hidden(ResourceType::Topic, it));
        match self.check_cluster(Operation::ClusterAction) && !is_hidden {
            true => Ok(()),
            false => Err(ErrorCode::TopicAuthorizationFailed),
        }
    }

    /// The value of a field of authorized operations.
    pub(crate) fn operations(&self, resource_type: ResourceType, name: &str) -> i32 {
        resource_type.operations(&|operation| self.allows(operation, resource_type, name))
    }

    /// Like `operations`. Only who may describe the cluster learns them.
    pub(crate) fn cluster_operations(&self) -> i32 {
        match self.allows_on_cluster(Operation::Describe) {
            true => self.operations(ResourceType::Cluster, CLUSTER_NAME),
            false => 0,
        }
    }
}
