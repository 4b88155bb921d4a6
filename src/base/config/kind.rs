//! The types of config values, and their normal form.

use super::ConfigError;
use crate::coded;
use crate::coded::Coded;
use crate::time::Duration;

/// The type of a config's values.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Kind {
    /// `true` or `false`, in any case.
    Bool,
    /// A whole number of 32 bits within bounds, both inclusive.
    Int {
        /// Minimum.
        min: i32,
        /// Maximum.
        max: i32,
    },
    /// A whole number of 16 bits within bounds, both inclusive.
    Short {
        /// Minimum.
        min: i16,
        /// Maximum.
        max: i16,
    },
    /// A whole number of 64 bits within bounds, both inclusive.
    Long {
        /// Minimum.
        min: i64,
        /// Maximum.
        max: i64,
    },
    /// A fraction from 0 to 1.
    Ratio,
    /// A compression level of gzip: 1 to 9, or -1 for the codec's default.
    GzipLevel,
    /// Any text.
    Text,
    /// One of these words.
    Word(&'static [&'static str]),
    /// `earliest`, `latest`, or `by_duration:` and an ISO 8601 duration.
    OffsetReset,
    /// A list of any texts, separated by commas.
    Texts,
    /// A list of these words, separated by commas. It may be empty.
    Words(&'static [&'static str]),
    /// `*`, or a list of replicas as `partition:broker`, separated by commas.
    Replicas,
}

/// An `Int` that is at least `min`.
pub(super) const fn int_from(min: i32) -> Kind {
    Kind::Int { min, max: i32::MAX }
}

/// A `Long` that is at least `min`.
pub(super) const fn long_from(min: i64) -> Kind {
    Kind::Long { min, max: i64::MAX }
}

impl Kind {
    /// Normalizes a value: removes surrounding spaces, turns `TRUE` into `true`, removes spaces and
    /// repetitions from a list. The error has Kafka's text about valid values.
    pub fn normalize(self, name: &str, value: &str) -> Result<String, ConfigError> {
        self.check(name, value)
            .map_err(|(value, want)| ConfigError::Invalid {
                name: name.to_owned(),
                value: value.to_owned(),
                want: want.text,
            })
    }

    /// The normal form, or the invalid part of the value with what is wanted instead.
    pub(super) fn check<'a>(self, name: &str, value: &'a str) -> Result<String, (&'a str, Coded)> {
        let trimmed = value.trim();
        let refuse = |want: Coded| Err((value, want));
        match self {
            Kind::Bool => match trimmed.to_ascii_lowercase().as_str() {
                word @ ("true" | "false") => Ok(word.to_owned()),
                _ => refuse(coded!(
                    "notBoolean",
                    "Expected value to be either true or false"
                )),
            },
            Kind::Int { min, max } => match trimmed.parse::<i32>() {
                Ok(number) => bounded(number, min, max, i32::MAX).map_err(|want| (value, want)),
                Err(_) => refuse(not_whole("INT")),
            },
            Kind::Short { min, max } => match trimmed.parse::<i16>() {
                Ok(number) => bounded(number, min, max, i16::MAX).map_err(|want| (value, want)),
                Err(_) => refuse(not_whole("SHORT")),
            },
            Kind::Long { min, max } => match trimmed.parse::<i64>() {
                Ok(number) => bounded(number, min, max, i64::MAX).map_err(|want| (value, want)),
                Err(_) => refuse(not_whole("LONG")),
            },
            Kind::Ratio => match decimal(trimmed) {
                Some(ratio) if ratio < 0.0 => refuse(too_low(&0)),
                Some(ratio) if ratio > 1.0 => refuse(too_high(&1)),
                Some(_) => Ok(trimmed.to_owned()),
                None => refuse(coded!("notNumber", "Not a number of type DOUBLE")),
            },
            Kind::GzipLevel => match trimmed.parse::<i32>() {
                Ok(level) if level == -1 || (1..=9).contains(&level) => Ok(level.to_string()),
                Ok(_) => refuse(coded!(
                    "notGzipLevel",
                    "Value must be between 1 and 9 or equal to -1"
                )),
                Err(_) => refuse(not_whole("INT")),
            },
            Kind::Text => Ok(trimmed.to_owned()),
            Kind::Word(words) => match words.contains(&trimmed) {
                true => Ok(trimmed.to_owned()),
                false => refuse(one_of(words)),
            },
            Kind::OffsetReset => match is_offset_reset(trimmed) {
                true => Ok(trimmed.to_owned()),
                false => refuse(coded!(
                    "notOffsetReset",
                    "The value must be either 'earliest', 'latest' or of the format 'by_duration:<PnDTnHnMn.nS>'."
                )),
            },
            Kind::Texts => Ok(items(trimmed).join(",")),
            Kind::Words(words) => {
                let items = items(trimmed);
                match items.iter().find(|item| !words.contains(item)) {
                    None => Ok(items.join(",")),
                    Some(wrong) => Err((*wrong, one_of(words))),
                }
            }
            Kind::Replicas => {
                let items = items(trimmed);
                match items == ["*"] || items.iter().all(|item| is_replica(item)) {
                    true => Ok(items.join(",")),
                    false => refuse(coded!(
                        "notReplicas",
                        "{name} must be the literal '*' or a list of replicas in the following format: \
                         [partitionId]:[brokerId],[partitionId]:[brokerId],...",
                        name
                    )),
                }
            }
        }
    }

    /// True for lists, to which APPEND and SUBTRACT apply.
    pub fn is_list(self) -> bool {
        matches!(self, Kind::Texts | Kind::Words(_) | Kind::Replicas)
    }

    /// Kafka's number for the type (`ConfigEntry.ConfigType`).
    pub fn wire_type(self) -> i8 {
        match self {
            Kind::Bool => 1,
            Kind::Text | Kind::Word(_) | Kind::OffsetReset => 2,
            Kind::Int { .. } | Kind::GzipLevel => 3,
            Kind::Short { .. } => 4,
            Kind::Long { .. } => 5,
            Kind::Ratio => 6,
            Kind::Texts | Kind::Words(_) | Kind::Replicas => 7,
        }
    }
}

