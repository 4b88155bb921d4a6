//! The host's request to delete all messages, for a reset that keeps the definitions
//! (`www/sdk/cluster/data-reset.js`).

use std::collections::VecDeque;

use tabmq_base::time::Instant;
use tabmq_client::CallId;
use tabmq_management::{Request, Response};
use tabmq_queues::{Commit, Queues};

use crate::host::Output;
use crate::requests::unavailable;
use crate::sockets::Sockets;
use crate::topics::{LogStart, Topics};

/// The request's path, which no HTTP request can have. Its body is a JSON list of `LogStart`.
const PATH: &str = "empty";

/// True for the host's own request.
pub(crate) fn is_asked_by(request: &Request) -> bool {
    request.path == PATH && request.login.is_none()
}

/// The requests that have no response yet.
#[derive(Debug, Clone, Default)]
pub(crate) struct Emptying {
    /// The requests that wait for the queues to be loaded.
    waiting: Vec<(CallId, Vec<LogStart>)>,
    /// The requests that wait for the journal and for the streams.
    storing: Vec<(CallId, Commit)>,
}

impl Emptying {
    pub(crate) fn accept(&mut self, call: CallId, body: &str, outputs: &mut VecDeque<Output>) {
        match serde_json::from_str(body) {
            Ok(starts) => self.waiting.push((call, starts)),
            Err(_) => outputs.push_back(Output::Response(
                call,
                Response::error(400, "bad_request", "no list of offsets"),
            )),
        }
    }

    /// Deletes the messages if a request waits. Returns true if it did.
    pub(crate) fn start(
        &mut self,
        now: Instant,
        queues: &mut Queues,
        topics: &mut Topics,
        sockets: &mut Sockets,
    ) -> bool {
        let is_asked = !self.waiting.is_empty();

        for (call, starts) in std::mem::take(&mut self.waiting) {
            topics.skip_to(now, &starts);
            starts
                .iter()
                .for_each(|start| queues.note_emptied_topic(&start.topic));
            queues.delete_all_messages();
            sockets.messages_deleted(now, queues);
            self.storing.push((call, Commit::latest(queues)));
        }
        is_asked
    }

    /// True while a request waits for its deletions to be stored.
    pub(crate) fn is_storing(&self) -> bool {
        !self.storing.is_empty()
    }

    /// Answers when the deletions are stored, and no message is on its way into a stream.
    pub(crate) fn flush(
        &mut self,
        queues: &Queues,
        topics: &Topics,
        outputs: &mut VecDeque<Output>,
    ) {
        let done = self.storing.extract_if(.., |(_, commit)| {
            commit.is_removed(queues) && topics.is_idle()
        });
        outputs.extend(done.map(|(call, _)| {
            Output::Response(
                call,
                Response {
                    status: 204,
                    body: String::new(),
                },
            )
        }));
    }

    /// Answers all requests with 503.
    pub(crate) fn refuse_all(&mut self, reason: &str, outputs: &mut VecDeque<Output>) {
        outputs.extend(
            self.waiting
                .drain(..)
                .map(|(call, _)| unavailable(call, reason)),
        );
        outputs.extend(
            self.storing
                .drain(..)
                .map(|(call, _)| unavailable(call, reason)),
        );
    }
}
