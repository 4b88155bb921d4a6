//! The log, on a storage and beside a model.

mod compacted_log_agrees_with_a_model;
mod damage_costs_only_damaged_batches;
mod opening_scans_to_the_end_from_a_checkpoint;
mod partition_log_agrees_with_a_model;
mod partition_log_on_storage;
