//! Tells the page which configs and quotas are set in the metadata log, whichever client has set
//! them. The page warns about those that have no effect.

use std::cell::RefCell;
use std::collections::BTreeSet;

use serde::Serialize;

use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::Offset;
use tabmq_broker::Broker;

/// After a scan, the next one waits 1 ms for every this many entries. This limits the share of time
/// that scans take.
const ENTRIES_PER_MS: u64 = 50;

/// The distinct names in use.
#[derive(Debug, Clone, Default, PartialEq, Serialize)]
pub(super) struct Names {
    /// Kafka's number for the type of a resource, and the name of a config.
    configs: Vec<(i8, String)>,
    /// The type and name of each IP address with a quota.
    quotas: Vec<(String, Option<String>)>,
}

#[derive(Default)]
pub(super) struct ConfigReport(RefCell<LastScan>);

#[derive(Default)]
struct LastScan {
    replayed: Option<Offset>,
    pause_until: Instant,
    names: Names,
}

impl ConfigReport {
    /// The names, if they have changed since the last report.
    pub(super) fn changed(&self, now: Instant, broker: &Broker) -> Option<Names> {
        let mut last = self.0.borrow_mut();
        if now < last.pause_until
            || last.replayed.replace(broker.replayed()) == Some(broker.replayed())
        {
            return None;
        }

        let image = broker.image();
        let mut configs = BTreeSet::new();
        let mut entries = image.quotas().len();
        for (resource, values) in image.all_configs() {
            entries += values.len();
            configs.extend(values.keys().map(|name| (resource.kind(), name)));
        }
        last.pause_until = now + Duration::from_millis(entries as u64 / ENTRIES_PER_MS);

        let entities = image.quotas().keys().flat_map(|entity| entity.parts());
        let names = Names {
            configs: configs
                .into_iter()
                .map(|(kind, name)| (kind, name.clone()))
                .collect(),
            quotas: entities.filter(|(kind, _)| kind == "ip").cloned().collect(),
        };
        (std::mem::replace(&mut last.names, names) != last.names).then(|| last.names.clone())
    }
}
