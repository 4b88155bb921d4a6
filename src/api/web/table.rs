//! A topic as a table of serde's types, and the stream of its changes.

use std::collections::BTreeMap;
use std::future::poll_fn;
use std::marker::PhantomData;
use std::pin::Pin;
use std::sync::{Arc, Weak};
use std::task::{Context, Poll, ready};

use futures_core::Stream;
use js_sys::{Uint8Array, Uint32Array};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::{JsFuture, spawn_local};

use super::js::{self, Shared, TableHandle};
use super::rows::{decode_row, encode_row};
use super::subscription::Subscription;
use crate::error::{Error, ErrorKind};

/// The latest value of each key of a topic, which every tab keeps up to date. Rows are stored as
/// serde_json writes them, so a `u64` stays exact, and a JavaScript table with `decode: 'json'` can
/// share the topic.
///
/// A write begins when you call it, not when you await it, so writes keep the order of the calls.
/// Dropping its future does not cancel it. [`get`](Self::get) has the row at once, and loses it
/// again if it can't be stored. When the future resolves, the row is stored.
///
/// With an [outbox](crate::Outbox), a table shows the server's rows with the unsent changes laid
/// over them. `docs/browser/sync.md` has the rules.
///
/// Clones are cheap and equal. The table closes when they have been dropped.
pub struct Table<T> {
    open: Arc<OpenTable>,
    row: PhantomData<fn(T) -> T>,
}
js::opaque_debug!(Table<T>);

/// Whether the server has a key's latest write: see [`Table::status`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum RowStatus {
    /// The key has no change that the server lacks.
    Synced,
    /// The outbox has yet to deliver a change.
    Waiting,
    /// The outbox has given the change up, and lists it as [failed](crate::Outbox::failed).
    Failed,
}

struct OpenTable {
    shared: Arc<Shared>,
    handle: TableHandle,
    topic: String,
}

/// What `rows` in table.js returns.
#[derive(Deserialize)]
struct PackedRows {
    keys: Vec<String>,
    #[serde(with = "serde_wasm_bindgen::preserve")]
    lengths: Uint32Array,
    #[serde(with = "serde_wasm_bindgen::preserve")]
    bytes: Uint8Array,
}

impl<T: Serialize + DeserializeOwned> Table<T> {
    pub(super) async fn open(shared: Arc<Shared>, topic: &str) -> Result<Self, Error> {
        shared.check_open()?;
        let handle = shared
            .clients
            .table(topic)
            .map_err(|thrown| shared.error(&thrown))?;
        let open = Arc::new(OpenTable {
            shared,
            handle,
            topic: topic.to_owned(),
        });
        open.shared.wait(open.handle.ready()).await?;
        Ok(Self {
            open,
            row: PhantomData,
        })
    }

    /// Stores a row, which the topic's outbox then sends. This fails with
    /// [`ErrorKind::InvalidInput`] if the row can't be read back from JSON, as with `f64::NAN`, or
    /// if its JSON is `null`, as that of `None` or `()` is. serde_json writes a field with
    /// `Some(f64::NAN)` like one with `None`.
    pub fn put(&self, key: &str, row: &T) -> impl Future<Output = Result<(), Error>> + use<T> {
        self.write(key, Some(row), true)
    }

