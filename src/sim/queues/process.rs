//! One queue server, connected with the brokers of a `World` like any other Kafka client.

use std::convert::Infallible;

use tabmq_base::time::{Duration, Instant, Skew, Skewed};
use tabmq_client::{CallId, Client, ClientInput, ClientOutput};
use tabmq_queue_server::{Input, Output, Peer, Server, SocketId, State, UnderTest};
use tabmq_sim::{Said, ToClient, Wired, World, wire_with_date};

/// A server as a client: one call has all inputs of a turn, and what is not for a broker is an
/// event. The flag is the last `Turn::declines`.
#[derive(Clone)]
struct AsClient(Server, bool);

/// `Input` can't name a dialect, or move the clock.
#[derive(Clone)]
enum Arrival {
    Input(Input),
    Socket(SocketId, String, Peer),
    Advance(Duration),
}

/// The inputs of a turn.
#[derive(Clone)]
struct Turn {
    inputs: Vec<Arrival>,
    /// True if a sharing server that asks is declined.
    declines: bool,
}

impl Client for AsClient {
    type Call = Turn;
    type Reply = Infallible;
    type Event = Output;

    fn take(&mut self, now: Instant, input: ClientInput<Turn>) {
        match input {
            ClientInput::Call(_, turn) => {
                self.1 = turn.declines;
                for arrival in turn.inputs {
                    match arrival {
                        Arrival::Input(input) => self.0.take(now, input),
                        Arrival::Socket(id, name, peer) => self.0.accept(now, id, name, peer),
                        Arrival::Advance(ahead) => self.0.advance_to(ahead),
                    }
                }
            }
            other => self.0.take(now, from_broker(other)),
        }
    }

    fn turn(&mut self, now: Instant) {
        self.0.turn(now);
        if self.0.is_asking() {
            match self.1 {
                true => self.0.decline(now, "its port is in use".to_owned()),
                false => self.0.admit(now, String::new()),
            }
            self.0.turn(now);
        }
    }

    fn poll_output(&mut self) -> ClientOutput<Infallible, Output> {
        match self.0.poll_output() {
            Output::Kafka(output) => ClientOutput::Net(output),
            Output::Wait(deadline) => ClientOutput::Wait(deadline),
            other => ClientOutput::Event(other),
        }
    }
}

impl Skewed for AsClient {
    fn skew(&self) -> Skew {
        self.0.skew()
    }

    fn set_skew(&mut self, skew: Skew) {
        self.0.set_skew(skew);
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

/// See the file's head.
#[derive(Clone)]
pub(crate) struct Process {
    wired: Wired<AsClient>,
    /// For the next turn.
    inputs: Vec<Arrival>,
    wake_at: Option<Instant>,
    pub(crate) state: State,
    pub(crate) is_paused: bool,
    pub(crate) declines: bool,
}

impl Process {
    pub(crate) fn new(server: Server) -> Self {
        let wired = wire_with_date(AsClient(server, false));
        Self {
            wired,
            inputs: Vec::new(),
            wake_at: None,
            state: State::Loading,
            is_paused: false,
            declines: false,
        }
    }

    pub(crate) fn server(&self) -> &Server {
        &self.wired.machine().0
    }

    pub(crate) fn push(&mut self, input: Input) {
        self.inputs.push(Arrival::Input(input));
    }

    pub(crate) fn accept(&mut self, id: SocketId, name: String, peer: Peer) {
        self.inputs.push(Arrival::Socket(id, name, peer));
    }

    pub(crate) fn advance_to(&mut self, ahead: Duration) {
        self.inputs.push(Arrival::Advance(ahead));
    }

    /// Keeps what has arrived from a broker for the next turn. Returns false if it is for another
    /// client.
    pub(crate) fn take(&mut self, what: &ToClient) -> bool {
        self.wired
            .input_for(what)
            .map(|input| self.push(from_broker(input)))
            .is_some()
    }

    /// When the next turn is due.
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
        self.wake_at = self.wired.give(world, inputs, |said| {
            if let Said::Event(output) = said {
                if let Output::State(state) = &output {
                    self.state = state.clone();
                }
                outputs.push(output);
            }
        });
        outputs
    }

    pub(crate) fn hang_up(&mut self, world: &mut World) {
        self.wired.hang_up(world);
    }
}
