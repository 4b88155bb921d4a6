//! Tells the page when a broker's storage begins to fail or does not answer, and when it works
//! again.

use tabmq_base::coded;
use tabmq_base::event::ClusterEvent;
use tabmq_log::io::{IoError, IoId, IoResult};

use super::Inner;
use super::store::Store;
use crate::clock;
use crate::indexed_db::Pending;

/// A broker repeats failed writes every second. Its storage counts as working again after this many
/// ms without a failure.
const QUIET_MS: u32 = 2000;
/// A call that is pending for longer is a stall. A folder's calls block this thread: see
/// `www/sdk/node/folder/stalls.js`.
const STALL_SECONDS: u32 = 5;

/// The health of the storage, judged by the results of its operations. A full storage does not
/// count as failing.
#[derive(Clone, Copy, Default)]
pub(crate) struct StorageHealth {
    is_failing: bool,
    failed_since_check: bool,
    succeeded_since_failure: bool,
    is_watching: bool,
    is_stalled: bool,
}

impl Inner {
    pub(super) fn note_failures(&self, results: &[(IoId, IoResult)]) {
        for (_, result) in results {
            match result {
                IoResult::Failed(error @ IoError::Other(_)) => self.note_failure(error),
                IoResult::Failed(_) => {}
                _ => self.failures.update(|health| StorageHealth {
                    succeeded_since_failure: true,
                    ..health
                }),
            }
        }
    }

    fn note_failure(&self, error: &IoError) {
        let health = self.failures.get();
        self.failures.set(StorageHealth {
            is_failing: true,
            failed_since_check: true,
            succeeded_since_failure: false,
            ..health
        });
        if !health.is_failing {
            // The host reports the failure, because the broker itself reports neither failed reads
            // nor failed checkpoints.
            let event = ClusterEvent::storage_failed(error.coded());
            self.page.push_event(clock::now(), event);
            self.after(QUIET_MS, Inner::check_recovery);
        }
    }

    fn check_recovery(&self) {
        let health = self.failures.get();
        if health.failed_since_check || !health.succeeded_since_failure {
            self.failures.set(StorageHealth {
                failed_since_check: false,
                ..health
            });
            self.after(QUIET_MS, Inner::check_recovery);
        } else {
            self.failures.set(StorageHealth {
                is_failing: false,
                ..health
            });
            self.report_storage_recovered();
        }
    }

    /// Looks at the database's pending calls every second, while there is work for it.
    pub(super) fn watch_calls(&self) {
        let health = self.failures.get();
        if !health.is_watching && self.io.is_running() && matches!(self.store, Store::IndexedDb(_))
        {
            self.failures.set(StorageHealth {
                is_watching: true,
                ..health
            });
            self.after(1000, Inner::check_calls);
        }
    }

    fn check_calls(&self) {
        if self.fenced.get() {
            return;
        }
        let health = self.failures.get();
        let stall = Pending::tick().filter(|(_, age)| *age > STALL_SECONDS);
        self.failures.set(StorageHealth {
            is_watching: false,
            is_stalled: stall.is_some(),
            ..health
        });
        match (stall, health.is_stalled) {
            (Some((call, _)), false) => {
                let why = coded!(
                    "storageStalled",
                    "a call has been pending for more than {seconds} s ({call})",
                    seconds = STALL_SECONDS,
                    call
                );
                let event = ClusterEvent::storage_failed(why);
                self.page.push_event(clock::now(), event);
                self.page.flush_events();
            }
            (None, true) => self.report_storage_recovered(),
            _ => {}
        }
        self.watch_calls();
    }

    fn report_storage_recovered(&self) {
        let health = self.failures.get();
        if !health.is_failing && !health.is_stalled && !self.fenced.get() {
            self.page.flush_events();
            self.page.post_type("storageRecovered");
        }
    }
}
