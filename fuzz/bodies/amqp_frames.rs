//! Decodes AMQP's frames, methods, tables and properties: any bytes give a value or an error,
//! chunks of any size give the same frames, and a decoded value can be encoded and decoded again.

use bytes::Bytes;
use tabmq_amqp::frame::{self, ContentHeader, Frame, FrameError, Kind, Splitter};
use tabmq_amqp::method::Method;
use tabmq_queues::{Properties, Table, Value, codec};

use super::script::Script;

const PAYLOAD_MAX: usize = 1000;

pub fn run(data: &[u8]) {
    let mut script = Script(data);
    let what = script.byte() % 4;
    let chunk_bytes = usize::from(script.byte()) + 1;
    let bytes = Bytes::copy_from_slice(script.rest());
    match what {
        0 => method(bytes),
        1 => table(bytes),
        2 => properties(bytes),
        _ => {
            let frames = split(&bytes, chunk_bytes);
            assert_eq!(frames, split(&bytes, usize::MAX));
            for frame in frames.into_iter().flatten() {
                match frame.kind {
                    Kind::Method => method(frame.payload),
                    _ => ContentHeader::decode(frame.payload)
                        .map_or((), |header| properties(header.properties)),
                }
            }
        }
    }
}

fn split(bytes: &[u8], chunk_bytes: usize) -> Vec<Result<Frame, FrameError>> {
    let mut splitter = Splitter::default();
    let mut frames = Vec::new();
    for chunk in bytes.chunks(chunk_bytes) {
        splitter.push(Bytes::copy_from_slice(chunk));
        frames.extend(std::iter::from_fn(|| {
            splitter.next_frame(PAYLOAD_MAX).transpose()
        }));
        assert!(
            splitter.len() < PAYLOAD_MAX + frame::OVERHEAD,
            "less than one frame is kept"
        );
    }
    frames
}

fn written(write: impl FnOnce(&mut Vec<u8>)) -> Bytes {
    let mut bytes = Vec::new();
    write(&mut bytes);
    bytes.into()
}

fn method(payload: Bytes) {
    let Ok(read) = Method::decode(payload) else {
        return;
    };
    assert_eq!(Method::decode(written(|to| read.encode(to))), Ok(read));
}

fn table(fields: Bytes) {
    let Ok(read) = codec::read_fields(fields) else {
        return;
    };
    assert_eq!(
        codec::read_table(&mut written(|to| codec::write_table(to, &read))),
        Ok(read)
    );
}

fn properties(mut bytes: Bytes) {
    let Ok(read) = codec::read_properties(&mut bytes) else {
        return;
    };
    assert_eq!(
        codec::read_properties(&mut written(|to| codec::write_properties(to, &read))),
        Ok(read)
    );
}

/// The inputs with which a run starts.
pub fn seeds() -> Vec<Vec<u8>> {
    let numbers = [
        Value::I8(-1),
        Value::U16(2),
        Value::I64(3),
        Value::F32(4),
        Value::Decimal(5, 6),
        Value::Timestamp(7),
    ];
    let inner = Table::from_iter([
        ("list", Value::Array(numbers.to_vec())),
        ("void", Value::Void),
    ]);
    let headers = Table::from_iter([
        ("table", Value::Table(inner)),
        ("text", Value::text("a")),
        ("is", Value::Bool(true)),
    ]);
    let fields = written(|to| codec::write_table(to, &headers)).slice(4..);
    let all = Properties {
        headers: Some(headers),
        timestamp: Some(1),
        kind: Some("k".into()),
        ..Properties::default()
    };
    let stream = written(|to| {
        frame::write_method(
            to,
            1,
            &Method::BasicAck {
                delivery_tag: 1,
                multiple: true,
            },
        );
        frame::write_content(to, 1, &all, b"a body", 12);
        frame::write_heartbeat(to);
    });
    let methods = Method::ALL.iter().filter_map(|(class, id, _)| {
        let payloads = (0..40)
            .map(|zeros| [&class.to_be_bytes()[..], &id.to_be_bytes(), &vec![0; zeros]].concat());
        payloads
            .map(Bytes::from)
            .find(|payload| Method::decode(payload.clone()).is_ok())
    });
    let others = [
        (1, fields),
        (2, written(|to| codec::write_properties(to, &all))),
        (3, stream),
    ];
    methods
        .map(|payload| (0, payload))
        .chain(others)
        .map(|(what, bytes)| [&[what, 4], &bytes[..]].concat())
        .collect()
}
