//! The API table. It has each API's versions, its callers, the part of the broker that serves it,
//! the field with its timeout, the form of its error response, and the rights that it needs.
//!
//! A row is
//!
//! ```text
//! KEY Name first..=last from CALLER error SHAPE [within FIELD] [up_to LIMIT]
//!     needs [OPERATION RESOURCE, …] [or OPERATION];
//! ```
//!
//! under the heading of the part that serves it. `CALLER` is `client`, `peer` (another broker) or
//! `any`. `SHAPE` says where an error goes: `code` is a field `error_code` of the response,
//! `code_and_message` also has `error_message`, and `each` is a hand-written [`Refuse`] that
//! repeats the error for each thing the request names. `FIELD` is the request's own timeout in ms.
//! `LIMIT` is the largest request in bytes, if that is less than the limit of all frames.
//! `needs` is what an authorizer checks ([`Needs`]), and `or` is an operation on the cluster.
//!
//! The broker does not compile until the part implements [`Serve`] for each of its requests. The
//! group coordinator has a `match` instead.

use super::acl::{Needs, Operation, ResourceType};
use super::codec::{Message, Record};
use super::messages::*;
use super::{ErrorCode, StrBytes};

/// The largest frame before a login, and the largest request about logins, credentials or ACLs:
/// Kafka's default of `sasl.server.max.receive.size`.
pub const SECURITY_BYTES_MAX: usize = 512 * 1024;

/// Serves requests of type `R`. A part of the broker implements this for each of its APIs in the
/// table. `Context` is the additional data that the part needs for a request.
pub trait Serve<R, Context, Answer> {
    /// Serves `request`.
    fn serve(&mut self, request: R, context: Context) -> Answer;
}

/// Makes the response to a request that is refused as a whole.
pub trait Refuse {
    /// The body of the response.
    type Answer;

    /// A response in `version` with `error` for everything the request names. Without `message` if
    /// the response has no field for it.
    fn refuse(&self, version: i16, error: ErrorCode, message: &str) -> Self::Answer;
}

/// The request or the response of an API.
pub trait ApiMessage: Message {
    /// Its API key.
    const KEY: ApiKey;
}

/// The APIs that ApiVersions reports to clients, with their first and last versions, ascending by
/// key.
pub fn advertised_versions() -> impl Iterator<Item = (ApiKey, i16, i16)> {
    (0..256)
        .filter_map(|key| ApiKey::try_from(key).ok())
        .filter(|key| caller_of(*key) != Caller::Peer)
        .map(|key| {
            let (min, max) = supported_versions(key);
            // Kafka advertises Produce from version 0, although it refuses 0 to 2: older versions
            // of librdkafka derive the broker's features from it.
            (key, if key == ApiKey::Produce { 0 } else { min }, max)
        })
}

impl std::fmt::Debug for ApiKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.name())
    }
}

