//! CRC-32C, of record batches and of rows in storage.
//!
//! Each step takes sixteen bytes ("slicing", Kounavis and Berry 2005). The tables are computed at
//! the first use: as constants they would add 32 kB to the gzipped wasm, because nothing compresses
//! them.

use std::sync::LazyLock;

/// CRC-32C (Castagnoli).
pub fn crc32c(bytes: &[u8]) -> u32 {
    static TABLES: LazyLock<Tables> = LazyLock::new(|| Tables::new(0x82f6_3b78));
    TABLES.checksum(bytes)
}

/// `self.0[n][byte]` is the checksum of `byte` and `n` zeros after it.
struct Tables([[u32; 256]; 16]);

impl Tables {
    /// `polynomial`: its lowest bit is the coefficient of x^31.
    fn new(polynomial: u32) -> Self {
        let mut tables = [[0; 256]; 16];
        for byte in 0..=255u8 {
            let mut crc = u32::from(byte);
            for table in &mut tables {
                for _ in 0..8 {
                    crc = (crc >> 1) ^ if crc & 1 == 1 { polynomial } else { 0 };
                }
                table[usize::from(byte)] = crc;
            }
        }
        Self(tables)
    }

    /// Inlined, because the loop is faster when the address of the tables is constant.
    #[inline(always)]
    fn checksum(&self, bytes: &[u8]) -> u32 {
        let (steps, rest) = bytes.as_chunks();
        let mut crc = !0;
        for step in steps {
            let step = u128::from_le_bytes(*step);
            // Only the first four bytes depend on the previous step, so the others can be computed
            // in parallel.
            let later = self.word((step >> 96) as u32, 0) ^ self.word((step >> 64) as u32, 4);
            crc = later ^ self.word((step >> 32) as u32, 8) ^ self.word(step as u32 ^ crc, 12);
        }
        for byte in rest {
            crc = self.0[0][usize::from(crc as u8 ^ byte)] ^ (crc >> 8);
        }
        !crc
    }

    /// The checksum of four bytes followed by `zeros` zero bytes.
    #[inline(always)]
    fn word(&self, word: u32, zeros: usize) -> u32 {
        let [first, second, third, fourth] = word.to_le_bytes();
        (self.0[zeros + 3][usize::from(first)] ^ self.0[zeros + 2][usize::from(second)])
            ^ (self.0[zeros + 1][usize::from(third)] ^ self.0[zeros][usize::from(fourth)])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The check values are those of the catalogue of parametrised CRC algorithms.
    #[test]
    fn checksums_match_the_catalogue() {
        assert_eq!(crc32c(b"123456789"), 0xe306_9283);
    }

    #[test]
    #[cfg(not(target_arch = "wasm32"))]
    fn checksums_of_any_length_match_another_implementation() {
        let bytes: Vec<u8> = (0..100u8).map(|at| at.wrapping_mul(89)).collect();
        for start in 0..bytes.len() {
            assert_eq!(crc32c(&bytes[start..]), ::crc32c::crc32c(&bytes[start..]));
        }
    }
}
