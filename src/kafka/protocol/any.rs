//! Requests and responses of both API tables in `api.rs`: the released one, which is frozen, and
//! `added`.
//!
//! A broker passes responses around as the released [`Response`]. A response of the table `added`
//! travels as the bytes inside an Envelope response. That is unambiguous, because clients can't
//! send Envelope requests.

use bytes::Bytes;

use super::api::{Api, ApiMessage, Request, Response, added};
use super::messages::EnvelopeResponse;
use super::wire::{self, DecodeError, RequestFrame, malformed, unknown};
use super::{ErrorCode, StrBytes};

/// The largest request of the table `added`, and the largest frame before a login: Kafka's default
/// of `sasl.server.max.receive.size`.
pub const REQUEST_BYTES_MAX: usize = 512 * 1024;

/// A request's body. It has no `Debug`, because it may contain a password.
#[derive(Clone)]
#[allow(missing_docs, clippy::large_enum_variant)]
pub enum AnyRequest {
    Frozen(Request),
    Added(added::Request),
}

impl AnyRequest {
    /// The response when the whole request fails with `error`.
    pub fn refuse(&self, version: i16, error: ErrorCode, message: &str) -> Response {
        match self {
            Self::Frozen(body) => body.refuse(version, error, message),
            Self::Added(body) => enveloped(version, body.refuse(version, error, message)),
        }
    }

    /// Writes a whole frame, length prefix included.
    pub fn encode(
        mut self,
        version: i16,
        id: i32,
        client_id: Option<&str>,
    ) -> Result<Bytes, DecodeError> {
        let (key, body) = match &mut self {
            Self::Frozen(body) => (body.key() as i16, body.message()),
            Self::Added(body) => (body.key() as i16, body.message()),
        };
        wire::write_request(key, version, id, client_id, body)
    }
}

/// A request with its header.
#[non_exhaustive]
#[allow(missing_docs)]
pub struct AnyFrame {
    pub api: Api,
    pub version: i16,
    pub correlation_id: i32,
    pub client_id: Option<StrBytes>,
    pub body: AnyRequest,
}

impl AnyFrame {
    /// Reads a frame (without its length prefix).
    pub fn decode(frame: Bytes) -> Result<Self, DecodeError> {
        let key = frame
            .first_chunk()
            .map_or(0, |key| i16::from_be_bytes(*key));
        let api = Api::of(key).ok_or(unknown(key));
        let Ok(mut body) = added::ApiKey::try_from(key).map(added::Request::blank) else {
            let RequestFrame {
                version,
                correlation_id,
                client_id,
                body,
                ..
            } = wire::decode_request(frame)?;
            return Ok(Self {
                api: api?,
                version,
                correlation_id,
                client_id,
                body: AnyRequest::Frozen(body),
            });
        };

        if frame.len() > REQUEST_BYTES_MAX {
            return Err(malformed("the request is larger than 512 KiB"));
        }
        let (header, rest) = wire::read_request_header(frame)?;
        let api = api?;
        let version = header.request_api_version;
        let correlation_id = header.correlation_id;
        if !(api.versions.0..=api.versions.1).contains(&version) {
            return Err(malformed("the version is not served"));
        }

        wire::read_request_body(version, rest, body.message())?;
        Ok(Self {
            api,
            version,
            correlation_id,
            client_id: header.client_id,
            body: AnyRequest::Added(body),
        })
    }

    /// The frame of a response that refuses the whole request. `None` if it does not fit the
    /// version.
    pub fn refuse(&self, error: ErrorCode, message: &str) -> Option<Bytes> {
        let response = self.body.refuse(self.version, error, message);
        encode_for_client(self.version, self.correlation_id, response).ok()
    }
}

/// If a frame is a request in a version that is not served, returns a message that says so and
/// names the client. `www/sdk/cluster/refused-clients.js` recognizes the text by its beginning.
pub fn describe_unserved_version(frame: Bytes) -> Option<String> {
    let (header, _) = wire::read_request_header(frame).ok()?;
    let Api {
        name,
        versions: (oldest, newest),
        ..
    } = Api::of(header.request_api_key)?;
    let version = header.request_api_version;
    let remedy = match version {
        _ if (0..oldest).contains(&version) => {
            "Kafka 4.0 has removed that version, so upgrade the client"
        }
        _ if version > newest => "Set the client to an older protocol version",
        _ => return None,
    };
    let client = header.client_id.as_deref().unwrap_or_default();
    Some(format!(
        "{name} version {version} is not served. The client '{client:.255}' must use a version from {oldest} to {newest}. {remedy}"
    ))
}

/// Wraps a response of the table `added` in an Envelope, so that it can travel as a [`Response`].
pub fn enveloped(version: i16, mut body: added::Response) -> Response {
    // Encoding fails only for a text above 32 kB in a version that is not flexible, and those have
    // only fixed texts.
    let frame =
        wire::write_response(body.key() as i16, version, 0, body.message()).expect("it fits");
    EnvelopeResponse::default()
        .with_response_data(Some(frame.slice(4..)))
        .into()
}

/// Writes a whole frame with a response, or with what is [`enveloped`] in it.
pub fn encode_for_client(
    version: i16,
    correlation_id: i32,
    body: Response,
) -> Result<Bytes, DecodeError> {
    match body {
        Response::Envelope(EnvelopeResponse {
            response_data: Some(data),
            ..
        }) if data.len() >= 4 => Ok([
            &(data.len() as u32).to_be_bytes(),
            &correlation_id.to_be_bytes(),
            &data[4..],
        ]
        .concat()
        .into()),
        body => wire::encode_response(version, correlation_id, body),
    }
}

/// Like [`AnyRequest::encode`], but a program gets only this request's schema.
pub fn encode_request<M: ApiMessage>(
    version: i16,
    id: i32,
    client_id: Option<&str>,
    mut body: M,
) -> Result<Bytes, DecodeError> {
    wire::write_request(M::KEY, version, id, client_id, (&mut body, M::FLEXIBLE))
}

/// Writes a response like [`encode_request`].
pub fn encode_response<M: ApiMessage>(
    version: i16,
    id: i32,
    mut body: M,
) -> Result<Bytes, DecodeError> {
    wire::write_response(M::KEY, version, id, (&mut body, M::FLEXIBLE))
}

/// Reads a response frame (without its length prefix). Also returns its correlation id.
pub fn decode_response<M: ApiMessage>(version: i16, frame: Bytes) -> Result<(i32, M), DecodeError> {
    let mut body = M::default();
    Ok((
        wire::read_response(M::KEY, version, frame, (&mut body, M::FLEXIBLE))?,
        body,
    ))
}