fn not_whole(kind: &str) -> Coded {
    coded!("notWhole", "Not a number of type {kind}", kind)
}

fn too_low(min: &dyn std::fmt::Display) -> Coded {
    coded!("tooLow", "Value must be at least {min}", min)
}

fn too_high(max: &dyn std::fmt::Display) -> Coded {
    coded!("tooHigh", "Value must be no more than {max}", max)
}

/// The items of a list, without spaces and repetitions.
pub(super) fn items(value: &str) -> Vec<&str> {
    let mut items: Vec<&str> = Vec::new();
    for item in value
        .split(',')
        .map(str::trim)
        .filter(|item| !item.is_empty())
    {
        if !items.contains(&item) {
            items.push(item);
        }
    }
    items
}

/// Reads a number like `0.25`, `-1` or `25e-2`, but not `NaN` or `inf`.
pub(super) fn decimal(text: &str) -> Option<f64> {
    text.parse()
        .ok()
        .filter(|_| text.contains(|letter: char| letter.is_ascii_digit()))
}

fn bounded<N: PartialOrd + std::fmt::Display>(
    number: N,
    min: N,
    max: N,
    type_max: N,
) -> Result<String, Coded> {
    if number < min {
        return Err(too_low(&min));
    }
    match number > max && max < type_max {
        true => Err(too_high(&max)),
        false => Ok(number.to_string()),
    }
}

fn one_of(words: &[&str]) -> Coded {
    coded!(
        "notWord",
        "String must be one of: {words}",
        words = words.join(", ")
    )
}

fn is_replica(item: &str) -> bool {
    let number = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    item.split_once(':')
        .is_some_and(|(partition, broker)| number(partition) && number(broker))
}

fn is_offset_reset(value: &str) -> bool {
    match value.strip_prefix("by_duration:") {
        None => value == "earliest" || value == "latest",
        Some(duration) => is_duration(duration),
    }
}

/// The duration in a valid `OffsetReset`, if it has one.
pub(super) fn duration_of(value: &str) -> Option<Duration> {
    let mut seconds = 0.0;
    let mut number = String::new();
    for character in value.strip_prefix("by_duration:")?.chars() {
        let unit = match character {
            'D' => 86_400.0,
            'H' => 3600.0,
            'M' => 60.0,
            'S' => 1.0,
            'P' | 'T' => continue,
            digit => {
                number.push(digit);
                continue;
            }
        };
        seconds += unit * decimal(&std::mem::take(&mut number))?;
    }
    Some(Duration::from_millis((seconds * 1000.0) as u64))
}

