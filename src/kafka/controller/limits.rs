//! How large the metadata may grow. Every broker has all of it in memory, and all logs are on one
//! machine.
//!
//! The limits apply to growth only, so a stored cluster that is above one still opens, and can
//! shrink.

use tabmq_base::config::InternalTopic;
use tabmq_base::time::Duration;
use tabmq_base::types::BrokerId;
use tabmq_protocol::ErrorCode;

use super::MetadataImage;

/// An error code and its message.
pub(super) type Refusal = (ErrorCode, String);

/// The most topics of a cluster, without the internal ones.
const TOPICS_MAX: usize = 20_000;
/// The most replicas of all partitions of a cluster, without those of internal topics. Each is a
/// log, and each fetch of a follower visits all the replicas that it has of that leader.
const REPLICAS_MAX: usize = 60_000;
/// The most partitions of a topic.
const TOPIC_PARTITIONS_MAX: usize = 10_000;
/// The most partitions that one request creates, as in Kafka.
const REQUEST_PARTITIONS_MAX: usize = 10_000;
/// The longest value of a config, in bytes, as in Kafka.
const VALUE_BYTES_MAX: usize = i16::MAX as usize;
/// The most configs of a resource. Only brokers accept unknown names, and can have that many.
const CONFIGS_MAX: usize = 1000;
/// The most bytes of all configs, quotas and credentials. With this limit, a snapshot of a full
/// cluster stays below the quorum's limit.
const SETTINGS_BYTES_MAX: usize = 32 * 1024 * 1024;

/// The most ACLs of a cluster.
const ACLS_MAX: usize = 100_000;
/// The most bytes of all ACLs. A response with all of them fits into a frame between brokers.
pub(super) const ACL_BYTES_MAX: usize = 12 * 1024 * 1024;

/// See `session_grace`.
const GRACE_PER_1000_REPLICAS: Duration = Duration::from_millis(100);

fn at_most(count: usize, max: usize, holder: &str, things: &str) -> Result<(), Refusal> {
    match count <= max {
        true => Ok(()),
        false => Err((
            ErrorCode::PolicyViolation,
            format!("{holder} may have at most {max} {things}, not {count}."),
        )),
    }
}

/// Checks the number of partitions that a request creates.
pub(super) fn check_request(partitions: usize) -> Result<(), Refusal> {
    at_most(
        partitions,
        REQUEST_PARTITIONS_MAX,
        "A request",
        "new partitions",
    )
}

pub(super) fn check_value(value: &str) -> Result<(), Refusal> {
    let checked = at_most(
        value.len(),
        VALUE_BYTES_MAX,
        "The value of a config",
        "bytes",
    );
    checked.map_err(|(_, message)| (ErrorCode::InvalidConfig, message))
}

pub(super) fn check_config_count(before: usize, after: usize) -> Result<(), Refusal> {
    at_most(after, CONFIGS_MAX.max(before), "A resource", "configs")
}

impl MetadataImage {
    /// How long after the end of its session a broker is fenced. A broker sends no heartbeat while
    /// it applies a change of all its replicas. Fencing it for that silence would change all its
    /// replicas again.
    pub(super) fn session_grace(&self) -> Duration {
        GRACE_PER_1000_REPLICAS * (self.sizes().replicas / 1000) as u32
    }

    /// Checks that `topic`, which has `existing` partitions, may get more with these replicas.
    pub(super) fn check_room(
        &self,
        topic: &str,
        existing: usize,
        more: &[Vec<BrokerId>],
    ) -> Result<(), Refusal> {
        at_most(
            existing + more.len(),
            TOPIC_PARTITIONS_MAX,
            "A topic",
            "partitions",
        )?;
        // Groups and transactions must work in a full cluster, too.
        if InternalTopic::named(topic).is_some() {
            return Ok(());
        }
        if existing == 0 {
            at_most(self.sizes().topics + 1, TOPICS_MAX, "A cluster", "topics")?;
        }
        let replicas = self.sizes().replicas + more.iter().map(Vec::len).sum::<usize>();
        at_most(
            replicas,
            REPLICAS_MAX,
            "A cluster",
            "replicas of partitions",
        )
    }

    /// Checks that there is room for one more ACL of this size.
    pub(super) fn check_acl_room(&self, bytes: usize) -> Result<(), Refusal> {
        at_most(self.acls().count() + 1, ACLS_MAX, "A cluster", "ACLs")?;
        let total = self.acls().bytes() + bytes;
        at_most(total, ACL_BYTES_MAX, "A cluster", "bytes of ACLs")
    }

    /// Checks that configs or quotas of `after` bytes may replace some of `before` bytes.
    pub(super) fn check_settings(&self, before: usize, after: usize) -> Result<(), Refusal> {
        if after <= before {
            return Ok(());
        }
        let total = self.sizes().settings_bytes.saturating_add(after - before);
        at_most(
            total,
            SETTINGS_BYTES_MAX,
            "A cluster",
            "bytes of configs and quotas",
        )
    }
}
