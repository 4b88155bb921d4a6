//! The values that a selector computes with, which are Java's.

use std::borrow::Cow;
use std::cmp::Ordering;
use std::fmt;

/// The value of a property, a literal or an expression.
#[derive(Debug, Clone, PartialEq)]
#[expect(missing_docs, reason = "named by Java's types")]
pub enum Operand<'a> {
    /// A missing property, or an unknown result.
    Null,
    Bool(bool),
    Byte(i8),
    Short(i16),
    Int(i32),
    Long(i64),
    Float(f32),
    Double(f64),
    Text(Cow<'a, str>),
    /// Bytes, a list or a map: it is not null, and equals nothing.
    Other,
}

impl Operand<'_> {
    pub(crate) fn integer(&self) -> Option<i64> {
        Some(match *self {
            Self::Byte(n) => n.into(),
            Self::Short(n) => n.into(),
            Self::Int(n) => n.into(),
            Self::Long(n) => n,
            _ => return None,
        })
    }

    pub(crate) fn double(&self) -> Option<f64> {
        match *self {
            Self::Float(n) => Some(n.into()),
            Self::Double(n) => Some(n),
            _ => self.integer().map(|n| n as f64),
        }
    }

    /// `None` if the types can't be compared, which makes each comparison false.
    pub(crate) fn compare(&self, other: &Self, converts: bool) -> Option<Ordering> {
        use Operand::*;
        match (self, other) {
            (Text(one), Text(other)) if one == other => Some(Ordering::Equal),
            (Text(one), Text(other)) => Some(one.encode_utf16().cmp(other.encode_utf16())),
            (Text(text), _) if converts => other.parse_alike(text)?.compare(other, false),
            (_, Text(text)) if converts => self.compare(&self.parse_alike(text)?, false),
            (Bool(one), Bool(other)) => Some(one.cmp(other)),
            (Byte(one), Byte(other)) => Some(one.cmp(other)),
            (Byte(_) | Short(_), Short(_)) => Some(self.integer().cmp(&other.integer())),
            // ActiveMQ widens a byte or a short only on the left.
            (_, Byte(_) | Short(_)) => None,
            (Double(_), _) | (_, Double(_)) => Some(order(self.double()?, other.double()?)),
            (Float(_), _) | (_, Float(_)) => {
                Some(order(self.float()?.into(), other.float()?.into()))
            }
            _ => Some(self.integer()?.cmp(&other.integer()?)),
        }
    }

    fn float(&self) -> Option<f32> {
        if let Self::Float(n) = *self {
            Some(n)
        } else {
            self.integer().map(|n| n as f32)
        }
    }

    /// Parses a text as a value of the same type as `self`.
    fn parse_alike(&self, text: &str) -> Option<Self> {
        Some(match self {
            Self::Bool(_) => Self::Bool(text.eq_ignore_ascii_case("true")),
            Self::Byte(_) => Self::Byte(text.parse().ok()?),
            Self::Short(_) => Self::Short(text.parse().ok()?),
            Self::Int(_) => Self::Int(text.parse().ok()?),
            Self::Long(_) => Self::Long(text.parse().ok()?),
            Self::Float(_) => Self::Float(parse_double(text)? as f32),
            Self::Double(_) => Self::Double(parse_double(text)?),
            _ => return None,
        })
    }
}

/// Java's order of doubles: NaN is the greatest, and -0.0 is below 0.0.
fn order(one: f64, other: f64) -> Ordering {
    let normal = |n: f64| if n.is_nan() { f64::NAN.abs() } else { n };
    normal(one).total_cmp(&normal(other))
}

fn parse_double(text: &str) -> Option<f64> {
    let text = text.trim_ascii();
    if matches!(
        text.strip_prefix(['+', '-']).unwrap_or(text),
        "NaN" | "Infinity"
    ) {
        return text.parse().ok();
    }
    let digits = text.strip_suffix(['f', 'F', 'd', 'D']).unwrap_or(text);
    digits
        .ends_with(|last: char| last.is_ascii_digit() || last == '.')
        .then(|| digits.parse().ok())?
}

/// Formats an operand as Java prints it.
impl fmt::Display for Operand<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Null => f.write_str("null"),
            Self::Bool(is) => write!(f, "{is}"),
            Self::Text(text) => f.write_str(text),
            Self::Float(n) => write_float(f, (*n).into(), &n.to_string()),
            Self::Double(n) => write_float(f, *n, &n.to_string()),
            _ => self.integer().map_or(Ok(()), |n| write!(f, "{n}")),
        }
    }
}

/// `plain`: the number's shortest digits, without an exponent.
fn write_float(f: &mut fmt::Formatter<'_>, number: f64, plain: &str) -> fmt::Result {
    let sign = if number < 0.0 { "-" } else { "" };
    let (whole, fraction) = plain.split_once('.').unwrap_or((plain, "0"));
    if number.is_nan() {
        f.write_str("NaN")
    } else if number.is_infinite() {
        write!(f, "{sign}Infinity")
    } else if number == 0.0 || (1e-3..1e7).contains(&number.abs()) {
        write!(f, "{whole}.{fraction}")
    } else {
        let whole = &whole[sign.len()..];
        let all = [whole, fraction].concat();
        let zeros = all.len() - all.trim_start_matches('0').len();
        let (first, rest) = all.trim_matches('0').split_at(1);
        let exponent = whole.len() as i32 - zeros as i32 - 1;
        write!(
            f,
            "{sign}{first}.{}E{exponent}",
            if rest.is_empty() { "0" } else { rest }
        )
    }
}
