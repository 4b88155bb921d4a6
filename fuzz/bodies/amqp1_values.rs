//! Decodes the values, frames and messages of AMQP 1.0: any bytes give a value or an error,
//! skipping a value ends where reading it does, and a decoded value can be encoded and decoded
//! again.

use bytes::Bytes;
use tabmq_amqp1::frame;
use tabmq_amqp1::sections::Sections;
use tabmq_amqp1::types::{Reader, Value, code};

pub fn run(data: &[u8]) {
    let bytes = Bytes::copy_from_slice(data);
    value(&bytes);
    if let Ok(Some(length)) = frame::measure(data)
        && let Ok(Some(frame)) = frame::read(&bytes.slice(..length))
    {
        message(frame.payload);
    }
    message(bytes);
}

fn value(bytes: &Bytes) {
    let mut reader = Reader::new(bytes);
    let mut skipper = Reader::new(bytes);
    let skipped = skipper.skip().map(|_| skipper.position());
    let Ok(read) = reader.value() else { return };
    assert_eq!(skipped, Ok(reader.position()));
    let mut written = Vec::new();
    read.write(&mut written);
    let length = written.len();
    // The length of the input limits the number of values.
    written.resize(length.max(bytes.len()), 0);
    let written = Bytes::from(written);
    let mut reader = Reader::new(&written);
    let again = reader.value().expect("what was written can be read");
    // As text, because NaN is not equal to itself.
    assert_eq!(
        (format!("{again:?}"), reader.position()),
        (format!("{read:?}"), length)
    );
}

fn message(payload: Bytes) {
    let Ok(sections) = Sections::read(payload) else {
        return;
    };
    assert!(sections.bare <= sections.payload.len());
    for part in &sections.parts {
        assert!(sections.body.start <= part.content.start && part.content.end <= sections.body.end);
    }
    sections.value().ok();
}

/// The inputs with which a run starts.
pub fn seeds() -> Vec<Vec<u8>> {
    let scalars = vec![
        Value::Null,
        Value::Bool(true),
        Value::Byte(-1),
        Value::Ushort(2),
        Value::Uint(300),
        Value::Long(-4),
        Value::Double(0.5),
        Value::Decimal(vec![6; 8].into()),
        Value::Char(7),
        Value::Timestamp(8),
        Value::Uuid([9; 16]),
        Value::string("text"),
        Value::composite(code::ACCEPTED, Vec::new()),
    ];
    let arrays = scalars
        .iter()
        .map(|one| Value::Array(vec![one.clone(); 2]))
        .collect();
    let map = Value::Map(vec![(Value::symbol("x-all"), Value::List(scalars))]);
    let sections = [
        Value::composite(code::HEADER, vec![Value::Bool(true), Value::Ubyte(1)]),
        Value::described(code::MESSAGE_ANNOTATIONS, map),
        Value::composite(code::PROPERTIES, vec![Value::Ulong(1)]),
        Value::described(code::VALUE, Value::List(arrays)),
    ];
    let written = |value: &Value| {
        let mut bytes = Vec::new();
        value.write(&mut bytes);
        bytes
    };
    let mut seeds = Vec::from_iter(sections.iter().map(written));
    let message = seeds.concat();
    let mut transfer = Vec::new();
    frame::write(
        &mut transfer,
        1,
        code::TRANSFER,
        vec![Value::Uint(0)],
        &message,
    );
    // The writer does not use the short forms of a list, a map and an array.
    seeds.extend([
        message,
        transfer,
        b"\xc0\x0c\x02\xc1\x03\x02\x43\x44\xe0\x04\x02\x54\x01\xff".into(),
    ]);
    seeds
}
