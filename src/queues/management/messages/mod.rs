//! The requests that publish, read or move messages.

pub(crate) mod dead_letters;
pub(crate) mod exact;
pub(crate) mod inspect;
pub(crate) mod message;
pub(crate) mod transfer;
pub(crate) mod values;
