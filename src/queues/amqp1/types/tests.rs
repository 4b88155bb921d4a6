//! Compares the reader and the writer with serde_amqp.

use bytes::Bytes;
use proptest::collection::{btree_map, vec};
use proptest::prelude::*;
use serde_amqp::Value as Peer;
use serde_amqp::described::Described;
use serde_amqp::descriptor::Descriptor;
use serde_amqp::primitives::{Array, Dec32, Dec64, Dec128, Symbol, Timestamp, Uuid};

use super::{Reader, Value};

/// Around the lengths at which the format changes.
fn bytes() -> impl Strategy<Value = Bytes> {
    prop_oneof![0..4_usize, 254..258_usize]
        .prop_flat_map(|length| vec(b' '..=b'~', length))
        .prop_map(Bytes::from)
}

/// Small ones have formats of their own.
fn number() -> impl Strategy<Value = i64> {
    prop_oneof![Just(0), -130..260_i64, any::<i64>()]
}

/// Some values of one type.
fn scalars() -> impl Strategy<Value = Vec<Value>> {
    let scalar = |kind, (number, bytes, letter): (i64, Bytes, char)| match kind {
        0 => Value::Bool(number % 2 == 0),
        1 => Value::Ubyte(number as u8),
        2 => Value::Ushort(number as u16),
        3 => Value::Uint(number as u32),
        4 => Value::Ulong(number as u64),
        5 => Value::Byte(number as i8),
        6 => Value::Short(number as i16),
        7 => Value::Int(number as i32),
        8 => Value::Long(number),
        9 => Value::Float(number as f32 / 3.0),
        10 => Value::Double(number as f64 / 3.0),
        11..=13 => Value::Decimal(
            i128::from(number).to_le_bytes()[..4 << (kind - 11)]
                .to_vec()
                .into(),
        ),
        14 => Value::Char(letter.into()),
        15 => Value::Timestamp(number),
        16 => Value::Uuid(i128::from(number).to_le_bytes()),
        17 => Value::Binary(bytes),
        18 => Value::String(bytes),
        _ => Value::Symbol(bytes),
    };
    (0..20, vec((number(), bytes(), any::<char>()), 1..4))
        .prop_map(move |(kind, all)| all.into_iter().map(|one| scalar(kind, one)).collect())
}

fn value() -> impl Strategy<Value = Value> {
    let leaf = prop_oneof![
        1 => Just(Value::Null),
        // Not in an array, where the peer writes the number of characters as the size.
        1 => any::<String>().prop_map(Value::string),
        8 => scalars().prop_map(|mut all| all.remove(0)),
        4 => scalars().prop_map(Value::Array),
    ];
    leaf.prop_recursive(3, 20, 4, |inner| {
        let descriptor = prop_oneof![
            number().prop_map(|it| Value::Ulong(it as u64)),
            bytes().prop_map(Value::Symbol)
        ];
        prop_oneof![
            vec(inner.clone(), 0..4).prop_map(Value::List),
            btree_map(bytes(), inner.clone(), 0..4).prop_map(|all| Value::Map(
                all.into_iter()
                    .map(|(key, it)| (Value::Symbol(key), it))
                    .collect()
            )),
            (descriptor, inner).prop_map(|both| Value::Described(Box::new(both))),
        ]
    })
}

fn peer(value: &Value) -> Peer {
    let text = |bytes: &Bytes| String::from_utf8(bytes.to_vec()).unwrap();
    match value {
        Value::Null => Peer::Null,
        Value::Bool(it) => Peer::Bool(*it),
        Value::Ubyte(it) => Peer::Ubyte(*it),
        Value::Ushort(it) => Peer::Ushort(*it),
        Value::Uint(it) => Peer::Uint(*it),
        Value::Ulong(it) => Peer::Ulong(*it),
        Value::Byte(it) => Peer::Byte(*it),
        Value::Short(it) => Peer::Short(*it),
        Value::Int(it) => Peer::Int(*it),
        Value::Long(it) => Peer::Long(*it),
        Value::Float(it) => Peer::Float((*it).into()),
        Value::Double(it) => Peer::Double((*it).into()),
        Value::Decimal(it) if it.len() == 4 => Peer::Decimal32(Dec32::try_from(&it[..]).unwrap()),
        Value::Decimal(it) if it.len() == 8 => Peer::Decimal64(Dec64::try_from(&it[..]).unwrap()),
        Value::Decimal(it) => Peer::Decimal128(Dec128::try_from(&it[..]).unwrap()),
        Value::Char(it) => Peer::Char(char::from_u32(*it).unwrap()),
        Value::Timestamp(it) => Peer::Timestamp(Timestamp::from(*it)),
        Value::Uuid(it) => Peer::Uuid(Uuid::from(*it)),
        Value::Binary(it) => Peer::Binary(it.to_vec().into()),
        Value::String(it) => Peer::String(text(it)),
        Value::Symbol(it) => Peer::Symbol(Symbol::from(text(it))),
        Value::List(all) => Peer::List(all.iter().map(peer).collect()),
        Value::Map(all) => Peer::Map(
            all.iter()
                .map(|(key, value)| (peer(key), peer(value)))
                .collect(),
        ),
        Value::Array(all) => Peer::Array(Array(all.iter().map(peer).collect())),
        Value::Described(both) => {
            let descriptor = match peer(&both.0) {
                Peer::Symbol(name) => Descriptor::Name(name),
                _ => Descriptor::Code(both.0.as_code().unwrap()),
            };
            Peer::Described(Box::new(Described {
                descriptor,
                value: peer(&both.1),
            }))
        }
    }
}

proptest! {
    #[test]
    fn the_peer_reads_what_is_written(value in value()) {
        let mut bytes = Vec::new();
        value.write(&mut bytes);
        prop_assert_eq!(serde_amqp::from_slice::<Peer>(&bytes).unwrap(), peer(&value));
    }

    #[test]
    fn what_the_peer_writes_is_read_whole_and_refused_if_it_is_cut(value in value(), cut: prop::sample::Index) {
        let bytes = Bytes::from(serde_amqp::to_vec(&peer(&value)).unwrap());
        let mut reader = Reader::new(&bytes);
        let mut skipper = Reader::new(&bytes);
        prop_assert_eq!(reader.value(), Ok(value));
        skipper.skip().unwrap();
        prop_assert_eq!([reader.position(), skipper.position()], [bytes.len(); 2]);
        prop_assert!(Reader::new(&bytes.slice(..cut.index(bytes.len()))).value().is_err());
    }
}
