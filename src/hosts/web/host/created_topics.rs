//! Reports the topics that a broker creates automatically, for `www/sdk/cluster/shrunk-topics.js`.

use std::cell::RefCell;

use tabmq_base::types::TopicName;
use tabmq_broker::Broker;

use super::page::Page;

/// Tells the page of the topics that the broker creates automatically.
#[derive(Default)]
pub(crate) struct CreationReport {
    /// The topics that the broker was creating after the last turn.
    known: RefCell<Vec<TopicName>>,
}

impl CreationReport {
    pub(crate) fn follow(&self, broker: &Broker, page: &Page) {
        let mut known = self.known.borrow_mut();
        if broker.auto_creating().eq(known.iter()) {
            return;
        }

        *known = broker.auto_creating().cloned().collect();
        if !known.is_empty() {
            page.post_report("autoCreating", &*known);
        }
    }
}
