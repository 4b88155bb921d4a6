//! Encodes and decodes requests and responses. Nothing else reads or writes message bodies.

use bytes::{Buf, BufMut, Bytes, BytesMut};

use super::api::{ApiKey, Request, Response, supported_versions};
use super::codec::{Codec, Message, Record};
use super::messages::metadata_response::{MetadataResponse, MetadataResponseBroker};
use super::messages::{RequestHeader, ResponseHeader};
use super::{ErrorCode, StrBytes};

/// Why a frame could not be decoded.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DecodeError {
    /// The API key is not served. Remedy for a client: read ApiVersions first.
    UnknownApi {
        /// The API key of the request.
        key: i16,
    },
    /// The key is served, but not in this version.
    UnsupportedVersion {
        /// The key.
        key: ApiKey,
        /// The version of the request.
        version: i16,
        /// The correlation id, for the response.
        correlation_id: i32,
    },
    /// The request is larger than its API allows.
    TooLarge {
        /// The API's limit.
        bytes_max: usize,
    },
    /// The bytes do not fit the schema.
    Malformed {
        /// What is wrong.
        reason: &'static str,
    },
}

impl std::fmt::Display for DecodeError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            DecodeError::UnknownApi { key } => write!(f, "API key {key} is not served"),
            DecodeError::UnsupportedVersion { key, version, .. } => {
                write!(f, "{key:?} version {version} is not served")
            }
            DecodeError::TooLarge { bytes_max } => {
                let kib = bytes_max / 1024;
                write!(f, "malformed: the request is larger than {kib} KiB")
            }
            DecodeError::Malformed { reason } => write!(f, "malformed: {reason}"),
        }
    }
}

/// A request with its header.
#[derive(Debug, Clone, PartialEq)]
pub struct RequestFrame {
    /// The API key.
    pub key: ApiKey,
    /// The version, within `supported_versions(key)`.
    pub version: i16,
    /// Copied into the response.
    pub correlation_id: i32,
    /// The client id, which the client chooses.
    pub client_id: Option<StrBytes>,
    /// The body.
    pub body: Request,
}

impl RequestFrame {
    /// The frame of a response that refuses the whole request. `None` if it does not fit the
    /// version.
    pub fn refuse(&self, error: ErrorCode, message: &str) -> Option<Bytes> {
        let response = self.body.refuse(self.version, error, message);
        encode_response(self.version, self.correlation_id, response).ok()
    }
}

/// A message, and its first flexible version.
type Body<'a> = (&'a mut dyn Record, i16);

/// Reads a request frame (without its length prefix).
pub fn decode_request(frame: Bytes) -> Result<RequestFrame, DecodeError> {
    let frame_bytes = frame.len();
    let (header, body) = read_request_header(frame)?;
    let version = header.request_api_version;
    let correlation_id = header.correlation_id;
    let key =
        ApiKey::try_from(header.request_api_key).map_err(|()| unknown(header.request_api_key))?;

    let (min, max) = supported_versions(key);
    if version < min || version > max {
        return Err(DecodeError::UnsupportedVersion {
            key,
            version,
            correlation_id,
        });
    }
    let bytes_max = key.request_bytes_max();
    if frame_bytes > bytes_max {
        return Err(DecodeError::TooLarge { bytes_max });
    }

    let mut request = Request::blank(key);
    read_request_body(version, body, request.message())?;
    Ok(RequestFrame {
        key,
        version,
        correlation_id,
        client_id: header.client_id,
        body: request,
    })
}

/// If a frame is a request in a version that is not served, returns a message that says so and
/// names the client. `www/sdk/cluster/refused-clients.js` recognizes the text by its beginning.
pub fn describe_unserved_version(frame: Bytes) -> Option<String> {
    let (header, _) = read_request_header(frame).ok()?;
    let key = ApiKey::try_from(header.request_api_key).ok()?;
    let (oldest, newest) = supported_versions(key);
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
        "{key:?} version {version} is not served. The client '{client:.255}' must use a version from {oldest} to {newest}. {remedy}"
    ))
}

/// Reads a response frame (without its length prefix) to a request of `key` and `version`.
pub fn decode_response(
    key: ApiKey,
    version: i16,
    frame: Bytes,
) -> Result<(i32, Response), DecodeError> {
    let mut response = Response::blank(key);
    Ok((
        read_response(key as i16, version, frame, response.message())?,
        response,
    ))
}

/// Reads the brokers from the start of a Metadata response (without its length prefix). The topics,
/// which follow them and can be large, may be cut off.
pub fn decode_metadata_brokers(
    version: i16,
    start: Bytes,
) -> Result<Vec<MetadataResponseBroker>, DecodeError> {
    let rest =
        Codec::read(start, &mut ResponseHeader::default(), 0, i16::MAX).map_err(malformed)?;
    let body = skip_header_tags(rest, version >= MetadataResponse::FLEXIBLE)?;
    let mut response = MetadataResponse::default();
    let read = Codec::read_start(body, version, MetadataResponse::FLEXIBLE, |codec| {
        codec.field(3, i16::MAX, &mut response.throttle_time_ms);
        codec.field(0, i16::MAX, &mut response.brokers);
    });
    read.map(|()| response.brokers).map_err(malformed)
}

/// Writes a request as a whole frame, length prefix included. Leaves out fields that `version` does
/// not have. Fails only if a text is too long for its length field.
pub fn encode_request(
    version: i16,
    correlation_id: i32,
    client_id: Option<&str>,
    mut body: Request,
) -> Result<Bytes, DecodeError> {
    write_request(
        body.key() as i16,
        version,
        correlation_id,
        client_id,
        body.message(),
    )
}

