//! A broker's metrics, named as Kafka's JMX beans: counters since the broker's start, and gauges.

use serde::Serialize;

use tabmq_base::event::ClusterEvent;
use tabmq_base::sorted::SortedMap;
use tabmq_base::time::Instant;
use tabmq_effects::{Counts, ReplyToken};
use tabmq_protocol::messages::FetchResponse;
use tabmq_protocol::{ApiKey, Response};

use super::Broker;

/// Counters since the broker's start.
#[derive(Debug, Clone, Default)]
pub(crate) struct Metrics {
    meters: Meters,
    requests: SortedMap<&'static str, RequestStats>,
    /// The API key and the arrival time of each request without a response.
    waiting: SortedMap<ReplyToken, (ApiKey, Instant)>,
}

/// Totals since the broker's start, although Kafka's names suggest rates. For a rate, divide the
/// difference of two reports by the time between them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "PascalCase")]
pub struct Meters {
    /// Records that clients' produces appended.
    pub messages_in_per_sec: u64,
    /// Bytes of the batches that clients' produces appended.
    pub bytes_in_per_sec: u64,
    /// Bytes of batches that clients fetched.
    pub bytes_out_per_sec: u64,
    /// Bytes of batches fetched from leaders.
    pub replication_bytes_in_per_sec: u64,
    /// Bytes of batches that followers fetched.
    pub replication_bytes_out_per_sec: u64,
    /// The number of times that the ISR of a partition led here shrank.
    pub isr_shrinks_per_sec: u64,
    /// The number of times that the ISR of a partition led here grew.
    pub isr_expands_per_sec: u64,
    /// Partition leaders that this broker elected as the active controller.
    pub leader_election_rate_and_time_ms: u64,
    /// The number of these leaders that may lack committed records.
    pub unclean_leader_elections_per_sec: u64,
    /// Whole frames received from brokers, and pieces of any size received from clients. Kafka has
    /// no such metric.
    pub frames_in_per_sec: u64,
    /// Frames sent. Kafka has no such metric.
    pub frames_out_per_sec: u64,
}

/// The state at the time of the report.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "PascalCase")]
pub struct Gauges {
    /// Partitions that have a replica here.
    pub partition_count: usize,
    /// Partitions led here.
    pub leader_count: usize,
    /// Partitions led here with a replica that is not in sync. Replicas that a reassignment is
    /// adding don't count.
    pub under_replicated_partitions: usize,
    /// Partitions led here with fewer in-sync replicas than `min.insync.replicas`.
    pub under_min_isr_partition_count: usize,
    /// Partitions led here whose replicas are being reassigned.
    pub reassigning_partitions: usize,
    /// 1 on the active controller, else 0. The five metrics below are 0 on all other brokers.
    pub active_controller_count: usize,
    /// Partitions of the cluster without a leader.
    pub offline_partitions_count: usize,
    /// Partitions of the cluster that are not led by their preferred replica.
    pub preferred_replica_imbalance_count: usize,
    /// Partitions of the cluster.
    pub global_partition_count: usize,
    /// Brokers that are registered and not fenced.
    pub active_broker_count: usize,
    /// Brokers that are fenced.
    pub fenced_broker_count: usize,
}

/// Requests of one API, from clients and brokers.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct RequestStats {
    /// The number of responses.
    pub count: u64,
    /// Sum of the times from request to response, in ms. A fetch's time includes its wait for
    /// records.
    pub total_time_ms: u64,
    /// Longest time from request to response, in ms.
    pub max_time_ms: u64,
}

/// All metrics of a broker.
#[derive(Debug, Clone, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct MetricsReport {
    /// Totals since the broker's start.
    pub meters: Meters,
    /// The state at the time of the report.
    pub gauges: Gauges,
    /// By API name. Rare APIs are counted together as `Other`.
    pub requests: SortedMap<&'static str, RequestStats>,
}

impl Metrics {
    pub(super) fn frame_in(&mut self) {
        self.meters.frames_in_per_sec += 1;
    }

    pub(super) fn frame_out(&mut self) {
        self.meters.frames_out_per_sec += 1;
    }

    pub(super) fn request(&mut self, now: Instant, token: ReplyToken, key: ApiKey) {
        self.waiting.insert(token, (key, now));
    }

    /// Counts the end of a request. A Produce with `acks=0`, which has no response, counts as well.
    pub(super) fn answered(&mut self, now: Instant, token: ReplyToken) {
        let Some((key, since)) = self.waiting.remove(&token) else {
            return;
        };
        let stats = self.requests.entry(name(key)).or_default();
        let ms = now.since(since).as_millis() as u64;
        stats.count += 1;
        stats.total_time_ms += ms;
        stats.max_time_ms = stats.max_time_ms.max(ms);
    }

