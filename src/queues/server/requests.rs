//! The requests of the management API. Each gets exactly one response.

use std::collections::VecDeque;

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant};
use tabmq_client::CallId;
use tabmq_management::{Management, Request, Response};
use tabmq_queues::{ConnectionId, Queues};

use crate::host::Output;
use crate::sockets::Sockets;

/// After this long a request gets 503. It may still take effect.
const TIMEOUT: Duration = Duration::from_secs(30);
/// The most requests under way. Another one gets 503.
const REQUESTS_MAX: usize = 10_000;

/// The requests of the management API that have no response yet.
#[derive(Debug, Clone, Default)]
pub(crate) struct Requests {
    management: Management,
    /// The requests that wait for the queues to be loaded.
    waiting: SortedMap<ConnectionId, Request>,
    /// The requests without a response, with their deadlines. These are in the order of the ids.
    unanswered: SortedMap<ConnectionId, (CallId, Instant)>,
    /// The number of requests that `management` has not finished, including those that timed out.
    begun: usize,
}

/// The response of a server that can't serve a request.
pub(crate) fn unavailable(call: CallId, reason: &str) -> Output {
    Output::Response(call, Response::error(503, "service_unavailable", reason))
}

impl Requests {
    /// Adds a request, which waits for `start`. False if there are too many.
    pub(crate) fn accept(
        &mut self,
        now: Instant,
        call: CallId,
        connection: ConnectionId,
        request: Request,
    ) -> bool {
        let has_room = self.waiting.len() + self.begun < REQUESTS_MAX;
        if has_room {
            self.waiting.insert(connection, request);
            self.unanswered.insert(connection, (call, now + TIMEOUT));
        }
        has_room
    }

    /// Begins the waiting requests.
    pub(crate) fn start(&mut self, now: Instant, queues: &mut Queues, sockets: &Sockets) {
        if !self.waiting.is_empty() {
            self.management.set_connection_states(sockets.states());
        }
        for (connection, request) in std::mem::take(&mut self.waiting) {
            self.begun += 1;
            self.management.request(now, connection, request, queues);
        }
    }

    /// Why publishers are blocked, for health checks.
    pub(crate) fn set_blocked(&mut self, reason: Option<&'static str>) {
        self.management.set_blocked(reason);
    }

    /// Takes an output of the queues for a request.
    pub(crate) fn output(&mut self, output: tabmq_queues::Output, queues: &mut Queues) {
        self.management.output(output, queues);
    }

    /// Hands the host the responses, and a 503 for each request whose deadline has passed.
    pub(crate) fn flush(&mut self, now: Instant, outputs: &mut VecDeque<Output>) {
        while let Some((connection, response)) = self.management.pop_response() {
            self.begun = self.begun.saturating_sub(1);
            outputs.extend(
                self.unanswered
                    .remove(&connection)
                    .map(|(call, _)| Output::Response(call, response)),
            );
        }

        while let Some((&connection, &(call, _))) = self
            .unanswered
            .iter()
            .next()
            .filter(|(_, (_, due))| *due <= now)
        {
            self.unanswered.remove(&connection);
            self.waiting.remove(&connection);
            outputs.push_back(unavailable(call, "The journal was not available for 30 s."));
        }
    }

    /// Answers all requests with 503.
    pub(crate) fn refuse_all(&mut self, reason: &str, outputs: &mut VecDeque<Output>) {
        self.waiting.clear();
        outputs.extend(
            std::mem::take(&mut self.unanswered)
                .into_values()
                .map(|(call, _)| unavailable(call, reason)),
        );
    }

    /// Moves the deadlines back.
    pub(crate) fn postpone(&mut self, by: Duration) {
        self.unanswered
            .values_mut()
            .for_each(|(_, deadline)| *deadline = *deadline + by);
    }

    /// When `flush` is due.
    pub(crate) fn deadline(&self) -> Option<Instant> {
        self.unanswered
            .values()
            .next()
            .map(|(_, deadline)| *deadline)
    }
}
