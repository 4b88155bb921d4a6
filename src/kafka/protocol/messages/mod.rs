//! The messages of the protocol: what Kafka 4.4's schemas say, in short.
//!
//! ```text
//! message! { metadata_request::MetadataRequest, flexible 9+;      the module and the message; its first flexible version
//!     MetadataRequest {
//!         [4+] allow_auto_topic_creation: bool = true;            from version 4 on; its default
//!         [8-10] include_cluster_authorized_operations: bool;     only in versions 8 to 10
//!         [nullable 1+] topics: Option<Vec<…>>;                   can be null from version 1 on
//!         [1-7, nullable 2+] …                                    in 1 to 7, nullable from 2 on
//!         [tag 0, 9+] …                                           a tagged field
//!     }
//!     MetadataRequestTopic { … }                                  the structs in it
//! }
//! ```
//!
//! The order of the fields is their order on the wire. A default that is not given is zero, empty
//! or null. To add a message, copy the fields from its schema in Kafka
//! (`clients/src/main/resources/common/message`). Each struct has a method `with_…` for each field.
//! What the fields mean is in Kafka's protocol guide and in those schemas.

// Kafka's schemas document the fields.
#![allow(missing_docs)]

mod admin;
mod cluster;
mod coordinator;
mod data;
mod groups;
mod quorum;
mod security;
mod share;
#[cfg(all(test, not(target_arch = "wasm32")))]
mod tests;
mod transactions;

use bytes::Bytes;
use tabmq_base::excerpt::{MESSAGE_BYTES_MAX, short_message};
use uuid::Uuid;

use super::codec::{Codec, Field, Message, Record};
use super::{SecretBytes, StrBytes};

pub use admin::*;
pub use cluster::*;
pub use coordinator::*;
pub use data::*;
pub use groups::*;
pub use quorum::*;
pub use security::*;
pub use share::*;
pub use transactions::*;

/// A nullable field that is empty by default.
fn empty<T: Default>() -> Option<T> {
    Some(T::default())
}

/// True if a field has this value.
fn is<T: PartialEq>(field: &T, value: T) -> bool {
    *field == value
}

/// An error's message may quote a text of the request, and be too long even for its length field.
fn shorten(message: &mut Option<StrBytes>) {
    if let Some(long) = message.as_mut().filter(|it| it.len() > MESSAGE_BYTES_MAX) {
        *long = short_message(long).into();
    }
}

macro_rules! message {
    (
        $module:ident :: $top:ident, flexible $flexible:tt $(+)?;
        $($name:ident { $($([$($attributes:tt)+])? $field:ident: $type:ty $(= $default:expr)?;)* })+
    ) => {
        pub use $module::$top;

        pub mod $module {
            use super::*;

            $(
                #[derive(Debug, Clone, PartialEq)]
                pub struct $name {
                    $(pub $field: $type,)*
                }

                impl Default for $name {
                    fn default() -> Self {
                        Self { $($field: message!(@default $($default)?),)* }
                    }
                }

                pastey::paste! {
                    impl $name {
                        $(pub fn [<with_ $field>](mut self, value: $type) -> Self {
                            self.$field = value;
                            self
                        })*
                    }
                }

                impl Record for $name {
                    fn fields(&mut self, _codec: &mut Codec) {
                        $(message!(@shorten $field (self.$field));)*
                        $(message!(@field _codec (self.$field) $($($attributes)+)?);)*
                    }

                    fn tagged(&mut self, _codec: &mut Codec) {
                        $(message!(@tagged _codec (self.$field) ($($default)?) $($($attributes)+)?);)*
                    }
                }

                impl Field for $name {
                    fn visit(&mut self, codec: &mut Codec) {
                        codec.record(self);
                    }
                }
            )+

            impl Message for $top {
                const FLEXIBLE: i16 = message!(@flexible $flexible);
            }
        }
    };
    (@flexible never) => { i16::MAX };
    (@flexible $since:literal) => { $since };
    (@shorten error_message ($field:expr)) => { shorten(&mut $field) };
    (@shorten $other:ident ($field:expr)) => {};
    (@default) => { Default::default() };
    (@default $default:expr) => { $default };
    (@field $codec:ident ($field:expr)) => { $codec.field(0, i16::MAX, &mut $field) };
    (@field $codec:ident ($field:expr) tag $($attributes:tt)+) => {};
    (@field $codec:ident ($field:expr) nullable $null:literal+) => {
        $codec.null_since($null);
        message!(@field $codec ($field))
    };
    (@field $codec:ident ($field:expr) $since:literal-$until:literal, nullable $null:literal+) => {
        $codec.null_since($null);
        $codec.field($since, $until, &mut $field)
    };
    (@field $codec:ident ($field:expr) $since:literal+) => { $codec.field($since, i16::MAX, &mut $field) };
    (@field $codec:ident ($field:expr) $since:literal-$until:literal) => {
        $codec.field($since, $until, &mut $field)
    };
    (@field $codec:ident ($field:expr) $only:literal) => { $codec.field($only, $only, &mut $field) };
    (@tagged $codec:ident ($field:expr) ($($default:expr)?) tag $tag:literal, $since:literal+) => {
        $codec.tagged_field($tag, $since, is(&$field, message!(@default $($default)?)), &mut $field)
    };
    (@tagged $codec:ident ($field:expr) ($($default:expr)?) tag $tag:literal) => {
        $codec.tagged_field($tag, 0, is(&$field, message!(@default $($default)?)), &mut $field)
    };
    (@tagged $codec:ident ($field:expr) ($($default:expr)?) $($attributes:tt)*) => {};
}
use message;

macro_rules! name {
    ($(#[$doc:meta])* $name:ident($inner:ty)) => {
        $(#[$doc])*
        #[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub struct $name(pub $inner);

        impl From<$inner> for $name {
            fn from(inner: $inner) -> Self {
                Self(inner)
            }
        }

        impl From<$name> for $inner {
            fn from(name: $name) -> Self {
                name.0
            }
        }

        impl std::ops::Deref for $name {
            type Target = $inner;

            fn deref(&self) -> &$inner {
                &self.0
            }
        }

        impl std::fmt::Debug for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                self.0.fmt(f)
            }
        }

        impl Field for $name {
            fn visit(&mut self, codec: &mut Codec) {
                self.0.visit(codec);
            }

            fn visit_nullable(field: &mut Option<Self>, codec: &mut Codec) {
                let mut inner = field.take().map(|name| name.0);
                Field::visit_nullable(&mut inner, codec);
                *field = inner.map(Self);
            }
        }
    };
}

name! {
    /// A group's id.
    GroupId(StrBytes)
}
name! {
    /// A topic's name.
    TopicName(StrBytes)
}
name! {
    /// `transactional.id` of a producer.
    TransactionalId(StrBytes)
}
name! {
    /// A broker's id.
    #[derive(Copy)]
    BrokerId(i32)
}
name! {
    /// A producer's id.
    #[derive(Copy)]
    ProducerId(i64)
}
