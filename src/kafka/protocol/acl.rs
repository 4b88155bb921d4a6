//! The terms of Kafka's ACLs, with their numbers on the wire. In a filter, the number `ANY` stands
//! for all values of each.

use super::ErrorCode;

/// In a filter: any operation, resource type, pattern type or permission.
pub const ANY: i8 = 1;
/// The name of the only resource of the type `Cluster`.
pub const CLUSTER_NAME: &str = "kafka-cluster";

macro_rules! numbered {
    ($(#[$doc:meta])* $name:ident { $($variant:ident = $code:literal,)* }) => {
        $(#[$doc])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
        #[allow(missing_docs)]
        pub enum $name { $($variant = $code,)* }

        impl $name {
            /// The value with this number.
            pub fn from_code(code: i8) -> Option<Self> {
                match code {
                    $($code => Some(Self::$variant),)*
                    _ => None,
                }
            }

            /// Its name, as `kafka-acls` takes it.
            pub fn name(self) -> &'static str {
                match self { $(Self::$variant => stringify!($variant),)* }
            }
        }
    };
}

numbered! {
    /// What a principal does with a resource.
    Operation {
        All = 2,
        Read = 3,
        Write = 4,
        Create = 5,
        Delete = 6,
        Alter = 7,
        Describe = 8,
        ClusterAction = 9,
        DescribeConfigs = 10,
        AlterConfigs = 11,
        IdempotentWrite = 12,
        CreateTokens = 13,
        DescribeTokens = 14,
        TwoPhaseCommit = 15,
    }
}

numbered! {
    /// The kind of thing that an ACL protects.
    ResourceType {
        Topic = 2,
        Group = 3,
        Cluster = 4,
        TransactionalId = 5,
        DelegationToken = 6,
        User = 7,
    }
}

numbered! {
    /// Whether an ACL's resource name is a whole name or a prefix (KIP-290).
    PatternType {
        Literal = 3,
        Prefixed = 4,
    }
}

numbered! {
    /// Whether an ACL grants or refuses.
    Permission {
        Deny = 2,
        Allow = 3,
    }
}

impl ResourceType {
    /// The operations that responses report for this type, one bit each (KIP-430), as far as they
    /// are allowed.
    pub fn operations(self, is_allowed: &dyn Fn(Operation) -> bool) -> i32 {
        use Operation::*;
        let reported: &[Operation] = match self {
            Self::Topic => &[Read, Write, Create, Delete, Alter],
            Self::Group => &[Read, Delete],
            Self::Cluster => &[Create, Alter, ClusterAction, IdempotentWrite],
            Self::TransactionalId | Self::DelegationToken | Self::User => return 0,
        };
        reported
            .iter()
            .chain(&[Describe, DescribeConfigs, AlterConfigs])
            .filter(|operation| is_allowed(**operation))
            .fold(0, |bits, operation| bits | 1 << *operation as i32)
    }

    /// The error for a refused operation on a resource of this type.
    pub fn refusal(self) -> ErrorCode {
        match self {
            Self::Topic => ErrorCode::TopicAuthorizationFailed,
            Self::Group => ErrorCode::GroupAuthorizationFailed,
            Self::Cluster => ErrorCode::ClusterAuthorizationFailed,
            Self::TransactionalId => ErrorCode::TransactionalIdAuthorizationFailed,
            Self::DelegationToken | Self::User => ErrorCode::DelegationTokenAuthorizationFailed,
        }
    }
}

/// The rights that the requests of an API need.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Needs {
    /// The operation that is needed on each resource of a type that a request names, or that its
    /// response lists. Empty if anyone may call the API.
    pub each: &'static [(Operation, ResourceType)],
    /// An operation on the cluster that does instead.
    pub or_cluster: Option<Operation>,
}

impl Needs {
    /// The operation that is needed on resources of this type.
    pub fn on(&self, resource_type: ResourceType) -> Option<Operation> {
        let found = self.each.iter().find(|(_, of)| *of == resource_type);
        found.map(|(operation, _)| *operation)
    }
}
