//! A cluster's events, as a stream.

use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use futures_core::Stream;
use serde::de::DeserializeOwned;
use wasm_bindgen::JsValue;

use super::js::{self, EventQueue, Shared, Waiter};

/// Something that happened in a cluster. Its kinds and fields are those of the npm package's
/// `ClusterEvent`.
#[derive(Debug, Clone)]
pub struct Event {
    kind: String,
    fields: JsValue,
}

impl Event {
    /// What happened, such as `partitionChanged`.
    pub fn kind(&self) -> &str {
        &self.kind
    }

    /// Reads a field, such as `broker`, `at` or `topic`. Returns `None` if it is missing or has
    /// another type.
    pub fn get<T: DeserializeOwned>(&self, field: &str) -> Option<T> {
        js::from_js(js::get(&self.fields, field)).ok()
    }
}

/// A `futures::Stream` of events that ends when the cluster closes. It keeps the newest 10,000
/// unread events.
pub struct Events {
    shared: Arc<Shared>,
    /// `None` if the cluster was closed from the start.
    queue: Option<EventQueue>,
    waiter: Waiter,
}
js::opaque_debug!(Events);

impl Events {
    pub(super) fn new(shared: Arc<Shared>) -> Self {
        let waiter = Waiter::default();
        Self {
            queue: shared.clients.events(waiter.callback()).ok(),
            shared,
            waiter,
        }
    }

    /// Waits for the next event.
    pub async fn next(&mut self) -> Option<Event> {
        poll_fn(|context| Pin::new(&mut *self).poll_next(context)).await
    }
}

impl Stream for Events {
    type Item = Event;

    fn poll_next(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Event>> {
        match self.queue.as_ref().map(EventQueue::take) {
            Some(fields) if fields.is_object() => Poll::Ready(Some(Event {
                kind: js::get(&fields, "type").as_string().unwrap_or_default(),
                fields,
            })),
            Some(_) if self.shared.check_open().is_ok() => {
                self.waiter.register(context);
                Poll::Pending
            }
            _ => Poll::Ready(None),
        }
    }
}

impl Drop for Events {
    fn drop(&mut self) {
        if let Some(queue) = &self.queue {
            queue.close();
        }
    }
}
