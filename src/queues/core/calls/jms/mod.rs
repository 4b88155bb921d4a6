//! The calls for JMS's clients. See `crate::jms`.

mod deaths;
mod destinations;
mod select;
mod send;
pub(crate) mod separation;
mod subscribe;

pub(crate) use send::addressed;
