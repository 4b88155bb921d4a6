//! UpdateFeatures 0-2 (KIP-584): the feature levels in force for the whole cluster, kept in the
//! metadata log.

use tabmq_protocol::Serve;
use tabmq_protocol::messages::update_features_request::FeatureUpdateKey;
use tabmq_protocol::messages::update_features_response::UpdatableFeatureResult;
use tabmq_protocol::messages::{UpdateFeaturesRequest, UpdateFeaturesResponse};
use tabmq_protocol::{ErrorCode, StrBytes};

use super::record::MetadataRecord;
use super::{Controller, ControllerRequestContext, Decision};

/// Eligible leader replicas (KIP-966): 1 if they are enabled.
pub const ELR_FEATURE: &str = "eligible.leader.replicas.version";
/// `transaction.version`: with 2, clients use an epoch for each transaction (KIP-890).
const TRANSACTION_VERSION: &str = "transaction.version";
/// `group.version`: 1 if the new consumer protocol is served (KIP-848).
pub const GROUP_VERSION: &str = "group.version";
/// `share.version`: 1 if share groups are served (KIP-932), 2 if they may have dead letters
/// (KIP-1191).
pub const SHARE_VERSION: &str = "share.version";
/// `metadata.version`: the schemas of the metadata log's records.
const METADATA_VERSION: &str = "metadata.version";

/// A feature, with the levels that this build supports.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Feature {
    /// Its name.
    pub name: &'static str,
    /// The lowest supported level.
    pub min: i16,
    /// The highest supported level; new clusters start with it.
    pub max: i16,
}

/// All features, by name. Metadata version 27 is `IBP_4_1_IV1`, that of Kafka 4.1.
pub const FEATURES: [Feature; 5] = [
    Feature {
        name: ELR_FEATURE,
        min: 0,
        max: 1,
    },
    Feature {
        name: GROUP_VERSION,
        min: 0,
        max: 1,
    },
    Feature {
        name: METADATA_VERSION,
        min: 7,
        max: 27,
    },
    Feature {
        name: SHARE_VERSION,
        min: 0,
        max: 2,
    },
    Feature {
        name: TRANSACTION_VERSION,
        min: 0,
        max: 2,
    },
];

/// Voters that join and leave (KIP-853). The metadata log has no FeatureLevelRecord for it: every
/// cluster supports it from its first broker on, and the VotersRecord in the log shows that it is
/// in force.
pub const KRAFT_FEATURE: Feature = Feature {
    name: "kraft.version",
    min: 0,
    max: 1,
};

/// `UpgradeType`.
const UPGRADE: i8 = 1;
const SAFE_DOWNGRADE: i8 = 2;
const UNSAFE_DOWNGRADE: i8 = 3;

impl Controller {
    /// Gives each feature that never had a level its highest one: all features in a new cluster,
    /// and the newer ones in a cluster of an older build. Kafka leaves that to an operator, who
    /// knows when all brokers are upgraded; here they always have the same build.
    pub(super) fn init_feature_levels(&mut self, decision: &mut Decision) {
        // The metadata version and ELR were introduced together. So if a cluster has a metadata
        // version but no ELR level, it has turned ELR off, and an older build has left that out of
        // a snapshot. ELR must then stay off.
        let had_elr = self.image.feature(METADATA_VERSION) > 0;
        for Feature { name, max, .. } in FEATURES {
            let was_set = self.image.has_feature_level(name) || (name == ELR_FEATURE && had_elr);
            if !was_set {
                self.decide(
                    MetadataRecord::FeatureLevel {
                        name: name.to_owned(),
                        level: max,
                    },
                    decision,
                );
            }
        }
    }

    /// Changes feature levels, all or none.
    pub(crate) fn update_features(&mut self, request: &UpdateFeaturesRequest) -> Decision {
        let mut decision = Decision::default();
        let failed = request
            .feature_updates
            .iter()
            .find_map(|asked| self.feature_error(asked));
        let response = match failed {
            Some((code, message)) => {
                let message = format!(
                    "The update failed for all features since the following feature had an error: {message}"
                );
                UpdateFeaturesResponse::default()
                    .with_error_code(code.code())
                    .with_error_message(Some(StrBytes::from_string(message)))
            }
            None => {
                let results = request.feature_updates.iter().map(|asked| {
                    UpdatableFeatureResult::default()
                        .with_feature(asked.feature.clone())
                        .with_error_message(None)
                });
                UpdateFeaturesResponse::default()
                    .with_error_message(None)
                    .with_results(results.collect())
            }
        };

        if response.error_code == 0 && !request.validate_only {
            for asked in &request.feature_updates {
                let name = asked.feature.to_string();
                let level = asked.max_version_level;
                if name != KRAFT_FEATURE.name && self.image.feature(&name) != level {
                    self.decide(MetadataRecord::FeatureLevel { name, level }, &mut decision);
                }
            }
        }
        decision.response = Some(response.into());
        decision
    }

    fn feature_error(&self, asked: &FeatureUpdateKey) -> Option<(ErrorCode, String)> {
        let name = asked.feature.as_str();
        let level = asked.max_version_level;
        let refused = |why: String| Some((ErrorCode::InvalidUpdateVersion, why));
        if name == KRAFT_FEATURE.name {
            let same = level == KRAFT_FEATURE.max;
            return if same {
                None
            } else {
                refused(format!(
                    "Invalid update version {level} for feature {name}."
                ))
            };
        }

        let Some(feature) = FEATURES.iter().find(|feature| feature.name == name) else {
            return refused(format!(
                "Invalid update version {level} for feature {name}. The feature is unknown."
            ));
        };
        if level < feature.min || level > feature.max {
            return refused(format!(
                "Invalid update version {level} for feature {name}. Brokers support {} to {}.",
                feature.min, feature.max
            ));
        }
        if ![UPGRADE, SAFE_DOWNGRADE, UNSAFE_DOWNGRADE].contains(&asked.upgrade_type) {
            return refused("The controller does not support the given upgrade type.".to_owned());
        }

        let downgrade = level < self.image.feature(name);
        if downgrade && asked.upgrade_type == UPGRADE {
            return refused(format!(
                "Can't downgrade the version of feature {name} to {level} without setting the upgrade type to a downgrade."
            ));
        }
        // The log may have records of the higher level, which brokers of a lower level can't read.
        if downgrade && name == METADATA_VERSION {
            return refused(format!(
                "Feature {name} can't be downgraded to {level}: records of the higher level would be lost."
            ));
        }
        None
    }
}

impl Serve<UpdateFeaturesRequest, ControllerRequestContext, Decision> for Controller {
    fn serve(&mut self, request: UpdateFeaturesRequest, _: ControllerRequestContext) -> Decision {
        self.update_features(&request)
    }
}
