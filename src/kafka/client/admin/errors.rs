//! Turns the error codes in responses into the client's errors.

use tabmq_protocol::{ErrorCode, StrBytes};

use super::super::{ClientError, Resource};

/// Fails if `code` is an error, with the response's message and the topic.
pub(super) fn check(
    code: i16,
    message: Option<&StrBytes>,
    topic: Option<&str>,
) -> Result<(), ClientError> {
    match ErrorCode::try_from_code(code) {
        None => Ok(()),
        Some(error) => {
            let error = ClientError::protocol(error, message.map(|message| message.as_str()));
            Err(topic.map_or(error.clone(), |topic| error.at(topic, None)))
        }
    }
}

/// Fails with the first error, which has the others.
pub(super) fn check_all(
    results: impl Iterator<Item = Result<(), ClientError>>,
) -> Result<(), ClientError> {
    let mut errors = results.filter_map(Result::err);
    match errors.next() {
        None => Ok(()),
        Some(first) => Err(ClientError {
            others: errors.collect(),
            ..first
        }),
    }
}

/// Like `check`, for the configs of a resource of this type.
pub(super) fn check_configs(
    code: i16,
    message: Option<&StrBytes>,
    kind: i8,
    name: &str,
) -> Result<(), ClientError> {
    check(code, message, None).map_err(|error| match (kind, error.code()) {
        (2, _) => error.about(Resource::Topic(name.to_owned())),
        (32, Some(ErrorCode::GroupAuthorizationFailed)) => {
            error.about(Resource::Group(name.to_owned()))
        }
        _ => error,
    })
}

/// Like `check`, for a request that asks whether a group is of a newer type.
pub(super) fn check_newer_group(code: i16, message: Option<&StrBytes>) -> Result<(), ClientError> {
    match ErrorCode::try_from_code(code) {
        Some(ErrorCode::GroupIdNotFound | ErrorCode::UnsupportedVersion) => Ok(()),
        _ => check(code, message, None),
    }
}
