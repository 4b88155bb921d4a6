//! A link between a client and the brokers that can be slow, lose requests, change responses, and
//! make the brokers look like an older Kafka. It then panics at a request that would harm that
//! Kafka.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_client::*;
use tabmq_protocol::frame::FrameReader;
use tabmq_protocol::{
    ApiKey, ErrorCode, Request, RequestFrame, Response, decode_request, decode_response,
    encode_response,
};
use tabmq_sim::clients::Handle;

use super::rig::*;

/// A release of Kafka. The last one has `transaction.version` 1.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Release {
    V3_0,
    V3_5,
    V3_9,
    V4_1,
}

pub const RELEASES: [Release; 4] = [Release::V3_0, Release::V3_5, Release::V3_9, Release::V4_1];

impl Release {
    /// The newest version of an API that this client may use, from the release's schemas; -1 if
    /// there is none.
    fn newest(self, api: ApiKey) -> i16 {
        use ApiKey::*;
        let all = i16::MAX;
        let versions = match api {
            Produce => [9, 9, 11, all],
            Fetch => [12, 15, 17, all],
            ListOffsets => [7, 8, 9, 10],
            Metadata => [11, 12, 12, all],
            OffsetCommit | OffsetFetch => [8, 8, 9, 9],
            FindCoordinator => [4, 4, 6, all],
            JoinGroup => [7, 9, 9, all],
            LeaveGroup => [4, 5, 5, all],
            DescribeGroups => [5, 5, 5, all],
            ListGroups | InitProducerId => [4, 4, 5, all],
            DeleteGroups => [2; 4],
            AddPartitionsToTxn => [3, 3, 5, all],
            AddOffsetsToTxn | EndTxn | TxnOffsetCommit => [3, 3, 4, 5],
            WriteTxnMarkers => [1; 4],
            DescribeLogDirs => [2, 4, 4, 4],
            AlterPartitionReassignments => [0, 0, 0, all],
            DescribeQuorum => [-1, 1, 2, all],
            DescribeCluster => [0, 0, 1, all],
            UnregisterBroker => [-1, 0, 0, 0],
            ListTransactions => [0, 0, 1, all],
            ConsumerGroupHeartbeat | ConsumerGroupDescribe | ListConfigResources => {
                [-1, -1, 0, all]
            }
            AddRaftVoter | RemoveRaftVoter => [-1, -1, 0, 0],
            ShareGroupHeartbeat | ShareGroupDescribe | ShareFetch | ShareAcknowledge => {
                [-1, -1, -1, 1]
            }
            DescribeShareGroupOffsets | AlterShareGroupOffsets | DeleteShareGroupOffsets => {
                [-1, -1, -1, 0]
            }
            _ => [all; 4],
        };
        versions[self as usize]
    }
}

pub const REASON: &str = "The operator has forbidden this.";

type Change = Box<dyn FnMut(&mut Response)>;

/// What a test sets and sees.
#[derive(Default)]
pub struct Link {
    pub release: Option<Release>,
    /// Each response comes this much later.
    pub delay: Duration,
    /// Responses come at this rate, in bytes for each 100 ms.
    pub rate: Option<usize>,
    /// So many requests of this API are lost, each with all later ones of its connection.
    pub loses: Option<(ApiKey, u32)>,
    pub change: Option<Change>,
    /// Every request of this API gets this error, with `REASON` if its response has a message.
    pub refuses: Option<(ApiKey, ErrorCode)>,
    /// The newest version of these APIs that the brokers offer; -1 for none.
    pub newest: Vec<(ApiKey, i16)>,
    /// The time and the host of each connection.
    pub connects: Vec<(Instant, String)>,
    /// The host of the last request of each API.
    pub hosts: BTreeMap<ApiKey, String>,
    pub requests: Vec<(Instant, RequestFrame)>,
    /// What the coordinator has confirmed since the last EndTxn or InitProducerId: partitions, and
    /// groups with -1.
    pub added: BTreeSet<(String, i32)>,
}

