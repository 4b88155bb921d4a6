//! The hash functions that RabbitMQ takes from Erlang, so that a key goes to the same queue as
//! there.

const GOLDEN_RATIO: u32 = 0x9e37_79b9;

/// The values of `erlang:phash2/1` for the atoms that can stand for a header.
pub(crate) const UNDEFINED: u32 = 45914356;
pub(crate) const TRUE: u32 = 506293;
pub(crate) const FALSE: u32 = 7111573;

/// `erlang:phash2/1` of a binary.
pub(crate) fn hash_binary(bytes: &[u8]) -> u32 {
    truncate(add_binary(0, bytes))
}

/// `erlang:phash2/1` of a list of binaries.
pub(crate) fn hash_list<'a>(items: impl Iterator<Item = &'a [u8]>) -> u32 {
    const END_OF_LIST: u32 = 2;
    truncate(add_words(items.fold(0, add_binary), END_OF_LIST, 0, 2))
}

/// `erlang:phash2/1` of a float. Both zeros have the same hash.
pub(crate) fn hash_float(number: f64) -> u32 {
    let bits = if number == 0.0 { 0 } else { number.to_bits() };
    truncate(add_words(0, (bits >> 32) as u32, bits as u32, 12))
}

/// Jump consistent hashing (Lamping and Veach, 2014), with Erlang's generator `exs1024` seeded by
/// the key.
pub(crate) fn bucket(key: u64, buckets: u64) -> u64 {
    let mut random = Xorshift1024::new(key);
    let mut bucket = 0;
    loop {
        let next = ((bucket + 1) as f64 / random.uniform()) as u64;
        if next >= buckets {
            return bucket;
        }
        // A draw that rounds to 1 would otherwise repeat the bucket.
        bucket = next.max(bucket + 1);
    }
}

fn truncate(hash: u32) -> u32 {
    hash & ((1 << 27) - 1)
}

/// `kind` is the multiple of the golden ratio with which Erlang marks a term's type.
fn add_words(hash: u32, first: u32, second: u32, kind: u32) -> u32 {
    let salt = GOLDEN_RATIO.wrapping_mul(kind);
    mix([salt.wrapping_add(first), salt.wrapping_add(second), hash])[2]
}

/// Bob Jenkins's `lookup2`.
fn add_binary(hash: u32, bytes: &[u8]) -> u32 {
    let seed = GOLDEN_RATIO.wrapping_mul(13).wrapping_add(hash);
    if bytes.is_empty() {
        return seed;
    }
    let word = |bytes: &[u8], at: usize| {
        bytes
            .iter()
            .skip(at)
            .take(4)
            .rfold(0, |word: u32, byte| word << 8 | u32::from(*byte))
    };
    let add = |state: [u32; 3], words: [u32; 3]| {
        mix([0, 1, 2].map(|at| state[at].wrapping_add(words[at])))
    };
    let (blocks, rest) = bytes.as_chunks::<12>();
    let state = blocks
        .iter()
        .fold([GOLDEN_RATIO, GOLDEN_RATIO, seed], |state, block| {
            add(state, [0, 4, 8].map(|at| word(block, at)))
        });
    add(
        state,
        [
            word(rest, 0),
            word(rest, 4),
            (word(rest, 8) << 8).wrapping_add(bytes.len() as u32),
        ],
    )[2]
}

fn mix([mut a, mut b, mut c]: [u32; 3]) -> [u32; 3] {
    for (first, second, third) in [(13, 8, 13), (12, 16, 5), (3, 10, 15)] {
        a = a.wrapping_sub(b).wrapping_sub(c) ^ c >> first;
        b = b.wrapping_sub(c).wrapping_sub(a) ^ a << second;
        c = c.wrapping_sub(a).wrapping_sub(b) ^ b >> third;
    }
    [a, b, c]
}

/// Vigna's xorshift1024*.
struct Xorshift1024 {
    state: [u64; 16],
    at: usize,
}

impl Xorshift1024 {
    fn new(key: u64) -> Self {
        const LOW: u64 = (1 << 21) - 1;
        let part = |factor: u64| (((key & LOW) + 1) * factor) & LOW;
        let mut seed = part(2_097_131) << 43 | part(2_097_133) << 22 | part(2_097_143) << 1 | 1;
        let mut state = [0; 16];
        for word in state.iter_mut().rev() {
            seed ^= seed >> 12;
            seed ^= seed << 25;
            seed ^= seed >> 27;
            *word = seed.wrapping_mul(2_685_821_657_736_338_717);
        }
        Self { state, at: 0 }
    }

    fn uniform(&mut self) -> f64 {
        let previous = self.state[self.at];
        self.at = (self.at + 1) % 16;
        let word = &mut self.state[self.at];
        *word ^= *word << 31;
        *word ^= *word >> 11 ^ previous ^ previous >> 30;
        word.wrapping_mul(1_181_783_497_276_652_981) as f64 / u64::MAX as f64
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The expected values are those of Erlang/OTP 27.
    #[test]
    fn the_hashes_are_erlangs() {
        let text = b"the quick brown fox jumps \xff\x80";
        assert_eq!(
            [0, 1, 5, 11, 12, 13, 24, 28].map(|length| hash_binary(&text[..length])),
            [
                13708901, 71476248, 52777890, 76888755, 119918201, 46724353, 100124278, 106023106
            ]
        );
        assert_eq!(
            [1, 2].map(|count| hash_list([&b"a"[..], b""].into_iter().take(count))),
            [53691870, 8559055]
        );
        assert_eq!(
            [0.0, 1.5, -2e40].map(hash_float),
            [20875736, 10380315, 80001596]
        );
        let keys = [0, 1, 42, 99_999_999, -7_i64 as u64];
        assert_eq!(keys.map(|key| bucket(key, 10)), [4, 3, 6, 9, 1]);
        assert_eq!(
            keys.map(|key| bucket(key, 4_000_000_000)),
            [3143911474, 1125753337, 1226765677, 2650680849, 340921305]
        );
    }
}