/// Writes a response like `encode_request`.
pub fn encode_response(
    version: i16,
    correlation_id: i32,
    mut body: Response,
) -> Result<Bytes, DecodeError> {
    write_response(body.key() as i16, version, correlation_id, body.message())
}

/// Writes a number and then a message: a version and a value, or a type and a key, of an internal
/// topic's record. `number` is also the version of the fields. Panics if a text is too long for its
/// length field.
pub fn encode_numbered<M: Message>(number: i16, mut message: M) -> Bytes {
    let mut bytes = BytesMut::new();
    bytes.put_i16(number);
    match Codec::write(bytes, &mut message, number, M::FLEXIBLE) {
        Ok(bytes) => bytes.freeze(),
        Err(error) => panic!("a record can't be written: {error}"),
    }
}

/// Reads what `encode_numbered` writes. `None` if it is malformed, or if the number is above
/// `newest`.
pub fn decode_numbered<M: Message>(mut bytes: Bytes, newest: i16) -> Option<M> {
    let number = bytes
        .try_get_i16()
        .ok()
        .filter(|number| (0..=newest).contains(number))?;
    let mut message = M::default();
    Codec::read(bytes, &mut message, number, M::FLEXIBLE)
        .ok()
        .map(|_| message)
}

/// The first version whose response header has tagged fields. The response header of ApiVersions
/// never has them, because the client does not know yet which versions the broker supports
/// (KIP-511).
fn response_header_tags_since(key: i16, flexible_since: i16) -> i16 {
    if key == ApiKey::ApiVersions as i16 {
        i16::MAX
    } else {
        flexible_since
    }
}

fn unknown(key: i16) -> DecodeError {
    DecodeError::UnknownApi { key }
}

fn malformed(reason: &'static str) -> DecodeError {
    DecodeError::Malformed { reason }
}

/// Skips the header's tagged fields, if it has any.
fn skip_header_tags(bytes: Bytes, has_tags: bool) -> Result<Bytes, DecodeError> {
    if has_tags {
        Codec::read(bytes, &mut NoFields, 0, 0).map_err(malformed)
    } else {
        Ok(bytes)
    }
}

/// Reads a request's header, and returns it with the rest of the frame.
fn read_request_header(frame: Bytes) -> Result<(RequestHeader, Bytes), DecodeError> {
    let mut header = RequestHeader::default();
    let rest = Codec::read(frame, &mut header, 0, i16::MAX).map_err(malformed)?;
    Ok((header, rest))
}

fn read_request_body(
    version: i16,
    rest: Bytes,
    (message, flexible_since): Body<'_>,
) -> Result<(), DecodeError> {
    let body = skip_header_tags(rest, version >= flexible_since)?;
    Codec::read_request(body, message, version, flexible_since)
        .map(drop)
        .map_err(malformed)
}

/// Reads a response into `message`, and returns its correlation id.
pub(super) fn read_response(
    key: i16,
    version: i16,
    frame: Bytes,
    (message, flexible_since): Body<'_>,
) -> Result<i32, DecodeError> {
    let mut header = ResponseHeader::default();
    let body = Codec::read(frame, &mut header, 0, i16::MAX).map_err(malformed)?;
    let body = skip_header_tags(
        body,
        version >= response_header_tags_since(key, flexible_since),
    )?;
    Codec::read(body, message, version, flexible_since).map_err(malformed)?;
    Ok(header.correlation_id)
}

pub(super) fn write_request(
    key: i16,
    version: i16,
    correlation_id: i32,
    client_id: Option<&str>,
    (message, flexible_since): Body<'_>,
) -> Result<Bytes, DecodeError> {
    let mut header = RequestHeader::default()
        .with_request_api_key(key)
        .with_request_api_version(version)
        .with_correlation_id(correlation_id)
        .with_client_id(client_id.map(|id| StrBytes::from_string(id.to_owned())));
    write_frame(
        &mut header,
        message,
        version,
        flexible_since,
        flexible_since,
    )
}

pub(super) fn write_response(
    key: i16,
    version: i16,
    correlation_id: i32,
    (message, flexible_since): Body<'_>,
) -> Result<Bytes, DecodeError> {
    let mut header = ResponseHeader::default().with_correlation_id(correlation_id);
    write_frame(
        &mut header,
        message,
        version,
        flexible_since,
        response_header_tags_since(key, flexible_since),
    )
}

fn write_frame(
    header: &mut dyn Record,
    body: &mut dyn Record,
    version: i16,
    flexible_since: i16,
    header_tags_since: i16,
) -> Result<Bytes, DecodeError> {
    let mut bytes = BytesMut::with_capacity(256);
    bytes.extend_from_slice(&[0; 4]);
    let written = Codec::write(bytes, header, 0, i16::MAX).and_then(|bytes| {
        match version >= header_tags_since {
            true => Codec::write(bytes, &mut NoFields, 0, 0),
            false => Ok(bytes),
        }
    });
    let written = written.and_then(|bytes| Codec::write(bytes, body, version, flexible_since));
    let mut frame = written.map_err(malformed)?;

    let length = (frame.len() - 4) as u32;
    frame[..4].copy_from_slice(&length.to_be_bytes());
    Ok(frame.freeze())
}

/// The tagged fields of a header, of which none is known.
struct NoFields;

impl Record for NoFields {
    fn fields(&mut self, _: &mut Codec) {}

    fn tagged(&mut self, _: &mut Codec) {}
}
