//! The state that all parts share: the replicas on this broker, and the cluster's partitions and
//! brokers.

pub(crate) mod cleaning;
pub(crate) mod directory;
pub(crate) mod isr;
pub(crate) mod kept;
mod known_damage;
pub(crate) mod leader;
pub(crate) mod log_config;
pub(crate) mod partition;
pub(crate) mod partitions;
pub(crate) mod replicas;
pub(crate) mod shortage;
pub(crate) mod spec;
pub(crate) mod status;
