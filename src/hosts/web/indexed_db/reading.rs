//! A read of a log's chunks. It may take several transactions, but mostly takes one.

use js_sys::Array;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{IdbCursorDirection, IdbObjectStore, IdbRequest, IdbTransaction};

use tabmq_base::types::{LogId, Offset};
use tabmq_log::io::{Chunk, IoError};
use tabmq_storage::database::Read;

use super::connection::thrown;
use super::listing::{Listing, Record};
use super::rows::{Assembly, OFFSET_MAX, is_piece, log_key, page, span, store_of};

/// Maximum number of rows in a page: what one transaction asks for.
const PAGE_ROWS_MAX: usize = 1024;
/// A request for more rows than this is also limited by offsets.
const PAGE_ROWS_FEW: u32 = 8;
/// The number of rows in the first request for a log. Fewer show that the log ends.
const PAGE_ROWS_FIRST: u32 = 4;
/// A request that is limited by offsets spans this many times the offsets that its rows are
/// expected to have.
const SPAN_FACTOR: i64 = 4;
/// A page is asked for in parts of about this size. Chromium takes twice as long for the same rows
/// in one large result.
const PART_BYTES: usize = 192 * 1024;

/// The mean size of some rows. Storage can't be asked for a number of bytes, so the next rows are
/// expected to be like these.
#[derive(Clone, Copy)]
pub(crate) struct RowSize {
    bytes: usize,
    offsets: i64,
    /// The rows of one chunk.
    pieces: usize,
    /// True if the first began at the wanted offset, as it does for a reader that goes on where it
    /// has stopped.
    is_aligned: bool,
}

impl RowSize {
    /// The number of rows to ask for, of whole chunks.
    fn page(&self, bytes: usize) -> u32 {
        bytes
            .div_ceil(self.bytes)
            .next_multiple_of(self.pieces)
            .clamp(1, PAGE_ROWS_MAX) as u32
    }
}

/// The progress of one read. While it `wants_more`, call `ask` in a transaction, then `take`.
pub(crate) struct ChunkRead {
    log: LogId,
    from: Offset,
    bytes_max: usize,
    /// The base offset of the chunk that contains `from`, if that is below `from`.
    floor: FloorChunk,
    /// True if that chunk is read with its key. That saves a transaction, but reads it twice if it
    /// begins at `from`.
    is_eager: bool,
    below: Assembly,
    rows: Assembly,
    bytes: usize,
    row_count: usize,
    /// The key of the last row.
    last: Option<JsValue>,
    /// The base offset of the first row.
    first_base: Option<Offset>,
    /// The base offset of the next row if it is known, or else one below it.
    next_base: Offset,
    at_end: bool,
    page: u32,
    size: Option<RowSize>,
    requests: Requests,
}

/// What is known of the chunk that begins below the wanted offset and may contain it.
#[derive(Clone, Copy, PartialEq, Eq)]
enum FloorChunk {
    /// It is asked for only if no row begins at `from`.
    Unlikely,
    Unknown,
    At(Offset),
    Read,
}

/// The requests of the current transaction.
#[derive(Default)]
struct Requests {
    floor: Option<IdbRequest>,
    below: Option<Listing>,
    /// The parts of a page, each with the most rows that it may have.
    rows: Vec<(Listing, u32)>,
    /// The first key after the range of `rows`.
    beyond: Option<IdbRequest>,
}

impl ChunkRead {
    /// `size`: the mean row size of the log, from its last read.
    pub(crate) fn new(
        Read {
            log,
            from,
            bytes_max,
        }: &Read,
        size: Option<&RowSize>,
    ) -> ChunkRead {
        let floor = match size {
            _ if *from <= Offset::ZERO => FloorChunk::Read,
            Some(size) if size.is_aligned && *bytes_max > 0 => FloorChunk::Unlikely,
            _ => FloorChunk::Unknown,
        };
        ChunkRead {
            log: *log,
            from: *from,
            bytes_max: *bytes_max,
            floor,
            is_eager: size.is_none(),
            below: Assembly::default(),
            rows: Assembly::default(),
            bytes: 0,
            row_count: 0,
            last: None,
            first_base: None,
            next_base: *from,
            at_end: false,
            page: size.map_or(PAGE_ROWS_FIRST, |size| size.page(*bytes_max)),
            size: size.copied(),
            requests: Requests::default(),
        }
    }

    /// True until the read has `bytes_max` bytes from `from` on, and the row before.
    pub(crate) fn wants_more(&self) -> bool {
        self.floor != FloorChunk::Read || !(self.at_end || self.has_enough())
    }

    fn has_enough(&self) -> bool {
        self.rows.len() > 0 && self.bytes >= self.bytes_max && !self.rows.is_open()
    }

    /// Makes the next requests in a transaction.
    pub(crate) fn ask(&mut self, transaction: &IdbTransaction) -> Result<(), JsValue> {
        // The requests of a transaction that the browser has aborted have no results.
        self.requests = Requests::default();
        let chunks = transaction.object_store(store_of(self.log))?;
        match self.floor {
            FloorChunk::Unknown => {
                let up_to = js(span(self.log, Offset::ZERO, self.from.plus(1)))?;
                let prev = IdbCursorDirection::Prev;
                self.requests.floor = Some(match self.is_eager {
                    true => chunks.open_cursor_with_range_and_direction(&up_to, prev)?,
                    false => chunks.open_key_cursor_with_range_and_direction(&up_to, prev)?,
                });
            }
            FloorChunk::At(base) => {
                let range = js(span(self.log, base, self.from))?;
                self.requests.below = Some(Listing::of(&chunks, &range, 0)?);
            }
            FloorChunk::Unlikely | FloorChunk::Read => {}
        }

        if !self.at_end && !self.has_enough() {
            self.ask_for_page(&chunks)?;
        }
        Ok(())
    }

