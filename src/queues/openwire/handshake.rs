//! The first frames: each side offers its format, and only what both offer counts.

use tabmq_base::time::Duration;
use tabmq_jms::ACTIVEMQ_VERSION;
use tabmq_queues::{Table, Value};

use crate::codec::{Broken, Reader, Writer};
use crate::{FRAME_BYTES_MAX, properties, types};

const MAGIC: &[u8] = b"ActiveMQ";
/// The fields of the commands are the same from the first version to the second.
const VERSIONS: (i32, i32) = (10, 12);
/// The longest silence that the server proposes, in ms.
const SILENCE_MS_MAX: i64 = 30_000;
const SILENCE: &str = "MaxInactivityDuration";

/// Reads the client's WireFormatInfo after its type. Returns the longest silence of either side;
/// zero for any.
pub(crate) fn read_offer(from: &mut Reader) -> Result<Duration, Broken> {
    if from.raw(MAGIC.len())? != MAGIC {
        return Err(Broken("This is not OpenWire"));
    }
    if from.int()? < VERSIONS.0 {
        return Err(Broken("OpenWire's versions before 10 are not supported"));
    }
    let options = from
        .bytes()?
        .map(|map| properties::read(&mut Reader(map)))
        .transpose()?;
    let silence = options.and_then(|options| options.get(SILENCE)?.as_integer());
    Ok(Duration::from_millis(
        silence.unwrap_or(0).clamp(0, SILENCE_MS_MAX) as u64,
    ))
}

pub(crate) fn write_offer(to: &mut Vec<u8>) {
    let options = Table::from_iter([
        (SILENCE, Value::I64(SILENCE_MS_MAX)),
        ("MaxInactivityDurationInitalDelay", Value::I64(10_000)),
        ("MaxFrameSize", Value::I64(FRAME_BYTES_MAX as i64)),
        ("TcpNoDelayEnabled", Value::Bool(true)),
        ("ProviderName", Value::text("tabmq")),
        ("ProviderVersion", Value::text(ACTIVEMQ_VERSION)),
    ]);
    Writer::frame(to, types::WIRE_FORMAT_INFO, |to| {
        to.0.extend_from_slice(MAGIC);
        to.int(VERSIONS.1)
            .byte(true)
            .sized(|to| properties::write(to, &options));
    });
}

pub(crate) fn write_broker_info(to: &mut Vec<u8>) {
    Writer::frame(to, types::BROKER_INFO, |to| {
        to.zeros("ib")
            .object(types::BROKER_ID)
            .string(Some(b"ID:tabmq"));
        to.zeros("sa").string(Some(b"localhost")).zeros("bbbbblss");
    });
}
