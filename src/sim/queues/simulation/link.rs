//! A client's connection in a run, with one channel.

use tabmq_amqp::method::Method;
use tabmq_base::rng::Rng;
use tabmq_base::time::{Duration, Instant};
use tabmq_queue_server::SocketId;

use super::invariants::QueueChecker;
use super::layout::pick;
use crate::{AmqpClient, CHANNEL, Host, Login, Received, ServerId};

/// A client that has sent nothing for so long sends a heartbeat. The interval of the connection is
/// 1 s.
pub(super) const BEAT: Duration = Duration::from_millis(400);

/// A server closes the connection of a client that is silent for so long.
pub(super) const SILENCE_MAX: Duration = Duration::from_secs(4);

/// The phases of a run, which determine what the clients do.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Phase {
    /// Only the declarer works.
    Setup,
    /// All clients work, while the faults happen.
    Work,
    /// Each publisher sends one more message; all wait for their replies.
    Recover,
    /// No client is connected.
    Rest,
    /// Consumers acknowledge all that they get.
    Drain,
}

/// What a client acts on.
pub(super) struct Context<'a> {
    pub(super) host: &'a Host,
    pub(super) checker: &'a mut QueueChecker,
    pub(super) rng: &'a mut Rng,
    pub(super) phase: Phase,
    pub(super) next_channel: &'a mut u64,
}

/// What a client does with its connection.
pub(super) trait Role {
    /// True if it needs a connection.
    fn is_active(&self, phase: Phase) -> bool;
    /// The channel has opened.
    fn begin(&mut self, link: &mut Link, context: &mut Context<'_>);
    /// Takes a method of the server.
    fn hear(&mut self, link: &mut Link, received: Received, context: &mut Context<'_>);
    /// Acts while no reply is outstanding. Returns the ms until it wants to act again.
    fn act(&mut self, link: &mut Link, context: &mut Context<'_>) -> u64;
    /// The connection is gone.
    fn end(&mut self, checker: &mut QueueChecker);
    /// What it still waits for in this phase.
    fn waits_for(&self, phase: Phase) -> Option<&'static str>;
}

/// A client's AMQP 0-9-1 connection to one queue server.
pub(super) struct Link {
    pub(super) socket: SocketId,
    pub(super) server: ServerId,
    pub(super) client: AmqpClient,
    /// Identifies the open channel in the whole run. It changes when the channel is opened again.
    pub(super) channel: u64,
    /// The number of methods that still wait for their reply.
    pub(super) calls: usize,
    pub(super) sent_at: Instant,
    /// Set by a role that wants its process to end.
    pub(super) is_crashed: bool,
}

impl Link {
    pub(super) fn open(now: Instant, host: &mut Host, rng: &mut Rng) -> Self {
        let login = Login {
            heartbeat: 1,
            frame_max: pick(rng, &[8192, 131_072]),
            ..Login::default()
        };
        let socket = host.connect(now);
        let server = host.newest();
        let client = AmqpClient::new(login);
        let mut link = Self {
            socket,
            server,
            client,
            channel: 0,
            calls: 0,
            sent_at: now,
            is_crashed: false,
        };
        link.call(&Method::ChannelOpen);
        link
    }

    /// Sends a method that has a reply.
    pub(super) fn call(&mut self, method: &Method) {
        self.calls += 1;
        self.client.send(CHANNEL, method);
    }

    pub(super) fn flush(&mut self, now: Instant, host: &mut Host) {
        if self.client.is_open() && now >= self.sent_at + BEAT {
            self.client.heartbeat();
        }
        if let Some(bytes) = self.client.take_bytes() {
            self.sent_at = now;
            host.send(now, self.socket, bytes);
        }
    }
}
