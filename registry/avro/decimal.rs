//! The logical type `decimal`: an integer in big-endian two's complement, divided by 10 to the
//! power of the scale.

use num_bigint::{BigInt, Sign};
use serde_json::Value;

/// The most digits and the most bytes of a decimal. A longer one is shown as bytes, since the
/// conversion takes quadratic time.
const LENGTH_MAX: usize = 1000;

/// What `bytes` or a `fixed` hold.
#[derive(Clone, Copy)]
pub enum Content {
    Any,
    Decimal(Decimal),
    /// `big-decimal` or `duration`: numbers that JSON shows only as their bytes.
    Numbers,
}

impl Content {
    pub fn of(source: &Value, size: Option<usize>) -> Self {
        match (source["logicalType"].as_str(), size) {
            (Some("big-decimal"), None) | (Some("duration"), Some(12)) => Self::Numbers,
            _ => Decimal::of(source, size).map_or(Self::Any, Self::Decimal),
        }
    }
}

#[derive(Clone, Copy)]
pub struct Decimal {
    pub precision: usize,
    pub scale: usize,
    /// The size of a `fixed`.
    size: Option<usize>,
}

impl Decimal {
    /// As the specification demands, an invalid logical type is ignored.
    fn of(source: &Value, size: Option<usize>) -> Option<Self> {
        let number = |value: &Value| usize::try_from(value.as_u64()?).ok();
        let precision = number(&source["precision"])?;
        let scale = source.get("scale").map_or(Some(0), number)?;
        let is_valid = source["logicalType"] == "decimal"
            && (scale.max(1)..=LENGTH_MAX).contains(&precision)
            && size.is_none_or(|size| size <= LENGTH_MAX);
        is_valid.then_some(Self {
            precision,
            scale,
            size,
        })
    }

    /// Formats the bytes as a JSON number, or returns `None` if they are not a value of this type.
    pub fn print(self, bytes: &[u8]) -> Option<String> {
        if bytes.is_empty() || bytes.len() > LENGTH_MAX {
            return None;
        }

        let unscaled = BigInt::from_signed_bytes_be(bytes);
        let digits = unscaled.magnitude().to_str_radix(10);
        let sign = if unscaled.sign() == Sign::Minus {
            "-"
        } else {
            ""
        };
        let mut text = format!("{sign}{digits:0>width$}", width = self.scale + 1);
        if self.scale > 0 {
            text.insert(text.len() - self.scale, '.');
        }
        (digits.len() <= self.precision).then_some(text)
    }

    /// The bytes of a JSON number, if it fits without rounding.
    pub fn bytes(self, number: &str) -> Option<Vec<u8>> {
        let unscaled: BigInt = unscaled(number, self.scale, self.precision)?.parse().ok()?;
        let bytes = unscaled.to_signed_bytes_be();
        let padding = self.size.unwrap_or(bytes.len()).checked_sub(bytes.len())?;
        Some(
            [
                vec![
                    if unscaled.sign() == Sign::Minus {
                        0xff
                    } else {
                        0
                    };
                    padding
                ],
                bytes,
            ]
            .concat(),
        )
    }
}

/// A JSON number times 10 to the power of `scale`, if that is an integer of at most `precision`
/// digits.
pub fn unscaled(number: &str, scale: usize, precision: usize) -> Option<String> {
    let (sign, number) = number.split_at(number.starts_with('-').into());
    let (mantissa, exponent) = number.split_once(['e', 'E']).unwrap_or((number, "0"));
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let all_digits = [whole, fraction].concat();
    let without_trailing_zeros = all_digits.trim_end_matches('0');
    let digits = without_trailing_zeros.trim_start_matches('0');
    if digits.is_empty() {
        return Some("0".into());
    }

    let zeros = i64::from(exponent.parse::<i32>().ok()?) + (scale + whole.len()) as i64
        - without_trailing_zeros.len() as i64;
    let zeros = usize::try_from(zeros).ok()?;
    (zeros <= precision.checked_sub(digits.len())?)
        .then(|| [sign, digits, &"0".repeat(zeros)].concat())
}
