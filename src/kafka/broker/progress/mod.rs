//! Tells the host how far this broker's partitions and groups are, for `waitFor` and `drained`
//! (`www/sdk/waits/`).
//!
//! The host asks directly instead of sending a request, so faults, quotas and metrics don't see it.
//! The broker only reports what it has seen, and the host draws the conclusions.
//! `www/sdk/waits/progress.d.ts` describes the fields of the report.
//!
//! All times are wall-clock dates, because the host compares those of several brokers.

mod group_clients;
mod probes;
mod readers;
mod unknown_topics;

use serde::Serialize;

use tabmq_base::event::ClusterEvent;
use tabmq_base::sorted::SortedMap;
use tabmq_base::time::Instant;
use tabmq_base::types::{Offset, TopicId, TopicName, Uuid};
use tabmq_controller::MetadataImage;
use tabmq_coordinator::{GroupDates, GroupProgress};
use tabmq_effects::ReplyToken;
use tabmq_protocol::Request;
use tabmq_share::ShareProgress;

use super::{Broker, Input};
use group_clients::{GroupClientReport, GroupClients};
pub use probes::Probe;
pub(super) use probes::Probes;
use probes::SearchResult;
use readers::{ReaderReport, Readers};
use unknown_topics::{UnknownTopicReport, UnknownTopics};

/// How many clients are remembered after their connections have closed. They may have crashed in
/// the middle of their work.
const CLOSED_MAX: usize = 64;

/// The software name (KIP-511) of tabmq's own consumers that have no group. It keeps their fetches
/// from being taken for those of a group's member with the same client id.
pub const GROUPLESS_SOFTWARE: &str = "tabmq-groupless";

/// The broker's record of its clients' requests.
#[derive(Debug, Clone, Default)]
pub(super) struct ClientActivity {
    readers: Readers,
    group_clients: GroupClients,
    unknown_topics: UnknownTopics,
    /// The dates of each group that has members.
    group_dates: SortedMap<String, GroupDates>,
    /// The date of the last reset.
    reset_at: Instant,
}

impl ClientActivity {
    /// Records when a group changes its state.
    pub(super) fn note_event(&mut self, date: Instant, event: &ClusterEvent) {
        match event {
            ClusterEvent::GroupState {
                group,
                state: "Empty" | "Dead",
                ..
            } => {
                self.group_dates.remove(group);
            }
            ClusterEvent::GroupState { group, .. } => {
                let new = || GroupDates::new(date.0);
                self.group_dates
                    .entry(group.clone())
                    .or_insert_with(new)
                    .changed_at = date.0;
            }
            _ => {}
        }
    }
}

/// One broker's report.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Progress {
    id: i32,
    date: u64,
    reset_at: u64,
    metadata_offset: Option<i64>,
    registrations: Vec<Registration>,
    topics: Vec<Topic>,
    logs: Vec<Log>,
    coordinated: Vec<i32>,
    groups: Vec<GroupProgress>,
    group_clients: Vec<GroupClientReport>,
    unknown_topics: Vec<UnknownTopicReport>,
    search_results: Vec<Option<SearchResult>>,
}

/// A broker's registration, in the report.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
struct Registration {
    epoch: i64,
    is_active: bool,
}

/// A topic in the report.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
struct Topic {
    name: TopicName,
    id: String,
    leader_epochs: Vec<i32>,
}

/// A partition's log in the report, with those who read it.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
struct Log {
    topic_id: String,
    partition: i32,
    epoch: i32,
    start: i64,
    end: i64,
    readers: Vec<ReaderReport>,
    groupless: Vec<ReaderReport>,
    shares: Vec<ShareProgress>,
    /// The share groups that have got records and not finished them.
    unfinished_shares: Vec<String>,
}

