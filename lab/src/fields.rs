//! Describes the commands' fields as data. The page uses this to build its forms, and to adapt a
//! setup to the Lab's limits.
//!
//! The macros declare a type as usual, and describe it too. A field's default follows `=` as JSON.

use std::rc::Rc;

use serde::Serialize;
use serde_json::{Map, Value};

use crate::input::Whole;

/// One field of a command. `www/js/lab/types.d.ts` has the same type.
#[derive(Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Field {
    pub name: String,
    /// `number`, `name` or `config`, or the list of the choices.
    pub kind: Value,
    pub is_list: bool,
    pub is_required: bool,
    pub is_of_service: bool,
    pub default: Option<Value>,
    pub min: i64,
    /// The largest number, or the most characters of a name.
    pub max: i64,
}

impl Field {
    pub(crate) fn of(kind: impl Into<Value>) -> Self {
        Self {
            kind: kind.into(),
            is_required: true,
            ..Self::default()
        }
    }

    pub(crate) fn text(max: usize) -> Self {
        Self {
            max: max as i64,
            ..Self::of("name")
        }
    }

    pub(crate) fn named(self, identifier: &str, default: Option<Value>) -> Self {
        let is_required = self.is_required && default.is_none();
        Self {
            name: camel_case(identifier),
            is_required,
            default,
            ..self
        }
    }
}

/// A type that a field's value can have. It describes its kind and its limits.
pub trait Described {
    fn field() -> Field;
}

impl Described for bool {
    fn field() -> Field {
        Field::of([true, false])
    }
}

impl Described for u8 {
    fn field() -> Field {
        Field {
            max: Self::MAX.into(),
            ..Field::of("number")
        }
    }
}

impl Described for u32 {
    fn field() -> Field {
        Field {
            max: Self::MAX.into(),
            ..Field::of("number")
        }
    }
}

impl<const MIN: i32, const MAX: i32> Described for Whole<MIN, MAX> {
    fn field() -> Field {
        Field {
            min: MIN.into(),
            max: MAX.into(),
            ..Field::of("number")
        }
    }
}

impl<T: Described> Described for Option<T> {
    fn field() -> Field {
        Field {
            is_required: false,
            ..T::field()
        }
    }
}

impl<T: Described> Described for Vec<T> {
    fn field() -> Field {
        Field {
            is_list: true,
            ..T::field()
        }
    }
}

/// A struct with the fields of a command.
pub trait Spec {
    fn fields() -> Vec<Field>;
}

impl<T: Spec> Spec for Rc<T> {
    fn fields() -> Vec<Field> {
        T::fields()
    }
}

/// Adds the default of each field that is not given.
pub(crate) fn with_defaults(
    mut given: Map<String, Value>,
    fields: Vec<Field>,
) -> Map<String, Value> {
    for Field { name, default, .. } in fields {
        if let Some(default) = default {
            given.entry(name).or_insert(default);
        }
    }
    given
}

/// The name that serde's `camelCase` gives to a field or a variant.
pub(crate) fn camel_case(identifier: &str) -> String {
    let mut name = String::new();
    for word in identifier.trim_start_matches("r#").split('_') {
        let (first, rest) = word.split_at(1);
        name += &if name.is_empty() {
            first.to_ascii_lowercase()
        } else {
            first.to_ascii_uppercase()
        };
        name += rest;
    }
    name
}

macro_rules! field {
    ($name:ident: $type:ty $(= $default:tt)?) => {
        <$type as $crate::fields::Described>::field()
            .named(stringify!($name), None$(.or(Some(serde_json::json!($default))))?)
    };
}

/// Declares a `Spec`. The fields after `unwritten` are not in the JSON.
macro_rules! spec {
    (
        $(#[$meta:meta])*
        pub struct $spec:ident { $($(#[$doc:meta])* $vis:vis $name:ident: $type:ty $(= $default:tt)?,)* }
        $(unwritten { $($(#[$own_doc:meta])* pub $own:ident: $own_type:ty,)* })?
    ) => {
        $(#[$meta])*
        #[derive(Debug, serde::Deserialize)]
        #[serde(rename_all = "camelCase", deny_unknown_fields)]
        pub struct $spec {
            $($(#[$doc])* $vis $name: $type,)*
            $($($(#[$own_doc])* #[serde(skip)] pub $own: $own_type,)*)?
        }

        impl $crate::fields::Spec for $spec {
            fn fields() -> Vec<$crate::fields::Field> {
                vec![$($crate::fields::field!($name: $type $(= $default)?)),*]
            }
        }
    };
}

/// Declares an enum whose variants are the choices of a field.
macro_rules! choices {
    ($(#[$meta:meta])* pub enum $choices:ident { $($(#[$doc:meta])* $choice:ident,)* }) => {
        $(#[$meta])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Deserialize)]
        #[serde(rename_all = "camelCase")]
        pub enum $choices {
            $($(#[$doc])* $choice,)*
        }

        impl $crate::fields::Described for $choices {
            fn field() -> $crate::fields::Field {
                $crate::fields::Field::of([$(stringify!($choice)),*].map($crate::fields::camel_case))
            }
        }
    };
}

/// Declares the enum of commands. A variant has a `Spec`, or fields of its own.
macro_rules! commands {
    (pub enum $commands:ident {
        $($command:ident
            $(($spec:ty))?
            $({ $($(#[$meta:meta])* $name:ident: $type:ty $(= $default:tt)?),* $(,)? })?,
        )*
    }) => {
        #[derive(Debug, serde::Deserialize)]
        #[serde(rename_all = "camelCase", rename_all_fields = "camelCase", deny_unknown_fields)]
        pub enum $commands {
            $($command $(($spec))? $({ $($(#[$meta])* $name: $type),* })?,)*
        }

        impl $commands {
            /// The names of all commands.
            pub fn names() -> Vec<String> {
                [$(stringify!($command)),*].map($crate::fields::camel_case).into()
            }

            /// A command's fields, without those of its service. An unknown command has none.
            pub fn fields(name: &str) -> Vec<$crate::fields::Field> {
                $(if name.eq_ignore_ascii_case(stringify!($command)) {
                    return $(<$spec as $crate::fields::Spec>::fields())?
                        $(vec![$($crate::fields::field!($name: $type $(= $default)?)),*])?;
                })*
                Vec::new()
            }
        }
    };
}

pub(crate) use {choices, commands, field, spec};
