//! What the share groups need of the rest of the broker.

use tabmq_base::config::{BrokerConfig, Creation, InternalTopic, ShareGroupConfig};
use tabmq_base::types::{BrokerId, TopicName};
use tabmq_controller::{MetadataImage, Resource, SHARE_VERSION};
use tabmq_coordinator::{ClientInfo, GroupCoordinator, partition_for};
use tabmq_effects::{ReplyToken, Turn};
use tabmq_replica::ReplicaManager;

/// The first `share.version` with dead letters.
const DEAD_LETTERS_VERSION: i16 = 2;

/// What the broker lends to `Shares` for one call.
pub struct Context<'a> {
    /// The time, and the outputs.
    pub turn: Turn<'a>,
    /// This broker's configs, with the dynamic ones.
    pub config: &'a BrokerConfig,
    /// The metadata that this broker has replayed.
    pub image: &'a MetadataImage,
    /// True once the image has this broker's registration. Before, it may lack features that the
    /// cluster has.
    pub caught_up: bool,
    /// Used for the epochs and the ends of the partitions that this broker leads. Records are read
    /// with Fetch.
    pub replicas: &'a ReplicaManager,
    /// The requests about a group's offsets check and change the group, too.
    pub groups: &'a mut GroupCoordinator,
    /// An output: the topics that the broker must create after the call.
    pub missing_topics: Vec<MissingTopic>,
}

/// A topic to create: that of a coordinator, or one for dead letters.
#[derive(Debug)]
pub struct MissingTopic {
    /// Its name, which is not checked.
    pub name: String,
    /// Its partitions, replicas and configs.
    pub creation: Creation,
    /// The length of `Effects::replies` when it was found missing.
    pub replies_before: usize,
}

/// Identifies a client's connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Conn(pub u64);

/// Who sent a request, and how to answer it.
#[derive(Debug, Clone)]
pub struct Requester {
    /// Identifies the request in `Effects::reply`.
    pub token: ReplyToken,
    /// The version of the response.
    pub version: i16,
    /// `None` for a request of a broker.
    pub client: Option<ClientInfo>,
    /// `None` for a request of a broker.
    pub conn: Option<Conn>,
}

impl Context<'_> {
    /// True if the cluster's features disable share groups.
    pub(super) fn lacks_share_groups(&self) -> bool {
        self.caught_up && self.image.feature(SHARE_VERSION) == 0
    }

    /// The newest configs of a group.
    pub(super) fn share_config(&self, group: &str) -> ShareGroupConfig {
        let overrides = self.image.configs(&Resource::Group(group.to_owned()));
        let config = ShareGroupConfig::new(self.config, &overrides);
        let dead_letters =
            config.dead_letters && self.image.feature(SHARE_VERSION) >= DEAD_LETTERS_VERSION;
        ShareGroupConfig {
            dead_letters,
            ..config
        }
    }

    /// Has the broker create a topic after the call, unless that is under way.
    pub(super) fn create_topic(&mut self, name: &str, creation: Creation) {
        let replies_before = self.turn.fx.replies.len();
        self.missing_topics.push(MissingTopic {
            name: name.to_owned(),
            creation,
            replies_before,
        });
    }

    /// The leader of the partition of a coordinators' topic that has `key`. If the topic is
    /// missing, it is created.
    pub(super) fn coordinator(&mut self, internal: &InternalTopic, key: &str) -> Option<BrokerId> {
        let Some((_, topic)) = self.image.topic_named(&TopicName::from(internal.name)) else {
            self.create_topic(internal.name, internal.creation(self.config));
            return None;
        };
        let leader = topic
            .partitions
            .get(&partition_for(key, topic.partitions.len()))?
            .leader?;
        self.image.broker(leader).map(|_| leader)
    }
}
