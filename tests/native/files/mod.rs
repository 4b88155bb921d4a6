//! Kafka's log files: export and import.

mod export_and_import;
mod topic_files;
