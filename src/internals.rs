//! Paths to the engine, for the tests and the simulator's command. They are hidden from the docs,
//! and can change in any release.
#![allow(missing_docs)]

#[doc(hidden)]
pub use tabmq_base::{coded, mutation, sorted};

#[doc(hidden)]
pub mod amqp {
    pub use tabmq_amqp::{Connection, RABBITMQ_VERSION};
    pub mod frame {
        pub use tabmq_amqp::frame::{
            BASIC_CLASS, ContentHeader, Frame, FrameError, Kind, OVERHEAD, PROTOCOL_HEADER,
            Splitter, write_content, write_frame, write_heartbeat, write_method,
        };
    }
    pub mod limits {
        pub use tabmq_amqp::limits::{
            BODY_BYTES_MAX, CHANNELS_MAX, CLOSE_TIMEOUT, DRAIN_TIMEOUT, FRAME_BYTES_MAX,
            FRAME_BYTES_MIN, HANDSHAKE_TIMEOUT, HEARTBEAT_SECONDS, HELD_BYTES_MAX,
            PENDING_REPLIES_MAX, REFUSAL_DELAY, TRANSACTION_STEPS_MAX, UNREAD_BYTES_MAX,
            UNSENT_REPLY_BYTES_MAX,
        };
    }
    pub mod method {
        pub use tabmq_amqp::method::{Method, MethodError};
    }
}

#[doc(hidden)]
pub mod broker {
    pub use tabmq_broker::{
        Broker, Conn, Fault, FaultSource, Gauges, Input, Meters, MetricsReport, Output,
        RequestStats, SEND_BUFFER_BYTES,
    };
}

#[doc(hidden)]
pub mod client {
    pub use tabmq_client::{
        Admin, AdminCall, AdminReply, Assignor, CallId, Client, ClientError, ClientInput,
        ClientOptions, ClientOutput, ConfigChange, ConnId, Consumer, ConsumerCall, ConsumerEvent,
        ConsumerOptions, ConsumerReply, Copier, CopierCall, CopierReply, Delay, EARLIEST,
        FailureKind, FetchedBatch, GroupOffsets, GroupProtocol, HangingTransaction, LATEST,
        NetError, NetOutput, NewPartitions, NewReplicas, NewTopic, Outcome, PartitionMeta,
        Partitioner, Producer, ProducerCall, ProducerOptions, ProducerRecord, ProducerReply,
        ReadBatches, SendResult, ShareBatch, ShareCall, ShareConsumer, ShareOptions, ShareReply,
        Strategy, TransactionFilter, TransactionalOptions, murmur2, partition_of_key,
    };
    pub mod net {
        pub use tabmq_client::net::{
            Backoff, ConnId, Lane, Net, NetError, NetOutput, Pace, PartitionMeta, RETRY, Tag,
            TopicMeta, TransactionProtocol, lack,
        };
    }
}

#[doc(hidden)]
pub mod config {
    pub use tabmq_base::config::{
        BATCH_BYTES_MAX, BrokerConfig, ConfigEntry, ConfigError, ConsumerGroupConfig, Creation,
        DeadLetterConfig, GroupConfig, INTERNAL_TOPICS, InternalTopic, KeyType, Kind,
        METADATA_TOPIC, OFFSETS_TOPIC, Profile, Row, SHARES_TOPIC, ShareGroupConfig, ShareStart,
        Source, Synonym, TRANSACTIONS_TOPIC, TopicConfig, check_client_metrics,
        check_group_configs, check_topic_configs, client_metrics_entries, group_config_kind,
        group_entries, refusals_of, topic_config_kind, topic_entries, topic_value,
    };
}

#[doc(hidden)]
pub mod controller {
    pub use tabmq_controller::{
        BrokerRegistration, Changes, Controller, Decision, ELR_FEATURE, FEATURES, Feature,
        GROUP_VERSION, KRAFT_FEATURE, MetadataImage, MetadataRecord, Moment, PartitionChange,
        PartitionState, QuotaEntity, QuotaValue, Resource, SHARE_VERSION, Topic, check_topic_name,
    };
}