/// True for a positive ISO 8601 duration of days, hours, minutes and seconds: `P1DT2H3M4.5S`.
fn is_duration(text: &str) -> bool {
    let Some(rest) = text.strip_prefix('P') else {
        return false;
    };
    let (days, time) = match rest.split_once('T') {
        Some((days, time)) => (days, Some(time)),
        None => (rest, None),
    };
    if time == Some("") || (days.is_empty() && time.is_none()) {
        return false;
    }
    has_only_units(days, "D") && time.is_none_or(|time| has_only_units(time, "HMS"))
}

/// True if `text` is numbers, each followed by one of `units`, in the order of `units`.
fn has_only_units(mut text: &str, mut units: &str) -> bool {
    while !text.is_empty() {
        let digits = text
            .find(|c: char| !c.is_ascii_digit() && c != '.')
            .unwrap_or(text.len());
        let (number, rest) = text.split_at(digits);
        let Some(unit) = rest.chars().next() else {
            return false;
        };
        let Some(at) = units.find(unit) else {
            return false;
        };
        let is_valid_fraction = unit == 'S' && decimal(number).is_some();
        if !is_valid_fraction && number.parse::<u64>().is_err() {
            return false;
        }
        text = rest.get(1..).unwrap_or_default();
        units = units.get(at + 1..).unwrap_or_default();
    }
    true
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refused(kind: Kind, value: &str) -> String {
        kind.normalize("c", value).unwrap_err().to_string()
    }

    #[test]
    fn only_numbers_are_decimals() {
        assert_eq!(decimal("-25e-2"), Some(-0.25));
        for wrong in [
            "", ".", "-", "e1", "1e", "1.-5", "1.+5", "0x1", "1,5", "1.5.5", "NaN", "inf", "0.5é",
        ] {
            assert_eq!(decimal(wrong), None, "{wrong}");
        }
    }

    /// The expected results are those of Apache Kafka 4.4.0.
    #[test]
    fn values_are_normalized_and_refused_as_in_kafka() {
        let kept = |kind: Kind, value: &str| kind.normalize("c", value).unwrap();
        assert_eq!(kept(long_from(-1), " 1000 "), "1000");
        assert_eq!(kept(Kind::Bool, "TRUE"), "true");
        assert_eq!(kept(Kind::Ratio, " 0.3"), "0.3");
        let policy = Kind::Words(&["compact", "delete"]);
        assert_eq!(kept(policy, "compact, delete"), "compact,delete");
        assert_eq!(kept(policy, ""), "");
        assert_eq!(kept(policy, "delete,delete"), "delete");
        assert_eq!(kept(Kind::Replicas, "0:1,1:2"), "0:1,1:2");
        assert_eq!(kept(Kind::Replicas, "*"), "*");
        assert_eq!(
            kept(Kind::OffsetReset, "by_duration:P1DT2H3M4.5S"),
            "by_duration:P1DT2H3M4.5S"
        );
        let invalid =
            |value: &str, want: &str| format!("Invalid value {value} for configuration c: {want}");
        for (kind, value, want) in [
            (long_from(-1), "-2", "Value must be at least -1"),
            (long_from(-1), "abc", "Not a number of type LONG"),
            (long_from(-1), "", "Not a number of type LONG"),
            (int_from(0), "5000000000", "Not a number of type INT"),
            (Kind::Ratio, "1.5", "Value must be no more than 1"),
            (
                Kind::Bool,
                "yes",
                "Expected value to be either true or false",
            ),
            (
                Kind::GzipLevel,
                "0",
                "Value must be between 1 and 9 or equal to -1",
            ),
            (
                Kind::Word(&["CreateTime"]),
                "createtime",
                "String must be one of: CreateTime",
            ),
            (
                Kind::Int { min: 1, max: 17 },
                "18",
                "Value must be no more than 17",
            ),
        ] {
            assert_eq!(refused(kind, value), invalid(value, want));
        }
        assert_eq!(
            refused(policy, "delete,keep"),
            invalid("keep", "String must be one of: compact, delete")
        );
        for wrong in ["x", "0:", ":1", "0:1,*", "0:-1"] {
            assert!(Kind::Replicas.normalize("c", wrong).is_err(), "{wrong}");
        }
        for wrong in [
            "Earliest",
            "by_duration:",
            "by_duration:P",
            "by_duration:PT",
            "by_duration:PT1M1H",
            "5",
        ] {
            assert!(Kind::OffsetReset.normalize("c", wrong).is_err(), "{wrong}");
        }
    }
}
