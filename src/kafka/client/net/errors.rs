//! What a client remembers of failures, to explain why a call is unsupported or has timed out.

use tabmq_base::sorted::SortedMap;
use tabmq_protocol::{ApiKey, ErrorCode, Response};

/// True if a lookup or a heartbeat is repeated after this error. UNKNOWN_SERVER_ERROR does not say
/// that it will last.
pub(crate) fn may_pass(error: ErrorCode) -> bool {
    error.is_retriable() || error == ErrorCode::UnknownServerError
}

/// The recent failures of a client's requests.
#[derive(Debug, Clone, Default)]
pub(super) struct Errors {
    /// Why the last request of an API could not be sent in any version.
    pub unsupported: SortedMap<ApiKey, String>,
    /// The last retriable error of a request that prepares a client's work, until a request of that
    /// API succeeds.
    pub retried: Option<(ApiKey, ErrorCode)>,
    /// The lookups and heartbeats whose last answer was UNKNOWN_SERVER_ERROR, and whether that has
    /// been reported.
    pub unexplained: SortedMap<ApiKey, bool>,
}

impl Errors {
    pub(crate) fn note(&mut self, response: &Response) {
        let code = match response {
            Response::FindCoordinator(body) => body.error_code,
            Response::InitProducerId(body) => body.error_code,
            Response::JoinGroup(body) => body.error_code,
            Response::Heartbeat(body) => body.error_code,
            Response::SyncGroup(body) => body.error_code,
            Response::ConsumerGroupHeartbeat(body) => body.error_code,
            Response::ShareGroupHeartbeat(body) => body.error_code,
            Response::OffsetFetch(body) if body.error_code != 0 => body.error_code,
            Response::OffsetFetch(body) => first_error_code(
                body.topics
                    .iter()
                    .flat_map(|entry| &entry.partitions)
                    .map(|entry| entry.error_code),
            ),
            Response::OffsetCommit(body) => first_error_code(
                body.topics
                    .iter()
                    .flat_map(|entry| &entry.partitions)
                    .map(|entry| entry.error_code),
            ),
            Response::ListOffsets(body) => first_error_code(
                body.topics
                    .iter()
                    .flat_map(|entry| &entry.partitions)
                    .map(|entry| entry.error_code),
            ),
            _ => return,
        };

        let api = response.key();
        if code != ErrorCode::UnknownServerError.code() {
            self.unexplained.remove(&api);
        } else if matches!(
            api,
            ApiKey::FindCoordinator | ApiKey::Heartbeat | ApiKey::OffsetFetch | ApiKey::ListOffsets
        ) {
            self.unexplained.entry(api).or_default();
        }

        match ErrorCode::try_from_code(code).filter(|error| may_pass(*error)) {
            Some(error) => self.retried = Some((response.key(), error)),
            None => self.retried = self.retried.filter(|(api, _)| *api != response.key()),
        }
    }
}

fn first_error_code(mut codes: impl Iterator<Item = i16>) -> i16 {
    codes.find(|code| *code != 0).unwrap_or(0)
}