#[doc(hidden)]
pub mod coordinator {
    pub use tabmq_coordinator::{
        ClientInfo, Coordinator, GroupCoordinator, KnownTopic, Log, MarkerOrder, OpenTxn,
        PendingWrite, SHARE_MEMBER_ID_MAX, ShareCoordinator, ShareKey, ShareState, StateBatch,
        TransactionCoordinator, WriteId, partition_for,
    };
    pub mod group {
        pub use tabmq_coordinator::group::{
            ClientInfo, GroupCoordinator, KnownTopic, Shared, Timer, Wait,
        };
        pub mod consumer_group {
            pub use tabmq_coordinator::group::consumer_group::{
                AWAY, ClassicClient, ConsumerGroup, Current, Epoch, FirstPartitions, GroupChange,
                GroupKind, MemberState, Owned, Pattern, SIMPLE, Subscriber, Target, TargetEpoch,
                by_topic, hash_of, log_ids as places, next_assignment, next_share,
            };
        }
        pub mod schema {
            pub use tabmq_coordinator::group::schema::{
                GroupRecord, GroupValue, MemberValue, OffsetValue,
            };
        }
    }
    pub mod runtime {
        pub use tabmq_coordinator::runtime::{
            Coordinator, Log, OpenTxn, PendingWrite, Runtime, Shard, ShardTurn, WriteId,
            partition_for,
        };
    }
    pub mod schema {
        pub use tabmq_coordinator::schema::{GroupRecord, GroupValue, MemberValue, OffsetValue};
    }
    pub mod share {
        pub use tabmq_coordinator::share::{
            ShareCoordinator, ShareKey, ShareState, Shared, StateBatch,
        };
        pub mod schema {
            pub use tabmq_coordinator::share::schema::ShareRecord;
        }
    }
    pub mod transaction {
        pub use tabmq_coordinator::transaction::{
            MarkerOrder, Shared, Status, Timer, Transaction, TransactionCoordinator,
        };
        pub mod schema {
            pub use tabmq_coordinator::transaction::schema::TxnRecord;
        }
    }
}

#[doc(hidden)]
pub mod effects {
    pub use tabmq_effects::{
        Asker, Call, Counts, Effects, Lane, PeerError, PeerRequest, PeerResult, Reply, ReplyToken,
        RequestId, StorageUser, Turn,
    };
}

#[doc(hidden)]
pub mod event {
    pub use tabmq_base::event::{ClusterEvent, GroupMember, HeldRecords, StateKey};
}

#[doc(hidden)]
pub mod files {
    pub use tabmq_files::{
        EpochStart, Fault, FileError, FileKind, FilePath, INDEX_INTERVAL_BYTES, PartitionFacts,
        PartitionWriter, Piece, Rewritten, TopicFacts, TopicReader, is_producible, log_end,
        rewrite, without,
    };
}

#[doc(hidden)]
pub mod jms {
    pub use tabmq_jms::{
        ACTIVEMQ_VERSION, Address, AddressKind, Advice, BodyKind, Broker, Client, Connection,
        ConsumerNumber, Context, Dispatch, Error, Event, Exception, JmsMessage, Link, Login,
        Progress, Sending, Subscription, Verdict, Wire,
    };
    pub mod limits {
        pub use tabmq_jms::limits::{
            BODY_BYTES_MAX, COPIED_BYTES_MAX, DRAIN_TIMEOUT, HANDSHAKE_TIMEOUT, HEARTBEAT_MIN,
            HELD_BYTES_MAX, NAME_BYTES_MAX, OBJECTS_MAX, PARTS_MAX, PENDING_ANSWERS_MAX,
            PREFETCH_MAX, PROPERTY_BYTES_MAX, TRANSACTION_STEPS_MAX, UNREAD_BYTES_MAX,
            UNSENT_ANSWER_BYTES_MAX,
        };
    }
}

#[doc(hidden)]
pub mod log {
    pub use tabmq_log::{
        APPEND_BYTES_MAX, AbortedTxn, AppendError, AppendInfo, BATCHES_RETAINED, BatchMetadata,
        CHUNK_BYTES_MAX, Cleaned, CleaningProgress, CompactionRules, CutReason, Damaged,
        DecodedRow, Dirt, EndedTxn, EpochCache, EpochEntry, Expired, IoOutcome, LastMarker,
        LogConfig, LogOpening, NewRecords, Opened, PartitionLog, ProducerEntry, ProducerState,
        ReadOutcome, RecoveryReport, RetentionReason, STEP_BYTES, Segment, SegmentFacts,
        TimeIndexEntry, TimestampLookup, TimestampOffset, decode_row, stored_batches, unsealed,
    };
    pub mod io {
        pub use tabmq_log::io::{
            Chunk, Claim, IoError, IoId, IoOp, IoResult, Recovered, RecoveredLog, SegmentRow,
        };
    }
}

