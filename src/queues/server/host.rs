//! What a server and its host exchange.

use bytes::Bytes;
use tabmq_base::time::{Duration, Instant};
use tabmq_client::{CallId, ClientInput, NetOutput};
use tabmq_management::{Request, Response};
use tabmq_queues::Event;

use crate::Peer;

/// The topic of the journal.
pub const JOURNAL_TOPIC: &str = tabmq_files::journal::TOPIC;
/// A host stops reading a socket while this many of its bytes are not reported as `Read`.
pub const WINDOW_BYTES: usize = 1 << 20;

/// A client's socket, numbered by the host.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SocketId(pub u32);

/// The settings of a server.
#[derive(Debug, Clone)]
pub struct Options {
    /// The addresses of any of the brokers.
    pub bootstrap: Vec<(String, u16)>,
    /// The random seed for generated names.
    pub seed: u64,
    /// The most bytes of stored messages in memory.
    pub cache_bytes: usize,
}

/// The settings of a server whose journal other processes may use too.
#[derive(Debug, Clone)]
pub struct Sharing {
    /// True if it waits while another server is active. Otherwise it takes over.
    pub is_standby: bool,
    /// After this long without a heartbeat of this server, a standby takes over.
    pub session_timeout: Duration,
    /// Definitions that the host will import. If they would be refused, the server fails before it
    /// fences another, with `definitions: ` and the response's body as the reason.
    pub definitions: Option<String>,
    /// If true, the server fails in the same way if guest would have the password guest. The reason
    /// then begins with `guest: `.
    pub refuses_guest: bool,
}

impl Sharing {
    /// Without checks of definitions or guest.
    pub fn new(is_standby: bool, session_timeout: Duration) -> Self {
        Self {
            is_standby,
            session_timeout,
            definitions: None,
            refuses_guest: false,
        }
    }
}

/// An input from the host.
#[derive(Debug, Clone)]
pub enum Input {
    /// From a connection to a broker, or `Tick`.
    Kafka(ClientInput<std::convert::Infallible>),
    /// A client has connected: its socket, its addresses and its protocol. It waits until the
    /// server runs.
    Accepted(SocketId, String, Peer),
    /// Bytes of a client.
    Bytes(SocketId, Bytes),
    /// This many more of the sent bytes have reached the client.
    Written(SocketId, usize),
    /// A client's socket is closed.
    Closed(SocketId),
    /// A request of the management API. It waits until the server runs, or gets 503 at its
    /// deadline.
    Request(CallId, Request),
    /// Switches `Output::Event` on or off.
    Trace(bool),
    /// Close all connections, commit what is left, and end.
    ShutDown,
}

/// What a server is doing.
#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize)]
#[serde(tag = "state", content = "reason", rename_all = "camelCase")]
pub enum State {
    /// It fences its predecessor and loads the journal.
    Loading,
    /// It serves clients.
    Running,
    /// It serves consumers, but publishers wait: `diskFull`, `storageFailed`, `unavailable` or
    /// `lowMemory`.
    Blocked(&'static str),
    /// Another server has the journal, or the journal was deleted. This one has ended.
    Fenced,
    /// The journal can't be used. This server has ended.
    Failed(String),
    /// It has ended after `ShutDown`.
    Stopped,
}

/// An output to the host.
#[derive(Debug, Clone)]
pub enum Output {
    /// For a connection to a broker.
    Kafka(NetOutput),
    /// Bytes for a client.
    Send(SocketId, Bytes),
    /// This many more of a client's bytes were used.
    Read(SocketId, usize),
    /// Close a socket after its bytes. The host does not answer.
    Close(SocketId),
    /// The response to a `Request`.
    Response(CallId, Response),
    /// The state has changed.
    State(State),
    /// A step of a message.
    Event(Event),
    /// No more outputs. The host sends `Tick` at this time at the latest.
    Wait(Option<Instant>),
}
