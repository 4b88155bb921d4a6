//! Passes records between wasm and JavaScript: all bytes in one array and all numbers in another,
//! because each call between the two costs as much as a small record.
//! `www/sdk/kafka/common/packed.js` is the other side.
//!
//! A producer's numbers begin with a flag (1 if more calls wait outside the wasm, else 0), the
//! count of cancelled calls, and the id of each. Its new calls follow.
//!
//! Numbers of a producer's call: its id, acks, codec (as in a batch), timeout in ms, ms since the
//! program made the call, number of topics. For each topic: its index in the list of names, the
//! number of records, and the numbers of these records.
//!
//! Numbers of a record: offset (consumer) or partition (producer), timestamp, length of the key,
//! length of the value, number of headers, and for each header the lengths of name and value. The
//! length of null is -1. A partition or timestamp that the producer should choose is NaN. Bytes of
//! a record: key, value, and each header's name and value.

use bytes::Bytes;
use js_sys::{Float64Array, Uint8Array};

use tabmq_base::time::Duration;
use tabmq_base::types::{Compression, TopicName};
use tabmq_client::{ProducerCall, ProducerRecord};
use tabmq_protocol::records::{Record, RecordHeader};

/// How many numbers a record without headers has.
const NUMBERS_PER_RECORD: usize = 5;

/// Unpacks a producer's calls.
pub(crate) struct Calls {
    reader: Reader,
    names: Vec<TopicName>,
    /// True if more calls wait outside the wasm.
    pub has_backlog: bool,
    /// The ids of the calls that the program has cancelled.
    pub cancelled: Vec<u64>,
}

/// An unpacked call.
pub(crate) struct Call {
    /// The id that JavaScript gave the call.
    pub id: u64,
    /// How long ago the program made it.
    pub waited: Duration,
    /// The call.
    pub send: ProducerCall,
}

impl Calls {
    /// `bytes` and `numbers`: as packed by `packed.js`. `names`: the topics, to which the numbers
    /// refer by index.
    pub(crate) fn new(bytes: &Uint8Array, numbers: &Float64Array, names: Vec<TopicName>) -> Calls {
        let mut numbers = numbers.to_vec().into_iter();
        let has_backlog = numbers.next() == Some(1.0);
        let count = numbers.next().unwrap_or_default() as usize;
        let cancelled = numbers.by_ref().take(count).map(|id| id as u64).collect();

        let reader = Reader {
            bytes: Bytes::from(bytes.to_vec()),
            numbers,
        };
        Calls {
            reader,
            names,
            has_backlog,
            cancelled,
        }
    }

    /// The next call. `Some(None)` if the numbers don't match the bytes.
    pub(crate) fn next(&mut self) -> Option<Option<Call>> {
        let id = self.reader.numbers.next()?;
        Some(self.call(id as u64))
    }

    fn call(&mut self, id: u64) -> Option<Call> {
        let numbers = &mut self.reader.numbers;
        let acks = numbers.next()? as i16;
        let compression = Compression::from_bits(numbers.next()? as i16)?;
        let timeout = numbers.next()?;
        let timeout = (!timeout.is_nan()).then(|| Duration::from_millis(timeout as u64));
        let waited = Duration::from_millis(numbers.next()? as u64);
        let count = numbers.next()?;
        let topics = (0..count as usize)
            .map(|_| self.topic())
            .collect::<Option<_>>()?;
        Some(Call {
            id,
            waited,
            send: ProducerCall::Send {
                topics,
                acks,
                compression,
                timeout,
            },
        })
    }

    fn topic(&mut self) -> Option<(TopicName, Vec<ProducerRecord>)> {
        let name = self
            .names
            .get(self.reader.numbers.next()? as usize)?
            .clone();
        let count = self.reader.numbers.next()? as usize;
        // `collect` would reserve room for four records, and most calls have one.
        let mut records = Vec::with_capacity(count.min(self.reader.numbers.len()));
        for _ in 0..count {
            records.push(self.reader.record()?);
        }
        Some((name, records))
    }
}

struct Reader {
    bytes: Bytes,
    numbers: std::vec::IntoIter<f64>,
}

impl Reader {
    fn record(&mut self) -> Option<ProducerRecord> {
        let partition = self.numbers.next()?;
        let timestamp = self.numbers.next()?;
        let key = self.numbers.next()?;
        let value = self.numbers.next()?;
        let headers = self.numbers.next()?;
        Some(ProducerRecord {
            partition: (!partition.is_nan()).then_some(partition as i32),
            timestamp: (!timestamp.is_nan()).then_some(timestamp as i64),
            key: self.take(key)?,
            value: self.take(value)?,
            headers: (0..headers as usize)
                .map(|_| self.header())
                .collect::<Option<_>>()?,
        })
    }

    /// The next `length` bytes; `Some(None)` for null. `None` if there are too few bytes.
    fn take(&mut self, length: f64) -> Option<Option<Bytes>> {
        if length < 0.0 {
            return Some(None);
        }
        let length = length as usize;
        (length <= self.bytes.len()).then(|| Some(self.bytes.split_to(length)))
    }

    fn header(&mut self) -> Option<RecordHeader> {
        let name = self.numbers.next()?;
        let value = self.numbers.next()?;
        let name = self.take(name)?.unwrap_or_default();
        Some((
            String::from_utf8_lossy(&name).into_owned(),
            self.take(value)?,
        ))
    }
}

/// Packs the records of one partition for `packed.js`.
pub(crate) fn pack(records: &[Record]) -> (Uint8Array, Float64Array) {
    let mut writer = Writer {
        bytes: Vec::new(),
        numbers: Vec::with_capacity(records.len() * NUMBERS_PER_RECORD),
    };
    let sizes = records.iter().map(|record| {
        record.key.as_ref().map_or(0, Bytes::len) + record.value.as_ref().map_or(0, Bytes::len)
    });
    writer.bytes.reserve(sizes.sum());

    for record in records {
        writer
            .numbers
            .extend([record.offset.0 as f64, record.timestamp as f64]);
        writer.put(record.key.as_deref());
        writer.put(record.value.as_deref());
        writer.numbers.push(record.headers.len() as f64);
        for (name, value) in &record.headers {
            writer.put(Some(name.as_bytes()));
            writer.put(value.as_deref());
        }
    }
    (
        Uint8Array::from(writer.bytes.as_slice()),
        Float64Array::from(writer.numbers.as_slice()),
    )
}

struct Writer {
    bytes: Vec<u8>,
    numbers: Vec<f64>,
}

impl Writer {
    fn put(&mut self, bytes: Option<&[u8]>) {
        self.numbers
            .push(bytes.map_or(-1.0, |bytes| bytes.len() as f64));
        self.bytes.extend_from_slice(bytes.unwrap_or_default());
    }
}
