//! The responses and errors of the REST API.

use serde::Serialize;
use serde_json::json;
use tabmq_base::excerpt::short_message;

use crate::record::Record;

/// The result of a route's handler.
pub type ApiResult<T = Response> = Result<T, ApiError>;

/// An HTTP response, with the records that store the change that it reports.
pub struct Response {
    pub status: u32,
    pub body: String,
    /// The records to store in `_schemas` before the response is sent.
    pub records: Vec<Record>,
}

impl Response {
    pub fn text(body: String) -> Self {
        Self {
            status: 200,
            body,
            records: Vec::new(),
        }
    }

    pub fn json(body: impl Serialize) -> Self {
        Self::text(to_json(&body))
    }

    pub fn storing(self, records: Vec<Record>) -> Self {
        Self { records, ..self }
    }
}

pub fn to_json(value: &impl Serialize) -> String {
    // Only a map whose keys are not strings fails, and the registry has none.
    serde_json::to_string(value).expect("keys are strings")
}

/// Confluent's error codes. The first three digits are the HTTP status.
#[derive(Clone, Copy)]
pub enum Code {
    BadRequest = 400,
    NoRoute = 404,
    TooLarge = 413,
    Unsupported = 422,
    NoSubject = 40401,
    NoVersion = 40402,
    NoSchema = 40403,
    SubjectSoftDeleted = 40404,
    SubjectNotSoftDeleted = 40405,
    VersionSoftDeleted = 40406,
    VersionNotSoftDeleted = 40407,
    NoConfig = 40408,
    NoMode = 40409,
    Incompatible = 40901,
    InvalidSchema = 42201,
    InvalidVersion = 42202,
    InvalidLevel = 42203,
    InvalidMode = 42204,
    NotPermitted = 42205,
    Referenced = 42206,
    InvalidSubject = 42208,
    Store = 50001,
}

impl Code {
    pub fn because(self, message: impl Into<String>) -> ApiError {
        ApiError {
            code: self,
            message: message.into(),
        }
    }
}

/// Why a request fails: one of Confluent's error codes, and a sentence for the user.
pub struct ApiError {
    code: Code,
    pub message: String,
}

pub fn unsupported(what: &str) -> ApiError {
    Code::Unsupported.because(format!("tabmq's schema registry does not support {what}."))
}

pub fn invalid_schema(reason: String) -> ApiError {
    Code::InvalidSchema.because(format!("Invalid schema: {reason}"))
}

impl From<ApiError> for Response {
    fn from(ApiError { code, message }: ApiError) -> Self {
        // An incompatibility has a short sentence for each problem, and the user needs them all.
        let message = match code {
            Code::Incompatible => message,
            _ => short_message(&message),
        };
        let code = code as u32;
        let status = if code < 1000 { code } else { code / 100 };
        Self {
            status,
            ..Self::json(json!({ "error_code": code, "message": message }))
        }
    }
}
