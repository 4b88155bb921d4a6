//! Connections against the real queues, with a journal that commits when a test lets it.

mod bad_input;
mod closing;
mod flow_control;
mod handshake;
mod messages;
mod rig;
mod wire;
