//! The queue server on real brokers, in virtual time.
#![cfg(not(target_arch = "wasm32"))]

mod amqp1;
mod damage;
mod full_disk;
mod jms;
mod jms_bad_input;
mod jobs;
mod journal;
mod migration;
mod paging_out;
mod shovels;
mod sockets;
mod standby;
mod stomp_peer;
mod streams;
mod support;