#[doc(hidden)]
pub mod management {
    pub use tabmq_management::{Management, Request, Response, jms_scene, scene};
}

#[doc(hidden)]
pub mod openwire {
    pub use tabmq_openwire::{FRAME_BYTES_MAX, OpenWire};
    pub mod codec {
        pub use tabmq_openwire::codec::{Broken, DEPTH_MAX, Reader, Writer};
    }
    pub mod types {
        pub use tabmq_openwire::types::{
            BLOB_MESSAGE, BROKER_ID, BROKER_INFO, BYTES_MESSAGE, CONNECTION_CONTROL,
            CONNECTION_ERROR, CONNECTION_ID, CONNECTION_INFO, CONSUMER_CONTROL, CONSUMER_ID,
            CONSUMER_INFO, CONTROL_COMMAND, DESTINATION_INFO, EXCEPTION_RESPONSE, FLUSH_COMMAND,
            KEEP_ALIVE_INFO, LOCAL_TRANSACTION_ID, MAP_MESSAGE, MESSAGE, MESSAGE_ACK,
            MESSAGE_DISPATCH, MESSAGE_ID, MESSAGE_PULL, OBJECT_MESSAGE, PRODUCER_ACK, PRODUCER_ID,
            PRODUCER_INFO, QUEUE, REMOVE_INFO, REMOVE_SUBSCRIPTION_INFO, RESPONSE, SESSION_ID,
            SESSION_INFO, SHUTDOWN_INFO, STREAM_MESSAGE, TEMP_TOPIC, TEXT_MESSAGE,
            TRANSACTION_INFO, WIRE_FORMAT_INFO, XA_TRANSACTION_ID,
        };
    }
}

#[doc(hidden)]
pub mod protocol {
    pub use tabmq_protocol::{
        Aborted, ApiKey, ApiList, BrokerRequest, Caller, ControllerRequest, DecodeError, ErrorCode,
        GroupRequest, Message, Part, PartRequest, QuorumRequest, Refuse, ReplicaRequest, Request,
        RequestFrame, Response, Serve, ShareRequest, StrBytes, Wire, advertised_versions,
        caller_of, decode_numbered, decode_request, decode_response, encode_numbered,
        encode_request, encode_response, messages, newest_version, supported_versions,
    };
    pub mod batch {
        pub use tabmq_protocol::batch::{
            BATCH_HEADER_BYTES, BatchError, BatchHeader, MAGIC_AT, batches, sequence_after,
            set_base_offset, set_create_time, set_leader_epoch, set_log_append_time,
            set_max_timestamp, set_producer, validate_batch, validate_stored,
        };
    }
    pub mod checksum {
        pub use tabmq_protocol::checksum::{crc32, crc32c};
    }
    pub mod compact {
        pub use tabmq_protocol::compact::{Malformed, Reader, Writer};
    }
    pub mod compacted {
        pub use tabmq_protocol::compacted::{Compacted, Tombstones, compact_batch, compact_marker};
    }
    pub mod compression {
        pub use tabmq_protocol::compression::{
            DECOMPRESSED_BYTES_MAX, Meter, compress, decompress,
        };
    }
    pub mod consumer_protocol {
        pub use tabmq_protocol::consumer_protocol::{
            decode_assignment, decode_owned, decode_subscription, encode_assignment,
            encode_owning_subscription, encode_subscription, has_user_data,
        };
    }
    pub mod control {
        pub use tabmq_protocol::control::{
            ControlRecord, Voter, control_batch, leader_change, read_control,
        };
    }
    pub mod error {
        pub use tabmq_protocol::error::{ErrorCode, code_of, wire_name};
    }
    pub mod fetch_session {
        pub use tabmq_protocol::fetch_session::{FetchSession, SessionRequest, next_epoch};
    }
    pub mod frame {
        pub use tabmq_protocol::frame::{FRAME_BYTES_MAX_DEFAULT, FrameError, FrameReader};
    }
    pub mod marker {
        pub use tabmq_protocol::marker::TxnMarker;
    }
    pub mod records {
        pub use tabmq_protocol::records::{
            BatchBuilder, BatchOptions, CheckedRecords, InspectedBatch, Record, RecordHeader,
            check_records, decode_records, inspect_batch, recompress,
        };
    }
}

