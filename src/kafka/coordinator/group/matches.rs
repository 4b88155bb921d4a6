//! The topics that patterns match. Each heartbeat needs them, but they change only with the topics.

use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::types::TopicName;

use super::super::pattern::{Invalid, Matcher};
use super::Shared;

/// All matches are forgotten when they take more memory than this, in bytes.
const BYTES_MAX: usize = 16 * 1024 * 1024;
/// The memory of an entry, without its pattern and its topics.
const ENTRY_BYTES: usize = 128;

/// The results of patterns since a topic was last created or deleted.
#[derive(Debug, Clone, Default)]
pub(super) struct Matches {
    by_pattern: SortedMap<String, Result<SortedSet<TopicName>, Invalid>>,
    bytes: usize,
}

impl Shared {
    pub(super) fn matching_topics(
        &mut self,
        pattern: &str,
    ) -> Result<&SortedSet<TopicName>, Invalid> {
        if self.matches.bytes > BYTES_MAX {
            self.matches = Matches::default();
        }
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
