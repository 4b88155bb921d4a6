//! The requests that publish, read or move messages.

pub mod dead_letters;
pub mod exact;
pub mod inspect;
pub mod message;
pub mod transfer;
pub mod values;
