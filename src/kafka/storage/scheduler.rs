//! Decides which of a broker's storage operations run at the same time: one run of writes, and a
//! few runs of reads. The operations of one log still take effect, and complete, in the order of
//! their submission, and so do all writes: the mark of a clean shutdown confirms those before it.

use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::types::LogId;
use tabmq_log::io::{IoId, IoOp};

/// The most runs of reads that are under way at once.
const READ_RUNS_MAX: usize = 3;

/// Operations that are executed together.
pub type Run = Vec<(IoId, IoOp)>;

/// The operations that wait, and the logs of those under way.
#[derive(Debug, Default)]
pub struct Scheduler {
    waiting: Run,
    /// The logs of the writes under way.
    logs_being_written: Option<Vec<LogId>>,
    /// The logs of each run of reads under way, by its first operation.
    logs_being_read: SortedMap<IoId, Vec<LogId>>,
}

impl Scheduler {
    /// Adds an operation.
    pub fn push(&mut self, io: IoId, op: IoOp) {
        self.waiting.push((io, op));
    }

    /// True if `take_writes` would return any writes.
    pub fn may_write(&self) -> bool {
        let Some(at) = self.waiting.iter().position(|(_, op)| !is_read(op)) else {
            return false;
        };
        let Some(log) = self.waiting[at].1.log() else {
            return self.logs_being_written.is_none();
        };
        let is_log_busy = self
            .logs_being_read
            .values()
            .any(|logs| logs.contains(&log))
            || self.waiting[..at]
                .iter()
                .any(|(_, op)| op.log() == Some(log));
        self.logs_being_written.is_none() && !is_log_busy
    }

    /// True if reads are under way.
    pub fn is_reading(&self) -> bool {
        !self.logs_being_read.is_empty()
    }

    /// The writes that may begin, if the previous ones have ended. Call `writes_ended` after they
    /// have completed.
    pub fn take_writes(&mut self) -> Run {
        let run = if self.logs_being_written.is_none() {
            self.take_run(false)
        } else {
            Vec::new()
        };
        if !run.is_empty() {
            self.logs_being_written = Some(logs_of(&run));
        }
        run
    }

    /// Reports that the run from `take_writes` has completed.
    pub fn writes_ended(&mut self) {
        debug_assert!(self.logs_being_written.is_some(), "writes are under way");
        self.logs_being_written = None;
    }

    /// Reads that may begin. Call `reads_ended` with the id of the first after they have completed.
    pub fn take_reads(&mut self) -> Run {
        let may_begin = self.logs_being_read.len() < READ_RUNS_MAX
            && self.waiting.iter().any(|(_, op)| is_read(op));
        let run = if may_begin {
            self.take_run(true)
        } else {
            Vec::new()
        };
        if let Some((first, _)) = run.first() {
            self.logs_being_read.insert(*first, logs_of(&run));
        }
        run
    }

    /// Reports that the run from `take_reads` that began with `first` has completed.
    pub fn reads_ended(&mut self, first: IoId) {
        debug_assert!(
            self.logs_being_read.contains_key(&first),
            "these reads are under way"
        );
        self.logs_being_read.remove(&first);
    }

    /// Takes the reads, or else the writes, that can start: no earlier operation of their log is
    /// waiting or under way.
    fn take_run(&mut self, reads: bool) -> Run {
        let mut busy = SortedSet::new();
        for logs in self
            .logs_being_read
            .values()
            .chain(&self.logs_being_written)
        {
            for log in logs {
                busy.insert(*log);
            }
        }

        let mut run = Vec::new();
        let mut is_write_blocked = false;
        for (io, op) in std::mem::take(&mut self.waiting) {
            if is_read(&op) == reads
                && !is_write_blocked
                && op.log().is_none_or(|log| !busy.contains(&log))
            {
                run.push((io, op));
            } else {
                // Writes stay in order across logs, so one that must wait blocks all later ones.
                is_write_blocked |= !reads && !is_read(&op);
                busy.extend(op.log());
                self.waiting.push((io, op));
            }
        }
        run
    }
}

fn is_read(op: &IoOp) -> bool {
    matches!(op, IoOp::Read { .. })
}

fn logs_of(run: &Run) -> Vec<LogId> {
    run.iter().filter_map(|(_, op)| op.log()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use tabmq_base::rng::Rng;
    use tabmq_base::types::{Offset, PartitionIndex};

    fn op(partition: u64, reads: bool) -> IoOp {
        let log = LogId {
            partition: PartitionIndex(partition as i32),
            ..LogId::METADATA
        };
        if reads {
            IoOp::Read {
                log,
                from: Offset::ZERO,
                bytes_max: 1,
            }
        } else {
            IoOp::DeleteLog { log }
        }
    }

    #[test]
    fn reads_of_other_logs_run_beside_a_write_and_beside_each_other() {
        let mut scheduler = Scheduler::default();
        scheduler.push(IoId(0), op(0, false));
        assert_eq!(scheduler.take_writes().len(), 1);
        for (partition, begun) in [(0, 0), (1, 1), (2, 1), (3, 1), (4, 0)] {
            scheduler.push(IoId(1 + partition), op(partition, true));
            assert_eq!(scheduler.take_reads().len(), begun, "partition {partition}");
        }
    }

    #[test]
    fn all_writes_and_the_operations_of_each_log_complete_in_order_however_long_each_run_takes() {
        for seed in 0..200 {
            let mut rng = Rng::new(seed);
            let mut scheduler = Scheduler::default();
            let (mut under_way, mut completed): (Vec<Run>, Run) = Default::default();
            for id in 0..400 {
                if id < 100 {
                    scheduler.push(IoId(id), op(rng.below(5), rng.below(2) == 0));
                }
                under_way.push(scheduler.take_reads());
                let may_write = scheduler.may_write();
                let writes = scheduler.take_writes();
                assert_eq!(may_write, !writes.is_empty(), "seed {seed}");
                under_way.push(writes);
                under_way.retain(|run| !run.is_empty());
                if !under_way.is_empty() && (id >= 100 || rng.below(3) == 0) {
                    let run = under_way.remove(rng.below(under_way.len() as u64) as usize);
                    match is_read(&run[0].1) {
                        true => scheduler.reads_ended(run[0].0),
                        false => scheduler.writes_ended(),
                    }
                    completed.extend(run);
                }
            }
            assert_eq!(completed.len(), 100, "seed {seed}");
            assert!(
                completed
                    .iter()
                    .filter(|(_, op)| !is_read(op))
                    .is_sorted_by_key(|(io, _)| io),
                "seed {seed}"
            );
            let mut last = SortedMap::new();
            for (io, op) in completed {
                assert!(last.insert(op.log(), io) < Some(io), "seed {seed}");
            }
        }
    }
}
