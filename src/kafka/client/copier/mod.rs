//! Reads and writes whole record batches, for export, import, `mirror` and `migrate`.

mod batch_client;
mod calls;
mod identity;
mod polls;

use tabmq_base::time::{Duration, Instant};

use super::{Client, ClientInput, ClientOptions, ClientOutput};

pub use batch_client::BatchClient;
pub use calls::{BatchCall, BatchReply, Bound, CopierCall, CopierReply, ReadBatches, Writes};

/// A `BatchClient` with only the calls that export and import need.
#[derive(Debug)]
pub struct Copier(BatchClient);

impl Copier {
    /// A copier whose calls fail when they make no progress for `patience`.
    pub fn new(
        options: ClientOptions,
        patience: Duration,
        transactional_id: Option<String>,
    ) -> Self {
        Self(BatchClient::new(options, patience, transactional_id))
    }
}

impl Client for Copier {
    type Call = CopierCall;
    type Reply = CopierReply;
    type Event = ();

    fn take(&mut self, now: Instant, input: ClientInput<CopierCall>) {
        let input = match input {
            ClientInput::Call(id, call) => ClientInput::Call(id, BatchCall::Basic(call)),
            ClientInput::Opened(conn) => ClientInput::Opened(conn),
            ClientInput::Closed(conn) => ClientInput::Closed(conn),
            ClientInput::Bytes(conn, bytes) => ClientInput::Bytes(conn, bytes),
            ClientInput::Tick => ClientInput::Tick,
        };
        self.0.take(now, input);
    }

    fn turn(&mut self, now: Instant) {
        self.0.turn(now);
    }

    fn poll_output(&mut self) -> ClientOutput<CopierReply, ()> {
        let basic = |reply| {
            if let BatchReply::Basic(reply) = reply {
                reply
            } else {
                CopierReply::Done
            }
        };
        match self.0.poll_output() {
            ClientOutput::Reply(id, result) => ClientOutput::Reply(id, result.map(basic)),
            ClientOutput::Net(output) => ClientOutput::Net(output),
            ClientOutput::Event(event) => ClientOutput::Event(event),
            ClientOutput::Wait(deadline) => ClientOutput::Wait(deadline),
        }
    }
}
