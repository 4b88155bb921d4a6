//! An outbox's options, and its start.

use std::sync::Arc;
use std::time::Duration;

use serde::Serialize;
use wasm_bindgen::JsValue;
use wasm_bindgen_futures::{JsFuture, spawn_local};

use super::calls::{CallScope, RequestError};
use super::pull::{Pull, PullRequest, Pulled};
use super::send::{self, OutboxRequest, Verdict};
use super::{Outbox, Running};
use crate::error::Error;
use crate::web::js::{self, Shared};

/// The options of an [`Outbox`].
#[derive(Clone)]
#[must_use]
pub struct OutboxBuilder {
    shared: Arc<Shared>,
    options: Options,
    pull: Option<Pull>,
}
js::opaque_debug!(OutboxBuilder);

#[derive(Clone, Default, Serialize)]
#[serde(rename_all = "camelCase")]
struct Options {
    topic: Option<String>,
    topics: Option<Vec<String>>,
    pull_interval: Option<f64>,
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
    pub(in crate::web) fn of_topic(shared: Arc<Shared>, topic: String) -> Self {
        Self::new(shared, Some(topic), None)
    }

    pub(in crate::web) fn of_tables(shared: Arc<Shared>, topics: Vec<String>) -> Self {
        Self::new(shared, None, Some(topics))
    }

    fn new(shared: Arc<Shared>, topic: Option<String>, topics: Option<Vec<String>>) -> Self {
        Self {
            shared,
            options: Options {
                topic,
                topics,
                ..Options::default()
            },
            pull: None,
        }
    }

    /// Lets the outbox fetch the server's rows for its tables: at the start, after a conflict, on
    /// [`try_now`](Outbox::try_now), when the network or the user comes back, and now and then.
    /// Pulls and sends take turns.
    ///
    /// `pull` returns a [`Page`](crate::Page), a `web_sys::Response` that has one as JSON, or a
    /// [`Pulled`]. After an `Err`, it is called again. Its future is dropped like that of `send`.
    pub fn pull<P: Into<Pulled>, E: RequestError<Kind>, Kind>(
        mut self,
        pull: impl AsyncFn(PullRequest) -> Result<P, E> + 'static,
    ) -> Self {
        self.pull = Some(Pull::new(async move |request| {
            pull(request).await.map(P::into).map_err(E::into_thrown)
        }));
        self
    }

    /// Sets the time between two pulls while a tab is visible. The default is 30 s, and a time
    /// above a day counts as a day.
    pub fn pull_interval(mut self, interval: Duration) -> Self {
        self.options.pull_interval = Some(js::ms_up_to_a_day(interval));
        self
    }

    /// Lets a request hold the records of many keys. By default, it holds those of one, or one
    /// change of a table.
    pub fn mix_keys(mut self) -> Self {
        self.options.mix_keys = Some(true);
        self
    }

    /// Sets the most records of one request, from 1 to 10,000. The default is 100.
    pub fn max_records(mut self, count: u32) -> Self {
        self.options.max_records = Some(count);
        self
    }

    /// Sets the most requests at a time, from 1 to 100. The default is 4. Tables have one
    /// request at a time.
    pub fn concurrency(mut self, count: u32) -> Self {
        self.options.concurrency = Some(count);
        self
    }

    /// Sets the time for one request. The default is 30 s, and a time above a day, such as
    /// `Duration::MAX`, counts as a day.
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.options.timeout = Some(js::ms_up_to_a_day(timeout));
        self
    }

    /// Sets how often a record is sent again before it counts as failed. By default, there is no
    /// limit.
    pub fn retries(mut self, count: u32) -> Self {
        self.options.retry.retries = Some(count);
        self
    }

    /// Sets the first and the longest delay before a retry. The defaults are 1 s and 5 min, and a
    /// time above a day counts as a day.
    pub fn retry_delays(mut self, first: Duration, longest: Duration) -> Self {
        self.options.retry.initial_retry_time = Some(js::ms_up_to_a_day(first));
        self.options.retry.max_retry_time = Some(js::ms_up_to_a_day(longest));
        self
    }

    /// Sets the topic of the failed records. The default is `dlq.` and the topic's name. Tables
    /// have none.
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

    /// Starts the outbox. Call this in every tab: the one that was loaded last sends, and another
    /// takes over when it closes.
    ///
    /// `send` takes records to the server, and returns a `web_sys::Response` or a [`Verdict`].
    /// After an `Err`, the records are sent again. Its future is dropped after the
    /// [`timeout`](Self::timeout), when another tab has taken over, or 2 s after a stop.
    ///
    /// For an error that is no `JsValue`, call [`start_with`](Self::start_with).
    pub async fn start<V: Into<Verdict>>(
        self,
        send: impl AsyncFn(OutboxRequest) -> Result<V, JsValue> + 'static,
    ) -> Result<Outbox, Error> {
        let Self {
            shared,
            options,
            pull,
        } = self;
        shared.check_open()?;
        let scope = CallScope::default();
        let send = send::bind(send, scope.clone());
        let pull = pull.map(|pull| pull.bind(scope.clone()));
        let options = js::to_js(&options)?;
        js::set(&options, "send", send.as_ref().clone());
        if let Some(pull) = &pull {
            js::set(&options, "pull", pull.as_ref().clone());
        }
        let handle = shared.clients.outbox(options);

        // Requests outlive the last `Outbox`, and need the cluster to store their results.
        let stopped = JsFuture::from(handle.stopped());
        let needed = (send, pull, Arc::clone(&shared));
        spawn_local(async move {
            let _ = stopped.await;
            drop(needed);
        });

        let running = Arc::new(Running {
            shared,
            handle,
            scope,
        });
        running.shared.wait(running.handle.ready()).await?;
        Ok(Outbox { running })
    }

    /// Like [`start`](Self::start), for a `send` that fails with any [`RequestError`], such as
    /// `Box<dyn std::error::Error>` or `anyhow::Error`. A closure has to name that type, as in
    /// `Ok::<_, anyhow::Error>(Verdict::Delivered)`.
    pub async fn start_with<V: Into<Verdict>, E: RequestError<Kind>, Kind>(
        self,
        send: impl AsyncFn(OutboxRequest) -> Result<V, E> + 'static,
    ) -> Result<Outbox, Error> {
        self.start(async move |request| send(request).await.map_err(E::into_thrown))
            .await
    }
}
