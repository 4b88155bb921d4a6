//! A client's state machine, connected with the brokers of a `World`.

use std::collections::BTreeMap;

use tabmq_base::time::Instant;
use tabmq_base::types::BrokerId;
use tabmq_client::{CallId, Client, ClientError, ClientInput, ClientOutput, ConnId, NetOutput};

use super::event::ToClient;
use super::tap::ClientConn;
use super::wall_clock::shifted;
use super::world::World;

/// A result or an event that a client passes to the program that uses it.
#[derive(Debug, Clone)]
pub enum ClientNotification<Reply, Event> {
    /// The result of a call.
    Reply(CallId, Result<Reply, ClientError>),
    /// An event that belongs to no call.
    Event(Event),
}

/// A client's state machine, with its connections to the simulated brokers.
#[derive(Clone)]
pub struct ConnectedClient<C> {
    machine: C,
    /// The client's id for each connection, by the world's id, and the reverse.
    by_world: BTreeMap<ClientConn, ConnId>,
    by_client: BTreeMap<ConnId, ClientConn>,
    /// How far the date was ahead of the world's time at the client's first input: see
    /// `wall_clock`.
    origin_ms: Option<i64>,
}

impl<C: Client> ConnectedClient<C> {
    /// A client without connections.
    pub fn new(machine: C) -> Self {
        Self {
            machine,
            by_world: BTreeMap::new(),
            by_client: BTreeMap::new(),
            origin_ms: None,
        }
    }

    /// The client's state machine.
    pub fn machine(&self) -> &C {
        &self.machine
    }

    /// Gives the client one input, and passes its frames to the world. Returns the time at which
    /// the client needs its next `Tick`.
    pub fn give(
        &mut self,
        world: &mut World,
        input: ClientInput<C::Call>,
        mut notify: impl FnMut(ClientNotification<C::Reply, C::Event>),
    ) -> Option<Instant> {
        let origin_ms = *self
            .origin_ms
            .get_or_insert_with(|| world.wall_clock().ahead_ms());
        self.machine
            .set_skew(world.wall_clock().skew(world.now(), origin_ms));

        self.machine.handle(shifted(world.now(), origin_ms), input);
        loop {
            match self.machine.poll_output() {
                ClientOutput::Net(output) => self.carry_out(world, output),
                ClientOutput::Reply(call, result) => {
                    notify(ClientNotification::Reply(call, result))
                }
                ClientOutput::Event(event) => notify(ClientNotification::Event(event)),
                ClientOutput::Wait(deadline) => return deadline.map(|at| shifted(at, -origin_ms)),
            }
        }
    }

    /// The input for something that has arrived; `None` if it is for another client.
    pub fn input_for(&mut self, what: &ToClient) -> Option<ClientInput<C::Call>> {
        let conn = *self.by_world.get(&what.conn())?;
        Some(match what {
            ToClient::Opened(_) => ClientInput::Opened(conn),
            ToClient::Bytes(_, bytes) => ClientInput::Bytes(conn, bytes.clone()),
            ToClient::Closed(world_conn) => {
                self.by_world.remove(world_conn);
                self.by_client.remove(&conn);
                ClientInput::Closed(conn)
            }
        })
    }

    /// Closes all connections, as the end of the client's process does.
    pub fn hang_up(&mut self, world: &mut World) {
        for world_conn in std::mem::take(&mut self.by_world).into_keys() {
            world.disconnect(world_conn);
        }
        self.by_client.clear();
    }

    fn carry_out(&mut self, world: &mut World, output: NetOutput) {
        match output {
            NetOutput::Connect { conn, host, .. } => {
                // A connection to any other host is refused.
                let broker = host.strip_prefix("broker-").and_then(|id| id.parse().ok());
                let world_conn = world.connect(BrokerId(broker.unwrap_or(i32::MAX)));
                self.by_world.insert(world_conn, conn);
                self.by_client.insert(conn, world_conn);
            }
            NetOutput::Disconnect(conn) => {
                if let Some(world_conn) = self.by_client.remove(&conn) {
                    self.by_world.remove(&world_conn);
                    world.disconnect(world_conn);
                }
            }
            NetOutput::Send { conn, bytes } => {
                if let Some(world_conn) = self.by_client.get(&conn) {
                    world.send(*world_conn, bytes);
                }
            }
        }
    }
}
