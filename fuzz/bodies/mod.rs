//! The bodies of the fuzz targets. Each takes bytes and panics if the code under test breaks a
//! promise. `tests/native/fuzz_targets_hold.rs` runs them as well.

// Each target uses only one of these modules.
#![allow(dead_code)]

pub mod amqp1_connection;
pub mod amqp1_values;
pub mod amqp_connection;
pub mod amqp_frames;
pub mod batches;
pub mod client_login;
pub mod frames;
pub mod import;
mod jms_connection;
pub mod logins;
pub mod openwire_connection;
pub mod recovery;
pub mod requests;
mod script;
pub mod selectors;
pub mod stomp_connection;
