//! The state of sessions and links. A session's window counts frames, and a link's credit counts
//! messages. All counters wrap.

use std::collections::VecDeque;

use bytes::Bytes;
use tabmq_base::sorted::SortedMap;

use super::{LinkId, Socket, write};
use crate::types::{Value, code};

/// The size of the server's windows. Credit limits what a client sends, so they need only stay
/// open.
pub(crate) const WINDOW: u32 = i32::MAX as u32;

/// An AMQP 1.0 session: its links, its windows and its unsettled deliveries.
#[derive(Debug, Clone, Default)]
pub(crate) struct Session {
    pub channel: u16,
    pub handles: SortedMap<u32, LinkId>,
    /// The numbers of the next transfer frames.
    pub next_incoming: u32,
    pub next_outgoing: u32,
    /// How many more of them the client takes.
    pub window: u32,
    /// The last 32 bits are the next delivery id.
    pub next_delivery: u64,
    /// The link and the dialect's token of each delivery that the client has to settle.
    pub unsettled: SortedMap<u64, (LinkId, u64)>,
    /// Messages that wait for the window.
    pub waiting: VecDeque<Outgoing>,
}

/// A delivery to the client whose frames are not all sent.
#[derive(Debug, Clone)]
pub(crate) struct Outgoing {
    pub link: LinkId,
    /// `None` if it is sent settled.
    pub token: Option<u64>,
    /// Its delivery id, once its first frame is written.
    pub id: Option<u32>,
    pub rest: Bytes,
}

/// An AMQP 1.0 link, with its delivery count and its credit.
#[derive(Debug, Clone, Default)]
pub(crate) struct Link {
    pub channel: u16,
    pub handle: u32,
    pub name: String,
    /// True if the server sends.
    pub is_outgoing: bool,
    /// True once the server has sent its attach, and its detach.
    pub is_attached: bool,
    pub is_detached: bool,
    /// Set once the client has sent its detach: whether it closes the link.
    pub is_closed_by_client: Option<bool>,
    pub delivery_count: u32,
    pub credit: u32,

    /// For an outgoing link, the client's limit in bytes, or 0 for none.
    pub message_bytes_max: u64,
    pub drains: bool,
    /// True if a flow frame must follow the messages that wait.
    pub owes_flow: bool,
    pub waiting: u32,
    pub unsettled: u32,

    /// True for an incoming link that gets credit even while publishers are blocked.
    pub is_never_blocked: bool,
    pub partial: Option<Partial>,
}

/// A client's message whose last frame is still to come.
#[derive(Debug, Clone)]
pub(crate) struct Partial {
    pub id: u32,
    pub is_settled: bool,
    pub transaction: Option<Bytes>,
    pub bytes: Vec<u8>,
}

impl Session {
    pub(crate) fn has_room(&self) -> bool {
        self.window > 0
    }

    pub(crate) fn write_flow(&self, link: Option<&Link>, socket: &mut Socket) {
        let mut fields = [self.next_incoming, WINDOW, self.next_outgoing, WINDOW]
            .map(Value::Uint)
            .to_vec();
        if let Some(link) = link {
            fields.extend([link.handle, link.delivery_count, link.credit].map(Value::Uint));
            fields.extend([Value::Null, Value::Bool(link.drains)]);
        }
        write(socket, self.channel, code::FLOW, fields);
    }
}

impl Link {
    /// True from the server's attach until either side's detach.
    pub(crate) fn is_live(&self) -> bool {
        self.is_attached && !self.is_detached && self.is_closed_by_client.is_none()
    }
}

/// What is left of a credit or a window that was granted at the count `seen`, if the count is now
/// `count`.
pub(crate) fn left_of(granted: u32, seen: u32, count: u32) -> u32 {
    let in_flight = count.wrapping_sub(seen) as i32;
    (i64::from(granted) - i64::from(in_flight)).clamp(0, u32::MAX.into()) as u32
}
