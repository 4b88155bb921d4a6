//! The additions below `/api/tabmq/` that draw tabmq's page.

pub mod jms;
pub mod scene;
pub(crate) mod traffic;
