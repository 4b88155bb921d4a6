//! The items of a request, which can fail alone.

use tabmq_base::types::{LogId, PartitionIndex, TopicId, Uuid};
use tabmq_protocol::{ErrorCode, StrBytes};

/// A topic in a message. An unknown name is empty, and an unknown id is nil.
#[derive(Debug, Clone, Default)]
pub(crate) struct Topic {
    pub name: StrBytes,
    pub id: Uuid,
}

impl Topic {
    pub(crate) fn is(&self, other: &Topic) -> bool {
        (!self.name.is_empty() && self.name == other.name)
            || (!self.id.is_nil() && self.id == other.id)
    }
}

/// A group, a topic, a partition, a transactional id or a config resource in a request.
#[derive(Debug, Clone, Default)]
pub(crate) struct Target {
    pub group: Option<StrBytes>,
    pub topic: Option<Topic>,
    pub partition: Option<i32>,
    pub transactional_id: Option<StrBytes>,
    /// A config resource's type and name.
    pub config: Option<(i8, StrBytes)>,
    /// Its position among the request's groups or topics. Some clients expect the same order in the
    /// response.
    pub at: usize,
    /// The position of a partition within its topic.
    pub partition_at: usize,
    /// The position of the entry that contains the topic, in the APIs that have several lists of
    /// topics.
    pub list_at: usize,
}

impl Target {
    /// As a position: after all others. The topic's partitions must then fail together.
    pub(crate) const LAST: usize = usize::MAX;

    pub(crate) fn log(&self) -> Option<LogId> {
        Some(LogId {
            topic_id: TopicId(self.topic.as_ref()?.id),
            partition: PartitionIndex(self.partition?),
        })
    }
}

/// An item that was taken out of a request.
#[derive(Debug, Clone)]
pub(crate) struct Failure {
    pub target: Target,
    pub error: ErrorCode,
    /// For the responses that have a field for it.
    pub message: Option<&'static str>,
    /// True if a ShareFetch has acknowledged records of the partition. They have an error field of
    /// their own.
    pub has_acknowledgements: bool,
}

/// The `Topic` of a message's entry, which has the fields `[name; id]`, or one of them.
macro_rules! topic_of {
    ($entry:ident, [$($name:ident)?; $($id:ident)?]) => {{
        let mut topic = $crate::items::target::Topic::default();
        $(topic.name = $entry.$name.0.clone();)?
        $(topic.id = $entry.$id;)?
        topic
    }};
}
pub(super) use topic_of;