#[doc(hidden)]
pub mod queue_server {
    pub use tabmq_queue_server::{
        CONNECTIONS_MAX, Input, JOURNAL_TOPIC, Options, Output, PortUsers, ProtocolKind, Server,
        SocketId, State, WINDOW_BYTES,
    };
}

#[doc(hidden)]
pub mod queue_sim {
    pub use tabmq_queue_sim::{
        AmqpClient, CHANNEL, Delivered, Harness, Host, HostEvent as Heard, Login, Method, Peer,
        Received, ServerId, StompClient,
    };
    pub mod methods {
        pub use tabmq_queue_sim::methods::{
            ack, bind, check_queue, close_channel, close_connection, confirm_select, consume,
            declare_exchange, declare_queue, declare_transient_queue, delete_queue, get, message,
            nack, purge, qos,
        };
    }
    pub mod openwire {
        pub use tabmq_queue_sim::openwire::{
            Message, command, handshake, id, message_id, transaction,
        };
    }
    pub mod simulation {
        pub use tabmq_queue_sim::simulation::{Failure, Outcome, Plan, run, run_and_trace, shrink};
    }
}

#[doc(hidden)]
pub mod queues {
    pub use tabmq_queues::{
        Binding, Client, ConnectionId, ConnectionView, ConsumerId, ConsumerSpec, ConsumerView,
        Counters, DeathReason, Declared, Delivery, DeliveryId, Destination, DropReason, Error,
        ErrorKind, Event, ExchangeSpec, ExchangeView, LoadError, Message, MessageId, MessageView,
        Name, Options, Outcome, Output, Permission, Policy, PortUsers, Properties, QueueSettings,
        QueueSpec, QueueView, Queues, ReaderId, Record, SessionId, SessionView, StreamOffset,
        Table, TopicRequest, User, Value, VhostSpec, mutation,
    };
    pub mod access {
        pub use tabmq_queues::access::{Access, Hashing, Permission, PortUsers, User};
    }
    pub mod codec {
        pub use tabmq_queues::codec::{
            DEPTH_MAX, DecodeError, read_bytes, read_fields, read_long, read_properties,
            read_short, read_table, write_long, write_properties, write_short, write_sized,
            write_table,
        };
    }
    pub mod death {
        pub use tabmq_queues::death::{Death, dead_letter, is_cycle};
    }
    pub mod jms {
        pub use tabmq_queues::jms::{
            ADVISORIES, Address, AddressKind, CLIENT_ID, DEAD_LETTER_QUEUE, NO_LOCAL, Notice,
            Release, SCHEDULER, SELECTOR, SUBSCRIPTION_NAME, SelectorBudget, SubscriberSpec,
            TOPICS, VHOST, parse_selector,
        };
        pub mod fields {
            pub use tabmq_queues::jms::fields::{
                BODY, CORRELATION_ID, DUE, EXPIRATION, FIRST_OF_GROUP, GROUP_ID, GROUP_SEQUENCE,
                JOB_ID, ORIGINAL_DESTINATION, PREFIX, RETURNS, TIMESTAMP, TYPE, correlation_id,
                expiration, hash, integer, kind, message_id, operand, priority, reply_to, text,
                timestamp,
            };
        }
    }
    pub mod policy {
        pub use tabmq_queues::policy::{Policy, Target};
    }
    pub mod routing {
        pub use tabmq_queues::routing::{Bindings, ExchangeKind};
    }
    pub mod settings {
        pub use tabmq_queues::settings::{
            ConsumerSettings, ExchangeSettings, Overflow, QueueSettings, QueueType, Resource,
            expiration,
        };
    }
}

#[doc(hidden)]
pub mod quorum {
    pub use tabmq_quorum::{
        Committed, NotLeader, QUORUM_STATE_KEY, Quorum, QuorumState, Snapshot, SnapshotId,
        snapshot_end,
    };
}

