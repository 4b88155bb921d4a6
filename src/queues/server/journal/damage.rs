//! Reports of the parts of the journal that a server has skipped.

use std::ops::Range;

use crate::JOURNAL_TOPIC;

/// Beyond this many reports, each new one is merged into the last report of its kind.
const REPORTS_MAX: usize = 100;

/// What is wrong with the journal.
#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize)]
pub struct Damage {
    /// `unreadable` or `foreign` records, or lost `definitions`.
    pub kind: &'static str,
    /// The first offset. For `definitions`, the range is all that was loaded.
    pub from: i64,
    /// The offset after the last.
    pub to: i64,
    /// A description for people to read.
    pub message: String,
}

/// Reports that the host has not taken.
#[derive(Debug, Clone, Default)]
pub(crate) struct Reports(Vec<Damage>);

impl Reports {
    pub(crate) fn unreadable(&mut self, offsets: Range<i64>) {
        let what = "are damaged or missing. Messages stored there are lost, and those acknowledged there may come again";
        self.add("unreadable", offsets, what);
    }

    pub(crate) fn foreign(&mut self, offsets: Range<i64>) {
        self.add(
            "foreign",
            offsets,
            "have records of another program, which the queue server ignores",
        );
    }

    pub(crate) fn repaired(&mut self, offsets: Range<i64>, repair: &str) {
        let message = format!("{JOURNAL_TOPIC} has lost definitions: {repair}");
        self.0.push(Damage {
            kind: "definitions",
            from: offsets.start,
            to: offsets.end,
            message,
        });
    }

    /// Adds a report, or extends the last one of its kind if that is adjacent or the list is full.
    fn add(&mut self, kind: &'static str, offsets: Range<i64>, what: &str) {
        let is_full = self.0.len() >= REPORTS_MAX;
        let last = self.0.iter().rposition(|it| it.kind == kind);
        let last = last
            .filter(|at| is_full || self.0[*at].to == offsets.start)
            .map(|at| self.0.remove(at));
        let (from, to) = last.map_or((offsets.start, offsets.end), |it| {
            (it.from.min(offsets.start), it.to.max(offsets.end))
        });
        let some = if is_full { "some of the " } else { "" };
        let message = format!(
            "{some}offsets {from} to {} of {JOURNAL_TOPIC} {what}",
            to - 1
        );
        self.0.push(Damage {
            kind,
            from,
            to,
            message,
        });
    }

    pub(crate) fn take(&mut self) -> Vec<Damage> {
        std::mem::take(&mut self.0)
    }
}
