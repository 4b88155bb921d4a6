//! Packs rows of numbers into few bytes: each number is stored as its difference from the one above
//! it, as a zigzag varint. This form is only used in memory.

/// One row.
pub(crate) type Words = [u64; 6];

pub(crate) fn pack(rows: &mut dyn Iterator<Item = Words>) -> Box<[u8]> {
    let mut bytes = Vec::with_capacity(1024);
    let mut above = Words::default();
    for row in rows {
        for (word, above) in row.iter().zip(&above) {
            let difference = word.wrapping_sub(*above) as i64;
            let mut rest = (difference << 1 ^ difference >> 63) as u64;
            while rest >= 0x80 {
                bytes.push(rest as u8 | 0x80);
                rest >>= 7;
            }
            bytes.push(rest as u8);
        }
        above = row;
    }
    // Copy, because shrinking the vector would leave a gap in the heap, while a copy can fill one.
    Box::from(&bytes[..])
}

pub(crate) fn unpack(bytes: &[u8], take: &mut dyn FnMut(Words)) {
    let mut row = Words::default();
    let mut column = 0;
    let mut zigzag = 0;
    let mut shift = 0;
    for byte in bytes {
        zigzag |= u64::from(byte & 0x7f) << shift;
        shift += 7;
        if *byte < 0x80 {
            row[column] = row[column].wrapping_add(zigzag >> 1 ^ (zigzag & 1).wrapping_neg());
            zigzag = 0;
            shift = 0;
            column = (column + 1) % row.len();
            if column == 0 {
                take(row);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_differences_come_back() {
        let rows = [
            [0, u64::MAX, 1 << 63, 64, 63, 0],
            [u64::MAX, 0, 0, 0, 1 << 63, 0],
            [1, 1 << 63, 127, 128, 5, 0],
        ];
        let mut found = Vec::new();
        unpack(&pack(&mut rows.into_iter()), &mut |row| found.push(row));
        assert_eq!(found, rows);
    }
}