macro_rules! apis {
    ($(
        $(#[$part_doc:meta])*
        $part:ident $part_request:ident {
            $($key:literal $name:ident $min:literal ..= $max:literal
                from $caller:ident error $shape:ident $(within $timeout:ident)? $(up_to $limit:ident)?
                needs [$($operation:ident $resource:ident),*] $(or $instead:ident)?;)*
        }
    )*) => { pastey::paste! {
        /// The APIs served.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[allow(missing_docs)]
        pub enum ApiKey { $($($name = $key,)*)* }

        impl ApiKey {
            /// Its name in Kafka's protocol guide, such as `Produce`.
            pub fn name(self) -> &'static str {
                match self { $($(ApiKey::$name => stringify!($name),)*)* }
            }

            /// The rights that its requests need, if the broker has an authorizer.
            pub fn needs(self) -> Needs {
                match self {
                    $($(ApiKey::$name => Needs {
                        each: &[$((Operation::$operation, ResourceType::$resource)),*],
                        or_cluster: apis!(@instead $($instead)?),
                    },)*)*
                }
            }

            /// The size of its largest request, in bytes.
            pub(crate) fn request_bytes_max(self) -> usize {
                match self { $($(ApiKey::$name => apis!(@limit $($limit)?),)*)* }
            }
        }

        impl TryFrom<i16> for ApiKey {
            type Error = ();

            fn try_from(key: i16) -> Result<Self, ()> {
                match key {
                    $($($key => Ok(ApiKey::$name),)*)*
                    _ => Err(()),
                }
            }
        }

        /// A request body of one of the APIs served.
        #[derive(Debug, Clone, PartialEq)]
        #[allow(missing_docs, clippy::large_enum_variant)]
        pub enum Request { $($($name([<$name Request>]),)*)* }

        /// A response body of one of the APIs served.
        #[derive(Debug, Clone, PartialEq)]
        #[allow(missing_docs, clippy::large_enum_variant)]
        pub enum Response { $($($name([<$name Response>]),)*)* }

        /// The parts of a broker that serve requests.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum Part { $($(#[$part_doc])* $part,)* }

        /// A request, grouped by the part of the broker that serves it.
        #[derive(Debug, Clone, PartialEq)]
        #[allow(clippy::large_enum_variant)]
        pub enum PartRequest { $($(#[$part_doc])* $part($part_request),)* }

        $(
            $(#[$part_doc])*
            #[derive(Debug, Clone, PartialEq)]
            #[allow(missing_docs, clippy::enum_variant_names, clippy::large_enum_variant)]
            pub enum $part_request { $($name([<$name Request>]),)* }

            impl $part_request {
                /// The response when the whole request fails with `error`.
                pub fn refuse(&self, version: i16, error: ErrorCode, message: &str) -> Response {
                    match self { $($part_request::$name(body) => body.refuse(version, error, message).into(),)* }
                }

                /// Hands the request to its handler.
                pub fn serve_by<Part, Context, Answer>(self, part: &mut Part, context: Context) -> Answer
                where
                    Part: $(Serve<[<$name Request>], Context, Answer> +)*
                {
                    match self { $($part_request::$name(body) => part.serve(body, context),)* }
                }
            }
        )*

        $($(
            impl From<[<$name Request>]> for Request {
                fn from(body: [<$name Request>]) -> Self { Request::$name(body) }
            }
            impl From<[<$name Response>]> for Response {
                fn from(body: [<$name Response>]) -> Self { Response::$name(body) }
            }
            impl From<[<$name Request>]> for $part_request {
                fn from(body: [<$name Request>]) -> Self { $part_request::$name(body) }
            }
            impl ApiMessage for [<$name Request>] { const KEY: ApiKey = ApiKey::$name; }
            impl ApiMessage for [<$name Response>] { const KEY: ApiKey = ApiKey::$name; }
            apis!(@refuse $shape [<$name Request>] [<$name Response>]);
        )*)*

        impl Request {
            /// A request whose fields have their defaults.
            pub(crate) fn blank(key: ApiKey) -> Self {
                match key { $($(ApiKey::$name => Request::$name([<$name Request>]::default()),)*)* }
            }

            /// Its fields, and its first flexible version.
            pub(crate) fn message(&mut self) -> (&mut dyn Record, i16) {
                match self { $($(Request::$name(body) => (body, [<$name Request>]::FLEXIBLE),)*)* }
            }

            /// Its API key.
            pub fn key(&self) -> ApiKey {
                match self { $($(Request::$name(_) => ApiKey::$name,)*)* }
            }

            /// The part that serves it.
            pub fn part(&self) -> Part {
                match self { $($(Request::$name(_) => Part::$part,)*)* }
            }

            /// The request, sorted by the part that serves it.
            pub fn for_part(self) -> PartRequest {
                match self { $($(Request::$name(body) => PartRequest::$part(body.into()),)*)* }
            }

            /// The request's own timeout, in ms; `None` if the API has no such field.
            pub fn timeout_ms(&self) -> Option<i32> {
                match self { $($(Request::$name(_body) => apis!(@timeout _body $($timeout)?),)*)* }
            }

            /// The response when the whole request fails with `error`.
            pub fn refuse(&self, version: i16, error: ErrorCode, message: &str) -> Response {
                match self { $($(Request::$name(body) => body.refuse(version, error, message).into(),)*)* }
            }
        }

        impl Response {
            /// A response whose fields have their defaults.
            pub(crate) fn blank(key: ApiKey) -> Self {
                match key { $($(ApiKey::$name => Response::$name([<$name Response>]::default()),)*)* }
            }

            /// Its fields, and its first flexible version.
            pub(crate) fn message(&mut self) -> (&mut dyn Record, i16) {
                match self { $($(Response::$name(body) => (body, [<$name Response>]::FLEXIBLE),)*)* }
            }

            /// Its API key.
            pub fn key(&self) -> ApiKey {
                match self { $($(Response::$name(_) => ApiKey::$name,)*)* }
            }

            /// The field with the throttle time, in ms; `None` if the API has no such field.
            pub fn throttle_time_ms(&mut self) -> Option<&mut i32> {
                match self { $($(Response::$name(_body) => apis!(@throttle $name _body),)*)* }
            }
        }

        /// The first and last served version of an API.
        pub fn supported_versions(key: ApiKey) -> (i16, i16) {
            match key { $($(ApiKey::$name => ($min, $max),)*)* }
        }

        /// The callers of an API.
        pub fn caller_of(key: ApiKey) -> Caller {
            match key { $($(ApiKey::$name => apis!(@caller $caller),)*)* }
        }
    } };
    (@caller client) => { Caller::Client };
    (@caller peer) => { Caller::Peer };
    (@caller any) => { Caller::Any };
    (@instead) => { None };
    (@instead $operation:ident) => { Some(Operation::$operation) };
    (@limit) => { usize::MAX };
    (@limit $limit:ident) => { $limit };
    (@timeout $body:ident) => { None };
    (@timeout $body:ident $field:ident) => { Some($body.$field) };
    (@throttle DescribeQuorum $body:ident) => { None };
    (@throttle Envelope $body:ident) => { None };
    (@throttle WriteTxnMarkers $body:ident) => { None };
    (@throttle Vote $body:ident) => { None };
    (@throttle InitializeShareGroupState $body:ident) => { None };
    (@throttle ReadShareGroupState $body:ident) => { None };
    (@throttle ReadShareGroupStateSummary $body:ident) => { None };
    (@throttle WriteShareGroupState $body:ident) => { None };
    (@throttle DeleteShareGroupState $body:ident) => { None };
    (@throttle BeginQuorumEpoch $body:ident) => { None };
    (@throttle EndQuorumEpoch $body:ident) => { None };
    (@throttle SaslHandshake $body:ident) => { None };
    (@throttle SaslAuthenticate $body:ident) => { None };
    (@throttle $name:ident $body:ident) => { Some(&mut $body.throttle_time_ms) };
    (@refuse each $request:ident $response:ident) => {};
    (@refuse code $request:ident $response:ident) => {
        impl Refuse for $request {
            type Answer = $response;

            fn refuse(&self, _: i16, error: ErrorCode, _: &str) -> $response {
                $response::default().with_error_code(error.code())
            }
        }
    };
    (@refuse code_and_message $request:ident $response:ident) => {
        impl Refuse for $request {
            type Answer = $response;

            fn refuse(&self, _: i16, error: ErrorCode, message: &str) -> $response {
                let message = StrBytes::from_string(message.to_owned());
                $response::default().with_error_code(error.code()).with_error_message(Some(message))
            }
        }
    };
}

/// The newest served version of an API, which brokers use among themselves.
pub fn newest_version(key: ApiKey) -> i16 {
    supported_versions(key).1
}

/// Who may call an API.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Caller {
    /// A client.
    Client,
    /// Another broker. A client that calls such an API has its connection closed, as by Kafka,
    /// which does not serve these on the clients' listener.
    Peer,
    /// Both.
    Any,
}

apis! {
    /// Any broker serves these from its memory, or routes them itself (Fetch).
    Broker BrokerRequest {
        1 Fetch 4..=18 from any error each
            needs [Read Topic];
        3 Metadata 0..=13 from client error each
            needs [Describe Topic];
        10 FindCoordinator 0..=6 from client error each
            needs [Describe Group, Describe TransactionalId];
        18 ApiVersions 0..=5 from client error each
            needs [];
        22 InitProducerId 0..=5 from client error each
            needs [Write TransactionalId];
        24 AddPartitionsToTxn 0..=5 from any error each
            needs [Write TransactionalId, Write Topic];
        32 DescribeConfigs 1..=4 from client error each
            needs [DescribeConfigs Topic, DescribeConfigs Group, DescribeConfigs Cluster];
        60 DescribeCluster 0..=2 from client error code_and_message
            needs [];
        74 ListConfigResources 0..=1 from client error code
            needs [DescribeConfigs Cluster];
        75 DescribeTopicPartitions 0..=0 from client error each
            needs [Describe Topic];
        50 DescribeUserScramCredentials 0..=0 from client error each
            needs [Describe Cluster];
        48 DescribeClientQuotas 0..=1 from client error each
            needs [DescribeConfigs Cluster];
        0 Produce 3..=13 from any error each within timeout_ms
            needs [Write TransactionalId, Write Topic];
        28 TxnOffsetCommit 0..=6 from client error each
            needs [Write TransactionalId, Read Group, Read Topic];
        78 ShareFetch 1..=2 from client error code_and_message
            needs [Read Group, Read Topic];
        79 ShareAcknowledge 1..=2 from client error code_and_message
            needs [Read Group, Read Topic];
        90 DescribeShareGroupOffsets 0..=1 from any error each
            needs [Describe Group, Describe Topic];
        91 AlterShareGroupOffsets 0..=0 from client error code_and_message
            needs [Read Group, Read Topic];
        92 DeleteShareGroupOffsets 0..=0 from client error code_and_message
            needs [Delete Group, Read Topic];
        17 SaslHandshake 0..=1 from client error code up_to SECURITY_BYTES_MAX
            needs [];
        36 SaslAuthenticate 0..=2 from client error code_and_message up_to SECURITY_BYTES_MAX
            needs [];
        29 DescribeAcls 1..=3 from client error code_and_message up_to SECURITY_BYTES_MAX
            needs [Describe Cluster];
        58 Envelope 0..=0 from peer error code
            needs [ClusterAction Cluster];
    }
    /// Any broker serves these for the replicas that it hosts.
    Replicas ReplicaRequest {
        2 ListOffsets 1..=11 from any error each
            needs [Describe Topic];
        21 DeleteRecords 0..=2 from client error each within timeout_ms
            needs [Delete Topic];
        23 OffsetForLeaderEpoch 2..=4 from any error each
            needs [Describe Topic] or ClusterAction;
        34 AlterReplicaLogDirs 1..=2 from client error each
            needs [Alter Cluster];
        35 DescribeLogDirs 1..=5 from client error code
            needs [Describe Cluster];
        61 DescribeProducers 0..=0 from client error each
            needs [Read Topic];
        27 WriteTxnMarkers 1..=2 from any error each
            needs [ClusterAction Cluster] or Alter;
    }
    /// The group coordinator of the group.
    Groups GroupRequest {
        8 OffsetCommit 2..=10 from client error each
            needs [Read Group, Read Topic];
        9 OffsetFetch 1..=10 from client error each
            needs [Describe Group, Describe Topic];
        11 JoinGroup 0..=9 from client error each
            needs [Read Group];
        12 Heartbeat 0..=4 from client error code
            needs [Read Group];
        13 LeaveGroup 0..=5 from client error code
            needs [Read Group];
        14 SyncGroup 0..=5 from client error code
            needs [Read Group];
        15 DescribeGroups 0..=6 from client error each
            needs [Describe Group];
        16 ListGroups 0..=5 from client error code
            needs [Describe Group] or Describe;
        42 DeleteGroups 0..=3 from client error each
            needs [Delete Group];
        47 OffsetDelete 0..=0 from client error code
            needs [Delete Group, Read Topic];
        68 ConsumerGroupHeartbeat 0..=1 from client error code_and_message
            needs [Read Group, Describe Topic];
        69 ConsumerGroupDescribe 0..=1 from client error each
            needs [Describe Group, Describe Topic];
        76 ShareGroupHeartbeat 1..=1 from client error code_and_message
            needs [Read Group, Describe Topic];
        77 ShareGroupDescribe 1..=1 from client error each
            needs [Describe Group, Describe Topic];
    }
    /// The coordinator of the transactional id.
    Transactions TransactionRequest {
        25 AddOffsetsToTxn 0..=4 from client error code
            needs [Write TransactionalId, Read Group];
        26 EndTxn 0..=5 from client error code
            needs [Write TransactionalId];
        65 DescribeTransactions 0..=0 from client error each
            needs [Describe TransactionalId, Describe Topic];
        66 ListTransactions 0..=2 from client error code
            needs [Describe TransactionalId];
    }
    /// The share coordinator of the group's partition. The partition's leader and the group
    /// coordinator are its clients.
    Shares ShareRequest {
        83 InitializeShareGroupState 0..=0 from any error each
            needs [ClusterAction Cluster];
        84 ReadShareGroupState 0..=0 from any error each
            needs [ClusterAction Cluster];
        85 WriteShareGroupState 0..=1 from any error each
            needs [ClusterAction Cluster];
        86 DeleteShareGroupState 0..=0 from any error each
            needs [ClusterAction Cluster];
        87 ReadShareGroupStateSummary 0..=1 from any error each
            needs [ClusterAction Cluster];
    }
    /// The active controller. Other brokers forward a client's request to it (KIP-590).
    Controller ControllerRequest {
        19 CreateTopics 2..=7 from client error each within timeout_ms
            needs [Create Topic] or Create;
        20 DeleteTopics 1..=6 from client error each within timeout_ms
            needs [Delete Topic] or Delete;
        33 AlterConfigs 0..=2 from client error each
            needs [AlterConfigs Topic, AlterConfigs Group, AlterConfigs Cluster];
        37 CreatePartitions 0..=3 from client error each within timeout_ms
            needs [Alter Topic];
        43 ElectLeaders 0..=2 from client error each within timeout_ms
            needs [Alter Cluster];
        44 IncrementalAlterConfigs 0..=1 from client error each
            needs [AlterConfigs Topic, AlterConfigs Group, AlterConfigs Cluster];
        45 AlterPartitionReassignments 0..=1 from client error each within timeout_ms
            needs [Alter Cluster];
        46 ListPartitionReassignments 0..=0 from client error code_and_message within timeout_ms
            needs [Describe Cluster];
        49 AlterClientQuotas 0..=1 from client error each
            needs [AlterConfigs Cluster];
        51 AlterUserScramCredentials 0..=0 from client error each up_to SECURITY_BYTES_MAX
            needs [Alter Cluster];
        30 CreateAcls 1..=3 from client error each up_to SECURITY_BYTES_MAX
            needs [Alter Cluster];
        31 DeleteAcls 1..=3 from client error each up_to SECURITY_BYTES_MAX
            needs [Alter Cluster];
        57 UpdateFeatures 0..=2 from client error code_and_message within timeout_ms
            needs [Alter Cluster];
        64 UnregisterBroker 0..=0 from client error code_and_message
            needs [Alter Cluster];
        56 AlterPartition 2..=3 from peer error code
            needs [ClusterAction Cluster];
        62 BrokerRegistration 0..=4 from peer error code
            needs [ClusterAction Cluster];
        63 BrokerHeartbeat 0..=1 from peer error code
            needs [ClusterAction Cluster];
        67 AllocateProducerIds 0..=0 from peer error code
            needs [ClusterAction Cluster];
    }
    /// The metadata quorum. A client's request is served by the quorum's leader, and forwarded to
    /// it.
    Quorum QuorumRequest {
        55 DescribeQuorum 0..=2 from client error code_and_message
            needs [Describe Cluster];
        80 AddRaftVoter 0..=1 from client error code_and_message within timeout_ms
            needs [Alter Cluster];
        81 RemoveRaftVoter 0..=0 from client error code_and_message
            needs [Alter Cluster];
        82 UpdateRaftVoter 0..=0 from peer error code
            needs [ClusterAction Cluster];
        59 FetchSnapshot 0..=1 from peer error code
            needs [ClusterAction Cluster];
        52 Vote 0..=2 from peer error code
            needs [ClusterAction Cluster];
        53 BeginQuorumEpoch 0..=1 from peer error code
            needs [ClusterAction Cluster];
        54 EndQuorumEpoch 0..=1 from peer error code
            needs [ClusterAction Cluster];
    }
}
