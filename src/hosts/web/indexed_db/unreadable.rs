//! Reads rows one by one, after a request for many has failed. A value that is lost for good is
//! read as empty, which its owner then finds damaged. Its row stays, and every later read tries it
//! again.
//!
//! Chromium and Firefox keep a large value in its own file, which a disk cleaner may delete, or a
//! power cut may shorten. Only one error proves a loss: Chromium's for a missing file. Its
//! `UnknownError` stands for a short file, but also for a lack of memory (`IDBRequestLoader`).
//! Firefox's `NotReadableError` includes a denied access (`ClampResultCode`).
//!
//! After any other error a value is *suspect*, and its reads fail. It is lost once they have failed
//! for `PATIENCE_MS`, provided that the browser can store and read another large value. An entry of
//! the write-ahead log stays suspect, because a damaged one is deleted. Few entries have a file:
//! see `FILELESS_BYTES_MAX`.

use std::cell::{Cell, RefCell};

use gloo_timers::future::TimeoutFuture;
use js_sys::{Array, Uint8Array};
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{IdbCursorDirection, IdbRequest, IdbTransaction};

use tabmq_base::rng::Rng;
use tabmq_base::sorted::SortedMap;
use tabmq_base::types::{LogId, Offset};
use tabmq_log::io::{Chunk, IoError};
use tabmq_log::{Opened, intact_batches};
use tabmq_storage::database::Read;

use super::connection::{Connection, Mode, delete_database, io_error_from_dom, store_in, thrown};
use super::listing::Record;
use super::migrations::{JOURNAL, META};
use super::rows::{Assembly, log_key, page, span, store_of, value_of};
use crate::clock;

/// Half of the time in which a broker must open.
const PATIENCE_MS: f64 = 10_000.0;
/// The most that the time between two failures counts, because the tab may have been frozen.
const STEP_MS_MAX: f64 = 2000.0;
/// A suspect that was not read for this long is forgotten. Its row may have been replaced.
const FORGET_MS: f64 = 60_000.0;
const RETRY_MS: u32 = 500;
/// The number of values that one transaction reads.
const PAGE_ROWS: usize = 16;
/// Firefox keeps a value in a file from 1 MiB on.
const PROBE_BYTES: usize = 1280 << 10;

/// What is known of a database's unreadable values.
#[derive(Default)]
pub(crate) struct Unreadable {
    /// By store and key.
    suspects: RefCell<SortedMap<String, Suspect>>,
    /// Set while the broker opens: the time that counts for a new suspect. Then a read waits
    /// instead of failing.
    opening: Cell<Option<f64>>,
    is_probing: Cell<bool>,
    /// For each log, an offset below which the records were stored, although not all can be read.
    stored_ends: RefCell<SortedMap<LogId, Offset>>,
}

/// A value that has failed to be read, but does not count as lost yet.
struct Suspect {
    failing_ms: f64,
    failed_at: f64,
}

impl Unreadable {
    /// Makes reads wait instead of failing, because nobody would repeat the reads that open the
    /// logs.
    pub(crate) fn begin_opening(&self) {
        self.opening.set(Some(0.0));
    }

    /// Keeps the logs from taking a lost value at their end for a torn write, which they would
    /// delete without reporting a loss.
    pub(crate) fn end_opening(&self, opened: &mut Opened) {
        self.opening.set(None);
        for (log, end) in self.stored_ends.take() {
            if let Some(opening) = opened.logs.get_mut(&log) {
                opening.note_stored(end);
            }
        }
    }

    /// The keys and the values of a whole store.
    pub(crate) async fn all(
        &self,
        connection: &Connection,
        store: &'static str,
    ) -> Result<(Array, Array), IoError> {
        let keys = Array::new();
        let values = Array::new();
        for page in keys_in(connection, store, &JsValue::UNDEFINED, 0)
            .await?
            .chunks(PAGE_ROWS)
        {
            for (key, value) in self.rows(connection, store, page).await? {
                keys.push(&key);
                values.push(&value.unwrap_or_else(|| value_of(&[])));
            }
        }
        Ok((keys, values))
    }

    /// As `Database::read`.
    pub(crate) async fn read(
        &self,
        connection: &Connection,
        read: Read,
    ) -> Result<Vec<Chunk>, IoError> {
        let store = store_of(read.log);
        let first = floor(connection, read).await?;
        let mut chunks = Assembly::default();
        let mut damaged = Vec::new();
        let mut last = None;
        let mut bytes = 0;

        'pages: loop {
            let range = page(read.log, first, last.as_ref(), None)?.into();
            let keys = keys_in(connection, store, &range, PAGE_ROWS as u32).await?;
            for (key, value) in self.rows(connection, store, &keys).await? {
                let Some((_, base)) = log_key(&key) else {
                    continue;
                };
                if value.is_none() {
                    damaged.push(base);
                }
                // Without the piece before it, a piece would be taken for the beginning of a batch.
                let value = value
                    .filter(|_| damaged.last() != Some(&base))
                    .unwrap_or_default();
                chunks.add(&key, &value);
                if base >= read.from {
                    bytes += value
                        .dyn_ref::<Uint8Array>()
                        .map_or(0, |bytes| bytes.length() as usize);
                    if bytes >= read.bytes_max && !chunks.is_open() {
                        break 'pages;
                    }
                }
            }
            if keys.len() < PAGE_ROWS {
                break;
            }
            last = keys.last().cloned();
        }