#[doc(hidden)]
pub mod replica {
    pub use tabmq_replica::{
        HIGH_WATERMARK_CHECKPOINT_KEY, LiveBroker, LocalRead, LocalReadId, MarkerWritten,
        PartitionSpec, ReplicaFingerprint as Glance, ReplicaManager, ReplicaStatus, RoleChange,
        Space, Unverified, Verified,
    };
}

#[doc(hidden)]
pub mod rng {
    pub use tabmq_base::rng::Rng;
}

#[doc(hidden)]
pub mod selector {
    pub use tabmq_selector::{
        BYTES_MAX, CONVERTING, DEPTH_MAX, Invalid, Operand, STEPS_MAX, Selector,
    };
}

#[doc(hidden)]
pub mod sim {
    pub use tabmq_sim::{
        Affected, ClientConn, ClientNotification as Said, Failure, Fault, FaultKind, Impairment,
        Latencies, Outcome, Plan, Schedule, Tapped, Ticket, ToClient, Wire, Wired, World, run,
        run_and_trace, run_seed, shrink,
    };
    pub mod clients {
        pub use tabmq_sim::clients::{Clients, Driven, Handle};
    }
    pub mod invariants {
        pub use tabmq_sim::invariants::{
            AcceptedIsFinal, AckedRecordsKept, Checked, Checker, ConsumersSeeCommitted,
            DeadLetters, Ended, ExactlyOnce, GroupOffsetsMonotonic, NoDuplicates, NoStaleLeaders,
            OneHolder, OneOwner, PartitionOrder, RESULTS, TransactionsWhole, Violation,
            all_caught_up, metadata_caught_up, read,
        };
    }
    pub mod storage {
        pub use tabmq_sim::storage::{FaultyStorage, MemoryStorage};
    }
}

#[doc(hidden)]
pub mod stomp {
    pub use tabmq_stomp::Stomp;
    pub mod frame {
        pub use tabmq_stomp::frame::{
            Frame, HEAD_BYTES_MAX, HEADERS_MAX, Splitter, Version, Writer,
        };
    }
}

#[doc(hidden)]
pub mod storage {
    pub use tabmq_storage::{Inventory, Storage, SyncStorage, bundle, open_logs, recovered};
    pub mod bounded {
        pub use tabmq_storage::bounded::BoundedMemory;
    }
    pub mod change {
        pub use tabmq_storage::change::{ALL, Change, NONE, size_of};
    }
    pub mod conformance {
        pub use tabmq_storage::conformance::{
            Action, Expect, Found, StateOf, Step, Subject, check, first_log, second_log, steps,
        };
    }
    pub mod database {
        pub use tabmq_storage::database::{Commit, Database, Read};
    }
    pub mod folder {
        pub use tabmq_storage::folder::{Cut, FileId, Files, Folder};
    }
    pub mod journal {
        pub use tabmq_storage::wal::{Due, ENTRIES, Limits, WriteAheadLog as Journal};
    }
    pub mod memory {
        pub use tabmq_storage::memory::MemoryStorage;
    }
    pub mod scheduler {
        pub use tabmq_storage::scheduler::{Run, Scheduler};
    }
    pub mod space {
        pub use tabmq_storage::space::{PARTS, Remedy, Space};
    }
}

#[doc(hidden)]
pub mod time {
    pub use tabmq_base::time::{Duration, Instant, Timers, earliest, sweep_pause};
}

#[doc(hidden)]
pub mod types {
    pub use tabmq_base::types::{
        BrokerEpoch, BrokerId, Compression, Generation, LeaderEpoch, LogId, METADATA_TOPIC,
        OFFSETS_TOPIC, Offset, PartitionEpoch, PartitionIndex, ProducerEpoch, ProducerId, TopicId,
        TopicName, TopicPartition, Uuid, check_topic_name, topic_name_fault,
    };
}

#[cfg(all(target_arch = "wasm32", feature = "web"))]
#[doc(hidden)]
pub mod web {
    pub use tabmq_web::{
        AdminHost, BrokerHost, ConsumerHost, CopierHost, FilesReader, PartitionExport,
        ProducerHost, ShareConsumerHost, decode_batches, inspect_batch, keeps_what_workers_leave,
        partition_of,
    };
    pub mod indexed_db {
        pub use tabmq_web::indexed_db::{IndexedDb, Reserve, keeps_what_workers_leave};
    }
    pub mod storage {
        pub use tabmq_web::storage::{IndexedDb, Reserve, keeps_what_workers_leave};
    }
}
