//! Tests of a few brokers' replica managers, with in-memory storage and network, a fake controller
//! and virtual time.

mod changes;
mod checkpoints;
mod cleaning;
mod compressing;
mod consuming;
mod damage;
mod harness;
mod producing;
mod replicating;
mod sessions;
mod shrinking;
mod surviving;
