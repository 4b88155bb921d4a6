//! Records follow the wall clock, and sessions do not (`base::time`). A record's timestamp is the
//! date at which it was sent. It is not refused for that timestamp, and not deleted before its
//! retention is over. A jump of the date fences no broker.

use tabmq_base::event::ClusterEvent;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{Offset, TopicPartition};
use tabmq_client::{ClientError, FailureKind};
use tabmq_protocol::ErrorCode;

use super::super::records::RecordName;
use super::{Checked, Checker, Violation, World};

/// The shortest retention in a run. A simulated sleep of the computer lasts longer.
const RETENTION: Duration = Duration::from_secs(3600);
/// The configs of a topic with that retention.
pub(crate) const EXPIRING: [(&str, &str); 2] =
    [("retention.ms", "3600000"), ("segment.ms", "1000")];

/// Checks the brokers' events.
#[derive(Debug, Default)]
pub(crate) struct DatesHold {
    events_checked: usize,
    /// How often retention has deleted records.
    pub(crate) expiries: u64,
}

impl DatesHold {
    /// Checks the new events. Brokers with ids up to `stable` have no reason to be fenced, because
    /// only the date has moved so far.
    pub(crate) fn check(&mut self, world: &World, checker: &Checker, stable: usize) -> Checked {
        let new_events = world
            .events()
            .get(self.events_checked..)
            .filter(|_| world.wall_clock().has_jumped());
        self.events_checked = world.events().len();
        for (_, broker, event) in new_events.unwrap_or_default() {
            match event {
                ClusterEvent::BrokerFenced { id } if id.0 as usize <= stable => {
                    return violation(format!("broker {id} is fenced after a jump of the date"));
                }
                ClusterEvent::Paused { .. } if stable > 0 => {
                    return violation(format!(
                        "broker {broker} takes a jump of the date for a pause"
                    ));
                }
                ClusterEvent::SegmentsDeleted {
                    topic,
                    partition,
                    from,
                    to,
                    ..
                } => {
                    self.expiries += 1;
                    let tp = TopicPartition {
                        topic: topic.clone(),
                        partition: *partition,
                    };
                    let newest_expired =
                        (world.date_of(*broker).unwrap_or_default() - RETENTION).as_timestamp();
                    let mut records = (from.0..to.0)
                        .filter_map(|at| checker.history.named(&tp)?.record(Offset(at)));
                    if let Some(unexpired) =
                        records.find(|record| record.timestamp > newest_expired)
                    {
                        return violation(format!(
                            "record {} of {tp} expires before its date",
                            unexpired.offset
                        ));
                    }
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// Checks a send's error. `oldest` is the time of the first call that may have shared its
    /// batch.
    pub(crate) fn failed(world: &World, oldest: Instant, error: &ClientError) -> Checked {
        // A broker that starts after the clock was set back knows nothing of the later date, and
        // must refuse what is far ahead.
        let is_set_back_before_start =
            |(at, by_ms): (Instant, i64)| by_ms < 0 && at <= world.last_start();
        let is_refused = error.kind == FailureKind::Protocol(ErrorCode::InvalidTimestamp);
        match is_refused
            && !world
                .wall_clock()
                .jumps_since(oldest)
                .any(is_set_back_before_start)
        {
            true => violation(format!("a send is refused for its timestamp: {error:?}")),
            false => Ok(()),
        }
    }

    /// Checks the committed records of a send that was called at `sent_at`.
    pub(crate) fn sent(
        world: &World,
        checker: &Checker,
        sent_at: Instant,
        names: &[RecordName],
    ) -> Checked {
        let clock = world.wall_clock();
        // The date may have jumped before a record got into its batch.
        let mut dates = vec![clock.date(sent_at).as_timestamp()];
        for (_, by_ms) in clock.jumps_since(sent_at).rev() {
            dates.extend(dates.last().map(|later| later - by_ms));
        }

        let locations = names
            .iter()
            .flat_map(|name| checker.no_duplicates.places(name));
        let mut records =
            locations.filter_map(|(tp, offset)| checker.history.named(tp)?.record(*offset));
        match records.find(|record| !dates.contains(&record.timestamp)) {
            Some(record) => violation(format!(
                "{names:?} were sent at {dates:?}, not at {}",
                record.timestamp
            )),
            None => Ok(()),
        }
    }
}

fn violation(what: String) -> Checked {
    Err(Violation {
        invariant: "dates_hold",
        what,
    })
}
