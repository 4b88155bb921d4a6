//! How a message of the queues keeps the bytes that a client of AMQP 1.0 has sent. Its body has
//! some of them, and the binary header `tabmq_queues::amqp1::SECTIONS` has the rest:
//!
//! ```text
//! version  u8   1
//! cuts     u32  the number of pieces that are in the body
//! cuts × (offset u32, length u32)   where each piece was among the client's bytes
//! the client's bytes without those pieces
//! ```
//!
//! Numbers are big-endian.

use std::ops::Range;

use bytes::{Buf, BufMut, Bytes};
use tabmq_queues::amqp1::SECTIONS;
use tabmq_queues::{Message, Value};

use crate::sections::Sections;

const VERSION: u8 = 1;

/// Adds the header. The pieces at `cuts`, which are in order, become the body. Without any, the
/// body stays as it is.
pub(crate) fn keep(message: &mut Message, payload: &Bytes, cuts: &[Range<usize>]) {
    let cut_bytes: usize = cuts.iter().map(Range::len).sum();
    let mut kept = Vec::with_capacity(5 + 8 * cuts.len() + payload.len() - cut_bytes);
    kept.put_u8(VERSION);
    kept.put_u32(cuts.len() as u32);
    for cut in cuts {
        kept.put_u32(cut.start as u32);
        kept.put_u32(cut.len() as u32);
    }

    let mut position = 0;
    for cut in cuts {
        kept.extend_from_slice(&payload[position..cut.start]);
        position = cut.end;
    }
    kept.extend_from_slice(&payload[position..]);

    match cuts {
        [] => {}
        [one] => message.body = payload.slice(one.clone()),
        _ => {
            message.body = Vec::from_iter(cuts.iter().map(|cut| &payload[cut.clone()]))
                .concat()
                .into()
        }
    }

    message
        .properties
        .headers
        .get_or_insert_default()
        .set(SECTIONS, Value::Binary(kept.into()));
}

/// The message as its client has sent it. `None` if it has no such header, or one that does not fit
/// its body.
pub(crate) fn restore(message: &Message) -> Option<Sections> {
    let Value::Binary(kept) = message.properties.headers.as_ref()?.get(SECTIONS)? else {
        return None;
    };
    let mut kept = kept.strip_prefix(&[VERSION])?;
    let count = kept.try_get_u32().ok()? as usize;
    let (mut cuts, mut rest) = kept.split_at_checked(count.checked_mul(8)?)?;

    let mut body = if count == 0 { &[] } else { &message.body[..] };
    let mut payload = Vec::with_capacity(rest.len() + body.len());
    while !cuts.is_empty() {
        let offset = cuts.get_u32() as usize;
        let length = cuts.get_u32() as usize;
        payload.extend_from_slice(rest.split_off(..offset.checked_sub(payload.len())?)?);
        payload.extend_from_slice(body.split_off(..length)?);
    }
    payload.extend_from_slice(rest);

    Sections::read(payload.into())
        .ok()
        .filter(|_| body.is_empty())
}
