//! The app's `send` closure: what it gets, what it returns, and how JavaScript calls it.

use std::sync::OnceLock;

use js_sys::Array;
use wasm_bindgen::prelude::*;
use web_sys::{AbortSignal, Response};

use super::calls::{CallScope, Callback, callback, response};
use super::records::OutboxRecord;
use crate::web::js;

/// The records for one call of an outbox's `send`.
#[derive(Debug, Clone)]
pub struct OutboxRequest {
    records: Vec<OutboxRecord>,
    /// A test's request makes it on demand, because that takes JavaScript.
    signal: OnceLock<AbortSignal>,
}

impl OutboxRequest {
    /// Makes a request for a unit test, from [`Record`](crate::Record)s or [`OutboxRecord`]s. A
    /// record without an `id` gets its index. Only [`signal`](Self::signal) and the error of
    /// [`to_json`](Self::to_json) need wasm.
    pub fn new(records: impl IntoIterator<Item = impl Into<OutboxRecord>>) -> Self {
        let mut records = Vec::from_iter(records.into_iter().map(Into::into));
        for (index, OutboxRecord { id, .. }) in records.iter_mut().enumerate() {
            if id.is_empty() {
                *id = index.to_string();
            }
        }
        Self {
            records,
            signal: OnceLock::new(),
        }
    }

    /// At least one record. Those of one key, and the changes of tables, are in the order in which
    /// they were stored.
    pub fn records(&self) -> &[OutboxRecord] {
        &self.records
    }

    /// The records as a JSON array, like `JSON.stringify(records)` in JavaScript: their `key`,
    /// `value` and `base` are texts. Return its error from a `send` that fails with a `JsValue`, so
    /// that a record that is not UTF-8 counts as failed.
    pub fn to_json(&self) -> Result<String, JsValue> {
        if !self.records.iter().all(OutboxRecord::is_text) {
            return Err(js::refusal(
                "The record has bytes that are not UTF-8, which to_json would change. Encode them in send.",
            ));
        }
        Ok(serde_json::to_string(&self.records).map_err(JsError::from)?)
    }

    /// Pass this on to `fetch`. It is aborted when the outbox stops waiting for this call.
    pub fn signal(&self) -> &AbortSignal {
        self.signal.get_or_init(js::idle_signal)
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
    /// The status and the body that another HTTP client has got decide. The outbox then sees no
    /// redirect, `Content-Type` or `Retry-After`, so a login page with status 200 would count as
    /// delivered. Return [`Retry`](Self::Retry) after a redirect or for an HTML page.
    Status(u16, String),
}

impl From<Response> for Verdict {
    fn from(response: Response) -> Self {
        Self::Response(response)
    }
}

impl Verdict {
    /// What a `send` in JavaScript would return.
    fn into_js(self) -> Result<JsValue, JsValue> {
        Ok(match self {
            Self::Delivered => true.into(),
            Self::Refused(reason) => js::refusal(&reason),
            Self::Retry(reason) => js_sys::Error::new(&reason).into(),
            Self::Response(response) => response.into(),
            Self::Status(status, body) => response(status, &body)?.into(),
        })
    }
}

/// Makes the package's option `send` of a closure.
pub(super) fn bind<V: Into<Verdict>>(
    send: impl AsyncFn(OutboxRequest) -> Result<V, JsValue> + 'static,
    scope: CallScope,
) -> Callback {
    let call = async move |records: JsValue, signal: AbortSignal| {
        let records: Array = records.unchecked_into();
        let records = records.iter().map(OutboxRecord::from_js);
        let request = OutboxRequest {
            records: records.collect::<Result<_, _>>()?,
            signal: signal.into(),
        };
        send(request).await?.into().into_js()
    };
    callback(call, scope)
}
