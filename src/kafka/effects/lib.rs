//! The outputs of a broker's parts (quorum, replicas, coordinators and others): requests, replies,
//! storage operations and events. The parts add to one `Effects` during a turn; the broker carries
//! it out at the end. Parts don't know about connections.

use std::collections::VecDeque;

use tabmq_base::coded::Coded;
use tabmq_base::event::ClusterEvent;
use tabmq_base::time::{Duration, Instant, Skew};
use tabmq_base::types::BrokerId;
use tabmq_log::io::{IoId, IoOp};
use tabmq_protocol::{ErrorCode, Request, Response};

/// Identifies a received request that waits for its response.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ReplyToken(pub u64);

/// Identifies a request sent to a peer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RequestId {
    /// The part that sent the request and gets the response.
    pub requester: PeerRequester,
    number: u64,
}

/// The parts that send requests to peers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum PeerRequester {
    /// The quorum.
    Quorum,
    /// Followers, which fetch from their leaders.
    Followers,
    /// Leaders, which propose ISR changes to the controller.
    Leaders,
    /// The broker's registration and its heartbeats.
    Lifecycle,
    /// The allocation of producer ids, in blocks, by the controller.
    ProducerIds,
    /// The forwarder of clients' requests to the controller.
    Forwarder,
    /// The verification of transactional writes by the transaction coordinator.
    Verifier,
    /// The writer of transactions' markers.
    Markers,
    /// The leaders of partitions that share groups read.
    Shares,
}

/// The parts that use storage.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StorageUser {
    /// The quorum: the metadata log, its snapshots, and the node's votes.
    Quorum,
    /// The replicas: the logs of partitions, and the high watermark checkpoint.
    Replicas,
    /// The broker itself: the epoch that it stores at a clean shutdown.
    Lifecycle,
}

/// The purpose of a connection between two brokers. Responses have the order of the requests, so
/// requests that may wait long (fetches) have their own connections.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Lane {
    /// Vote, BeginQuorumEpoch, EndQuorumEpoch.
    Quorum,
    /// Fetch of the metadata log.
    QuorumFetch,
    /// Fetch of partitions.
    ReplicaFetch,
    /// Broker to controller: registration, heartbeat, AlterPartition, AllocateProducerIds.
    Control,
    /// Client requests forwarded to the controller (Envelope, KIP-590).
    Forward,
    /// Partition leader to transaction coordinator: AddPartitionsToTxn (KIP-890).
    Verify,
    /// Transaction coordinator to partition leader: WriteTxnMarkers.
    Markers,
    /// Partition leader to share coordinator and group coordinator: the state of share groups
    /// (KIP-932).
    Shares,
    /// Partition leader to partition leader: dead letters of share groups (KIP-1191).
    DeadLetters,
}

impl Lane {
    /// All lanes, in the order of their numbers in `web::transport`.
    pub const ALL: [Lane; 9] = [
        Lane::Quorum,
        Lane::QuorumFetch,
        Lane::ReplicaFetch,
        Lane::Control,
        Lane::Forward,
        Lane::Verify,
        Lane::Markers,
        Lane::Shares,
        Lane::DeadLetters,
    ];
}

/// A request to a peer.
#[derive(Debug, Clone, PartialEq)]
pub struct PeerRequest {
    /// Identifies the request in its result.
    pub id: RequestId,
    /// The receiver.
    pub to: BrokerId,
    /// The connection to use.
    pub lane: Lane,
    /// The request.
    pub body: Request,
    /// After this time the result is `PeerError::TimedOut`.
    pub timeout: Duration,
}

/// Why there is no response from a peer. The request may have taken effect nevertheless.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PeerError {
    /// There was no connection, or it was closed before the response.
    Disconnected,
    /// There was no response within the request's timeout. A later one is ignored.
    TimedOut,
    /// The response could not be decoded.
    Undecodable,
}

/// The response of a peer, or why there is none.
pub type PeerResult = Result<Response, PeerError>;

