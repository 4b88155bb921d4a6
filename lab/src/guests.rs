//! The clients of the page's other views, which are not part of the simulation. A request that
//! changes something becomes a command of the script. A request that only reads is answered by a
//! copy of the world, so that it does not change the run.

use std::collections::BTreeMap;

use bytes::Bytes;
use serde_json::{Value, json};
use tabmq_base::config::INTERNAL_TOPICS;
use tabmq_base::time::Duration;
use tabmq_base::types::BrokerId;
use tabmq_protocol::batch::{batches, move_timestamps};
use tabmq_protocol::{Request, decode_request, encode_request};
use tabmq_sim::{ClientConn, Latencies, ToClient, World};

use crate::command::Name;
use crate::frames::body;
use crate::observed::ObservedWorld;

pub(crate) const GUEST: &str = "page";
/// How long the copy of the world runs to get a response.
const PEEK_MAX: Duration = Duration::from_millis(50);
/// A timestamp within this many ms of the browser's clock was set by the producer, not by a person.
const RECENT_MS: u64 = 120_000;

/// The connections of the page's own clients.
#[derive(Clone, Default)]
pub(crate) struct Guests {
    /// The world's connections, by the page's numbers for them.
    conns: BTreeMap<u32, ClientConn>,
    /// What has arrived in this tick; `None` for the end of a connection.
    pub arrived: Vec<(u32, Option<Bytes>)>,
}

impl Guests {
    pub(crate) fn send(
        &mut self,
        lab: &mut ObservedWorld,
        number: u32,
        broker: BrokerId,
        frame: &[u8],
    ) {
        let conn = *self
            .conns
            .entry(number)
            .or_insert_with(|| lab.world.connect(broker));
        lab.recorder.client = Some(Name::of(GUEST));
        lab.world.send(conn, Bytes::copy_from_slice(frame));
    }

    pub(crate) fn hang_up(&mut self, lab: &mut ObservedWorld, number: u32) {
        if let Some(conn) = self.conns.remove(&number) {
            lab.world.disconnect(conn);
        }
    }

    pub(crate) fn take(&mut self, what: &ToClient) {
        let Some((&number, _)) = self.conns.iter().find(|(_, conn)| **conn == what.conn()) else {
            return;
        };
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

/// What the page must know of a request: `Request` in `www/js/source/lab/guests.js`.
pub(crate) fn classify(frame: &Bytes) -> Value {
    let request = decode_request(body(frame)).ok().map(|request| request.body);
    json!({
        "readsIfExist": request.as_ref().and_then(reads_if_exist),
        "isFetch": matches!(request, Some(Request::Fetch(_))),
        "hasResponse": !matches!(&request, Some(Request::Produce(produce)) if produce.acks == 0),
    })
}

/// The topics that must exist for a request to be read-only, because it would create them. `None`
/// if it changes anything else.
fn reads_if_exist(request: &Request) -> Option<Vec<&str>> {
    use Request::*;
    let name = format!("{:?}", request.key());
    match request {
        Metadata(it) if it.allow_auto_topic_creation => it
            .topics
            .iter()
            .flatten()
            .map(|topic| Some(topic.name.as_ref()?.as_str()))
            .collect(),
        FindCoordinator(it) => INTERNAL_TOPICS
            .iter()
            .find(|topic| topic.keys as i8 == it.key_type)
            .map(|topic| vec![topic.name]),
        Metadata(_) | Fetch(_) | OffsetFetch(_) | OffsetForLeaderEpoch(_) | ApiVersions(_) => {
            Some(vec![])
        }
        _ => (name.starts_with("List") || name.contains("Describe")).then(Vec::new),
    }
}

/// Moves the timestamps of a Produce's new records from the browser's clock to the brokers', in ms
/// since the epoch. Otherwise the brokers would refuse the records, or delete them for their age.
pub(crate) fn restamp(frame: &Bytes, from: i64, to: i64) -> Option<Bytes> {
    let request = decode_request(body(frame)).ok()?;
    let Request::Produce(mut produce) = request.body else {
        return None;
    };
    let partitions = produce
        .topic_data
        .iter_mut()
        .flat_map(|topic| &mut topic.partition_data);
    for records in partitions.flat_map(|partition| &mut partition.records) {
        let mut moved = records.to_vec();
        for (header, range) in batches(records).map_while(Result::ok) {
            if header.max_timestamp.abs_diff(from) <= RECENT_MS {
                move_timestamps(&mut moved[range], &header, to);
            }
        }
        *records = moved.into();
    }
    encode_request(
        request.version,
        request.correlation_id,
        request.client_id.as_deref(),
        produce.into(),
    )
    .ok()
}

/// The response that a broker would give now; `None` if it would give none.
pub(crate) fn peek(world: &World, broker: BrokerId, frame: Bytes) -> Option<Bytes> {
    let mut world = world.clone();
    world.set_latencies(
        Duration::ZERO,
        Latencies {
            network_max: Duration::ZERO,
            storage_max: Duration::ZERO,
        },
    );

    let conn = world.connect(broker);
    world.send(conn, without_waiting(&frame).unwrap_or(frame));

    let until = world.now() + PEEK_MAX;
    while world.step(until) {
        if let Some(ToClient::Bytes(response_conn, bytes)) = world.pop_inbox()
            && response_conn == conn
        {
            return Some(bytes);
        }
    }
    None
}

/// Rewrites a Fetch so that it neither waits for records nor opens a session, because the copy of
/// the world is thrown away.
fn without_waiting(frame: &Bytes) -> Option<Bytes> {
    let request = decode_request(body(frame)).ok()?;
    let Request::Fetch(fetch) = request.body else {
        return None;
    };
    let fetch = fetch
        .with_max_wait_ms(0)
        .with_session_id(0)
        .with_session_epoch(-1);
    encode_request(
        request.version,
        request.correlation_id,
        Some(GUEST),
        fetch.into(),
    )
    .ok()
}
