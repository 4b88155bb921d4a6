//! The JavaScript binding of the admin client.

use std::rc::Rc;

use js_sys::Function;
use serde::Serialize;
use wasm_bindgen::JsValue;
use wasm_bindgen::prelude::wasm_bindgen;

use tabmq_client::{
    Acl, Admin, AdminCall, HangingTransaction, NewTopic, Resource, TransactionFilter,
};

use super::args::{ArgumentError, FromJs, field};
use super::client::{Engine, ms};

/// An admin client for JavaScript.
#[cfg_attr(feature = "app", wasm_bindgen(js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen)]
pub struct AdminHost {
    engine: Rc<Engine<Admin>>,
}

#[cfg_attr(feature = "app", wasm_bindgen(js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen)]
impl AdminHost {
    /// Opens no connection yet. `timeout_ms`: time limit of each call.
    #[wasm_bindgen(constructor)]
    pub fn new(client: &JsValue, timeout_ms: u32, connect: Function) -> Result<AdminHost, JsValue> {
        let mut admin = Admin::new(FromJs::from_js(client)?, ms(timeout_ms));
        admin.recognize_own_creations();
        Ok(AdminHost {
            engine: Engine::new(admin, connect, |_| ()),
        })
    }

    /// Makes a call. `args`: `{ call: name, ... }`.
    pub async fn call(&self, args: JsValue) -> Result<JsValue, JsValue> {
        let engine = Rc::clone(&self.engine);
        let reply = match field::<String>(&args, "call")?.as_str() {
            "authorizedOperations" => {
                let resource = Resource::from_js(&args)?;
                engine
                    .call_with(|admin, now, id| admin.authorized_operations(now, id, resource))
                    .await?
            }
            _ => engine.call(AdminCall::from_js(&args)?).await?,
        };
        let plain = serde_wasm_bindgen::Serializer::json_compatible();
        Ok(reply.serialize(&plain)?)
    }

    /// See `Admin::add_user`.
    #[wasm_bindgen(js_name = addUser)]
    pub fn add_user(&self) {
        self.engine.machine.borrow_mut().add_user();
    }

    /// The cluster was closed. Every call fails from now on, with this reason.
    pub fn end(&self, reason: &str) {
        self.engine.end(reason);
    }
}

