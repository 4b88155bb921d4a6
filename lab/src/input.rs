//! Reads JSON that people wrote. Each error says where it is.

use std::fmt;
use tabmq_base::coded::Coded;
use tabmq_base::excerpt::short_message;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// A mistake in a script, a lesson or a call. No part of that input has taken effect.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct InputError {
    /// The path to the mistake, such as `steps[1].commands[0].broker`. Empty for the input as a
    /// whole.
    pub place: String,
    /// What is wrong.
    pub what: String,
    /// `what` as a code with values, if the cluster has refused a command.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub coded: Option<Box<Coded>>,
}

/// A value that was read from input, or the mistake in that input.
pub type InputResult<T> = Result<T, InputError>;

impl InputError {
    pub(crate) fn new(place: impl Into<String>, what: impl fmt::Display) -> Self {
        Self {
            place: short_message(&place.into()),
            what: short_message(&what.to_string()),
            coded: None,
        }
    }

    pub(crate) fn refused(place: impl Into<String>, coded: Coded) -> Self {
        Self {
            coded: Some(Box::new(coded.clone())),
            ..Self::new(place, coded)
        }
    }

    /// Prepends `outer` to the path of the mistake.
    pub(crate) fn within(self, outer: &str) -> Self {
        let dot = if self.place.is_empty() { "" } else { "." };
        Self {
            place: format!("{outer}{dot}{}", self.place),
            ..self
        }
    }
}

impl fmt::Display for InputError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let colon = if self.place.is_empty() { "" } else { ": " };
        write!(f, "{}{colon}{}", self.place, self.what)
    }
}

impl std::error::Error for InputError {}

pub(crate) fn parse(text: &str) -> InputResult<Value> {
    // Some editors on Windows begin a file with a byte order mark.
    let text = text.trim_start_matches('\u{feff}');
    serde_json::from_str(text)
        .map_err(|error| InputError::new("", format!("this is not JSON: {error}")))
}

pub(crate) fn read<T: DeserializeOwned>(json: &Value) -> InputResult<T> {
    serde_path_to_error::deserialize(json)
        .map_err(|error| InputError::new(error.path().to_string().trim_matches('.'), error.inner()))
}

/// Reads a whole file of version 1 to `newest`. The version is checked first: a later one may have
/// fields that this build does not know.
pub(crate) fn read_versioned<T: DeserializeOwned>(json: &Value, newest: u64) -> InputResult<T> {
    let mut json = json.clone();
    match json
        .as_object_mut()
        .and_then(|fields| fields.remove("version")?.as_u64())
    {
        Some(later) if later > newest => Err(InputError::new(
            "version",
            format!(
                "a later tabmq made this file, in version {later}; this one reads version {newest}"
            ),
        )),
        Some(1..) => read(&json),
        _ => Err(InputError::new("version", format!("must be {newest}"))),
    }
}

pub fn require(holds: bool, place: &str, what: impl fmt::Display) -> InputResult<()> {
    if holds {
        Ok(())
    } else {
        Err(InputError::new(place, what))
    }
}

/// A whole number from `MIN` to `MAX`, both included.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(try_from = "Value")]
pub struct Whole<const MIN: i32, const MAX: i32>(pub i32);

impl<const MIN: i32, const MAX: i32> TryFrom<Value> for Whole<MIN, MAX> {
    type Error = String;

    fn try_from(json: Value) -> Result<Self, String> {
        let number = json.as_i64().and_then(|number| i32::try_from(number).ok());
        let number = number.filter(|number| (MIN..=MAX).contains(number));
        number
            .map(Self)
            .ok_or_else(|| format!("must be a whole number from {MIN} to {MAX}, not {json}"))
    }
}

impl<const MIN: i32, const MAX: i32> Default for Whole<MIN, MAX> {
    fn default() -> Self {
        Self(MIN)
    }
}

/// Returns `VALUE`, for use as a field's default in serde.
pub fn whole<const VALUE: i32, const MIN: i32, const MAX: i32>() -> Whole<MIN, MAX> {
    Whole(VALUE)
}