impl Link {
    pub fn to(release: Release) -> Self {
        Self {
            release: Some(release),
            ..Self::default()
        }
    }

    /// When the requests of an API were sent.
    pub fn times(&self, api: ApiKey) -> Vec<Instant> {
        self.requests
            .iter()
            .filter(|(_, request)| request.key == api)
            .map(|(at, _)| *at)
            .collect()
    }

    fn check(&mut self, request: &RequestFrame) {
        assert!(
            !self
                .newest
                .iter()
                .any(|(api, newest)| *api == request.key && request.version > *newest)
        );
        let Some(release) = self.release else { return };
        let RequestFrame { key, version, .. } = *request;
        assert!(
            version <= release.newest(key),
            "{release:?} has no {key:?} v{version}"
        );
        let has = |name: &str, index| self.added.contains(&(name.to_owned(), index));
        match &request.body {
            Request::Produce(body) if body.transactional_id.is_some() => {
                for topic in &body.topic_data {
                    let are_added = topic
                        .partition_data
                        .iter()
                        .all(|data| has(&topic.name, data.index));
                    assert!(
                        version <= 11 && are_added,
                        "a transaction would hang in {:?}",
                        topic.name
                    );
                }
            }
            Request::TxnOffsetCommit(body) => {
                assert!(
                    version <= 4 && has(&body.group_id, -1),
                    "offsets would hang"
                );
            }
            Request::EndTxn(_) | Request::InitProducerId(_) => {
                assert!(version <= 4 || key == ApiKey::InitProducerId);
                self.added.clear();
            }
            _ => {}
        }
    }

    fn answer(&mut self, request: &RequestFrame, response: &mut Response) {
        match (
            self.refuses.filter(|(api, _)| *api == request.key),
            &mut *response,
        ) {
            // A broker that refuses topics still names the brokers.
            (Some((_, error)), Response::Metadata(body)) => {
                for topic in &mut body.topics {
                    (topic.error_code, topic.partitions) = (error.code(), Vec::new());
                }
            }
            (Some((_, error)), _) => {
                *response = request.body.refuse(request.version, error, REASON)
            }
            (None, Response::ApiVersions(body)) => {
                for (key, newest) in &self.newest {
                    let offered = body
                        .api_keys
                        .iter_mut()
                        .filter(|api| api.api_key == *key as i16);
                    offered.for_each(|api| (api.min_version, api.max_version) = (0, *newest));
                }
                body.api_keys.retain(|api| api.max_version >= 0);
            }
            _ => {}
        }
        match (&request.body, &mut *response, self.release) {
            (_, Response::ApiVersions(body), Some(release)) => {
                for api in &mut body.api_keys {
                    let newest = api
                        .api_key
                        .try_into()
                        .map_or(i16::MAX, |key| release.newest(key));
                    api.max_version = api.max_version.min(newest);
                }
                body.api_keys.retain(|api| api.max_version >= 0);
                body.finalized_features.retain(|_| release == Release::V4_1);
                let features = body.finalized_features.iter_mut();
                features
                    .filter(|one| &*one.name == "transaction.version")
                    .for_each(|one| one.max_version_level = 1);
            }
            (_, Response::AddPartitionsToTxn(body), _) => {
                for topic in &body.results_by_topic_v3_and_below {
                    let added = topic
                        .results_by_partition
                        .iter()
                        .filter(|one| one.partition_error_code == 0);
                    self.added
                        .extend(added.map(|one| (topic.name.to_string(), one.partition_index)));
                }
            }
            (Request::AddOffsetsToTxn(asked), Response::AddOffsetsToTxn(body), _)
                if body.error_code == 0 =>
            {
                self.added.insert((asked.group_id.to_string(), -1));
            }
            _ => {}
        }
        if let Some(change) = &mut self.change {
            change(response);
        }
    }
}

