//! The messages of logins and credentials.

// Kafka's schemas document the fields.
#![allow(missing_docs)]

use bytes::Bytes;

use super::StrBytes;
use super::codec::{Codec, Field, Message, Record};
use super::messages::message;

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
