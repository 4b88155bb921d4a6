//! Chooses a request's version from those that a broker serves. If none will do, it says which
//! Kafka release is needed.

use tabmq_base::sorted::SortedMap;
use tabmq_protocol::messages::{ApiVersionsRequest, ApiVersionsResponse};
use tabmq_protocol::{ApiKey, Request, StrBytes, supported_versions};

/// The first version of ApiVersions whose response has the cluster's features (KIP-584).
pub(super) const FEATURES_VERSION: i16 = 3;
/// The resource types of configs.
const CLIENT_METRICS: i8 = 16;
const GROUP: i8 = 32;

/// How a producer's transactions work. A broker tells the two apart by the version of each request.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum TransactionProtocol {
    /// KIP-98: the producer adds each partition and group to the transaction before it writes
    /// there. Transactions share an epoch. Every broker serves this.
    #[default]
    Classic,
    /// KIP-890, if `transaction.version` is 2 or more: brokers add them, and each transaction has
    /// its own epoch.
    V2,
}

impl TransactionProtocol {
    /// The newest version of Produce, TxnOffsetCommit or EndTxn to use.
    pub(crate) fn version_max(self, api: ApiKey) -> i16 {
        let v2 = if api == ApiKey::Produce { 12 } else { 5 };
        v2 - i16::from(self == Self::Classic)
    }
}

/// The cluster's finalized features, according to the broker with the highest feature epoch.
#[derive(Debug, Clone, Default)]
pub(super) struct Features {
    epoch: i64,
    pub transactions: TransactionProtocol,
    pub is_kraft: bool,
}

impl Features {
    pub(crate) fn learn(&mut self, body: &ApiVersionsResponse) {
        let versions = Versions::from(body);
        let is_old =
            |api| versions.newest(api, i16::MAX) < Some(TransactionProtocol::V2.version_max(api));
        if [ApiKey::EndTxn, ApiKey::Produce, ApiKey::TxnOffsetCommit]
            .into_iter()
            .any(is_old)
        {
            *self = Self::default();
        } else if body.finalized_features_epoch >= self.epoch {
            let mut features = body.finalized_features.iter();
            let is_v2 = features.any(|feature| {
                feature.name.as_str() == "transaction.version" && feature.max_version_level >= 2
            });
            self.epoch = body.finalized_features_epoch;
            self.transactions = if is_v2 {
                TransactionProtocol::V2
            } else {
                TransactionProtocol::Classic
            };
        }
        self.is_kraft = versions.newest(ApiKey::DescribeQuorum, i16::MAX).is_some();
    }
}

/// The first and the last version of each API that a broker serves.
#[derive(Debug, Clone)]
pub(super) struct Versions(SortedMap<i16, (i16, i16)>);

impl From<&ApiVersionsResponse> for Versions {
    fn from(body: &ApiVersionsResponse) -> Self {
        Self(
            body.api_keys
                .iter()
                .map(|api| (api.api_key, (api.min_version, api.max_version)))
                .collect(),
        )
    }
}

impl Versions {
    /// The version in which to send a request. If the broker serves no version that can express the
    /// whole request, the error says what is missing.
    pub(crate) fn choose(&self, body: &Request, version_max: i16) -> Result<i16, String> {
        let api = body.key();
        let (min, max) = supported_versions(api);
        let min = required_version(body, version_max).max(min);

        let Some(version) = self
            .newest(api, version_max)
            .filter(|version| *version >= min)
        else {
            let range = |low, high| {
                if low == high {
                    format!("{low}")
                } else {
                    format!("{low} to {high}")
                }
            };
            let served = self
                .0
                .get(&(api as i16))
                .map_or("none".to_owned(), |(low, high)| range(*low, *high));
            let versions = format!(
                " (needs version {}, has {served})",
                range(min, max.min(version_max))
            );
            return Err(unsupported_message(api, &versions));
        };

        // No version of the config APIs shows that a broker supports group configs. They came
        // together with version 1 of ConsumerGroupHeartbeat.
        match names_group_config(body)
            && self.newest(ApiKey::ConsumerGroupHeartbeat, i16::MAX) < Some(1)
        {
            true => Err(lack(api)),
            false => Ok(version),
        }
    }

    fn newest(&self, api: ApiKey, version_max: i16) -> Option<i16> {
        let (low, high) = *self.0.get(&(api as i16))?;
        let (min, max) = supported_versions(api);
        let best = high.min(max).min(version_max);
        (best >= low.max(min)).then_some(best)
    }
}

