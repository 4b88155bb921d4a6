//! Each test drives a coordinator through the harness, and checks responses and records.

mod admin;
mod consumer_groups;
mod failures;
mod membership;
mod offsets;
mod random;
mod reconciliation;
mod static_members;