/// The outputs of a turn.
#[derive(Debug, Clone, Default)]
pub struct Effects {
    next_io: u64,
    next_request: u64,
    skew: Skew,
    highest_skew: Skew,
    /// Requests to send to peers.
    pub requests: VecDeque<PeerRequest>,
    /// Replies to requests.
    pub replies: VecDeque<(ReplyToken, Reply)>,
    /// Storage operations, in order, with the parts that get the results.
    pub ios: VecDeque<(IoId, StorageUser, IoOp)>,
    /// Events for the web UI.
    pub events: VecDeque<ClusterEvent>,
    /// Totals since the broker's start. The end of a turn does not reset them.
    pub counts: Counts,
}

/// Counters for `broker::Meters`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Counts {
    /// Records that clients' produces appended.
    pub messages_in: u64,
    /// Bytes of the batches that clients' produces appended.
    pub bytes_in: u64,
    /// How often the ISR of a partition led here shrank.
    pub isr_shrinks: u64,
    /// How often the ISR of a partition led here grew.
    pub isr_expands: u64,
}

/// The reply to a request.
#[derive(Debug, Clone, PartialEq)]
pub enum Reply {
    /// Send this response.
    Response(Response),
    /// Send no response (Produce with acks=0).
    None,
    /// Close the connection, because no response can express the error.
    Close(ErrorCode),
}

impl Effects {
    /// Sends a request to a peer. `requester` gets the answer.
    pub fn request(
        &mut self,
        requester: PeerRequester,
        to: BrokerId,
        lane: Lane,
        body: Request,
        timeout: Duration,
    ) -> RequestId {
        self.next_request += 1;
        let id = RequestId {
            requester,
            number: self.next_request,
        };
        self.requests.push_back(PeerRequest {
            id,
            to,
            lane,
            body,
            timeout,
        });
        id
    }

    /// Answers a request.
    pub fn reply(&mut self, token: ReplyToken, response: impl Into<Response>) {
        self.replies
            .push_back((token, Reply::Response(response.into())));
    }

    /// Submits a storage operation. `user` gets the result.
    pub fn submit(&mut self, user: StorageUser, op: IoOp) -> IoId {
        self.next_io += 1;
        let id = IoId(self.next_io);
        self.ios.push_back((id, user, op));
        id
    }

    /// True if there is no output.
    pub fn is_empty(&self) -> bool {
        self.requests.is_empty()
            && self.replies.is_empty()
            && self.ios.is_empty()
            && self.events.is_empty()
    }

    /// Emits an event for the web UI.
    pub fn event(&mut self, event: ClusterEvent) {
        self.events.push_back(event);
    }

    /// Emits the event that `event` builds from a reason's text and its code.
    pub fn event_because(
        &mut self,
        coded: Coded,
        event: impl FnOnce(String, Box<Coded>) -> ClusterEvent,
    ) {
        self.event(event(coded.text.clone(), Box::new(coded)));
    }

    /// The last skew that was set. At first both clocks are the same.
    pub fn skew(&self) -> Skew {
        self.skew
    }

    /// Sets how dates differ from `now`. A host calls it before each input.
    pub fn set_skew(&mut self, skew: Skew) {
        self.skew = skew;
        self.highest_skew = skew.max(self.highest_skew);
    }
}

/// A turn of the broker: the time of the input, and the outputs.
#[derive(Debug)]
pub struct Turn<'a> {
    /// The time of the input.
    pub now: Instant,
    /// The outputs, to which the parts add.
    pub fx: &'a mut Effects,
}

impl Turn<'_> {
    /// The same turn, for a function that takes it by value.
    pub fn reborrow(&mut self) -> Turn<'_> {
        Turn {
            now: self.now,
            fx: self.fx,
        }
    }

    /// The current time by the wall clock.
    pub fn date(&self) -> Instant {
        self.fx.skew.date(self.now)
    }

    /// What the date would be if the wall clock had never been set back. Records that were in
    /// flight at that moment still have timestamps of the earlier setting.
    pub fn latest_date(&self) -> Instant {
        self.fx.highest_skew.date(self.now)
    }
}

/// The arguments for serving a request, besides the request itself.
#[derive(Debug)]
pub struct Call<'a> {
    /// The current turn.
    pub turn: Turn<'a>,
    /// Identifies the request in the reply.
    pub token: ReplyToken,
    /// The version that the response is written in.
    pub version: i16,
}

impl Call<'_> {
    /// Answers the request.
    pub fn reply(self, response: impl Into<Response>) {
        self.turn.fx.reply(self.token, response);
    }
}