    /// Stores what `change` returns for the latest row, like [`put`](Self::put). No `update` of
    /// another tab comes between, so `change` may be called again with a newer row. This fails, and
    /// stores nothing, if the latest row does not fit `T`.
    pub fn update<F: Fn(Option<T>) -> T + 'static>(
        &self,
        key: &str,
        change: F,
    ) -> impl Future<Output = Result<(), Error>> + use<T, F>
    where
        T: 'static,
    {
        let (topic, own_key) = (self.open.topic.clone(), key.to_owned());
        let change = Closure::<dyn Fn(Option<Vec<u8>>) -> Result<Uint8Array, JsValue>>::new(
            move |json: Option<Vec<u8>>| {
                let row = json.map(|json| decode_row(&topic, &own_key, &json));
                let json = encode_row(&topic, &own_key, &change(row.transpose()?))?;
                Ok(Uint8Array::from(json.as_slice()))
            },
        );
        let written = self.check_key(key).map(|()| {
            let written = self.open.handle.update(key, change.as_ref());
            // The write outlives its future, and needs the closure until it ends.
            let ended = JsFuture::from(written.clone());
            spawn_local(async move {
                let _ = ended.await;
                drop(change);
            });
            JsFuture::from(written)
        });
        self.stored(written)
    }

    /// Like [`put`](Self::put), for the server's own row. The outbox does not send it, and it stays
    /// under an unsent change.
    pub fn put_local(
        &self,
        key: &str,
        row: &T,
    ) -> impl Future<Output = Result<(), Error>> + use<T> {
        self.write(key, Some(row), false)
    }

    /// Deletes a row. The topic's outbox sends a record without a value.
    pub fn delete(&self, key: &str) -> impl Future<Output = Result<(), Error>> + use<T> {
        self.write(key, None, true)
    }

    /// Like [`put_local`](Self::put_local), for a row that the server has deleted.
    pub fn delete_local(&self, key: &str) -> impl Future<Output = Result<(), Error>> + use<T> {
        self.write(key, None, false)
    }

    /// Reads one row. This fails with [`ErrorKind::InvalidInput`] if the row does not fit `T`, as
    /// may one that another version of your app has written.
    pub fn get(&self, key: &str) -> Result<Option<T>, Error> {
        let OpenTable { shared, handle, .. } = &*self.open;
        let json = handle.get(key).map_err(|thrown| shared.error(&thrown))?;
        self.check_key(key)?;
        json.map(|json| decode_row(&self.open.topic, key, &json))
            .transpose()
    }

    /// Whether a key has a change that the server lacks, also a deletion. Until the table has had
    /// an outbox, all keys count as synced. Like [`get`](Self::get), this fails for a key that is
    /// not UTF-8.
    pub fn status(&self, key: &str) -> Result<RowStatus, Error> {
        self.check_key(key)?;
        let OpenTable { shared, handle, .. } = &*self.open;
        js::from_js(handle.status(key).map_err(|thrown| shared.error(&thrown))?)
    }

    /// Copies all rows. One that does not fit `T` has its error in its place, so it neither goes
    /// unnoticed nor hides the others. The call itself fails only if the table has stopped.
    ///
    /// A row whose key is not UTF-8 is such an error too. In its key, here and in
    /// [`changes`](Self::changes), each byte above 127 is U+FFFD and two hex digits.
    pub fn rows(&self) -> Result<BTreeMap<String, Result<T, Error>>, Error> {
        let OpenTable { shared, handle, .. } = &*self.open;
        let packed: PackedRows =
            js::from_js(handle.rows().map_err(|thrown| shared.error(&thrown))?)?;

        let bytes = packed.bytes.to_vec();
        let mut rest = bytes.as_slice();
        let rows = packed.keys.into_iter().zip(packed.lengths.to_vec());
        let decoded = rows.map(|(key, length)| {
            let (json, later) = rest.split_at(length as usize);
            rest = later;
            let row = self
                .check_key(&key)
                .and_then(|()| decode_row(&self.open.topic, &key, json));
            (key, row)
        });
        Ok(decoded.collect())
    }

    /// Returns a stream of the keys whose row or [`status`](Self::status) changes from now on, in
    /// any tab.
    pub fn changes(&self) -> Changes {
        Changes {
            subscription: Subscription::new(|wake| Some(self.open.handle.changes(wake))),
            table: Arc::downgrade(&self.open),
        }
    }

    /// Waits until this table has all records that were stored before, also by other tabs.
    pub async fn sync(&self) -> Result<(), Error> {
        self.open
            .shared
            .wait(self.open.handle.sync())
            .await
            .map(drop)
    }

    fn write(
        &self,
        key: &str,
        row: Option<&T>,
        is_upstream: bool,
    ) -> impl Future<Output = Result<(), Error>> + use<T> {
        let written = self.check_key(key).and_then(|()| {
            let json = row.map(|row| encode_row(&self.open.topic, key, row));
            let json = json.transpose()?.as_deref().map(Uint8Array::from);
            Ok(self.open.handle.write(key, json, is_upstream).into())
        });
        self.stored(written)
    }

    fn stored(
        &self,
        written: Result<JsFuture, Error>,
    ) -> impl Future<Output = Result<(), Error>> + use<T> {
        let shared = Arc::clone(&self.open.shared);
        async move { shared.wait(written?).await.map(drop) }
    }

    /// Fails for the text that stands for a key that is not UTF-8. A write would go to another row.
    fn check_key(&self, key: &str) -> Result<(), Error> {
        let OpenTable { handle, topic, .. } = &*self.open;
        if !key.contains(char::REPLACEMENT_CHARACTER) || !handle.is_binary(key) {
            return Ok(());
        }
        let message =
            format!("the key '{key}' of '{topic}' is not UTF-8. Use read and a producer for it");
        Err(Error::new(ErrorKind::InvalidInput, message))
    }
}

impl<T> Clone for Table<T> {
    fn clone(&self) -> Self {
        Self {
            open: Arc::clone(&self.open),
            row: PhantomData,
        }
    }
}

impl<T> PartialEq for Table<T> {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.open, &other.open)
    }
}

impl<T> Eq for Table<T> {}

impl Drop for OpenTable {
    fn drop(&mut self) {
        js::detach(self.handle.close());
    }
}

/// A `futures::Stream` of the keys whose row or status has changed. Each item has all keys that
/// have changed since the last one, each of them once, so a slow reader misses none.
///
/// If the table stops, for example because the cluster is closed, that error is the last item.
/// The stream also ends when the table is dropped.
pub struct Changes {
    subscription: Subscription,
    table: Weak<OpenTable>,
}
js::opaque_debug!(Changes);

impl Changes {
    /// Waits for the next changes. Dropping the future loses none.
    pub async fn next(&mut self) -> Option<Result<Vec<String>, Error>> {
        poll_fn(|context| Pin::new(&mut *self).poll_next(context)).await
    }
}

impl Stream for Changes {
    type Item = Result<Vec<String>, Error>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        let Some(table) = self.table.upgrade() else {
            return Poll::Ready(None);
        };
        let next = ready!(self.subscription.poll(context));
        Poll::Ready(
            next.map(|keys| js::from_js(keys.map_err(|thrown| table.shared.error(&thrown))?)),
        )
    }
}
