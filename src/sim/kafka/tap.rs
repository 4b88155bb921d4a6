//! What a world reports to an observer: each frame, storage operation and input, in order. The Lab
//! draws its diagrams from these reports. The simulator's own runs do not ask for them.

use bytes::Bytes;

use tabmq_base::event::ClusterEvent;
use tabmq_base::time::Instant;
use tabmq_base::types::BrokerId;
use tabmq_effects::Lane;
use tabmq_log::io::IoOp;

/// Identifies a connection between a client and a broker.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ClientConn(pub u64);

/// A connection on which one end sends requests and the other responses.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Wire {
    /// From a client to a broker.
    Client(ClientConn, BrokerId),
    /// From the first broker to the second.
    Peer(BrokerId, BrokerId, Lane),
}

/// Identifies a frame or a storage operation that is under way.
pub type InFlightId = u64;

/// One report. `Sent`, `Submitted` and `Event` are results of the last `Arrived`, `Woke` or
/// `Resumed`.
#[derive(Debug, Clone)]
pub enum TapEvent {
    /// A client or a broker sent a frame.
    Sent {
        /// The connection.
        wire: Wire,
        /// False for a response.
        is_request: bool,
        /// The frame, beginning with its length.
        bytes: Bytes,
        /// When it will arrive; `None` if the network loses it.
        arrives: Option<(InFlightId, Instant)>,
    },
    /// A broker submitted a storage operation.
    Submitted(InFlightId, BrokerId, IoOp),
    /// A frame arrived, a storage operation completed, or a connection opened or closed.
    Arrived(InFlightId),
    /// The receiver of a frame or the owner of a storage operation has ended.
    Dropped(InFlightId),
    /// A broker's timer was due.
    Woke(BrokerId),
    /// A broker got an input that was held back while it was paused.
    Resumed(BrokerId),
    /// A broker emitted an event.
    Event(BrokerId, ClusterEvent),
}

/// The reports that the watcher has not taken yet; `None` while nobody watches.
#[derive(Debug, Clone, Default)]
pub(super) struct Tap(pub(super) Option<Vec<TapEvent>>);

impl Tap {
    pub(super) fn report(&mut self, report: impl FnOnce() -> TapEvent) {
        if let Some(reports) = &mut self.0 {
            reports.push(report());
        }
    }
}
