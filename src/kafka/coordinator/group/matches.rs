//! The topics that patterns match. Each heartbeat needs them, but they change only with the topics.
//!
//! A group has one result for each pattern, although its members' rights may differ. As in Kafka,
//! the first member to ask after a change decides, so that the result doesn't alternate.

use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::types::TopicName;

use super::super::pattern::{Invalid, Matcher};
use super::{MayDescribe, Shared};

/// All matches are forgotten when they take more memory than this, in bytes.
const BYTES_MAX: usize = 16 * 1024 * 1024;
/// The memory of an entry, without its pattern and its topics.
const ENTRY_BYTES: usize = 128;

/// The results of patterns since a topic was last created or deleted.
#[derive(Debug, Clone, Default)]
pub(super) struct Matches {
    by_pattern: SortedMap<String, Result<SortedSet<TopicName>, Invalid>>,
    /// By group and pattern, the matches that the first member to ask may know of.
    visible: SortedMap<(String, String), SortedSet<TopicName>>,
    bytes: usize,
}

impl Matches {
    pub(super) fn forget_visible(&mut self) {
        self.visible.clear();
    }

    pub(super) fn forget_visible_in(&mut self, group: &str, pattern: &str) {
        self.visible.remove(&(group.to_owned(), pattern.to_owned()));
    }
}

impl Shared {
    /// The topics that a pattern stands for in a group.
    pub(super) fn visible_topics(
        &mut self,
        group: &str,
        pattern: &str,
        may_describe: MayDescribe<'_>,
    ) -> Result<&SortedSet<TopicName>, Invalid> {
        if self.matches.bytes > BYTES_MAX {
            self.matches = Matches::default();
        }

        let key = (group.to_owned(), pattern.to_owned());
        let mut visible = SortedSet::new();
        if !self.matches.visible.contains_key(&key) {
            let Some(may_describe) = may_describe else {
                return self.matching_topics(pattern);
            };
            visible = self.matching_topics(pattern)?.clone();
            visible.retain(|topic| may_describe(topic.as_str()));
            self.matches.bytes +=
                ENTRY_BYTES + group.len() + pattern.len() + visible.len() * size_of::<TopicName>();
        }
        Ok(self.matches.visible.entry(key).or_insert(visible))
    }

    fn matching_topics(&mut self, pattern: &str) -> Result<&SortedSet<TopicName>, Invalid> {
        let found = self
            .matches
            .by_pattern
            .entry(pattern.to_owned())
            .or_insert_with(|| {
                self.matches.bytes += ENTRY_BYTES + pattern.len();
                let names = self.topics.iter().flatten().map(|(name, _)| name);
                let topics = Matcher::new(pattern)?.filter(names, |name| name.as_str())?;
                self.matches.bytes += topics.len() * size_of::<TopicName>();
                Ok(topics.into_iter().cloned().collect())
            });
        found.as_ref().map_err(|reason| *reason)
    }
}
