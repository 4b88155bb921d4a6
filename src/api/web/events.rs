//! A cluster's events, as a stream.

use std::future::poll_fn;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use futures_core::Stream;
use serde::de::DeserializeOwned;
use wasm_bindgen::JsValue;

use super::js::{self, Shared};
use super::subscription::Subscription;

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

/// A `futures::Stream` of events that ends when the cluster closes. It does not keep the cluster
/// open. It keeps the newest 10,000 unread events.
pub struct Events {
    subscription: Subscription,
}
js::opaque_debug!(Events);

impl Events {
    pub(super) fn new(shared: &Shared) -> Self {
        Self {
            subscription: Subscription::new(|wake| shared.clients.events(wake).ok()),
        }
    }

    /// Waits for the next event.
    pub async fn next(&mut self) -> Option<Event> {
        poll_fn(|context| Pin::new(&mut *self).poll_next(context)).await
    }
}

impl Stream for Events {
    type Item = Event;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Event>> {
        let fields = ready!(self.subscription.poll(context)).and_then(Result::ok);
        Poll::Ready(fields.map(|fields| Event {
            kind: js::get(&fields, "type").as_string().unwrap_or_default(),
            fields,
        }))
    }
}
