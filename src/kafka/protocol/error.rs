//! Kafka's error codes, as of 4.4 (`Errors.java`). A client may repeat a request after a retriable
//! error.

use tabmq_base::coded::Coded;

macro_rules! errors {
    ($($code:literal $name:ident $($retriable:ident)?,)+) => {
        /// An error of a response. The protocol guide says what each one means.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        #[allow(missing_docs)]
        pub enum ErrorCode {
            $($name,)+
            /// A code that is not in the table.
            Unknown(i16),
        }

        impl ErrorCode {
            /// The error with this code; `None` for 0, which is no error.
            pub const fn try_from_code(code: i16) -> Option<Self> {
                match code {
                    0 => None,
                    $($code => Some(ErrorCode::$name),)+
                    _ => Some(ErrorCode::Unknown(code)),
                }
            }

            /// The code on the wire.
            pub const fn code(self) -> i16 {
                match self {
                    $(ErrorCode::$name => $code,)+
                    ErrorCode::Unknown(code) => code,
                }
            }

            /// True if the same request may succeed later.
            pub const fn is_retriable(self) -> bool {
                match self {
                    $(ErrorCode::$name => errors!(@retriable $($retriable)?),)+
                    ErrorCode::Unknown(_) => false,
                }
            }
        }
    };
    (@retriable retriable) => { true };
    (@retriable) => { false };
}