    fn ask_for_page(&mut self, chunks: &IdbObjectStore) -> Result<(), JsValue> {
        let mut from = self.from;
        let mut last = self.last.as_ref();
        let mut ask = |until: Option<Offset>, count: u32| {
            let range = js(page(self.log, from, last.take(), until))?;
            from = until.unwrap_or(from);
            Listing::of(chunks, &range, count).map(|part| self.requests.rows.push((part, count)))
        };

        let Some(size) = self.size.filter(|_| self.page > PAGE_ROWS_FEW) else {
            return ask(None, self.page);
        };
        // Rows of one record may be followed by rows of a thousand, and a page of those would be
        // hundreds of MB. So its range has an end, and the next key after that shows where to go
        // on.
        let after = |rows: i64| {
            Offset(
                self.next_base
                    .0
                    .saturating_add(size.offsets.saturating_mul(rows)),
            )
        };
        let until = after(SPAN_FACTOR * i64::from(self.page));
        if until >= OFFSET_MAX {
            return ask(None, PAGE_ROWS_FEW);
        }

        let each = size.page(PART_BYTES).min(self.page);
        for part in 1..self.page.div_ceil(each) {
            ask(Some(after((part * each).into())), SPAN_FACTOR as u32 * each)?;
        }
        ask(Some(until), each)?;
        self.requests.beyond = Some(chunks.get_key(&js(page(self.log, until, None, None))?)?);
        Ok(())
    }

    /// Takes the results of the transaction.
    pub(crate) fn take(&mut self) -> Result<(), IoError> {
        let Requests {
            floor,
            below,
            rows,
            beyond,
        } = std::mem::take(&mut self.requests);

        if let Some(request) = floor {
            let cursor = request.result().map_err(|error| thrown(&error))?;
            let row: &Record = cursor.unchecked_ref();
            let key = if cursor.is_null() {
                JsValue::NULL
            } else {
                row.key()
            };
            self.floor = FloorChunk::Read;
            match log_key(&key).filter(|(_, base)| *base < self.from) {
                Some(_) if self.is_eager && !is_piece(&key) => self.below.add(&key, &row.value()),
                Some((_, base)) => self.floor = FloorChunk::At(base),
                None => {}
            }
        }

        if let Some(requests) = below {
            self.floor = FloorChunk::Read;
            let (keys, values) = requests.lists()?;
            for (key, value) in keys.iter().zip(values.iter()) {
                self.below.add(&key, &value);
            }
        }

        if !rows.is_empty() {
            let mut keys = Array::new();
            let mut values = Array::new();
            for (part, count) in rows {
                let (part_keys, part_values) = part.lists()?;
                keys = keys.concat(&part_keys);
                values = values.concat(&part_values);
                self.at_end = part_keys.length() < count;
                // A full part may lack rows before the next one.
                if !self.at_end {
                    break;
                }
            }

            if let Some(request) = beyond.filter(|_| self.at_end) {
                let key = request.result().map_err(|error| thrown(&error))?;
                if !key.is_undefined() {
                    keys.push(&key);
                }
            }

            for (at, key) in (0..).zip(keys.iter()) {
                self.next_base = log_key(&key).map_or(self.next_base, |(_, base)| base);
                // What is not needed is not copied, since a wasm memory never shrinks.
                if at >= values.length() || self.has_enough() {
                    self.at_end = false;
                    break;
                }
                let value = values.get(at);
                self.first_base.get_or_insert(self.next_base);
                self.count(&value);
                self.rows.add(&key, &value);
                self.last = Some(key);
            }

            if let Some((_, size)) = self.row_size() {
                self.page = size.page(self.bytes_max.saturating_sub(self.bytes));
                self.size = Some(size);
            }
            if self.floor == FloorChunk::Unlikely {
                self.floor = if self.first_base == Some(self.from) {
                    FloorChunk::Read
                } else {
                    FloorChunk::Unknown
                };
            }
        }
        Ok(())
    }

    fn count(&mut self, value: &JsValue) {
        self.bytes += value
            .dyn_ref::<js_sys::Uint8Array>()
            .map_or(0, |bytes| bytes.length() as usize);
        self.row_count += 1;
    }

    /// The mean size of the rows read.
    pub(crate) fn row_size(&self) -> Option<(LogId, RowSize)> {
        let bytes = self.bytes.checked_div(self.row_count)?.max(1);
        let offsets = self
            .first_base
            .map_or(0, |first| self.next_base.0 - first.0)
            / self.row_count as i64;
        let pieces = self.row_count / self.rows.len().max(1);
        let is_aligned = self.first_base == Some(self.from);
        Some((
            self.log,
            RowSize {
                bytes,
                offsets: offsets.max(0) + 1,
                pieces,
                is_aligned,
            },
        ))
    }

    /// The chunks read.
    pub(crate) fn finish(self) -> Vec<Chunk> {
        let mut chunks = self.below.finish();
        chunks.extend(self.rows.finish());
        chunks
    }
}

fn js(range: Result<rexie::KeyRange, IoError>) -> Result<JsValue, JsValue> {
    range.map(JsValue::from).map_err(|error| text(&error))
}

pub(crate) fn text(error: &IoError) -> JsValue {
    JsValue::from_str(&format!("{error:?}"))
}
