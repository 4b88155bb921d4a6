//! The calls for JMS's clients. See `crate::jms`.

mod deaths;
mod destinations;
mod select;
mod send;
mod subscribe;
