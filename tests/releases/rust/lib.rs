//! Compiles only while the Rust API of every release does. An error in `api.rs` means that a user's program would break.
//! Only Clippy reads this crate, so `cargo test` spends no time on it.
#![allow(warnings, unused, clippy::all)]
#![cfg(clippy)]

use std::fmt::{Debug, Display};
use std::hash::Hash;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::time::Duration;

use bytes::Bytes;
use tabmq::protocol::messages as m;
use tabmq::*;
use wasm_bindgen::JsValue;

trait Auto {}
impl<T: RefUnwindSafe + Send + Sync + Unpin + UnwindSafe> Auto for T {}

const fn any<T>() -> T {
    unreachable!()
}

/// The checks of a module, type or trait, which they call `It`.
macro_rules! item {
    ($($path:ident)::+; $($checks:tt)*) => {
        const _: () = {
            use $($path)::+ as It;
            fn check() { $($checks)* }
        };
    };
}

macro_rules! is {
    ($($traits:tt)+) => {{ fn f() where It: $($traits)+ {} }};
}

macro_rules! same {
    ($one:ty, $other:ty) => {
        let _: Option<$one> = None::<$other>;
    };
}

/// Without `..`, there must be no other field.
macro_rules! fields {
    ($path:path { $($name:tt: $type:ty),* } $($rest:tt)?) => {
        if let $path { $($name: _,)* $($rest)? } = any() {}
        $(if let $path { $name: ref field, .. } = any() { let _: *const $type = field; })*
    };
}

/// All fields, and a setter for each.
macro_rules! message {
    (It { $($name:ident: $type:ty),* }) => {
        It { $($name: any::<$type>()),* };
        pastey::paste! { $(let _: fn(It, $type) -> It = It::[<with_ $name>];)* }
    };
}

/// Without `; _`, there must be no other variant.
macro_rules! variants {
    ($type:ty: $($name:ident $({ $fields:tt })?),* $(; $rest:tt)?) => {
        match any::<$type>() { $(It::$name $({ $fields })? => {})* $($rest => {})? }
    };
}

macro_rules! numbers {
    ($($name:ident = $number:literal),*) => {
        const _: () = { $(assert!(It::$name as i64 == $number);)* };
    };
}

include!("api.rs");