/// `{ call, ... }`: the name of the call and its arguments.
impl FromJs for AdminCall {
    fn from_js(args: &JsValue) -> Result<Self, ArgumentError> {
        let call: String = field(args, "call")?;
        Ok(match call.as_str() {
            "createTopics" => AdminCall::CreateTopics {
                topics: field(args, "topics")?,
                validate_only: field(args, "validateOnly")?,
            },
            "deleteTopics" => AdminCall::DeleteTopics(field(args, "topics")?),
            "createPartitions" => AdminCall::CreatePartitions {
                topics: field(args, "topics")?,
                validate_only: field(args, "validateOnly")?,
            },
            "fetchTopicMetadata" => AdminCall::FetchTopicMetadata(field(args, "topics")?),
            "listOffsets" => AdminCall::ListOffsets {
                topic: field(args, "topic")?,
                timestamp: field(args, "timestamp")?,
                partitions: field(args, "partitions")?,
                read_committed: field::<Option<bool>>(args, "readCommitted")?.unwrap_or(false),
            },
            "describeLogDirs" => AdminCall::DescribeLogDirs(field(args, "id")?),
            "deleteRecords" => AdminCall::DeleteRecords {
                topic: field(args, "topic")?,
                topic_id: field(args, "topicId")?,
                partitions: field(args, "partitions")?,
            },
            "fetchOffsets" => AdminCall::FetchOffsets {
                group: field(args, "group")?,
                topics: field(args, "topics")?,
            },
            "setOffsets" => AdminCall::CommitOffsets {
                group: field(args, "group")?,
                topic: field(args, "topic")?,
                partitions: field(args, "partitions")?,
            },
            "fetchShareOffsets" => AdminCall::FetchShareOffsets(field(args, "group")?),
            "setShareOffsets" => AdminCall::SetShareOffsets {
                group: field(args, "group")?,
                topic: field(args, "topic")?,
                partitions: field(args, "partitions")?,
            },
            "deleteShareOffsets" => AdminCall::DeleteShareOffsets {
                group: field(args, "group")?,
                topics: field(args, "topics")?,
            },
            "describeCluster" => AdminCall::DescribeCluster,
            "describeQuorum" => AdminCall::DescribeQuorum,
            "addRaftVoter" => AdminCall::AddRaftVoter {
                id: field(args, "id")?,
                directory: field(args, "directory")?,
                host: field(args, "host")?,
                port: field(args, "port")?,
            },
            "removeRaftVoter" => AdminCall::RemoveRaftVoter {
                id: field(args, "id")?,
                directory: field(args, "directory")?,
            },
            "describeConfigs" => AdminCall::DescribeConfigs(field(args, "resources")?),
            "alterConfigs" => AdminCall::AlterConfigs {
                resources: field(args, "resources")?,
                validate_only: field(args, "validateOnly")?,
            },
            "alterPartitionReassignments" => {
                AdminCall::AlterPartitionReassignments(field(args, "topics")?)
            }
            "listPartitionReassignments" => {
                AdminCall::ListPartitionReassignments(field(args, "topics")?)
            }
            "electLeaders" => AdminCall::ElectLeaders {
                unclean: field(args, "unclean")?,
                partitions: field(args, "partitions")?,
            },
            "unregisterBroker" => AdminCall::UnregisterBroker(field(args, "id")?),
            "listConfigResources" => AdminCall::ListConfigResources(field(args, "type")?),
            "listGroups" => AdminCall::ListGroups,
            "describeGroup" => AdminCall::DescribeGroups(vec![field(args, "group")?]),
            "deleteGroup" => AdminCall::DeleteGroups(vec![field(args, "group")?]),
            "listTransactions" => AdminCall::ListTransactions(field(args, "filter")?),
            "describeTransaction" => AdminCall::DescribeTransaction(field(args, "id")?),
            "describeProducers" => AdminCall::DescribeProducers {
                topic: field(args, "topic")?,
                partitions: field(args, "partitions")?,
            },
            "abortTransaction" => AdminCall::AbortTransaction(field(args, "transaction")?),
            "forceTerminateTransaction" => AdminCall::ForceTerminateTransaction(field(args, "id")?),
            "removeMembers" => AdminCall::RemoveMembers {
                group: field(args, "group")?,
                members: field(args, "members")?,
                reason: field(args, "reason")?,
            },
            "removeShareMember" => AdminCall::RemoveShareMember {
                group: field(args, "group")?,
                member: field(args, "member")?,
            },
            "releaseStaticMember" => AdminCall::ReleaseStaticMember {
                group: field(args, "group")?,
                member: field(args, "member")?,
                instance: field(args, "instance")?,
            },
            "createAcls" => AdminCall::CreateAcls(field(args, "acl")?),
            "describeAcls" => AdminCall::DescribeAcls(field(args, "filter")?),
            "deleteAcls" => AdminCall::DeleteAcls(field(args, "filters")?),
            "close" => AdminCall::Close,
            _ => return Err(ArgumentError::new(format!("there is no call `{call}`"))),
        })
    }
}

/// `{ type, name }`.
impl FromJs for Resource {
    fn from_js(value: &JsValue) -> Result<Self, ArgumentError> {
        Ok(match field::<String>(value, "type")?.as_str() {
            "topic" => Resource::Topic(field(value, "name")?),
            "group" => Resource::Group(field(value, "name")?),
            "transactionalId" => Resource::TransactionalId(field(value, "name")?),
            "cluster" => Resource::Cluster,
            other => {
                return Err(ArgumentError::new(format!(
                    "there is no resource type `{other}`"
                )));
            }
        })
    }
}

impl FromJs for NewTopic {
    fn from_js(value: &JsValue) -> Result<Self, ArgumentError> {
        Ok(NewTopic {
            topic: field(value, "topic")?,
            partitions: field(value, "partitions")?,
            replication_factor: field(value, "replicationFactor")?,
            replicas: field(value, "replicas")?,
            configs: field(value, "configs")?,
        })
    }
}

impl FromJs for Acl {
    fn from_js(value: &JsValue) -> Result<Self, ArgumentError> {
        Ok(Acl {
            resource_type: field(value, "resourceType")?,
            resource_name: field(value, "resourceName")?,
            resource_pattern_type: field(value, "resourcePatternType")?,
            principal: field(value, "principal")?,
            host: field(value, "host")?,
            operation: field(value, "operation")?,
            permission_type: field(value, "permissionType")?,
        })
    }
}

impl FromJs for TransactionFilter {
    fn from_js(value: &JsValue) -> Result<Self, ArgumentError> {
        Ok(TransactionFilter {
            states: field(value, "states")?,
            producer_ids: field(value, "producerIds")?,
            duration: field(value, "duration")?,
            pattern: field(value, "pattern")?,
        })
    }
}

impl FromJs for HangingTransaction {
    fn from_js(value: &JsValue) -> Result<Self, ArgumentError> {
        Ok(HangingTransaction {
            topic: field(value, "topic")?,
            partition: field(value, "partition")?,
            producer_id: field(value, "producerId")?,
            producer_epoch: field(value, "producerEpoch")?,
            coordinator_epoch: field(value, "coordinatorEpoch")?,
        })
    }
}