        let chunks = chunks.finish();
        if let Some(chunk) = chunks.iter().rfind(|chunk| damaged.contains(&chunk.base)) {
            // The chunk may have lost only its last piece.
            let end = intact_batches(chunk, true)
                .last()
                .map_or(chunk.base, |(header, _)| header.next_offset());
            let mut ends = self.stored_ends.borrow_mut();
            let known = ends.entry(read.log).or_default();
            *known = end.plus(1).max(*known);
        }
        Ok(chunks)
    }

    /// The rows that have these keys. A lost value is `None`.
    async fn rows(
        &self,
        connection: &Connection,
        store: &'static str,
        keys: &[JsValue],
    ) -> Result<Vec<(JsValue, Option<JsValue>)>, IoError> {
        let get = |transaction: &IdbTransaction| {
            keys.iter()
                .map(|key| store_in(transaction, store)?.get(key))
                .collect::<Result<Vec<_>, _>>()
        };

        let mut has_probed = false;
        loop {
            let mut rows = Vec::new();
            let mut suspect_error = None;
            let mut failing_ms = PATIENCE_MS;
            for (key, request) in keys
                .iter()
                .zip(connection.transact(&[store], Mode::ReadEach, get).await?)
            {
                let Some(error) = request.error().map_err(|error| thrown(&error))? else {
                    // The row may have been deleted since it was listed.
                    let value = Some(result_of(&request)?).filter(|value| !value.is_undefined());
                    rows.extend(value.map(|value| (key.clone(), Some(value))));
                    continue;
                };
                if error.name() == "AbortError" {
                    return Err(io_error_from_dom(Some(error)));
                }
                rows.push((key.clone(), None));
                if error.name() != "NotReadableError" || !error.message().contains("missing file") {
                    failing_ms = failing_ms.min(self.note_failure(format!("{store} {key:?}")));
                    suspect_error = Some(io_error_from_dom(Some(error)));
                }
            }

            let Some(error) = suspect_error else {
                return Ok(rows);
            };
            match (failing_ms >= PATIENCE_MS, self.opening.get()) {
                (true, _) if store == JOURNAL => return Err(error),
                (true, _) if has_probed => return Ok(rows),
                // Then the values get a last try, because a general failure may just have ended.
                (true, _) if self.reads_other_values(connection).await => has_probed = true,
                (false, Some(_)) => TimeoutFuture::new(RETRY_MS).await,
                _ => return Err(error),
            }
        }
    }

    /// Returns the time for which this value has failed.
    fn note_failure(&self, name: String) -> f64 {
        let now = clock::now_ms();
        let mut suspects = self.suspects.borrow_mut();
        suspects.retain(|_, suspect| now - suspect.failed_at < FORGET_MS);
        let failing_ms = match suspects.get(&name) {
            Some(known) => known.failing_ms + (now - known.failed_at).min(STEP_MS_MAX),
            None => self.opening.get().unwrap_or(0.0),
        };

        suspects.insert(
            name,
            Suspect {
                failing_ms,
                failed_at: now,
            },
        );
        failing_ms
    }

    /// True if the browser can store and read a large value, so that a failure is not a general
    /// one.
    async fn reads_other_values(&self, connection: &Connection) -> bool {
        if self.is_probing.replace(true) {
            return false;
        }

        let name = format!("{}/probe", connection.name);
        let works = probe(&name).await.is_ok();
        // If this fails, the next probe uses the same database.
        let _ = delete_database(&name).await;
        self.is_probing.set(false);

        if works {
            // A power cut shortens several files, and an opening has no time to wait for each.
            self.opening.set(
                self.opening
                    .get()
                    .map(|_| PATIENCE_MS - f64::from(RETRY_MS)),
            );
        } else {
            self.suspects.take();
        }
        works
    }
}

/// Stores a large value in the database `name`, and reads it.
async fn probe(name: &str) -> Result<(), IoError> {
    // The bytes are random, because browsers compress values.
    let mut rng = Rng::new(0);
    let noise: Vec<u8> = (0..PROBE_BYTES).map(|_| rng.next_u64() as u8).collect();

    let connection = Connection::open(name).await?;
    let key = JsValue::from(0);
    let put = |transaction: &IdbTransaction| {
        store_in(transaction, META)?.put_with_key(&value_of(&noise), &key)
    };
    connection
        .transact(&[META], Mode::Write { strict: false }, put)
        .await?;
    connection
        .transact(&[META], Mode::Read, |transaction| {
            store_in(transaction, META)?.get(&key)
        })
        .await
        .map(drop)
}

/// The base of the chunk with which a read begins, or an offset below it.
async fn floor(connection: &Connection, Read { log, from, .. }: Read) -> Result<Offset, IoError> {
    let store = store_of(log);
    let up_to = JsValue::from(span(log, Offset(-1), from.plus(1))?);
    let ask = |transaction: &IdbTransaction| {
        store_in(transaction, store)?
            .open_key_cursor_with_range_and_direction(&up_to, IdbCursorDirection::Prev)
    };
    let cursor = result_of(&connection.transact(&[store], Mode::Read, ask).await?)?;
    let key = if cursor.is_null() {
        cursor
    } else {
        cursor.unchecked_ref::<Record>().key()
    };
    Ok(log_key(&key).map_or(from, |(_, base)| base))
}

/// The first `count` keys in `range`. A count of 0 and an undefined range are no limits.
async fn keys_in(
    connection: &Connection,
    store: &'static str,
    range: &JsValue,
    count: u32,
) -> Result<Vec<JsValue>, IoError> {
    let ask = |transaction: &IdbTransaction| {
        store_in(transaction, store)?.get_all_keys_with_key_and_limit(range, count)
    };
    Ok(
        result_of(&connection.transact(&[store], Mode::Read, ask).await?)?
            .unchecked_into::<Array>()
            .to_vec(),
    )
}

fn result_of(request: &IdbRequest) -> Result<JsValue, IoError> {
    request.result().map_err(|error| thrown(&error))
}
