//! What is known of a program, whether it runs or not.

use serde::Serialize;

use crate::fact::{Process, RecordId};

#[derive(Clone, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Status {
    pub state: Process,
    /// A producer's time between two records, or a consumer's time for one.
    pub pace_ms: i32,
    /// The number of records sent or processed.
    pub done: i32,
    /// How many records a producer sends; `None` for no end.
    pub count: Option<i32>,
    /// A consumer's partitions.
    pub partitions: Vec<i32>,
    /// The record on which a consumer works.
    pub working: Option<RecordId>,
}

impl Status {
    /// True while a producer has records to send.
    pub fn has_more(&self) -> bool {
        self.state == Process::Running && self.count.is_none_or(|count| self.done < count)
    }
}