impl Broker {
    /// Runs a turn of the broker, and reports its progress. A probe that needs storage has its
    /// result in a later call.
    pub fn progress(&mut self, now: Instant, probes: &[Probe]) -> Progress {
        self.handle(now, Input::Tick);

        let has_current_metadata =
            self.is_running() && self.quorum.leader().is_some() && !self.replicas.is_suspended();
        let registrations = self.image.brokers().map(|(_, it)| Registration {
            epoch: it.epoch.0,
            is_active: it.is_active(),
        });
        let topics = self.image.topics().map(|(id, topic)| Topic {
            name: topic.name.clone(),
            id: id.0.to_string(),
            leader_epochs: topic
                .partitions
                .values()
                .map(|it| it.leader_epoch.0)
                .collect(),
        });
        let mut progress = Progress {
            id: self.config.node_id.0,
            date: self.fx.skew().date(now).0,
            reset_at: self.activity.reset_at.0,
            metadata_offset: has_current_metadata.then_some(self.replayed.0),
            registrations: registrations.collect(),
            topics: topics.collect(),
            logs: self.led_logs(),
            coordinated: Vec::new(),
            groups: Vec::new(),
            group_clients: self.activity.group_clients.report(&self.connections),
            unknown_topics: self.activity.unknown_topics.report(&self.connections),
            search_results: probes.iter().map(|probe| self.probe(now, *probe)).collect(),
        };

        for partition in self.coordinators.groups.led() {
            let Some(groups) = self.coordinators.groups.group_progress(partition) else {
                continue;
            };
            progress.coordinated.push(partition.0);
            for mut group in groups {
                group.dates = self
                    .activity
                    .group_dates
                    .get(&group.name)
                    .copied()
                    .unwrap_or_default();
                progress.groups.push(group);
            }
        }

        self.settle(now);
        progress
    }
}

/// Finds the topic that a request names. Newer versions of a request have its id instead of its
/// name.
fn topic_in_request(image: &MetadataImage, name: &str, id: Uuid) -> Option<(TopicId, TopicName)> {
    let id = if name.is_empty() {
        TopicId(id)
    } else {
        image.topic_id(&TopicName::from(name))?
    };
    Some((id, image.topic(id)?.name.clone()))
}

impl Broker {
    /// Records a client's request that no fault has refused.
    pub(super) fn note_request(
        &mut self,
        now: Instant,
        token: ReplyToken,
        client_id: &str,
        request: &Request,
    ) {
        let Some(conn) = self.conn_of(token) else {
            return;
        };
        let date = self.fx.skew().date(now);

        match request {
            Request::Fetch(request) => self.note_fetch(date, conn, client_id, request),
            Request::ListOffsets(_) if self.connections.software(conn) == GROUPLESS_SOFTWARE => {}
            Request::ListOffsets(request) => self.note_lookup(date, client_id, request),
            Request::Metadata(request) => self.note_unknown_topics(conn, client_id, request),
            _ => self.note_group_client(date, conn, client_id, request),
        }
    }

    /// Forgets what clients did before a reset. Only what an open connection reads, and for which
    /// group, is still true, and its client does not say it again.
    pub(super) fn forget_finished_activity(&mut self, now: Instant) {
        let activity = &mut self.activity;
        activity.readers.reset(&self.connections);
        activity.group_clients.reset(&self.connections);
        activity.unknown_topics = UnknownTopics::default();
        activity.reset_at = self.fx.skew().date(now);
    }

    /// The partitions that this broker leads, with their readers.
    fn led_logs(&self) -> Vec<Log> {
        let mut logs = SortedMap::new();
        for (id, partition, _) in self.replicas.fingerprints() {
            let Some((epoch, start, _)) = self.replicas.led(id) else {
                continue;
            };
            let Some(log) = self.replicas.log(partition) else {
                continue;
            };
            let report = Log {
                topic_id: id.topic_id.0.to_string(),
                partition: id.partition.0,
                epoch: epoch.0,
                start: start.0,
                // Records above the high watermark are on their way to the consumers.
                end: log.log_end_offset().0,
                readers: Vec::new(),
                groupless: Vec::new(),
                shares: Vec::new(),
                unfinished_shares: Vec::new(),
            };
            logs.insert(id, report);
        }

        for (id, mut reader) in self.activity.readers.report(&self.connections) {
            if let Some(log) = logs.get_mut(&id) {
                // A reader skips the records that a reset has deleted.
                reader.offset = self.replicas.read_offset(id, Offset(reader.offset)).0;
                if reader.software == GROUPLESS_SOFTWARE {
                    log.groupless.push(reader);
                } else {
                    log.readers.push(reader);
                }
            }
        }
        for (id, share) in self.shares.share_progress() {
            if let Some(log) = logs.get_mut(&id) {
                log.shares.push(share);
            }
        }
        for (id, group, unfinished) in self.shares.unfinished_shares() {
            if let Some(log) = logs.get_mut(&id)
                && log.epoch == unfinished.epoch.0
                && log.start < unfinished.end
            {
                log.unfinished_shares.push(group.to_owned());
            }
        }

        logs.into_values().collect()
    }
}
