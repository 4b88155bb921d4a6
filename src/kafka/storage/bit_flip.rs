//! Corrects one flipped bit with the help of a CRC-32C. It protects the stored lists of where
//! chunks are and to which log they belong, because one flipped bit there would make all of those
//! chunks unreadable.

use std::borrow::Cow;

use tabmq_protocol::checksum::crc32c;

/// The polynomial of CRC-32C, reflected.
const POLYNOMIAL: u32 = 0x82f6_3b78;

/// Returns the original bytes if at most one bit has flipped, either in `bytes` or in their
/// checksum `sum`.
pub(crate) fn corrected(bytes: &[u8], sum: u32) -> Option<Cow<'_, [u8]>> {
    let difference = crc32c(bytes) ^ sum;
    if difference.count_ones() <= 1 {
        return Some(Cow::Borrowed(bytes));
    }

    // A CRC is linear: what a bit changes in it depends only on the bit's distance from the end.
    let mut effect = 1;
    let bit = (0..bytes.len() * 8).rev().find(|_| {
        effect = (effect >> 1) ^ ((effect & 1) * POLYNOMIAL);
        effect == difference
    })?;

    let mut bytes = bytes.to_vec();
    bytes[bit / 8] ^= 1 << (bit % 8);
    Some(Cow::Owned(bytes))
}

/// Yields `number`, and then each number that differs from it in one bit.
pub(crate) fn with_flips(number: u32) -> impl Iterator<Item = u32> {
    std::iter::once(number).chain((0..32).map(move |bit| number ^ (1 << bit)))
}
