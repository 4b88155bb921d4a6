//! Tells the page when a broker's storage begins to fail, and when it works again.

use tabmq_base::event::ClusterEvent;
use tabmq_log::io::{IoError, IoId, IoResult};

use super::Inner;
use crate::clock;

/// A broker repeats failed writes every second. Its storage works again after this many ms without a failure.
const QUIET_MS: u32 = 2000;

/// What the storage's operations have shown. A full storage does not count as failing.
#[derive(Clone, Copy, Default)]
pub struct Failures {
    is_failing: bool,
    failed_since_check: bool,
    succeeded_since_failure: bool,
}

impl Inner {
    pub(super) fn note_failures(&self, results: &[(IoId, IoResult)]) {
        for (_, result) in results {
            match result {
                IoResult::Failed(error @ IoError::Other(_)) => self.note_failure(error),
                IoResult::Failed(_) => {}
                _ => self.failures.update(|known| Failures { succeeded_since_failure: true, ..known }),
            }
        }
    }

    fn note_failure(&self, error: &IoError) {
        let failing = Failures { is_failing: true, failed_since_check: true, succeeded_since_failure: false };
        if !self.failures.replace(failing).is_failing {
            // The broker itself reports neither reads nor checkpoints.
            let event = ClusterEvent::StorageFailed { reason: error.to_string() };
            self.page.push_event(clock::now(), event, Some(error.coded()));
            self.after(QUIET_MS, Inner::check_recovery);
        }
    }

    fn check_recovery(&self) {
        let known = self.failures.take();
        if known.failed_since_check || !known.succeeded_since_failure {
            self.failures.set(Failures { failed_since_check: false, ..known });
            self.after(QUIET_MS, Inner::check_recovery);
        } else if !self.fenced.get() {
            self.page.flush_events();
            self.page.post_type("storageRecovered");
        }
    }
}
