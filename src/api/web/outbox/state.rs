//! An outbox's state, and the stream of it.

use std::future::poll_fn;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use futures_core::Stream;
use wasm_bindgen::JsValue;

use crate::error::Error;
use crate::web::js::{self, OutboxHandle};
use crate::web::subscription::Subscription;

/// What an [`Outbox`](crate::Outbox) has yet to do, for display. It follows other tabs a moment
/// later, so use [`flush`](crate::Outbox::flush) to be sure that the server has everything.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct OutboxState {
    /// True in the tab that sends, which is the one that was loaded last.
    pub is_active: bool,
    /// The records of all tabs that are still to be delivered.
    pub waiting: u64,
    /// The waiting records that were sent without success.
    pub failing: u64,
    /// The records that the outbox has given up, which [`failed`](crate::Outbox::failed) lists.
    /// The count is stored, and the same in all tabs.
    pub failed: u64,
    /// The records that this tab has delivered since its start.
    pub delivered: u64,
    /// Why the last `send` or `pull` has failed, in whichever tab, or why this outbox has stopped.
    /// A success clears it. Its [`status`](Error::status) tells whether a login has expired.
    pub error: Option<Error>,
    /// Until when the server has asked to wait, in milliseconds since the Unix epoch.
    pub retry_at: Option<i64>,
    /// True if the browser will not clear the records by itself.
    pub is_persisted: bool,
}

impl OutboxState {
    pub(super) fn from_js(state: &JsValue) -> Self {
        let number = |name| js::get(state, name).as_f64();
        let count = |name| number(name).unwrap_or_default() as u64;
        let error = js::get(state, "error");
        Self {
            is_active: js::get(state, "isActive").is_truthy(),
            waiting: count("waiting"),
            failing: count("failing"),
            failed: count("failed"),
            delivered: count("delivered"),
            error: error.is_truthy().then(|| js::error(&error)),
            retry_at: number("retryAt").map(|ms| ms as i64),
            is_persisted: js::get(state, "persisted").is_truthy(),
        }
    }
}

/// A `futures::Stream` of an outbox's current state, and then of its changes. A slow reader gets
/// only the newest. It ends when the outbox is stopped or dropped, or the cluster closes.
pub struct OutboxStates {
    subscription: Subscription,
}
js::opaque_debug!(OutboxStates);

impl OutboxStates {
    pub(super) fn new(handle: &OutboxHandle) -> Self {
        Self {
            subscription: Subscription::new(|wake| Some(handle.states(wake))),
        }
    }

    /// Waits for the next state.
    pub async fn next(&mut self) -> Option<OutboxState> {
        poll_fn(|context| Pin::new(&mut *self).poll_next(context)).await
    }
}

impl Stream for OutboxStates {
    type Item = OutboxState;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<OutboxState>> {
        let state = ready!(self.subscription.poll(context)).and_then(Result::ok);
        Poll::Ready(state.as_ref().map(OutboxState::from_js))
    }
}