errors! {
    -1 UnknownServerError,
    1 OffsetOutOfRange,
    2 CorruptMessage retriable,
    3 UnknownTopicOrPartition retriable,
    4 InvalidFetchSize,
    5 LeaderNotAvailable retriable,
    6 NotLeaderOrFollower retriable,
    7 RequestTimedOut retriable,
    8 BrokerNotAvailable,
    9 ReplicaNotAvailable retriable,
    10 MessageTooLarge,
    11 StaleControllerEpoch,
    12 OffsetMetadataTooLarge,
    13 NetworkException retriable,
    14 CoordinatorLoadInProgress retriable,
    15 CoordinatorNotAvailable retriable,
    16 NotCoordinator retriable,
    17 InvalidTopicException,
    18 RecordListTooLarge,
    19 NotEnoughReplicas retriable,
    20 NotEnoughReplicasAfterAppend retriable,
    21 InvalidRequiredAcks,
    22 IllegalGeneration,
    23 InconsistentGroupProtocol,
    24 InvalidGroupId,
    25 UnknownMemberId,
    26 InvalidSessionTimeout,
    27 RebalanceInProgress,
    28 InvalidCommitOffsetSize,
    29 TopicAuthorizationFailed,
    30 GroupAuthorizationFailed,
    31 ClusterAuthorizationFailed,
    32 InvalidTimestamp,
    33 UnsupportedSaslMechanism,
    34 IllegalSaslState,
    35 UnsupportedVersion,
    36 TopicAlreadyExists,
    37 InvalidPartitions,
    38 InvalidReplicationFactor,
    39 InvalidReplicaAssignment,
    40 InvalidConfig,
    41 NotController retriable,
    42 InvalidRequest,
    43 UnsupportedForMessageFormat,
    44 PolicyViolation,
    45 OutOfOrderSequenceNumber,
    46 DuplicateSequenceNumber,
    47 InvalidProducerEpoch,
    48 InvalidTxnState,
    49 InvalidProducerIdMapping,
    50 InvalidTransactionTimeout,
    51 ConcurrentTransactions retriable,
    52 TransactionCoordinatorFenced,
    53 TransactionalIdAuthorizationFailed,
    54 SecurityDisabled,
    55 OperationNotAttempted,
    56 KafkaStorageError retriable,
    57 LogDirNotFound,
    58 SaslAuthenticationFailed,
    59 UnknownProducerId,
    60 ReassignmentInProgress,
    61 DelegationTokenAuthDisabled,
    62 DelegationTokenNotFound,
    63 DelegationTokenOwnerMismatch,
    64 DelegationTokenRequestNotAllowed,
    65 DelegationTokenAuthorizationFailed,
    66 DelegationTokenExpired,
    67 InvalidPrincipalType,
    68 NonEmptyGroup,
    69 GroupIdNotFound,
    70 FetchSessionIdNotFound retriable,
    71 InvalidFetchSessionEpoch retriable,
    72 ListenerNotFound retriable,
    73 TopicDeletionDisabled,
    74 FencedLeaderEpoch retriable,
    75 UnknownLeaderEpoch retriable,
    76 UnsupportedCompressionType,
    77 StaleBrokerEpoch,
    78 OffsetNotAvailable retriable,
    79 MemberIdRequired,
    80 PreferredLeaderNotAvailable retriable,
    81 GroupMaxSizeReached,
    82 FencedInstanceId,
    83 EligibleLeadersNotAvailable retriable,
    84 ElectionNotNeeded retriable,
    85 NoReassignmentInProgress,
    86 GroupSubscribedToTopic,
    87 InvalidRecord,
    88 UnstableOffsetCommit retriable,
    89 ThrottlingQuotaExceeded retriable,
    90 ProducerFenced,
    91 ResourceNotFound,
    92 DuplicateResource,
    93 UnacceptableCredential,
    94 InconsistentVoterSet,
    95 InvalidUpdateVersion,
    96 FeatureUpdateFailed,
    97 PrincipalDeserializationFailure,
    98 SnapshotNotFound,
    99 PositionOutOfRange,
    100 UnknownTopicId retriable,
    101 DuplicateBrokerRegistration,
    102 BrokerIdNotRegistered,
    103 InconsistentTopicId retriable,
    104 InconsistentClusterId,
    105 TransactionalIdNotFound,
    106 FetchSessionTopicIdError retriable,
    107 IneligibleReplica,
    108 NewLeaderElected,
    109 OffsetMovedToTieredStorage,
    110 FencedMemberEpoch,
    111 UnreleasedInstanceId,
    112 UnsupportedAssignor,
    113 StaleMemberEpoch,
    114 MismatchedEndpointType,
    115 UnsupportedEndpointType,
    116 UnknownControllerId,
    117 UnknownSubscriptionId,
    118 TelemetryTooLarge,
    119 InvalidRegistration,
    120 TransactionAbortable,
    121 InvalidRecordState,
    122 ShareSessionNotFound retriable,
    123 InvalidShareSessionEpoch retriable,
    124 FencedStateEpoch,
    125 InvalidVoterKey,
    126 DuplicateVoter,
    127 VoterNotFound,
    128 InvalidRegularExpression,
    129 RebootstrapRequired,
    130 StreamsInvalidTopology,
    131 StreamsInvalidTopologyEpoch,
    132 StreamsTopologyFenced,
    133 ShareSessionLimitReached retriable,
    134 GroupDeletionFailed,
    135 StreamsTopologyDescriptionUpdateFailed,
    136 ControllerIdNotRegistered,
}

impl std::fmt::Display for ErrorCode {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            ErrorCode::Unknown(code) => write!(f, "error code {code}"),
            known => write!(f, "{known:?}"),
        }
    }
}

impl std::error::Error for ErrorCode {}

/// The code on the wire: 0 for none.
pub fn code_of(error: Option<ErrorCode>) -> i16 {
    error.map_or(0, |error| error.code())
}

impl ErrorCode {
    /// Has Kafka's name of the error as its code and its sentence.
    pub fn coded(self) -> Coded {
        Coded {
            code: wire_name(self).into(),
            ..Coded::other(wire_name(self))
        }
    }
}

/// `KAFKA_STORAGE_ERROR` stands for a full storage and for one that fails. With a full one, the
/// message of tabmq's brokers has these words.
pub const IS_FULL: &str = "is full";

/// Kafka's name of an error, such as `NOT_LEADER_OR_FOLLOWER`.
pub fn wire_name(error: ErrorCode) -> String {
    let mut name = String::new();
    for c in error.to_string().chars() {
        if c.is_ascii_uppercase() && !name.is_empty() {
            name.push('_');
        }
        name.push(c.to_ascii_uppercase());
    }
    name
}
