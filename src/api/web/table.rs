//! A topic as a table of serde's types, and the stream of its changes.

use std::collections::BTreeMap;
use std::future::poll_fn;
use std::marker::PhantomData;
use std::pin::Pin;
use std::sync::{Arc, Weak};
use std::task::{Context, Poll, ready};

use futures_core::Stream;
use js_sys::{Uint8Array, Uint32Array};
use serde::de::{self, DeserializeOwned};
use serde::{Deserialize, Serialize};
use wasm_bindgen_futures::JsFuture;

use super::js::{self, Shared, TableHandle};
use super::messages::decode;
use super::subscription::Subscription;
use crate::error::{Error, ErrorKind};

/// The latest value of each key of a topic, which every tab keeps up to date. Rows are stored as
/// serde_json writes them, so a `u64` stays exact, and a JavaScript table with `decode: 'json'` can
/// share the topic.
///
/// A write begins when you call it, not when you await it, so writes keep the order of the calls.
/// Dropping its future does not cancel it. When it resolves, the row is stored, and this table has
/// it.
///
/// Clones are cheap and equal. The table closes when they have been dropped.
pub struct Table<T> {
    open: Arc<OpenTable>,
    row: PhantomData<fn(T) -> T>,
}
js::opaque_debug!(Table<T>);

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

    /// Like [`put`](Self::put), but the outbox does not send it. Use it for the server's own rows.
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

    /// Like [`delete`](Self::delete), but the outbox does not send it.
    pub fn delete_local(&self, key: &str) -> impl Future<Output = Result<(), Error>> + use<T> {
        self.write(key, None, false)
    }

    /// Reads one row. This fails with [`ErrorKind::InvalidInput`] if the row does not fit `T`, as
    /// may one that another version of your app has written.
    pub fn get(&self, key: &str) -> Result<Option<T>, Error> {
        let OpenTable { shared, handle, .. } = &*self.open;
        let json = handle.get(key).map_err(|thrown| shared.error(&thrown))?;
        json.map(|json| self.decode(key, &json)).transpose()
    }

    /// Copies all rows. One that does not fit `T` has its error in its place, so it neither goes
    /// unnoticed nor hides the others. The call itself fails if the table has stopped, or has a key
    /// that is not UTF-8.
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
            let row = self.decode(&key, json);
            (key, row)
        });
        Ok(decoded.collect())
    }

    /// Returns a stream of the keys that any tab changes from now on.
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
        let json = row.map(|row| self.encode(key, row)).transpose();
        let written =
            json.map(|json| JsFuture::from(self.open.handle.write(key, json, is_upstream)));
        let shared = Arc::clone(&self.open.shared);
        async move { shared.wait(written?).await.map(drop) }
    }

    fn encode(&self, key: &str, row: &T) -> Result<Uint8Array, Error> {
        let readable = |json: Vec<u8>| {
            // A JavaScript table and `OutboxRecord::json` would take it for a deletion.
            if json == b"null" {
                return Err(de::Error::custom(
                    "it is null. To remove a row, call delete",
                ));
            }
            // serde_json writes NaN as `null`, so an unreadable row could replace a good one.
            serde_json::from_slice::<T>(&json).map(|_| json)
        };
        let json = serde_json::to_vec(row)
            .and_then(readable)
            .map_err(|cause| {
                let message = format!(
                    "cannot store row '{key}' of '{}' as JSON: {cause}",
                    self.open.topic
                );
                Error::new(ErrorKind::InvalidInput, message)
            })?;
        Ok(Uint8Array::from(json.as_slice()))
    }

    fn decode(&self, key: &str, json: &[u8]) -> Result<T, Error> {
        decode(
            Some(json),
            format_args!("row '{key}' of '{}'", self.open.topic),
        )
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

/// A `futures::Stream` of the keys whose rows were put or deleted. Each item has all keys that have
/// changed since the last one, each of them once, so a slow reader misses none.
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
