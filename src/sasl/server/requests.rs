//! The requests of the APIs in `tabmq_protocol::login`, as a broker reads and refuses them.

use bytes::Bytes;

use tabmq_base::sorted::SortedSet;
use tabmq_protocol::login::alter_user_scram_credentials_response::AlterUserScramCredentialsResult;
use tabmq_protocol::login::{
    AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse, LoginApi, SaslAuthenticateRequest,
    SaslAuthenticateResponse, SaslHandshakeRequest, SaslHandshakeResponse, decode_body, decode_header,
    encode_response,
};
use tabmq_protocol::{ErrorCode, Message, StrBytes};

/// The largest request of these APIs, and the largest frame before a login: Kafka's default of
/// `sasl.server.max.receive.size`.
pub const REQUEST_BYTES_MAX: usize = 512 * 1024;

/// The key, name and newest version of each of these APIs.
pub const APIS: [(i16, &str, i16); 3] = [
    (SaslHandshakeRequest::KEY, "SaslHandshake", SaslHandshakeRequest::NEWEST),
    (SaslAuthenticateRequest::KEY, "SaslAuthenticate", SaslAuthenticateRequest::NEWEST),
    (
        AlterUserScramCredentialsRequest::KEY,
        "AlterUserScramCredentials",
        AlterUserScramCredentialsRequest::NEWEST,
    ),
];

/// A request of one of [`APIS`]. It has no `Debug`, because it may contain a password.
pub struct LoginRequest {
    pub(super) name: &'static str,
    /// The request's version.
    pub version: i16,
    correlation_id: i32,
    /// The request's body.
    pub body: LoginBody,
}

/// See [`LoginRequest`].
pub enum LoginBody {
    /// SaslHandshake.
    Handshake(SaslHandshakeRequest),
    /// SaslAuthenticate.
    Authenticate(SaslAuthenticateRequest),
    /// AlterUserScramCredentials.
    AlterCredentials(AlterUserScramCredentialsRequest),
}

impl LoginRequest {
    /// Whether a frame (without its length) has the key of one of [`APIS`].
    pub fn is_in(frame: &[u8]) -> bool {
        APIS.iter().any(|(key, ..)| frame.starts_with(&key.to_be_bytes()))
    }

    /// Reads a frame (without its length). `None` if it is malformed or too large, or has another API or version.
    pub fn decode(frame: Bytes) -> Option<Self> {
        if frame.len() > REQUEST_BYTES_MAX {
            return None;
        }
        let (header, rest) = decode_header(frame).ok()?;
        let version = header.request_api_version;
        let body = match header.request_api_key {
            SaslHandshakeRequest::KEY => decode_body(version, rest).map(LoginBody::Handshake),
            SaslAuthenticateRequest::KEY => decode_body(version, rest).map(LoginBody::Authenticate),
            AlterUserScramCredentialsRequest::KEY => {
                decode_body(version, rest).map(LoginBody::AlterCredentials)
            }
            _ => return None,
        };
        let (_, name, _) = APIS.into_iter().find(|(key, ..)| *key == header.request_api_key)?;
        Some(Self { name, version, correlation_id: header.correlation_id, body: body.ok()? })
    }

    /// The frame of a response, with its length.
    pub fn respond(&self, response: impl Message) -> Bytes {
        // Encoding fails only for a text above 32 kB in a version that is not flexible, and those have only fixed texts.
        encode_response(self.version, self.correlation_id, response).expect("the response fits its version")
    }

    /// The frame of a response that refuses the whole request.
    pub fn refuse(&self, error: ErrorCode, message: &str) -> Bytes {
        let (error_code, error_message) = (error.code(), Some(StrBytes::from_string(message.to_owned())));
        match &self.body {
            LoginBody::Handshake(_) => {
                self.respond(SaslHandshakeResponse { error_code, ..Default::default() })
            }
            LoginBody::Authenticate(_) => {
                self.respond(SaslAuthenticateResponse { error_code, error_message, ..Default::default() })
            }
            LoginBody::AlterCredentials(request) => {
                let deleted = request.deletions.iter().map(|deletion| &deletion.name);
                let mut seen = SortedSet::new();
                let results = deleted
                    .chain(request.upsertions.iter().map(|upsertion| &upsertion.name))
                    .filter(|name| seen.insert(name.as_str()))
                    .map(|name| AlterUserScramCredentialsResult {
                        user: name.clone(),
                        error_code,
                        error_message: error_message.clone(),
                    });
                self.respond(AlterUserScramCredentialsResponse::default().with_results(results.collect()))
            }
        }
    }
}
