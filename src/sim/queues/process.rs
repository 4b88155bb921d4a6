//! One queue server, connected with the brokers of a `World` like any other Kafka client.

use std::convert::Infallible;

use tabmq_base::time::{Duration, Instant, Skew};
use tabmq_client::{CallId, Client, ClientInput, ClientOutput};
use tabmq_queue_server::{Input, Output, Server, State};
use tabmq_sim::{ClientNotification, ConnectedClient, ToClient, World};

/// Adapts a queue server to the `Client` trait, so that `ConnectedClient` can connect it with
/// the brokers. One call carries all inputs of a turn, and each output that is not for a broker
/// becomes an event.
#[derive(Clone)]
struct AsClient {
    server: Server,
    /// The `declines` of the last turn.
    declines: bool,
}

/// An input for a server. It extends `Input`, which can't move the clock.
#[derive(Clone)]
enum ServerInput {
    Input(Input),
    Advance(Duration),
}

/// The inputs of a turn.
#[derive(Clone)]
struct Turn {
    inputs: Vec<ServerInput>,
    /// True if a standby that asks to take over is declined.
    declines: bool,
}

impl Client for AsClient {
    type Call = Turn;
    type Reply = Infallible;
    type Event = Output;

    fn set_skew(&mut self, skew: Skew) {
        self.server.set_skew(skew);
    }

    fn take(&mut self, now: Instant, input: ClientInput<Turn>) {
        match input {
            ClientInput::Call(_, turn) => {
                self.declines = turn.declines;
                for input in turn.inputs {
                    match input {
                        ServerInput::Input(input) => self.server.take(now, input),
                        ServerInput::Advance(ahead) => self.server.advance_to(ahead),
                    }
                }
            }
            other => self.server.take(now, from_broker(other)),
        }
    }

    fn turn(&mut self, now: Instant) {
        self.server.turn(now);
        if self.server.is_asking() {
            match self.declines {
                true => self.server.decline(now, "its port is in use".to_owned()),
                false => self.server.admit(now, String::new()),
            }
            self.server.turn(now);
        }
    }

    fn poll_output(&mut self) -> ClientOutput<Infallible, Output> {
        match self.server.poll_output() {
            Output::Kafka(output) => ClientOutput::Net(output),
            Output::Wait(deadline) => ClientOutput::Wait(deadline),
            other => ClientOutput::Event(other),
        }
    }
}

fn from_broker(input: ClientInput<Turn>) -> Input {
    Input::Kafka(match input {
        ClientInput::Opened(conn) => ClientInput::Opened(conn),
        ClientInput::Closed(conn) => ClientInput::Closed(conn),
        ClientInput::Bytes(conn, bytes) => ClientInput::Bytes(conn, bytes),
        ClientInput::Call(..) | ClientInput::Tick => ClientInput::Tick,
    })
}

/// One running queue server, with the inputs for its next turn.
#[derive(Clone)]
pub(crate) struct Process {
    connected: ConnectedClient<AsClient>,
    /// For the next turn.
    inputs: Vec<ServerInput>,
    wake_at: Option<Instant>,
    pub(crate) state: State,
    pub(crate) is_paused: bool,
    pub(crate) declines: bool,
}

impl Process {
    pub(crate) fn new(server: Server) -> Self {
        let connected = ConnectedClient::new(AsClient {
            server,
            declines: false,
        });
        Self {
            connected,
            inputs: Vec::new(),
            wake_at: None,
            state: State::Loading,
            is_paused: false,
            declines: false,
        }
    }

    pub(crate) fn server(&self) -> &Server {
        &self.connected.machine().server
    }

    pub(crate) fn push(&mut self, input: Input) {
        self.inputs.push(ServerInput::Input(input));
    }

    pub(crate) fn advance_to(&mut self, ahead: Duration) {
        self.inputs.push(ServerInput::Advance(ahead));
    }

    /// Keeps what has arrived from a broker for the next turn. Returns false if it is for another
    /// client.
    pub(crate) fn take(&mut self, what: &ToClient) -> bool {
        self.connected
            .input_for(what)
            .map(|input| self.push(from_broker(input)))
            .is_some()
    }

    /// The time at which the next turn is due.
    pub(crate) fn next_at(&self) -> Option<Instant> {
        let at = if self.inputs.is_empty() {
            self.wake_at
        } else {
            Some(Instant(0))
        };
        at.filter(|_| !self.is_paused)
    }

    /// One turn, unless the process is paused. Returns the outputs that are not for brokers.
    pub(crate) fn turn(&mut self, world: &mut World) -> Vec<Output> {
        let mut outputs = Vec::new();
        if self.is_paused {
            return outputs;
        }
        if self.wake_at.is_some_and(|at| at <= world.now()) {
            self.push(Input::Kafka(ClientInput::Tick));
        }
        let inputs = ClientInput::Call(
            CallId(0),
            Turn {
                inputs: std::mem::take(&mut self.inputs),
                declines: self.declines,
            },
        );
        self.wake_at = self.connected.give(world, inputs, |notification| {
            if let ClientNotification::Event(output) = notification {
                if let Output::State(state) = &output {
                    self.state = state.clone();
                }
                outputs.push(output);
            }
        });
        outputs
    }

    pub(crate) fn hang_up(&mut self, world: &mut World) {
        self.connected.hang_up(world);
    }
}
