//! Clients outside the world: those of the page's other views. A request that changes something is a command of the
//! script. A request that only reads is answered by a copy of the world, so that looking changes nothing.

use std::collections::BTreeMap;

use bytes::Bytes;
use tabmq_base::time::Duration;
use tabmq_base::types::BrokerId;
use tabmq_protocol::{Request, decode_request, encode_request};
use tabmq_sim::{ClientConn, Latencies, ToClient, World};

use crate::command::Name;
use crate::frames::body;
use crate::observed::Observed;

pub const GUEST: &str = "page";
/// How far the copy runs for a request that waits for something.
const PEEK_MAX: Duration = Duration::from_millis(50);

#[derive(Clone, Default)]
pub struct Guests {
    /// The world's connection for each number of the page.
    conns: BTreeMap<u32, ClientConn>,
    /// What has arrived in this tick; `None` for the end of a connection.
    pub arrived: Vec<(u32, Option<Bytes>)>,
}

impl Guests {
    pub fn send(&mut self, lab: &mut Observed, number: u32, broker: BrokerId, frame: &[u8]) {
        let conn = *self.conns.entry(number).or_insert_with(|| lab.world.connect(broker));
        lab.recorder.client = Some(Name::of(GUEST));
        lab.world.send(conn, Bytes::copy_from_slice(frame));
    }

    pub fn hang_up(&mut self, lab: &mut Observed, number: u32) {
        if let Some(conn) = self.conns.remove(&number) {
            lab.world.disconnect(conn);
        }
    }

    pub fn take(&mut self, what: &ToClient) {
        let Some((&number, _)) = self.conns.iter().find(|(_, conn)| **conn == what.conn()) else { return };
        match what {
            ToClient::Opened(_) => {}
            ToClient::Bytes(_, bytes) => self.arrived.push((number, Some(bytes.clone()))),
            ToClient::Closed(_) => {
                self.conns.remove(&number);
                self.arrived.push((number, None));
            }
        }
    }
}

/// The response that a broker would give now; `None` if it would give none.
pub fn peek(world: &World, broker: BrokerId, frame: Bytes) -> Option<Bytes> {
    let mut world = world.clone();
    world.set_latencies(
        Duration::ZERO,
        Latencies { network_max: Duration::ZERO, storage_max: Duration::ZERO },
    );
    let conn = world.connect(broker);
    world.send(conn, without_waiting(&frame).unwrap_or(frame));
    let until = world.now() + PEEK_MAX;
    while world.step(until) {
        if let Some(ToClient::Bytes(on, bytes)) = world.pop_inbox()
            && on == conn
        {
            return Some(bytes);
        }
    }
    None
}

/// A Fetch that neither waits for records nor opens a session, because the copy has no future.
fn without_waiting(frame: &Bytes) -> Option<Bytes> {
    let request = decode_request(body(frame)).ok()?;
    let Request::Fetch(fetch) = request.body else { return None };
    let fetch = fetch.with_max_wait_ms(0).with_session_id(0).with_session_epoch(-1);
    encode_request(request.version, request.correlation_id, Some(GUEST), fetch.into()).ok()
}
