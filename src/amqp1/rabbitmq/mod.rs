//! RabbitMQ's dialect.

mod convert;
mod filters;
