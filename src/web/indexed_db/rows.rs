//! Splits chunks into the rows of a database, and defines the keys of rows.
//!
//! ```text
//! [log, base]                  a whole chunk (or a segment's row, in its own store)
//! [log, base, piece, pieces]   a chunk in pieces, counted from 0
//! ```
//!
//! IndexedDB on LevelDB stores a value above 64 KiB in its own file, which takes 5 to 10 ms. Up to about 200 KiB, two
//! or three smaller rows are written and read twice as fast; beyond that, reading from the file is faster.

use bytes::{Bytes, BytesMut};
use js_sys::{Array, Uint8Array};
use rexie::KeyRange;
use wasm_bindgen::{JsCast, JsValue};

use tabmq_base::types::{LogId, Offset};
use tabmq_log::io::{Chunk, IoError};
use tabmq_storage::journal::ENTRIES;

use super::connection::io_error;
use super::garbage;
use super::migrations::{CHUNKS, JOURNAL};

/// Maximum size of a piece.
const PIECE_BYTES_MAX: usize = 60 * 1024;
/// Chunks are split if their size is at least this
const PIECES_FROM: usize = 64 * 1024;
/// and below this.
const PIECES_BELOW: usize = 192 * 1024;
/// The largest offset: a JavaScript number is exact up to here.
pub const OFFSET_MAX: Offset = Offset((1 << 53) - 1);

/// The store that has the chunks of a log.
pub fn store_of(log: LogId) -> &'static str {
    if log == ENTRIES { JOURNAL } else { CHUNKS }
}

/// The key of a whole chunk or a segment's row.
pub fn key_of(log: LogId, base: Offset) -> JsValue {
    Array::of2(&JsValue::from_str(&log.to_string()), &JsValue::from_f64(base.0 as f64)).into()
}

/// The log and the base offset in a key.
pub fn log_key(key: &JsValue) -> Option<(LogId, Offset)> {
    let key: &Array = key.dyn_ref()?;
    Some((key.get(0).as_string()?.parse().ok()?, Offset(key.get(1).as_f64()? as i64)))
}

/// True for the key of a piece of a chunk.
pub fn is_piece(key: &JsValue) -> bool {
    key.dyn_ref::<Array>().is_some_and(|key| key.length() > 2)
}

/// The keys of a log from offset `from` (inclusive) to `to` (exclusive).
pub fn span(log: LogId, from: Offset, to: Offset) -> Result<KeyRange, IoError> {
    keys(&key_of(log, from), false, &key_of(log, to), true)
}

/// The keys of a log after `last`, or else from offset `from` on, up to `until` (exclusive). It never ends within a chunk's pieces.
pub fn page(
    log: LogId,
    from: Offset,
    last: Option<&JsValue>,
    until: Option<Offset>,
) -> Result<KeyRange, IoError> {
    let end = key_of(log, until.unwrap_or(OFFSET_MAX));
    keys(last.unwrap_or(&key_of(log, from)), last.is_some(), &end, until.is_some())
}

fn keys(from: &JsValue, without_from: bool, to: &JsValue, without_to: bool) -> Result<KeyRange, IoError> {
    KeyRange::bound(from, to, Some(without_from), Some(without_to)).map_err(io_error)
}

/// Converts bytes to a value for IndexedDB.
pub fn value_of(bytes: &Bytes) -> JsValue {
    // Twice, for the frame in which they came.
    garbage::count(2 * bytes.len());
    // Copies the bytes: the structured clone of a view would copy the whole wasm memory.
    Uint8Array::from(bytes.as_ref()).into()
}

/// Converts a value from IndexedDB to bytes.
pub fn bytes_of(value: &JsValue) -> Bytes {
    let bytes = value.dyn_ref::<Uint8Array>().map(Uint8Array::to_vec).unwrap_or_default();
    garbage::count(bytes.len());
    bytes.into()
}

/// The keys and values of a chunk's rows.
pub fn rows_of(log: LogId, chunk: &Chunk) -> Vec<(JsValue, JsValue)> {
    let size = chunk.bytes.len();
    if !(PIECES_FROM..PIECES_BELOW).contains(&size) {
        return vec![(key_of(log, chunk.base), value_of(&chunk.bytes))];
    }
    let pieces = size.div_ceil(PIECE_BYTES_MAX);
    let length = size.div_ceil(pieces);
    let row = |piece: usize| {
        let key: Array = key_of(log, chunk.base).unchecked_into();
        key.push(&JsValue::from_f64(piece as f64));
        key.push(&JsValue::from_f64(pieces as f64));
        let range = piece * length..size.min((piece + 1) * length);
        (key.into(), value_of(&chunk.bytes.slice(range)))
    };
    (0..pieces).map(row).collect()
}

/// Assembles chunks from rows, which must come in the order of their keys. If a piece is missing, the chunk ends before it.
#[derive(Default)]
pub struct Assembly {
    chunks: Vec<Chunk>,
    open: Option<Open>,
}

/// A chunk that is not complete yet.
struct Open {
    base: Offset,
    found: usize,
    pieces: usize,
    bytes: BytesMut,
}

impl Assembly {
    /// Adds the next row.
    pub fn add(&mut self, key: &JsValue, value: &JsValue) {
        let Some((_, base)) = log_key(key) else { return };
        let bytes = bytes_of(value);
        let key: &Array = key.unchecked_ref();
        let (Some(piece), Some(pieces)) = (key.get(2).as_f64(), key.get(3).as_f64()) else {
            self.close();
            return self.chunks.push(Chunk { base, bytes });
        };
        let (piece, pieces) = (piece as usize, pieces as usize);
        if piece == 0 {
            self.close();
            self.open = Some(Open { base, found: 0, pieces, bytes: BytesMut::new() });
        }
        if let Some(open) = self.open.as_mut().filter(|open| open.base == base && open.found == piece) {
            open.bytes.extend_from_slice(&bytes);
            open.found += 1;
            if open.found == open.pieces {
                self.close();
            }
        }
    }

    fn close(&mut self) {
        self.chunks
            .extend(self.open.take().map(|open| Chunk { base: open.base, bytes: open.bytes.freeze() }));
    }

    /// True if the last chunk lacks pieces.
    pub fn is_open(&self) -> bool {
        self.open.is_some()
    }

    /// Number of complete chunks.
    pub fn len(&self) -> usize {
        self.chunks.len()
    }

    /// The chunks, when there are no more rows.
    pub fn finish(mut self) -> Vec<Chunk> {
        self.close();
        self.chunks
    }
}
