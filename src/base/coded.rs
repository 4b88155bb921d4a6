//! Reasons and errors as data, so that a program can tell them apart and a page can show them in
//! any language.

use std::borrow::Cow;
use std::fmt;

use serde::Serialize;
use serde::ser::{SerializeStruct, Serializer};

use crate::excerpt::excerpt;

/// The most bytes of a value, which may be a user's input.
const VALUE_BYTES_MAX: usize = 400;

/// A stable code with its values, and the English sentence for them. Make one with
/// [`coded!`](crate::coded!).
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Coded {
    /// A word in camel case, or Kafka's name of an error. `other`: only `text` is known.
    pub code: Cow<'static, str>,
    /// The values by their names.
    #[serde(serialize_with = "as_object")]
    pub values: Vec<(&'static str, String)>,
    /// The English sentence. Unlike the code, it may change in a release.
    pub text: String,
    /// The reason behind this one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cause: Option<Box<Coded>>,
}

/// `coded!("left", "{id} left", id)`, or with `id = member.id`. The page has a text for each code
/// in `www/js/i18n/*/errors.js`; its tests find the codes by this macro.
#[macro_export]
macro_rules! coded {
    ($code:literal, $text:expr $(, $name:ident $(= $value:expr)?)* $(,)?) => {
        $crate::coded::Coded::new($code, $text, &[$((stringify!($name), &$crate::coded!(@ $name $($value)?))),*])
    };
    (@ $name:ident) => { $name };
    (@ $name:ident $value:expr) => { $value };
}

impl Coded {
    /// Puts each value in the place of its `{name}` in `template`.
    pub fn new(
        code: &'static str,
        template: &str,
        values: &[(&'static str, &dyn fmt::Display)],
    ) -> Self {
        let values: Vec<_> = values
            .iter()
            .map(|(name, value)| (*name, excerpt(&value.to_string(), VALUE_BYTES_MAX)))
            .collect();
        let mut text = String::new();
        // Every second part stood between braces, and is a name.
        for (index, part) in template.split(['{', '}']).enumerate() {
            let value = values
                .iter()
                .find(|(name, _)| index % 2 == 1 && *name == part);
            text.push_str(value.map_or(part, |(_, value)| value));
        }
        Self {
            code: code.into(),
            values,
            text,
            cause: None,
        }
    }

    /// A sentence that has no code, such as a browser's or a client's.
    pub fn other(text: impl Into<String>) -> Self {
        Self {
            code: "other".into(),
            values: Vec::new(),
            text: text.into(),
            cause: None,
        }
    }

    /// Adds the cause, whose text follows after a colon.
    pub fn because(self, cause: Coded) -> Self {
        Self {
            text: format!("{self}: {cause}"),
            cause: Some(Box::new(cause)),
            ..self
        }
    }

    /// Adds the reason that a client gave, in parentheses, unless it is empty.
    pub fn noting(self, note: &str) -> Self {
        match note {
            "" => self,
            _ => Self {
                text: format!("{self} ({note})"),
                cause: Some(Box::new(Self::other(note))),
                ..self
            },
        }
    }
}

impl fmt::Display for Coded {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

/// Serializes the values as a struct. A map would become a JavaScript `Map`, which `JSON.stringify`
/// can't write.
fn as_object<S: Serializer>(
    values: &[(&'static str, String)],
    serializer: S,
) -> Result<S::Ok, S::Error> {
    let mut object = serializer.serialize_struct("Values", values.len())?;
    for (name, value) in values {
        object.serialize_field(name, value)?;
    }
    object.end()
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_value_is_put_in_as_it_is_and_a_cause_follows() {
        let id = "{ms}";
        let coded =
            coded!("timedOut", "{id} after {ms} ms", id, ms = 5).because(coded!("quota", "ms"));
        assert_eq!(coded.text, "{ms} after 5 ms: ms");
        assert_eq!(
            coded.values,
            [("id", "{ms}".to_owned()), ("ms", "5".to_owned())]
        );
        assert_eq!(coded.cause.map(|cause| cause.code), Some("quota".into()));
    }
}
