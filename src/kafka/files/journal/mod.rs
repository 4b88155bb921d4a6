//! The topic `__queues`, for those who create or move it. `tabmq_journal` defines its records.

mod definitions;
mod index;
mod job_files;
mod marker;
mod negotiation;
mod topic;

pub use definitions::{Queue, QueueKind};
pub use index::{Difference, Index};
pub use job_files::JobsWithFiles;
pub use marker::{FENCE_KEY, Marker};
pub use negotiation::{Attempt, Configs, Negotiation, Setting};
pub use topic::{TOPIC, check_topic, topic_configs, topic_settings};
