//! The Kafka protocol: frames, API keys and versions, requests and responses, error codes, record
//! batches.
//!
//! `messages` has Kafka's schemas in short, `codec` reads and writes them, and `api` says which
//! APIs and versions are served.

// Unit tests run natively only.
#![cfg(not(all(test, target_arch = "wasm32")))]

mod aborted;
pub mod acl;
mod api;
pub mod batch;
pub mod checksum;
mod codec;
pub mod compact;
pub mod compacted;
pub mod compression;
pub mod consumer_protocol;
pub mod control;
pub mod error;
pub mod fetch_session;
pub mod frame;
pub mod marker;
pub mod messages;
pub mod records;
mod refusals;
mod secret_bytes;
mod str_bytes;
pub mod typed;
mod wire;

pub use aborted::Aborted;
pub use api::{
    ApiKey, ApiMessage, BrokerRequest, Caller, ControllerRequest, GroupRequest, Part, PartRequest,
    QuorumRequest, Refuse, ReplicaRequest, Request, Response, SECURITY_BYTES_MAX, Serve,
    ShareRequest, advertised_versions, caller_of, newest_version, supported_versions,
};
pub use codec::Message;
pub use error::ErrorCode;
pub use secret_bytes::SecretBytes;
pub use str_bytes::StrBytes;
pub use wire::{
    DecodeError, RequestFrame, decode_metadata_brokers, decode_numbered, decode_request,
    decode_response, describe_unserved_version, encode_numbered, encode_request, encode_response,
};
