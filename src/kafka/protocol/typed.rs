//! Encodes and decodes the messages of one API by their types. A program that uses only these
//! functions links in neither the other APIs' schemas nor the enums `Request` and `Response`.

use bytes::Bytes;

use super::api::ApiMessage;
use super::wire::{self, DecodeError};

/// Writes a request as a whole frame, length prefix included.
pub fn encode_request<M: ApiMessage>(
    version: i16,
    id: i32,
    client_id: Option<&str>,
    mut body: M,
) -> Result<Bytes, DecodeError> {
    wire::write_request(
        M::KEY as i16,
        version,
        id,
        client_id,
        (&mut body, M::FLEXIBLE),
    )
}

/// Writes a response like [`encode_request`].
pub fn encode_response<M: ApiMessage>(
    version: i16,
    id: i32,
    mut body: M,
) -> Result<Bytes, DecodeError> {
    wire::write_response(M::KEY as i16, version, id, (&mut body, M::FLEXIBLE))
}

/// Reads a response frame (without its length prefix). Also returns its correlation id.
pub fn decode_response<M: ApiMessage>(version: i16, frame: Bytes) -> Result<(i32, M), DecodeError> {
    let mut body = M::default();
    Ok((
        wire::read_response(M::KEY as i16, version, frame, (&mut body, M::FLEXIBLE))?,
        body,
    ))
}
