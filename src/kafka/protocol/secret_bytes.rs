//! The type of fields that must not be printed.

use bytes::Bytes;

use super::codec::{Codec, Field};

/// Bytes that may contain a password or a key. `Debug` hides them.
#[derive(Clone, Default, PartialEq)]
pub struct SecretBytes(pub Bytes);

impl<T: Into<Bytes>> From<T> for SecretBytes {
    fn from(bytes: T) -> Self {
        Self(bytes.into())
    }
}

impl std::ops::Deref for SecretBytes {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        &self.0
    }
}

impl std::fmt::Debug for SecretBytes {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("(hidden)")
    }
}

impl Field for SecretBytes {
    fn visit(&mut self, codec: &mut Codec) {
        self.0.visit(codec);
    }
}
