//! Lets the clients' requests wait while the host replaces the cluster's data, so that no request
//! is served between the steps of that replacement.

use bytes::Bytes;

use tabmq_base::time::Instant;
use tabmq_protocol::{ApiKey, Request, decode_request};

use super::Broker;

/// In a request's header, the client id's length follows the API key, the version and the
/// correlation id.
const CLIENT_ID_AT: usize = 8;

impl Broker {
    /// Serves only the clients with these ids. With `None`, it serves all again, including the
    /// requests that have waited.
    pub fn hold_clients(&mut self, now: Instant, except: Option<Vec<String>>) {
        self.wake(now);
        if except.is_some() {
            // The hold stops only requests that are not decoded yet.
            self.end_waits_of_clients(now);
        } else if self.connections.holds_clients() {
            // Each kind of reset holds the clients, so the next test begins here.
            self.forget_finished_activity(now);
            self.access.forget_denials();
        }
        self.connections.hold_clients(except.map(Hold));
        self.serve_waiting(now);
        self.settle(now);
    }
}

/// The ids of the clients that are served.
#[derive(Clone)]
pub(super) struct Hold(Vec<String>);

impl Hold {
    /// True if this request must wait.
    pub(super) fn stops(&self, frame: &Bytes) -> bool {
        let is_served =
            client_id(frame).is_some_and(|id| self.0.iter().any(|served| served.as_bytes() == id));
        !is_served && !completes_join(frame)
    }
}

fn client_id(frame: &[u8]) -> Option<&[u8]> {
    let (length, rest) = frame.get(CLIENT_ID_AT..)?.split_first_chunk()?;
    rest.get(..usize::try_from(i16::from_be_bytes(*length)).ok()?)
}

/// True for the second JoinGroup of a new member (KIP-394). It is not held back, because the group
/// waits for a member that has just got its id, and the host could not remove that member.
fn completes_join(frame: &Bytes) -> bool {
    frame.starts_with(&(ApiKey::JoinGroup as i16).to_be_bytes())
        && decode_request(frame.clone()).is_ok_and(
            |request| matches!(request.body, Request::JoinGroup(join) if !join.member_id.is_empty()),
        )
}
