//! The indexes of the fields in the specification's lists, as far as the server uses them. The
//! indexes of a message's fields are in `sections`.

pub mod sasl_init {
    pub(crate) const MECHANISM: usize = 0;
    pub(crate) const INITIAL_RESPONSE: usize = 1;
}

pub mod open {
    pub(crate) const CONTAINER_ID: usize = 0;
    pub(crate) const HOSTNAME: usize = 1;
    pub(crate) const MAX_FRAME_SIZE: usize = 2;
    pub(crate) const CHANNEL_MAX: usize = 3;
    pub(crate) const IDLE_TIME_OUT: usize = 4;
    pub(crate) const OFFERED_CAPABILITIES: usize = 7;
    pub(crate) const PROPERTIES: usize = 9;
}

pub mod begin {
    pub(crate) const NEXT_OUTGOING_ID: usize = 1;
    pub(crate) const INCOMING_WINDOW: usize = 2;
}

pub mod attach {
    pub(crate) const NAME: usize = 0;
    pub(crate) const HANDLE: usize = 1;
    pub(crate) const ROLE: usize = 2;
    pub(crate) const SND_SETTLE_MODE: usize = 3;
    pub(crate) const RCV_SETTLE_MODE: usize = 4;
    pub(crate) const SOURCE: usize = 5;
    pub(crate) const TARGET: usize = 6;
    pub(crate) const UNSETTLED: usize = 7;
    pub(crate) const INITIAL_DELIVERY_COUNT: usize = 9;
    pub(crate) const MAX_MESSAGE_SIZE: usize = 10;
    pub(crate) const PROPERTIES: usize = 13;
}

pub mod flow {
    pub(crate) const NEXT_INCOMING_ID: usize = 0;
    pub(crate) const INCOMING_WINDOW: usize = 1;
    pub(crate) const HANDLE: usize = 4;
    pub(crate) const DELIVERY_COUNT: usize = 5;
    pub(crate) const LINK_CREDIT: usize = 6;
    pub(crate) const DRAIN: usize = 8;
    pub(crate) const ECHO: usize = 9;
}

pub mod transfer {
    pub(crate) const HANDLE: usize = 0;
    pub(crate) const DELIVERY_ID: usize = 1;
    pub(crate) const MESSAGE_FORMAT: usize = 3;
    pub(crate) const SETTLED: usize = 4;
    pub(crate) const MORE: usize = 5;
    pub(crate) const STATE: usize = 7;
    pub(crate) const RESUME: usize = 8;
    pub(crate) const ABORTED: usize = 9;
}

pub mod disposition {
    pub(crate) const ROLE: usize = 0;
    pub(crate) const FIRST: usize = 1;
    pub(crate) const LAST: usize = 2;
    pub(crate) const SETTLED: usize = 3;
    pub(crate) const STATE: usize = 4;
}

pub mod detach {
    pub(crate) const HANDLE: usize = 0;
    pub(crate) const CLOSED: usize = 1;
}

pub mod error {
    pub(crate) const CONDITION: usize = 0;
    pub(crate) const DESCRIPTION: usize = 1;
}

/// A target has the same fields up to `DYNAMIC_NODE_PROPERTIES`.
pub mod source {
    pub(crate) const ADDRESS: usize = 0;
    pub(crate) const DURABLE: usize = 1;
    pub(crate) const EXPIRY_POLICY: usize = 2;
    pub(crate) const DYNAMIC: usize = 4;
    pub(crate) const DYNAMIC_NODE_PROPERTIES: usize = 5;
    pub(crate) const DISTRIBUTION_MODE: usize = 6;
    pub(crate) const FILTER: usize = 7;
    pub(crate) const DEFAULT_OUTCOME: usize = 8;
    pub(crate) const OUTCOMES: usize = 9;
    pub(crate) const CAPABILITIES: usize = 10;
}

pub mod target {
    pub(crate) const CAPABILITIES: usize = 6;
}

pub mod coordinator {
    pub(crate) const CAPABILITIES: usize = 0;
}

pub mod rejected {
    pub(crate) const ERROR: usize = 0;
}

pub mod modified {
    pub(crate) const DELIVERY_FAILED: usize = 0;
    pub(crate) const UNDELIVERABLE_HERE: usize = 1;
    pub(crate) const MESSAGE_ANNOTATIONS: usize = 2;
}

pub mod transactional_state {
    pub(crate) const TXN_ID: usize = 0;
    pub(crate) const OUTCOME: usize = 1;
}

pub mod declare {
    pub(crate) const GLOBAL_ID: usize = 0;
}

pub mod discharge {
    pub(crate) const TXN_ID: usize = 0;
    pub(crate) const FAIL: usize = 1;
}
