//! What each client has published and consumed since the recording began.

use std::collections::VecDeque;
use std::sync::Arc;

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::Instant;

use crate::jms::CLIENT_ID;
use crate::{Client, ConnectionId, Name};

/// The most closed connections that are remembered.
const CLOSED_MAX: usize = 200;
/// The most flows of a client. Messages of further flows count only in its total.
const FLOWS_MAX: usize = 16;
/// The most characters of the name that a client has given itself.
const NAME_CHARS_MAX: usize = 100;
/// See `ClientTraffic::takes_share`.
const SHARE: u32 = 20;
/// Stands for all requests of the management API, each of which has a connection of its own.
const MANAGEMENT: ConnectionId = ConnectionId(0);

/// A client, as a recording names it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Party {
    /// 0 for the management API.
    pub connection: ConnectionId,
    /// Its connection name or client id if it has one, and else its address.
    pub name: String,
    /// False if `name` is an address, or an id that was generated.
    pub is_named: bool,
    /// `None` for the management API.
    pub protocol: Option<&'static str>,
    /// True for OpenWire, and for STOMP in ActiveMQ's dialect.
    pub is_jms: bool,
    /// Its virtual host.
    pub vhost: Name,
}

/// Numbers of messages.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Counts {
    /// The published messages, including the unroutable ones.
    pub published: u64,
    /// Those that have reached no queue.
    pub unroutable: u64,
    /// The deliveries, including redeliveries.
    pub delivered: u64,
    /// Acknowledged by the client.
    pub acked: u64,
    /// The rejected messages, with or without requeue.
    pub rejected: u64,
}

/// What a client publishes to one place, or consumes from one queue.
#[derive(Debug, Clone)]
pub struct Flow {
    /// `None` if it consumes.
    pub exchange: Option<Name>,
    /// The queue, or the topic of JMS. Empty for other exchanges, whose keys may be countless.
    pub name: Name,
    /// Its messages.
    pub counts: Counts,
}

/// One client.
#[derive(Debug, Clone)]
pub struct ClientTraffic {
    /// Who it is.
    pub party: Arc<Party>,
    /// `None` while it is connected.
    pub closed_at: Option<Instant>,
    /// All its messages.
    pub counts: Counts,
    /// In the order of their first messages.
    pub flows: Vec<Flow>,
    /// The current second, and the number of the client's publishes in it.
    share: (u64, u32),
}

/// The clients that have published or got a message.
#[derive(Debug, Clone, Default)]
pub struct Clients {
    all: SortedMap<ConnectionId, ClientTraffic>,
    /// Oldest first.
    closed: VecDeque<ConnectionId>,
    /// The totals of the AMQP clients and of the JMS clients.
    totals: [Counts; 2],
}

/// Where a counted message has gone or has come from.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Endpoint<'a> {
    pub exchange: Option<&'a Name>,
    pub name: &'a [u8],
    /// Used only for the management API. For other clients, their connection decides.
    pub is_jms: bool,
}

impl Party {
    /// The client of a connection.
    pub fn new(connection: ConnectionId, client: &Client) -> Self {
        let given = crate::amqp1::given_name(client);
        // JMS clients without a client id get one in this form.
        let given = given.filter(|name| !name.is_empty() && !name.starts_with("ID:"));
        Self {
            connection: client.protocol.map_or(MANAGEMENT, |_| connection),
            name: given
                .unwrap_or(&client.name)
                .chars()
                .take(NAME_CHARS_MAX)
                .collect(),
            is_named: given.is_some(),
            protocol: client.protocol,
            is_jms: client.properties.get(CLIENT_ID).is_some(),
            vhost: client.vhost.clone(),
        }
    }
}

impl ClientTraffic {
    /// Counts a publish. True for the client's first `SHARE` publishes in each second, which are
    /// recorded however busy the other clients are.
    pub(crate) fn takes_share(&mut self, now: Instant) -> bool {
        let (second, taken) = self.share;
        self.share = (
            now.0 / 1000,
            if second == now.0 / 1000 {
                taken.saturating_add(1)
            } else {
                1
            },
        );
        self.share.1 <= SHARE
    }
}

impl Clients {
    /// By connection.
    pub fn iter(&self) -> impl Iterator<Item = &ClientTraffic> {
        self.all.values()
    }

    /// One client.
    pub fn get(&self, connection: ConnectionId) -> Option<&ClientTraffic> {
        self.all.get(&connection)
    }

    /// The messages of all clients of RabbitMQ's protocols, or of ActiveMQ's.
    pub fn total(&self, is_jms: bool) -> Counts {
        self.totals[usize::from(is_jms)]
    }

    /// Counts a message of a client.
    pub(crate) fn count(
        &mut self,
        connection: ConnectionId,
        client: &Client,
        endpoint: Endpoint,
        count: &dyn Fn(&mut Counts),
    ) -> &mut ClientTraffic {
        let connection = client.protocol.map_or(MANAGEMENT, |_| connection);
        let new = || ClientTraffic {
            party: Arc::new(Party::new(connection, client)),
            closed_at: None,
            counts: Counts::default(),
            flows: Vec::new(),
            share: (0, 0),
        };
        let traffic = self.all.entry(connection).or_insert_with(new);
        // A socket of OpenWire can log in again.
        if traffic.closed_at.is_some() {
            *traffic = new();
            self.closed.retain(|other| *other != connection);
        }

        count(&mut traffic.counts);
        let is_jms = client
            .protocol
            .map_or(endpoint.is_jms, |_| traffic.party.is_jms);
        count(&mut self.totals[usize::from(is_jms)]);

        let is_same_endpoint = |flow: &Flow| {
            flow.exchange.as_ref() == endpoint.exchange && flow.name.as_bytes() == endpoint.name
        };
        if let Some(flow) = traffic.flows.iter_mut().find(|flow| is_same_endpoint(flow)) {
            count(&mut flow.counts);
        } else if traffic.flows.len() < FLOWS_MAX
            && let Ok(name) = std::str::from_utf8(endpoint.name)
        {
            let mut flow = Flow {
                exchange: endpoint.exchange.cloned(),
                name: name.into(),
                counts: Counts::default(),
            };
            count(&mut flow.counts);
            traffic.flows.push(flow);
        }
        traffic
    }

    pub(crate) fn close(&mut self, now: Instant, connection: ConnectionId) {
        let Some(traffic) = self
            .all
            .get_mut(&connection)
            .filter(|it| it.closed_at.is_none())
        else {
            return;
        };
        traffic.closed_at = Some(now);
        self.closed.push_back(connection);
        if self.closed.len() > CLOSED_MAX
            && let Some(oldest) = self.closed.pop_front()
        {
            self.all.remove(&oldest);
        }
    }
}
