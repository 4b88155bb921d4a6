//! The calls on `Queues`, by subject.
//!
//! A call makes all its checks before it changes anything. It marks the affected queues in the
//! `WorkList`, and ends with `run`, which serves them in a loop. A chain of dead letters therefore
//! needs no recursion.

pub(crate) mod advance;
mod at_least_once;
mod audit;
pub(crate) mod browse;
mod checks;
mod connections;
mod consume;
mod declare;
mod dispatch;
pub(crate) mod emptying;
mod exchanges;
mod faults;
mod history;
mod inspect;
pub(crate) mod jms;
pub(crate) mod job_list;
pub(crate) mod job_pause;
pub(crate) mod jobs;
mod journal;
mod links;
mod load;
mod operator;
mod outputs;
mod parameters;
pub(crate) mod progress;
mod publish;
mod read_ahead;
mod repair;
pub(crate) mod separation;
mod settle;
mod shovel_transfer;
mod shovels;
mod stats;
mod streams;
pub(crate) mod termini;
mod time;
mod topic_permissions;
mod traffic;
pub(crate) mod transaction;
mod views;
