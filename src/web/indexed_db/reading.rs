//! A read of a log's chunks. It may take several transactions, but mostly takes one.

use wasm_bindgen::{JsCast, JsValue};
use web_sys::{IdbCursorDirection, IdbRequest, IdbTransaction};

use tabmq_base::types::{LogId, Offset};
use tabmq_log::io::{Chunk, IoError};
use tabmq_storage::database::Read;

use super::connection::thrown;
use super::listing::{Listing, Record};
use super::rows::{Assembly, is_piece, log_key, page, span, store_of};

/// Maximum number of rows per request.
const PAGE_ROWS_MAX: usize = 1024;
/// A request for more rows than this is also limited by offsets.
const PAGE_ROWS_FEW: u32 = 8;
/// The number of rows in the first request for a log. Fewer show that the log ends.
const PAGE_ROWS_FIRST: usize = 4;
/// A request that is limited by offsets spans this many times the offsets that its rows are expected to have.
const SPAN_FACTOR: i64 = 4;

/// The mean size of some rows. Storage can't be asked for a number of bytes, so the next rows are expected to be like these.
#[derive(Clone, Copy)]
pub struct RowSize {
    bytes: usize,
    offsets: i64,
}

pub struct Reading {
    log: LogId,
    from: Offset,
    bytes_max: usize,
    /// The base offset of the chunk that contains `from`, if that is below `from`.
    floor: Floor,
    /// True if that chunk is read with its key. That saves a transaction, but reads it twice if it begins at `from`.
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
    offsets_per_row: i64,
    requests: Requests,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Floor {
    Unknown,
    At(Offset),
    Read,
}

/// The requests of the current transaction.
#[derive(Default)]
struct Requests {
    floor: Option<IdbRequest>,
    below: Option<Listing>,
    rows: Option<Listing>,
}

impl Reading {
    /// `size`: the mean row size of the log, from its last read.
    pub fn new(Read { log, from, bytes_max }: &Read, size: Option<&RowSize>) -> Reading {
        let page =
            size.map_or(PAGE_ROWS_FIRST, |size| bytes_max.div_ceil(size.bytes).clamp(1, PAGE_ROWS_MAX));
        Reading {
            log: *log,
            from: *from,
            bytes_max: *bytes_max,
            floor: if *from > Offset::ZERO { Floor::Unknown } else { Floor::Read },
            is_eager: size.is_none(),
            below: Assembly::default(),
            rows: Assembly::default(),
            bytes: 0,
            row_count: 0,
            last: None,
            first_base: None,
            next_base: *from,
            at_end: false,
            page: page as u32,
            offsets_per_row: size.map_or(1, |size| size.offsets),
            requests: Requests::default(),
        }
    }

    /// True until the read has `bytes_max` bytes from `from` on, and the row before.
    pub fn wants_more(&self) -> bool {
        self.floor != Floor::Read || !(self.at_end || self.has_enough())
    }

    fn has_enough(&self) -> bool {
        self.rows.len() > 0 && self.bytes >= self.bytes_max && !self.rows.is_open()
    }

    /// Makes the next requests in a transaction.
    pub fn ask(&mut self, transaction: &IdbTransaction) -> Result<(), JsValue> {
        let chunks = transaction.object_store(store_of(self.log))?;
        let js =
            |range: Result<rexie::KeyRange, IoError>| range.map(JsValue::from).map_err(|error| text(&error));
        match self.floor {
            Floor::Unknown => {
                let up_to = js(span(self.log, Offset::ZERO, self.from.plus(1)))?;
                let prev = IdbCursorDirection::Prev;
                self.requests.floor = Some(match self.is_eager {
                    true => chunks.open_cursor_with_range_and_direction(&up_to, prev)?,
                    false => chunks.open_key_cursor_with_range_and_direction(&up_to, prev)?,
                });
            }
            Floor::At(base) => {
                let range = js(span(self.log, base, self.from))?;
                self.requests.below = Some(Listing::of(&chunks, &range, 0)?);
            }
            Floor::Read => {}
        }
        if !self.at_end && !self.has_enough() {
            // Rows of one record may be followed by rows of a thousand, and a page of those would be hundreds of MB. So only the
            // keys are asked for without an end; they show where to go on.
            let offsets = self.offsets_per_row.saturating_mul(SPAN_FACTOR * i64::from(self.page));
            let until =
                (self.page > PAGE_ROWS_FEW).then_some(Offset(self.next_base.0.saturating_add(offsets)));
            let range = |until| js(page(self.log, self.from, self.last.as_ref(), until));
            self.requests.rows = Some(match until {
                None => Listing::of(&chunks, &range(None)?, self.page)?,
                Some(_) => Listing::with_more_keys(&chunks, &range(None)?, &range(until)?, self.page)?,
            });
        }
        Ok(())
    }

    /// Takes the results of the transaction.
    pub fn take(&mut self) -> Result<(), IoError> {
        let Requests { floor, below, rows } = std::mem::take(&mut self.requests);
        if let Some(request) = floor {
            let cursor = request.result().map_err(|error| thrown(&error))?;
            let row: &Record = cursor.unchecked_ref();
            let key = if cursor.is_null() { JsValue::NULL } else { row.key() };
            self.floor = Floor::Read;
            match log_key(&key).filter(|(_, base)| *base < self.from) {
                Some(_) if self.is_eager && !is_piece(&key) => self.below.add(&key, &row.value()),
                Some((_, base)) => self.floor = Floor::At(base),
                None => {}
            }
        }
        if let Some(requests) = below {
            self.floor = Floor::Read;
            let (keys, values) = requests.lists()?;
            for (key, value) in keys.iter().zip(values.iter()) {
                self.below.add(&key, &value);
            }
        }
        if let Some(requests) = rows {
            let (keys, values) = requests.lists()?;
            self.at_end = keys.length() < self.page;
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
                let missing = self.bytes_max.saturating_sub(self.bytes);
                self.page = missing.div_ceil(size.bytes).clamp(1, PAGE_ROWS_MAX) as u32;
                self.offsets_per_row = size.offsets;
            }
        }
        Ok(())
    }

    fn count(&mut self, value: &JsValue) {
        self.bytes += value.dyn_ref::<js_sys::Uint8Array>().map_or(0, |bytes| bytes.length() as usize);
        self.row_count += 1;
    }

    /// The mean size of the rows read.
    pub fn row_size(&self) -> Option<(LogId, RowSize)> {
        let bytes = self.bytes.checked_div(self.row_count)?.max(1);
        let offsets = self.first_base.map_or(0, |first| self.next_base.0 - first.0) / self.row_count as i64;
        Some((self.log, RowSize { bytes, offsets: offsets.max(0) + 1 }))
    }

    /// The chunks read.
    pub fn finish(self) -> Vec<Chunk> {
        let mut chunks = self.below.finish();
        chunks.extend(self.rows.finish());
        chunks
    }
}

pub fn text(error: &IoError) -> JsValue {
    JsValue::from_str(&format!("{error:?}"))
}
