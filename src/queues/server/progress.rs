//! Reports the consumers' progress to `waitFor` and `drained` (`www/sdk/waits/`).

use serde::Serialize;
use tabmq_base::time::Instant;
use tabmq_management::{Request, Response};
use tabmq_queues::{Progress, Queues};

use crate::host::State;
use crate::topics::{ReaderProgress, Topics};

/// The request's path, which no HTTP request can have. Its body is JSON, and may name a JMS `topic`
/// or an `exchange`.
const PATH: &str = "progress";

/// The response to a request for the progress. `www/sdk/waits/progress.d.ts` describes the fields.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct ProgressReport<'a> {
    started_at: u64,
    is_blocked: bool,
    work: Progress<'a>,
    topic_readers: Vec<ReaderProgress<'a>>,
}

/// True for the host's own request.
pub(crate) fn is_asked_by(request: &Request) -> bool {
    request.path == PATH && request.login.is_none()
}

/// Builds the report. Unlike the management API, this doesn't wait for the journal to be loaded.
pub(crate) fn answer(
    body: &str,
    queues: Option<&Queues>,
    topics: &Topics,
    state: &State,
    started_at: Instant,
) -> Response {
    let Some(queues) = queues else {
        return Response::error(503, "service_unavailable", "the queue server is loading");
    };

    let question: serde_json::Value = serde_json::from_str(body).unwrap_or_default();
    let name = |key: &str| question[key].as_str().unwrap_or_default();
    let answer = ProgressReport {
        started_at: started_at.0,
        is_blocked: matches!(state, State::Blocked(_)),
        work: queues.progress(name("topic"), name("exchange")),
        topic_readers: topics.progress(),
    };
    // Fails only for a map whose keys are no texts.
    Response {
        status: 200,
        body: serde_json::to_string(&answer).unwrap_or_default(),
    }
}
