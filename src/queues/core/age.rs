//! Ages as text, in the arguments of streams: `7D`, `1h`.

use tabmq_base::time::Duration;

/// A number above 0, and one of the units Y, M, D, h, m and s.
pub(crate) fn parse(text: &str) -> Option<Duration> {
    const DAY: u64 = 24 * 3600;
    let (number, unit) = text.split_at(text.find(|character: char| !character.is_ascii_digit())?);
    let seconds = match unit {
        "Y" => 365 * DAY,
        "M" => 30 * DAY,
        "D" => DAY,
        "h" => 3600,
        "m" => 60,
        "s" => 1,
        _ => return None,
    };
    let number: u64 = number.parse().ok().filter(|number| *number > 0)?;
    Some(Duration::from_millis(
        number.saturating_mul(seconds * 1000).min(i64::MAX as u64),
    ))
}
