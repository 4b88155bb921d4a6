//! A schema registry with Confluent's REST API, and the codecs of Avro and Protobuf records. It
//! does no I/O: `www/sdk/registry` passes it HTTP requests and the records of the topic `_schemas`,
//! and stores the records that it returns.
//!
//! | Modules | Contents |
//! | --- | --- |
//! | `web` | The functions that JavaScript calls |
//! | `request`, `routes`, `response` | HTTP requests, their routing, and responses |
//! | `lookup`, `registration`, `deletion`, `settings` | The handlers of the routes |
//! | `record`, `state` | The records of `_schemas`, and the state that results from them |
//! | `schema`, `format`, `references`, `fingerprint` | What all types of schema have in common |
//! | `avro`, `protobuf`, `json_schema` | Parsing, compatibility and codecs of each type |
//! | `framing`, `number` | The schema id before a payload, and the rounding of floats |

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
mod response;
mod routes;
mod schema;
mod settings;
mod state;
pub mod web;
