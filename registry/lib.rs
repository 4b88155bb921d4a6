//! A schema registry with Confluent's API, and the codecs of its records. It does no I/O:
//! `www/sdk/registry` gives it requests and the records of `_schemas`.

mod answer;
mod avro;
mod deletion;
mod fingerprint;
mod format;
mod framing;
mod json_schema;
mod lookup;
mod number;
mod protobuf;
mod record;
mod references;
mod registration;
mod request;
mod routes;
mod schema;
mod settings;
mod state;
pub mod web;
