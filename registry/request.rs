//! A request's path, parameters and body.

use serde::de::DeserializeOwned;

use crate::response::{ApiResult, Code, unsupported};

/// The longest body. It has room for the longest schema as a JSON string.
pub const BODY_BYTES_MAX: usize = 2 << 20;
const SUBJECT_BYTES_MAX: usize = 4096;

/// An HTTP request, with its URL split into segments and parameters.
pub struct Request<'a> {
    pub path: Vec<String>,
    parameters: Vec<(&'a str, String)>,
    body: &'a [u8],
}

impl<'a> Request<'a> {
    pub fn new(url: &'a str, body: &'a [u8]) -> ApiResult<Self> {
        if body.len() > BODY_BYTES_MAX {
            return Err(Code::TooLarge.because(format!(
                "The request is longer than {BODY_BYTES_MAX} bytes."
            )));
        }

        let (path, query) = url.split_once('?').unwrap_or((url, ""));
        let path: Option<_> = path
            .trim_matches('/')
            .split('/')
            .map(percent_decoded)
            .collect();
        let parameters = query.split('&').filter_map(|pair| pair.split_once('='));
        let parameters = parameters
            .map(|(name, value)| Some((name, percent_decoded(&value.replace('+', " "))?)));
        let (path, parameters) = path
            .zip(parameters.collect())
            .ok_or_else(|| Code::BadRequest.because("The URL is not percent-encoded UTF-8."))?;
        Ok(Self {
            path,
            parameters,
            body,
        })
    }

    /// A query parameter's value, or an empty string if it is absent.
    pub fn text(&self, name: &str) -> &str {
        self.parameters
            .iter()
            .find(|(key, _)| *key == name)
            .map_or("", |(_, value)| value)
    }

    pub fn flag(&self, name: &str) -> bool {
        self.text(name).eq_ignore_ascii_case("true")
    }

    pub fn subject_prefix(&self) -> ApiResult<&str> {
        let prefix = self.text("subjectPrefix");
        // The prefix `:*:` stands for all contexts.
        unqualified(prefix.strip_prefix(":*:").unwrap_or(prefix))
    }

    /// The items that the parameters `offset` and `limit` select. A negative limit means no limit.
    pub fn page<T>(&self, items: impl Iterator<Item = T>) -> ApiResult<Vec<T>> {
        let count = |name| match self.text(name) {
            "" => Ok(None),
            text => match text.parse::<i32>() {
                Ok(count) => Ok(usize::try_from(count).ok()),
                Err(_) => Err(Code::BadRequest.because(format!("The {name} must be an integer."))),
            },
        };
        Ok(items
            .skip(count("offset")?.unwrap_or(0))
            .take(count("limit")?.unwrap_or(usize::MAX))
            .collect())
    }

    pub fn json<T: DeserializeOwned>(&self) -> ApiResult<T> {
        serde_json::from_slice(self.body).map_err(|error| {
            Code::BadRequest.because(format!("The request's JSON is invalid: {error}."))
        })
    }
}

/// Removes the name of the default context, and refuses any other.
pub fn unqualified(name: &str) -> ApiResult<&str> {
    let name = name.strip_prefix(":.:").unwrap_or(name);
    if name.starts_with(":.") {
        Err(unsupported("schema contexts"))
    } else {
        Ok(name)
    }
}

pub fn subject_name(name: &str) -> ApiResult<&str> {
    let name = unqualified(name)?;
    if name.is_empty() || name.len() > SUBJECT_BYTES_MAX || name.contains(char::is_control) {
        return Err(Code::InvalidSubject.because(format!(
            "A subject must have 1 to {SUBJECT_BYTES_MAX} bytes and no control characters."
        )));
    }
    Ok(name)
}

/// Parses a version. Returns -1 for the latest one.
pub fn version_number(text: &str) -> ApiResult<i32> {
    match text.parse() {
        Ok(number @ (-1 | 1..)) => Ok(number),
        _ if text.eq_ignore_ascii_case("latest") => Ok(-1),
        _ => Err(Code::InvalidVersion.because(format!(
            "The version must be a positive integer or 'latest', not '{text}'."
        ))),
    }
}

pub fn percent_decoded(text: &str) -> Option<String> {
    let mut bytes = text.bytes();
    let mut decoded = Vec::with_capacity(text.len());
    while let Some(byte) = bytes.next() {
        let mut digit = || char::from(bytes.next()?).to_digit(16);
        decoded.push(if byte == b'%' {
            (digit()? * 16 + digit()?) as u8
        } else {
            byte
        });
    }
    String::from_utf8(decoded).ok()
}
