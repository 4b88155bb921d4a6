//! Faults that a test injects. They apply where all protocols meet: in the calls that connect,
//! publish and acknowledge.
//!
//! The queues refuse the call or put it off. What happens to the client's socket is left to the
//! server, as a `Disruption`.

use std::collections::{BTreeMap, VecDeque};

use tabmq_base::time::{Duration, Instant};

use crate::{ConnectionId, DeliveryId, Name, SessionId};

/// The reason that a refused client is given.
pub const REFUSAL: &str = "refused by an injected fault";

/// What a client does.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[expect(missing_docs, reason = "named after the calls")]
pub enum Api {
    Connect,
    Publish,
    Ack,
}

/// What a fault does to a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Effect {
    /// The call is refused. An ack can't be refused, so its connection closes instead.
    Reject,
    /// The response comes this much later, and an ack outside a transaction counts only then.
    Delay(Duration),
    /// It is carried out, and the connection closes in place of the response.
    LoseResponse,
}

/// A fault, and the filters that a call must match.
#[derive(Debug, Clone)]
pub struct Rule {
    pub(crate) id: u32,
    pub(crate) api: Api,
    pub(crate) effect: Effect,
    pub(crate) hits_left: u32,
    /// The client's `connection_name` or `container_id`.
    pub client_id: Option<String>,
    /// One of the queues that a message goes to, or comes from.
    pub queue: Option<String>,
    /// The exchange that a message is published to.
    pub exchange: Option<String>,
}

impl Rule {
    /// A rule without filters. `id` is the host's number for it.
    pub fn new(id: u32, api: Api, effect: Effect, hits_left: u32) -> Self {
        Self {
            id,
            api,
            effect,
            hits_left,
            client_id: None,
            queue: None,
            exchange: None,
        }
    }
}

/// A call that a rule has matched.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Hit {
    /// The id of the rule.
    pub id: u32,
    /// Empty if the client has no name.
    pub client_id: String,
    /// The first queue that has matched.
    pub queue: Option<Name>,
    /// The exchange, if the call is a publish.
    pub exchange: Option<Name>,
}

/// What the server must do to a socket, before it sends more bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Disruption {
    /// Hold back the socket's output until this time.
    Delay(Instant),
    /// Close the socket without sending anything.
    Cut,
}

/// The rules of the injected faults, and what they have hit and caused.
#[derive(Debug, Clone, Default)]
pub struct Faults {
    /// The rules, oldest first.
    pub rules: Vec<Rule>,
    /// The hits that the host has not taken.
    pub hits: Vec<Hit>,
    /// The disruptions that the server has not carried out.
    pub disruptions: VecDeque<(ConnectionId, Disruption)>,
    pub(crate) late_acks: BTreeMap<(Instant, DeliveryId), SessionId>,
}