/// A client behind a link.
pub struct Linked<C: Client> {
    client: C,
    link: Rc<RefCell<Link>>,
    now: Instant,
    asked: BTreeMap<i32, RequestFrame>,
    /// Each connection's bytes from the broker, and when the last ones reach the client.
    lines: BTreeMap<ConnId, (FrameReader, Instant)>,
    broken: BTreeSet<ConnId>,
    /// By time and number.
    arriving: BTreeMap<(Instant, usize), ClientInput<C::Call>>,
    count: usize,
}

impl Rig {
    pub fn behind<C: Client + 'static>(
        &mut self,
        link: Link,
        client: C,
    ) -> (Handle<Linked<C>>, Rc<RefCell<Link>>) {
        let link = Rc::new(RefCell::new(link));
        let linked = Linked {
            client,
            link: link.clone(),
            now: self.now(),
            asked: BTreeMap::new(),
            lines: BTreeMap::new(),
            broken: BTreeSet::new(),
            arriving: BTreeMap::new(),
            count: 0,
        };
        (self.clients.add(linked), link)
    }
}

impl<C: Client> Client for Linked<C> {
    type Call = C::Call;
    type Reply = C::Reply;
    type Event = C::Event;

    fn take(&mut self, now: Instant, input: ClientInput<C::Call>) {
        self.now = now;
        let ClientInput::Bytes(conn, bytes) = input else {
            return self.client.take(now, input);
        };
        let (reader, at) = self
            .lines
            .entry(conn)
            .or_insert_with(|| (FrameReader::new(1 << 30), now));
        reader.push(bytes);
        let mut link = self.link.borrow_mut();
        while let Some(frame) = reader.next().map(Result::unwrap) {
            let id = i32::from_be_bytes(frame[..4].try_into().unwrap());
            let request = self.asked.remove(&id).unwrap();
            let (_, mut response) = decode_response(request.key, request.version, frame).unwrap();
            link.answer(&request, &mut response);
            let bytes = encode_response(request.version, id, response).unwrap();
            *at = (*at).max(now + link.delay);
            for piece in bytes.chunks(link.rate.unwrap_or(usize::MAX)) {
                *at = *at + ms(link.rate.map_or(0, |rate| 100 * piece.len() / rate) as u64);
                self.count += 1;
                self.arriving.insert(
                    (*at, self.count),
                    ClientInput::Bytes(conn, bytes.slice_ref(piece)),
                );
            }
        }
    }

    fn turn(&mut self, now: Instant) {
        while let Some(first) = self
            .arriving
            .first_entry()
            .filter(|first| first.key().0 <= now)
        {
            self.client.take(now, first.remove());
        }
        self.client.turn(now);
    }

    fn poll_output(&mut self) -> ClientOutput<C::Reply, C::Event> {
        let mut link = self.link.borrow_mut();
        loop {
            let output = self.client.poll_output();
            match &output {
                ClientOutput::Wait(at) => {
                    return ClientOutput::Wait(earliest(
                        *at,
                        self.arriving.keys().next().map(|(at, _)| *at),
                    ));
                }
                ClientOutput::Net(NetOutput::Connect { host, .. }) => {
                    link.connects.push((self.now, host.clone()))
                }
                ClientOutput::Net(NetOutput::Send { conn, bytes }) => {
                    let request = decode_request(bytes.slice(4..)).unwrap();
                    link.check(&request);
                    // Connections are numbered from 1.
                    let host = link.connects[conn.0 as usize - 1].1.clone();
                    link.hosts.insert(request.key, host);
                    if let Some((_, left)) = link
                        .loses
                        .as_mut()
                        .filter(|(api, left)| *api == request.key && *left > 0)
                    {
                        *left -= 1;
                        self.broken.insert(*conn);
                    }
                    link.requests.push((self.now, request.clone()));
                    self.asked.insert(request.correlation_id, request);
                    if self.broken.contains(conn) {
                        continue;
                    }
                }
                _ => {}
            }
            return output;
        }
    }
}
