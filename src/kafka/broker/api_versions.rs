//! ApiVersions 0-5: the APIs that this broker serves, and the features in force (KIP-584).
//!
//! The response's header is always v0. A request in a version that the broker does not serve gets a
//! response in v0, with error 35 and the range of ApiVersions alone (KIP-511).

use tabmq_base::config::BrokerConfig;
use tabmq_base::sorted::SortedMap;
use tabmq_base::types::Offset;
use tabmq_controller::{FEATURES, KRAFT_FEATURE, MetadataImage};
use tabmq_protocol::messages::api_versions_response::{
    ApiVersion, FinalizedFeatureKey, SupportedFeatureKey,
};
use tabmq_protocol::messages::{ApiVersionsRequest, ApiVersionsResponse};
use tabmq_protocol::{ErrorCode, Refuse, StrBytes, advertised_versions};

/// The first version in which a client names its software.
const SOFTWARE_VERSION: i16 = 3;

/// The first version in which the minimum level of a feature may be 0 (KIP-1022).
const LEVEL_ZERO_VERSION: i16 = 4;

/// The response to ApiVersions in `version`. `image` has the metadata before the offset `replayed`.
pub(crate) fn answer(
    request: &ApiVersionsRequest,
    version: i16,
    config: &BrokerConfig,
    image: &MetadataImage,
    replayed: Offset,
) -> ApiVersionsResponse {
    match error_of(request, version, config) {
        None => supported(version, image.features(), replayed),
        Some(error) => request.refuse(version, error, ""),
    }
}

fn supported(
    version: i16,
    features: &SortedMap<String, i16>,
    replayed: Offset,
) -> ApiVersionsResponse {
    let lowest_level = i16::from(version < LEVEL_ZERO_VERSION);
    let supported = FEATURES.iter().chain([&KRAFT_FEATURE]).map(|feature| {
        SupportedFeatureKey::default()
            .with_name(StrBytes::from_static_str(feature.name))
            .with_min_version(feature.min.max(lowest_level))
            .with_max_version(feature.max)
    });

    let kraft_level = (KRAFT_FEATURE.name.to_owned(), KRAFT_FEATURE.max);
    let finalized = features
        .iter()
        .chain([(&kraft_level.0, &kraft_level.1)])
        .map(|(name, level)| {
            FinalizedFeatureKey::default()
                .with_name(StrBytes::from_string(name.clone()))
                .with_max_version_level(*level)
                .with_min_version_level(*level)
        });

    let keys = advertised_versions().map(|(key, min, max)| {
        ApiVersion::default()
            .with_api_key(key as i16)
            .with_min_version(min)
            .with_max_version(max)
    });

    ApiVersionsResponse::default()
        .with_api_keys(keys.collect())
        .with_supported_features(supported.collect())
        .with_finalized_features_epoch(replayed.0 - 1)
        .with_finalized_features(finalized.collect())
}

/// The response, in v0, to an ApiVersions request of a version that this broker does not serve.
pub(crate) fn unsupported() -> ApiVersionsResponse {
    ApiVersionsRequest::default().refuse(0, ErrorCode::UnsupportedVersion, "")
}

/// The error if the request is malformed, or if the client meant another broker or another cluster
/// (KIP-1242).
fn error_of(
    request: &ApiVersionsRequest,
    version: i16,
    config: &BrokerConfig,
) -> Option<ErrorCode> {
    let is_this_broker = |cluster: &StrBytes| {
        cluster.as_str() == config.cluster_id && request.node_id == config.node_id.0
    };
    match &request.cluster_id {
        _ if !has_valid_software(request, version) => Some(ErrorCode::InvalidRequest),
        cluster if cluster.is_some() != (request.node_id != -1) => Some(ErrorCode::InvalidRequest),
        Some(cluster) if !is_this_broker(cluster) => Some(ErrorCode::RebootstrapRequired),
        _ => None,
    }
}

/// False if the client's software name or version has characters other than letters, digits, and
/// `-` and `.` between them (KIP-511). Requests before version 3 have neither and are valid.
fn has_valid_software(request: &ApiVersionsRequest, version: i16) -> bool {
    let is_alphanumeric = |byte: u8| byte.is_ascii_alphanumeric();
    let valid = |text: &str| {
        let bytes = text.as_bytes();
        bytes.first().copied().is_some_and(is_alphanumeric)
            && bytes.last().copied().is_some_and(is_alphanumeric)
            && bytes
                .iter()
                .all(|byte| is_alphanumeric(*byte) || matches!(byte, b'-' | b'.'))
    };
    version < SOFTWARE_VERSION
        || (valid(&request.client_software_name) && valid(&request.client_software_version))
}
