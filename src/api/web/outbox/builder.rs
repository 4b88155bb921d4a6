//! An outbox's options, and its start.

use std::sync::Arc;
use std::time::Duration;

use js_sys::Reflect;
use serde::Serialize;
use wasm_bindgen::JsValue;
use wasm_bindgen_futures::{JsFuture, spawn_local};

use super::send::{OutboxRequest, SendScope, Verdict, bind};
use super::{Outbox, Running};
use crate::error::Error;
use crate::web::js::{self, Shared};

/// The options of an [`Outbox`].
#[derive(Clone)]
#[must_use]
pub struct OutboxBuilder {
    shared: Arc<Shared>,
    options: Options,
}
js::opaque_debug!(OutboxBuilder);

#[derive(Clone, Default, Serialize)]
#[serde(rename_all = "camelCase")]
struct Options {
    topic: String,
    dead_letter_topic: Option<String>,
    mix_keys: Option<bool>,
    max_records: Option<u32>,
    concurrency: Option<u32>,
    timeout: Option<f64>,
    persist: Option<bool>,
    retry: Retry,
}

#[derive(Clone, Default, Serialize)]
#[serde(rename_all = "camelCase")]
struct Retry {
    retries: Option<u32>,
    initial_retry_time: Option<f64>,
    max_retry_time: Option<f64>,
}

impl OutboxBuilder {
    pub(in crate::web) fn new(shared: Arc<Shared>, topic: String) -> Self {
        Self {
            shared,
            options: Options {
                topic,
                ..Options::default()
            },
        }
    }

    /// Lets a request hold the records of many keys. By default, it holds those of one.
    pub fn mix_keys(mut self) -> Self {
        self.options.mix_keys = Some(true);
        self
    }

    /// Sets the most records of one request, from 1 to 10,000. The default is 100.
    pub fn max_records(mut self, count: u32) -> Self {
        self.options.max_records = Some(count);
        self
    }

    /// Sets the most requests at a time, from 1 to 100. The default is 4.
    pub fn concurrency(mut self, count: u32) -> Self {
        self.options.concurrency = Some(count);
        self
    }

    /// Sets the time for one request. The default is 30 s, and the maximum is a day.
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.options.timeout = Some(timeout.as_millis() as f64);
        self
    }

    /// Sets how often a record is sent again before it counts as failed. By default, there is no
    /// limit.
    pub fn retries(mut self, count: u32) -> Self {
        self.options.retry.retries = Some(count);
        self
    }

    /// Sets the first and the longest delay before a retry. The defaults are 1 s and 5 min, and the
    /// maximum is a day.
    pub fn retry_delays(mut self, first: Duration, longest: Duration) -> Self {
        self.options.retry.initial_retry_time = Some(first.as_millis() as f64);
        self.options.retry.max_retry_time = Some(longest.as_millis() as f64);
        self
    }

    /// Sets the topic of the failed records. The default is `dlq.` and the topic's name.
    pub fn dead_letter_topic(mut self, topic: impl Into<String>) -> Self {
        self.options.dead_letter_topic = Some(topic.into());
        self
    }

    /// Sets whether the outbox asks the browser for persistent storage, as it does by default.
    /// Firefox prompts the user for it.
    pub fn persist(mut self, asks: bool) -> Self {
        self.options.persist = Some(asks);
        self
    }

    /// Starts the outbox. Call this in every tab: one of them sends, and another takes over when it
    /// closes.
    ///
    /// `send` takes records to the server, and returns a `web_sys::Response` or a [`Verdict`].
    /// After an `Err`, the records are sent again. Its future is dropped after the
    /// [`timeout`](Self::timeout), when another tab has taken over, or 2 s after a stop.
    pub async fn start<V: Into<Verdict>>(
        self,
        send: impl AsyncFn(OutboxRequest) -> Result<V, JsValue> + 'static,
    ) -> Result<Outbox, Error> {
        let Self { shared, options } = self;
        shared.check_open()?;
        let send_scope = SendScope::default();
        let send = bind(send, send_scope.clone());
        let options = js::to_js(&options)?;
        Reflect::set(&options, &"send".into(), send.as_ref())
            .map_err(|thrown| js::error(&thrown))?;
        let handle = shared.clients.outbox(options);

        // Requests outlive the last `Outbox`, and need the cluster to store their results.
        let stopped = JsFuture::from(handle.stopped());
        let needed = (send, Arc::clone(&shared));
        spawn_local(async move {
            let _ = stopped.await;
            drop(needed);
        });

        let running = Arc::new(Running {
            shared,
            handle,
            send_scope,
        });
        running.shared.wait(running.handle.ready()).await?;
        Ok(Outbox { running })
    }
}
