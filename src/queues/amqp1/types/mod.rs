//! AMQP's type system (part 1 of the specification).

pub mod code;
pub(crate) mod error;
mod fields;
mod read;
#[cfg(test)]
mod tests;
mod value;
mod write;

pub use fields::Fields;
pub use read::Reader;
pub use value::Value;
