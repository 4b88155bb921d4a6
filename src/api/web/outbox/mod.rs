//! The outbox, which delivers the records of a topic or the changes of tables to a server.
//! `docs/browser/outbox.md` and `docs/browser/sync.md` say what it promises.

mod builder;
mod calls;
mod page;
mod pull;
mod records;
mod send;
mod state;

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use js_sys::{Array, Number};
use serde::Serialize;
use wasm_bindgen::{JsCast, JsValue};

pub use builder::OutboxBuilder;
pub use calls::RequestError;
pub use page::Page;
pub use pull::{PullRequest, Pulled};
pub use records::{FailedRecord, OutboxRecord};
pub use send::{OutboxRequest, Verdict};
pub use state::{OutboxState, OutboxStates};

use super::js::{self, OutboxHandle, Shared};
use crate::error::Error;
use calls::CallScope;

/// Delivers the records of a topic to your server, at least once, and those of one key in order.
/// They wait through reloads and time offline. The changes of tables arrive in the order of their
/// writes, and the outbox can [pull](OutboxBuilder::pull) the server's rows.
///
/// Clones are cheap and equal. The outbox stops when they have been dropped, even if a task still
/// reads its [`states`](Self::states) or waits for a [`flush`](Self::flush).
#[derive(Clone)]
#[must_use = "an outbox stops when it is dropped"]
pub struct Outbox {
    running: Arc<Running>,
}
js::opaque_debug!(Outbox);

struct Running {
    shared: Arc<Shared>,
    handle: OutboxHandle,
    scope: CallScope,
}

impl Outbox {
    /// Waits until the server has every record that was stored before, whichever tab sends. This
    /// fails with [`ErrorKind::Refused`](crate::ErrorKind::Refused) while one of them is among the
    /// [`failed`](Self::failed) ones, and with the code `outboxStopped` if the outbox is stopped or
    /// dropped first.
    pub fn flush(&self) -> Flush {
        Flush {
            shared: Arc::clone(&self.running.shared),
            outbox: self.running.handle.outbox().into(),
            options: FlushOptions::default(),
        }
    }

    /// The current state.
    pub fn state(&self) -> OutboxState {
        OutboxState::from_js(&self.running.handle.outbox().snapshot())
    }

    /// Returns a stream of the current state and the later ones.
    pub fn states(&self) -> OutboxStates {
        OutboxStates::new(&self.running.handle)
    }

    /// Lists up to `limit` records that the outbox has given up, oldest first. In a table, a later
    /// write to the same key replaces a failed change.
    pub async fn failed(&self, limit: u32) -> Result<Vec<FailedRecord>, Error> {
        #[derive(Serialize)]
        struct Options {
            limit: u32,
        }

        let records: Array = self
            .call("failed", js::to_js(&Options { limit })?)
            .await?
            .unchecked_into();
        records.iter().map(FailedRecord::from_js).collect()
    }

    /// Sends a failed record again. A table's change gets the server's present row as its `base`.
    /// Returns false if there is no such record.
    pub async fn retry(&self, id: &str) -> Result<bool, Error> {
        Ok(self.call("retry", id.into()).await?.is_truthy())
    }

    /// Discards a failed record. A table shows the server's row again. Returns false if there is no
    /// such record.
    pub async fn cancel(&self, id: &str) -> Result<bool, Error> {
        Ok(self.call("cancel", id.into()).await?.is_truthy())
    }

    /// Ends the delays before retries and pulls at once, in whichever tab sends, for example after
    /// a login.
    pub fn try_now(&self) {
        self.running.handle.outbox().try_now();
    }

    /// Waits up to 2 s for the running requests, and lets another tab continue. The records stay
    /// stored. Inside `send` or `pull`, this returns at once, and no further request begins.
    pub async fn stop(&self) -> Result<(), Error> {
        let Running {
            shared,
            handle,
            scope,
        } = &*self.running;
        handle.stop();
        if scope.is_entered() {
            return Ok(());
        }
        shared.wait(handle.stopped()).await.map(drop)
    }

    async fn call(&self, method: &str, argument: JsValue) -> Result<JsValue, Error> {
        let Running { shared, handle, .. } = &*self.running;
        shared.call(&handle.outbox(), method, argument).await
    }
}

impl PartialEq for Outbox {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.running, &other.running)
    }
}

impl Eq for Outbox {}

impl Drop for Running {
    fn drop(&mut self) {
        self.handle.stop();
    }
}

/// The options of [`Outbox::flush`]. Await it to begin, and drop the future to stop waiting.
#[derive(Clone)]
#[must_use]
pub struct Flush {
    shared: Arc<Shared>,
    /// The package's outbox. An `Outbox` would keep it running.
    outbox: JsValue,
    options: FlushOptions,
}
js::opaque_debug!(Flush);

#[derive(Debug, Clone, Default, Serialize)]
struct FlushOptions {
    timeout: Option<f64>,
}

impl Flush {
    /// Sets the time after which the wait fails with
    /// [`ErrorKind::Unavailable`](crate::ErrorKind::Unavailable). The records still wait. By
    /// default, and with `Duration::MAX`, there is no limit.
    pub fn timeout(mut self, timeout: Duration) -> Self {
        let ms = timeout.as_millis().max(1) as f64;
        self.options.timeout = (ms <= Number::MAX_SAFE_INTEGER).then_some(ms);
        self
    }
}

impl IntoFuture for Flush {
    type Output = Result<(), Error>;
    type IntoFuture = Pin<Box<dyn Future<Output = Self::Output>>>;

    fn into_future(self) -> Self::IntoFuture {
        Box::pin(async move {
            self.shared
                .call_abortable(&self.outbox, "flush", &self.options)
                .await
                .map(drop)
        })
    }
}