    /// Counts the batches sent to a client or a follower.
    pub(super) fn served(&mut self, response: &Response, to_client: bool) {
        let Response::Fetch(fetch) = response else {
            return;
        };
        match to_client {
            true => self.meters.bytes_out_per_sec += batch_bytes(fetch),
            false => self.meters.replication_bytes_out_per_sec += batch_bytes(fetch),
        }
    }

    /// Counts the batches fetched from a leader.
    pub(super) fn replicated(&mut self, response: &Response) {
        if let Response::Fetch(fetch) = response {
            self.meters.replication_bytes_in_per_sec += batch_bytes(fetch);
        }
    }

    /// Counts the elections that this broker decided as the controller.
    pub(super) fn decided(&mut self, event: &ClusterEvent) {
        if let ClusterEvent::PartitionChanged {
            elected: true,
            leader: Some(_),
            unclean,
            ..
        } = event
        {
            self.meters.leader_election_rate_and_time_ms += 1;
            self.meters.unclean_leader_elections_per_sec += u64::from(*unclean);
        }
    }
}

/// The bytes of the batches in a response.
pub(super) fn batch_bytes(fetch: &FetchResponse) -> u64 {
    let partitions = fetch.responses.iter().flat_map(|topic| &topic.partitions);
    partitions
        .filter_map(|partition| partition.records.as_ref())
        .map(|records| records.len() as u64)
        .sum()
}

fn name(key: ApiKey) -> &'static str {
    match key {
        ApiKey::Produce => "Produce",
        ApiKey::Fetch => "Fetch",
        ApiKey::ListOffsets => "ListOffsets",
        ApiKey::Metadata => "Metadata",
        ApiKey::OffsetCommit => "OffsetCommit",
        ApiKey::OffsetFetch => "OffsetFetch",
        ApiKey::FindCoordinator => "FindCoordinator",
        ApiKey::JoinGroup => "JoinGroup",
        ApiKey::SyncGroup => "SyncGroup",
        ApiKey::Heartbeat => "Heartbeat",
        ApiKey::BrokerHeartbeat => "BrokerHeartbeat",
        ApiKey::AlterPartition => "AlterPartition",
        ApiKey::CreateTopics => "CreateTopics",
        ApiKey::ApiVersions => "ApiVersions",
        _ => "Other",
    }
}

impl Broker {
    /// This broker's metrics. Visits every partition, so don't call it in every turn.
    pub fn metrics(&self) -> MetricsReport {
        let Counts {
            messages_in,
            bytes_in,
            isr_shrinks,
            isr_expands,
        } = self.fx.counts;
        let meters = Meters {
            messages_in_per_sec: messages_in,
            bytes_in_per_sec: bytes_in,
            isr_shrinks_per_sec: isr_shrinks,
            isr_expands_per_sec: isr_expands,
            ..self.metrics.meters
        };
        MetricsReport {
            meters,
            gauges: self.gauges(),
            requests: self.metrics.requests.clone(),
        }
    }

    fn gauges(&self) -> Gauges {
        let node = self.config.node_id;
        let mut gauges = Gauges::default();
        let is_controller = self.control.is_active();

        for (_, _, _, state) in self.image.partitions() {
            gauges.partition_count += usize::from(state.replicas.contains(&node));
            if state.leader == Some(node) {
                let out_of_sync = state
                    .replicas
                    .iter()
                    .filter(|id| !state.isr.contains(id) && !state.adding.contains(id));
                gauges.leader_count += 1;
                gauges.under_replicated_partitions += usize::from(out_of_sync.count() > 0);
                gauges.reassigning_partitions += usize::from(state.is_reassigning());
            }
            if is_controller {
                gauges.global_partition_count += 1;
                gauges.offline_partitions_count += usize::from(state.leader.is_none());
                gauges.preferred_replica_imbalance_count +=
                    usize::from(state.leader != state.replicas.first().copied());
            }
        }

        gauges.under_min_isr_partition_count = self.replicas.under_min_isr();
        if is_controller {
            gauges.active_controller_count = 1;
            gauges.active_broker_count = self
                .image
                .brokers()
                .filter(|(_, broker)| broker.is_active())
                .count();
            gauges.fenced_broker_count = self
                .image
                .brokers()
                .filter(|(_, broker)| broker.fenced)
                .count();
        }
        gauges
    }
}