/// The first request of a connection.
pub(super) fn api_versions(software: &'static str) -> Request {
    ApiVersionsRequest::default()
        .with_client_software_name(StrBytes::from_static_str(software))
        .with_client_software_version(StrBytes::from_static_str(env!("CARGO_PKG_VERSION")))
        .into()
}

/// The oldest version that can express this request. An older one would drop a part of the request,
/// or mean something else.
fn required_version(body: &Request, version_max: i16) -> i16 {
    // Without the rest of the classic protocol, an older version would begin a transaction that
    // nobody can end.
    let in_transaction = || match TransactionProtocol::V2.version_max(body.key()) {
        v2 if version_max >= v2 => v2,
        _ => 0,
    };

    match body {
        Request::Produce(body) if body.transactional_id.is_some() => in_transaction(),
        // The member's generation fences a consumer that has lost its partitions (KIP-447).
        Request::TxnOffsetCommit(body) if body.generation_id_or_member_epoch >= 0 => {
            in_transaction().max(3)
        }
        Request::TxnOffsetCommit(_) => in_transaction(),
        Request::EndTxn(_) => in_transaction(),
        Request::InitProducerId(body) if body.producer_epoch >= 0 => 3,
        Request::ListOffsets(body) => {
            let partitions = body.topics.iter().flat_map(|topic| &topic.partitions);
            let needed = partitions.map(|partition| match partition.timestamp {
                -3 => 7,
                -4 => 8,
                -5 => 9,
                -6 => 11,
                _ => 2 * i16::from(body.isolation_level),
            });
            needed.max().unwrap_or(0)
        }
        Request::ListTransactions(body) if body.transactional_id_pattern.is_some() => 2,
        Request::ListTransactions(body) if body.duration_filter >= 0 => 1,
        Request::ListConfigResources(body) if body.resource_types != [CLIENT_METRICS] => 1,
        Request::ShareFetch(body) if body.is_renew_ack => 2,
        Request::ShareAcknowledge(body) if body.is_renew_ack => 2,
        Request::ElectLeaders(body) if body.election_type != 0 => 1,
        Request::FindCoordinator(body) if body.key_type != 0 => 1,
        Request::OffsetFetch(body) if body.topics.is_none() => 2,
        Request::JoinGroup(body) if body.group_instance_id.is_some() => 5,
        Request::LeaveGroup(body) if body.members.len() != 1 => 3,
        _ => 0,
    }
}

fn names_group_config(body: &Request) -> bool {
    match body {
        Request::DescribeConfigs(body) => body
            .resources
            .iter()
            .any(|resource| resource.resource_type == GROUP),
        Request::IncrementalAlterConfigs(body) => body
            .resources
            .iter()
            .any(|resource| resource.resource_type == GROUP),
        _ => false,
    }
}

/// The message for a request that a broker has refused as unsupported. It names the Kafka release
/// that the API needs.
pub(crate) fn lack(api: ApiKey) -> String {
    unsupported_message(api, "")
}

fn unsupported_message(api: ApiKey, versions: &str) -> String {
    use ApiKey::*;
    let needs = match api {
        ConsumerGroupHeartbeat => {
            "groupProtocol 'consumer' needs Kafka 4.0 or later, with the feature group.version 1"
        }
        ShareGroupHeartbeat
        | DescribeShareGroupOffsets
        | AlterShareGroupOffsets
        | DeleteShareGroupOffsets => {
            "share groups need Kafka 4.1 or later, with the feature share.version 1"
        }
        ShareFetch | ShareAcknowledge => {
            "share groups need Kafka 4.1 or later, and renewing a lock Kafka 4.2"
        }
        DescribeConfigs | IncrementalAlterConfigs => {
            "configs of groups need Kafka 4.0 or later, and those of share groups Kafka 4.1"
        }
        ListConfigResources => "listing resources with configs needs Kafka 4.1 or later",
        ListTransactions => {
            "the filter by duration needs Kafka 3.8 or later, and the one by pattern Kafka 4.1"
        }
        ListOffsets => "the timestamp -4 needs Kafka 3.5 or later, -5 Kafka 3.9, and -6 Kafka 4.2",
        AddRaftVoter | RemoveRaftVoter => {
            "changing voters needs Kafka 3.9 or later, with the feature kraft.version 1"
        }
        UnregisterBroker | DescribeQuorum => "it needs Kafka 3.3 or later, in KRaft mode",
        ElectLeaders => "in KRaft mode it needs Kafka 3.1 or later",
        InitProducerId => "idempotent producers and transactions need Kafka 3.0 or later",
        _ => "it needs Kafka 3.0 or later",
    };
    format!("The broker does not serve {api:?} as needed{versions}: {needs}.")
}
