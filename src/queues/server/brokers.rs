//! The server's connections to brokers. Each of its four Kafka clients numbers its own connections,
//! and these numbers are interleaved into one range for the host.

use std::collections::VecDeque;
use std::convert::Infallible;

use tabmq_base::sorted::SortedSet;
use tabmq_client::{ClientInput, ConnId, NetOutput};

/// The client that a connection belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Owner {
    /// The journal.
    Journal,
    /// The readers, the catalog, creations and deletions.
    Topics,
    /// The producer of streams.
    Producer,
    /// The member of the servers' group.
    Group,
}

const OWNERS: [Owner; 4] = [Owner::Journal, Owner::Topics, Owner::Producer, Owner::Group];
const COUNT: u64 = OWNERS.len() as u64;

/// Translates between the host's connection numbers and those of the server's Kafka clients.
#[derive(Debug, Clone, Default)]
pub(crate) struct Brokers {
    /// The open connections, by the host's numbers.
    open: SortedSet<ConnId>,
    outputs: VecDeque<NetOutput>,
}

impl Brokers {
    /// Queues a client's operation for the host.
    pub(crate) fn push(&mut self, owner: Owner, mut output: NetOutput) {
        let (NetOutput::Connect { conn, .. }
        | NetOutput::Send { conn, .. }
        | NetOutput::Disconnect(conn)) = &mut output;
        conn.0 = conn.0 * COUNT + owner as u64;
        match &output {
            NetOutput::Connect { conn, .. } => drop(self.open.insert(*conn)),
            NetOutput::Disconnect(conn) => drop(self.open.remove(conn)),
            NetOutput::Send { .. } => {}
        }
        self.outputs.push_back(output);
    }

    /// The owner of an input's connection, and that owner's number of it. `None` for a tick.
    pub(crate) fn route(&mut self, input: &ClientInput<Infallible>) -> Option<(Owner, ConnId)> {
        let (ClientInput::Opened(conn) | ClientInput::Closed(conn) | ClientInput::Bytes(conn, _)) =
            input
        else {
            return None;
        };
        if matches!(input, ClientInput::Closed(_)) {
            self.open.remove(conn);
        }
        Some((OWNERS[(conn.0 % COUNT) as usize], ConnId(conn.0 / COUNT)))
    }

    /// Closes all connections.
    pub(crate) fn close(&mut self) {
        self.outputs.extend(
            std::mem::take(&mut self.open)
                .into_iter()
                .map(NetOutput::Disconnect),
        );
    }

    /// The next operation for the host.
    pub(crate) fn pop(&mut self) -> Option<NetOutput> {
        self.outputs.pop_front()
    }
}

/// An input of the host, for the connection's owner.
pub(crate) fn renumbered<C>(input: ClientInput<Infallible>, conn: ConnId) -> ClientInput<C> {
    match input {
        ClientInput::Opened(_) => ClientInput::Opened(conn),
        ClientInput::Closed(_) => ClientInput::Closed(conn),
        ClientInput::Bytes(_, bytes) => ClientInput::Bytes(conn, bytes),
        ClientInput::Tick => ClientInput::Tick,
    }
}
