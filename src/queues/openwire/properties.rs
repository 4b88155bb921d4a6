//! Maps of values: an i32 count, and for each a string without its "present", a type, and the
//! value. A stream is a series of types and values.

use bytes::{Buf, BufMut, Bytes};
use tabmq_queues::jms::fields;
use tabmq_queues::{Table, Value};
use tabmq_selector::Operand;

use crate::codec::{Broken, DEPTH_MAX, Reader, TOO_DEEP, Writer};
use crate::text;

const NULL: u8 = 0;
const BOOLEAN: u8 = 1;
const BYTE: u8 = 2;
const CHAR: u8 = 3;
const SHORT: u8 = 4;
const INT: u8 = 5;
const LONG: u8 = 6;
const DOUBLE: u8 = 7;
const FLOAT: u8 = 8;
const STRING: u8 = 9;
const BYTES: u8 = 10;
const MAP: u8 = 11;
const LIST: u8 = 12;
const BIG_STRING: u8 = 13;
/// A longer string is a `BIG_STRING`.
const STRING_BYTES_MAX: usize = 8191;
/// The most values of a body that is read.
const VALUES_MAX: usize = 1 << 18;

/// Whether values are in a message's properties or in its body, where they are counted.
enum Section {
    /// Their size is limited, and other protocols see a char as a string.
    Properties,
    /// With the number of values that were read. A char is a `U16`.
    Body(usize),
}

/// The body of a map message as a table, or that of a stream message as an array. A char is a
/// `U16`.
pub fn read_body(body: Bytes, is_map: bool) -> Result<Value, Broken> {
    let from = &mut Reader(body);
    let section = &mut Section::Body(0);
    let mut values = Vec::new();
    if is_map {
        return Ok(Value::Table(if from.0.is_empty() {
            Table::default()
        } else {
            read_map(from, 0, section)?
        }));
    }
    while !from.0.is_empty() {
        values.push(read_value(from, 0, section)?);
    }
    Ok(Value::Array(values))
}

/// The reverse of `read_body`.
pub fn write_body(body: &Value) -> Bytes {
    let mut bytes = Vec::new();
    let to = &mut Writer(&mut bytes);
    let section = &Section::Body(0);
    match body {
        Value::Table(table) => write_map(to, table, section),
        Value::Array(values) => values
            .iter()
            .for_each(|value| write_value(to, value, section)),
        _ => {}
    }
    bytes.into()
}

pub(crate) fn read(from: &mut Reader) -> Result<Table, Broken> {
    read_map(from, 0, &mut Section::Properties)
}

fn read_map(from: &mut Reader, depth: usize, section: &mut Section) -> Result<Table, Broken> {
    let pairs = (0..from.int()?).map(|_| Ok((from.utf()?, read_value(from, depth, section)?)));
    Ok(Table(pairs.collect::<Result<_, Broken>>()?))
}

fn read_value(from: &mut Reader, depth: usize, section: &mut Section) -> Result<Value, Broken> {
    match section {
        Section::Body(VALUES_MAX) => return Err(Broken("A body has too many values")),
        Section::Body(count) => *count += 1,
        Section::Properties => {}
    }
    Ok(match from.byte()? {
        NULL => Value::Void,
        BOOLEAN => Value::Bool(from.bool()?),
        BYTE => Value::I8(from.byte()? as i8),
        CHAR if matches!(section, Section::Body(_)) => Value::U16(from.0.try_get_u16()?),
        CHAR => Value::text(String::from_utf16_lossy(&[from.0.try_get_u16()?])),
        SHORT => Value::I16(from.0.try_get_i16()?),
        INT => Value::I32(from.int()?),
        LONG => Value::I64(from.long()?),
        DOUBLE => Value::F64(from.long()? as u64),
        FLOAT => Value::F32(from.int()? as u32),
        STRING => Value::Text(from.utf()?),
        BIG_STRING => Value::Text(text::to_utf8(from.sized()?)),
        BYTES => Value::Binary(from.sized()?),
        MAP | LIST if depth >= DEPTH_MAX => return Err(TOO_DEEP),
        MAP => Value::Table(read_map(from, depth + 1, section)?),
        LIST => Value::Array(
            (0..from.int()?)
                .map(|_| read_value(from, depth + 1, section))
                .collect::<Result<_, _>>()?,
        ),
        _ => return Err(Broken("A property has an unknown type")),
    })
}

pub(crate) fn write(to: &mut Writer, table: &Table) {
    write_map(to, table, &Section::Properties);
}

fn write_map(to: &mut Writer, table: &Table, section: &Section) {
    to.int(table.0.len() as i32);
    for (name, value) in &table.0 {
        write_value(to.utf(name), value, section);
    }
}

fn write_value(to: &mut Writer, value: &Value, section: &Section) {
    match (value, fields::operand(value)) {
        (Value::Text(text), _) if text.len() <= STRING_BYTES_MAX => _ = to.byte(STRING).utf(text),
        (Value::Text(text), _) => {
            to.byte(BIG_STRING)
                .sized(|to| to.0.put_slice(&text::to_modified(text)));
        }
        (Value::Binary(bytes), _) => _ = to.byte(BYTES).sized(|to| to.0.put_slice(bytes)),
        (Value::Table(table), _) => write_map(to.byte(MAP), table, section),
        (Value::Array(values), _) => {
            to.byte(LIST).int(values.len() as i32);
            values
                .iter()
                .for_each(|value| write_value(to, value, section));
        }
        (Value::U16(unit), _) if matches!(section, Section::Body(_)) => {
            to.byte(CHAR).0.put_u16(*unit)
        }
        (_, Operand::Bool(is)) => to.byte(BOOLEAN).0.put_u8(is.into()),
        (_, Operand::Byte(n)) => to.byte(BYTE).0.put_i8(n),
        (_, Operand::Short(n)) => to.byte(SHORT).0.put_i16(n),
        (_, Operand::Int(n)) => to.byte(INT).0.put_i32(n),
        (_, Operand::Long(n)) => to.byte(LONG).0.put_i64(n),
        (_, Operand::Float(n)) => to.byte(FLOAT).0.put_f32(n),
        (_, Operand::Double(n)) => to.byte(DOUBLE).0.put_f64(n),
        _ => to.0.put_u8(NULL),
    }
}
