//! The APIs of logins and credentials. They are outside the API table, because its enums are released and can't grow.

// The schemas have the texts.
#![allow(missing_docs)]

use bytes::Bytes;

use super::codec::{Codec, Field, Message, Record};
use super::messages::{RequestHeader, ResponseHeader, message};
use super::wire::{after_tags, malformed, write_frame};
use super::{DecodeError, StrBytes};

/// The request of an API in this module. Its versions begin at 0.
pub trait LoginApi: Message {
    const KEY: i16;
    const NEWEST: i16;
    type Response: Message;
}

impl LoginApi for SaslHandshakeRequest {
    const KEY: i16 = 17;
    const NEWEST: i16 = 1;
    type Response = SaslHandshakeResponse;
}

impl LoginApi for SaslAuthenticateRequest {
    const KEY: i16 = 36;
    const NEWEST: i16 = 2;
    type Response = SaslAuthenticateResponse;
}

impl LoginApi for AlterUserScramCredentialsRequest {
    const KEY: i16 = 51;
    const NEWEST: i16 = 0;
    type Response = AlterUserScramCredentialsResponse;
}

/// Reads the header of any request frame (without its length prefix). Also returns the rest, for [`decode_body`].
pub fn decode_header(frame: Bytes) -> Result<(RequestHeader, Bytes), DecodeError> {
    let mut header = RequestHeader::default();
    let rest = Codec::read(frame, &mut header, 0, i16::MAX).map_err(malformed)?;
    Ok((header, rest))
}

/// Reads what follows the header of a request.
pub fn decode_body<R: LoginApi>(version: i16, rest: Bytes) -> Result<R, DecodeError> {
    if !(0..=R::NEWEST).contains(&version) {
        return Err(malformed("the version is not served"));
    }
    let mut request = R::default();
    let body = after_tags(rest, version >= R::FLEXIBLE)?;
    Codec::read_request(body, &mut request, version, R::FLEXIBLE).map_err(malformed)?;
    Ok(request)
}

/// Writes a request as a whole frame, length prefix included.
pub fn encode_request<R: LoginApi>(
    version: i16,
    correlation_id: i32,
    client_id: Option<&str>,
    mut body: R,
) -> Result<Bytes, DecodeError> {
    let mut header = RequestHeader::default()
        .with_request_api_key(R::KEY)
        .with_request_api_version(version)
        .with_correlation_id(correlation_id)
        .with_client_id(client_id.map(|id| StrBytes::from_string(id.to_owned())));
    write_frame(&mut header, &mut body, version, R::FLEXIBLE, R::FLEXIBLE)
}

/// Writes a response like [`encode_request`].
pub fn encode_response<M: Message>(
    version: i16,
    correlation_id: i32,
    mut body: M,
) -> Result<Bytes, DecodeError> {
    let mut header = ResponseHeader::default().with_correlation_id(correlation_id);
    write_frame(&mut header, &mut body, version, M::FLEXIBLE, M::FLEXIBLE)
}

/// Reads a response frame (without its length prefix). Also returns its correlation id.
pub fn decode_response<M: Message>(version: i16, frame: Bytes) -> Result<(i32, M), DecodeError> {
    let (mut header, mut response) = (ResponseHeader::default(), M::default());
    let rest = Codec::read(frame, &mut header, 0, i16::MAX).map_err(malformed)?;
    let body = after_tags(rest, version >= M::FLEXIBLE)?;
    Codec::read(body, &mut response, version, M::FLEXIBLE).map_err(malformed)?;
    Ok((header.correlation_id, response))
}

message! { sasl_handshake_request::SaslHandshakeRequest, flexible never;
    SaslHandshakeRequest {
        mechanism: StrBytes;
    }
}

message! { sasl_handshake_response::SaslHandshakeResponse, flexible never;
    SaslHandshakeResponse {
        error_code: i16;
        mechanisms: Vec<StrBytes>;
    }
}

message! { sasl_authenticate_request::SaslAuthenticateRequest, flexible 2+;
    SaslAuthenticateRequest {
        auth_bytes: Bytes;
    }
}

message! { sasl_authenticate_response::SaslAuthenticateResponse, flexible 2+;
    SaslAuthenticateResponse {
        error_code: i16;
        error_message: Option<StrBytes>;
        auth_bytes: Bytes;
        [1+] session_lifetime_ms: i64;
    }
}

message! { alter_user_scram_credentials_request::AlterUserScramCredentialsRequest, flexible 0+;
    AlterUserScramCredentialsRequest {
        deletions: Vec<ScramCredentialDeletion>;
        upsertions: Vec<ScramCredentialUpsertion>;
    }
    ScramCredentialDeletion {
        name: StrBytes;
        mechanism: i8;
    }
    ScramCredentialUpsertion {
        name: StrBytes;
        mechanism: i8;
        iterations: i32;
        salt: Bytes;
        salted_password: Bytes;
    }
}

message! { alter_user_scram_credentials_response::AlterUserScramCredentialsResponse, flexible 0+;
    AlterUserScramCredentialsResponse {
        throttle_time_ms: i32;
        results: Vec<AlterUserScramCredentialsResult>;
    }
    AlterUserScramCredentialsResult {
        user: StrBytes;
        error_code: i16;
        error_message: Option<StrBytes>;
    }
}
