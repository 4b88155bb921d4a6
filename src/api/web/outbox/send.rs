//! The app's `send` closure: what it gets, what it returns, and how JavaScript calls it.

use std::future::poll_fn;
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::Poll;

use js_sys::{Array, JSON, Promise};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::future_to_promise;
use web_sys::{AbortSignal, Response};

use super::records::OutboxRecord;
use crate::web::js::{self, Waiter};

/// The records for one call of an outbox's `send`.
#[derive(Debug, Clone)]
pub struct OutboxRequest {
    records: Vec<OutboxRecord>,
    js_records: Array,
    signal: AbortSignal,
}

impl OutboxRequest {
    /// At least one record. Those of one key are in the order in which they were stored.
    pub fn records(&self) -> &[OutboxRecord] {
        &self.records
    }

    /// The body that `JSON.stringify(records)` gives in JavaScript: an array of objects whose `key`
    /// and `value` are texts. Return its error from `send`, so that a record that is not UTF-8
    /// counts as failed.
    pub fn to_json(&self) -> Result<String, JsValue> {
        JSON::stringify(&self.js_records).map(String::from)
    }

    /// Pass this on to `fetch`. It is aborted when the outbox stops waiting for this call.
    pub fn signal(&self) -> &AbortSignal {
        &self.signal
    }
}

/// What has become of the records of an [`OutboxRequest`].
#[derive(Debug, Clone)]
#[non_exhaustive]
pub enum Verdict {
    /// The server has them all.
    Delivered,
    /// The server will never accept one of them, for this reason. The outbox finds that record with
    /// smaller requests, and keeps it as [failed](crate::Outbox::failed).
    Refused(String),
    /// They are sent again later. The text says why.
    Retry(String),
    /// The response decides, by the rules in `docs/browser/outbox.md`. They also cover redirects,
    /// login pages and `Retry-After`.
    Response(Response),
}

impl From<Response> for Verdict {
    fn from(response: Response) -> Self {
        Self::Response(response)
    }
}

impl Verdict {
    /// What a `send` in JavaScript would return.
    fn into_js(self) -> JsValue {
        match self {
            Self::Delivered => true.into(),
            Self::Refused(reason) => {
                let error = js_sys::Error::new(&reason);
                error.set_name("RejectError");
                error.into()
            }
            Self::Retry(reason) => js_sys::Error::new(&reason).into(),
            Self::Response(response) => response.into(),
        }
    }
}

/// Tells whether the code that runs was called by `send`.
#[derive(Clone, Default)]
pub(super) struct SendScope(Arc<AtomicBool>);

impl SendScope {
    pub fn is_entered(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }

    /// Runs a call of `send` in this scope.
    async fn enter<T>(&self, call: impl Future<Output = T>) -> T {
        let mut call = pin!(call);
        poll_fn(|context| {
            self.0.store(true, Ordering::Relaxed);
            let result = call.as_mut().poll(context);
            self.0.store(false, Ordering::Relaxed);
            result
        })
        .await
    }
}

/// Makes the package's option `send` of a closure.
pub(super) fn bind<V: Into<Verdict>>(
    send: impl AsyncFn(OutboxRequest) -> Result<V, JsValue> + 'static,
    scope: SendScope,
) -> Closure<dyn Fn(Array, JsValue) -> Promise> {
    let send = Rc::new(send);
    Closure::new(move |js_records: Array, context: JsValue| {
        let send = Rc::clone(&send);
        let scope = scope.clone();
        future_to_promise(async move {
            let signal: AbortSignal = js::get(&context, "signal").unchecked_into();
            let request = OutboxRequest {
                records: js_records
                    .iter()
                    .map(OutboxRecord::from_js)
                    .collect::<Result<_, _>>()?,
                js_records,
                signal: signal.clone(),
            };
            let call = scope.enter(async { send(request).await });
            let verdict = until_aborted(&signal, call).await?;
            Ok(verdict.into().into_js())
        })
    })
}

/// Drops the call when the signal is aborted. Otherwise it could send old records after newer ones.
async fn until_aborted<V>(
    signal: &AbortSignal,
    call: impl Future<Output = Result<V, JsValue>>,
) -> Result<V, JsValue> {
    let waiter = Waiter::default();
    signal.add_event_listener_with_callback("abort", waiter.callback().unchecked_ref())?;

    let mut call = pin!(call);
    poll_fn(|context| {
        if signal.aborted() {
            return Poll::Ready(Err(signal.reason()));
        }
        waiter.register(context);
        call.as_mut().poll(context)
    })
    .await
}
