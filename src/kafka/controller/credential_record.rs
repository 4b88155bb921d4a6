//! The records of SCRAM credentials in `__cluster_metadata`, framed like those in `record`.
//!
//! | record | type | fields of version 0 |
//! |---|---|---|
//! | UserScramCredentialRecord | 11 | name, mechanism (int8), salt, stored key, server key, iterations (int32) |
//! | RemoveUserScramCredentialRecord | 22 | name, mechanism (int8) |
//!
//! A removal with the empty tagged field `CONFIGURED_TAG` also hides the credential that the user's
//! configured password would give. It stays in the image and its snapshots. Kafka's tools skip the
//! field.

use tabmq_protocol::compact::{Malformed, Reader, Writer};
use tabmq_sasl::scram::Keys;
use tabmq_sasl::users::{Change, Credential};
use tabmq_sasl::{ScramMechanism, Secret};

pub(super) const SET: u32 = 11;
pub(super) const REMOVE: u32 = 22;
/// Far above the tags that Kafka assigns, which count from 0.
const CONFIGURED_TAG: u32 = 10_000;
/// The size of a record without its name and salt, at most.
const FIXED_BYTES: usize = 160;

/// Replaces what is stored for one credential of a user.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CredentialRecord {
    /// The user's name.
    pub user: String,
    /// The credential's mechanism.
    pub mechanism: ScramMechanism,
    /// The new credential or its deletion. `None` removes what was stored.
    pub change: Option<Change>,
}

impl CredentialRecord {
    /// The record's type number.
    pub(super) fn kind(&self) -> u32 {
        match self.change {
            Some(Change::Set(_)) => SET,
            Some(Change::Deleted) | None => REMOVE,
        }
    }

    pub(super) fn write(&self, w: &mut Writer) {
        w.string(&self.user);
        w.i8(self.mechanism.code());
        match &self.change {
            Some(Change::Set(Credential {
                salt,
                iterations,
                keys,
            })) => {
                for bytes in [salt, keys.stored_key.expose(), keys.server_key.expose()] {
                    w.array(bytes, |w, byte| w.i8(byte.cast_signed()));
                }
                w.i32(iterations.cast_signed());
                w.no_tags();
            }
            Some(Change::Deleted) => w.tagged(vec![(CONFIGURED_TAG, Writer::default())]),
            None => w.no_tags(),
        }
    }

    pub(super) fn read(r: &mut Reader<'_>, kind: u32) -> Result<Self, Malformed> {
        let user = r.string()?;
        let mechanism = ScramMechanism::from_code(r.i8()?).ok_or(Malformed)?;
        let change = if kind == SET {
            let mut bytes = || r.array(|r| r.i8().map(i8::cast_unsigned));
            let salt = bytes()?;
            let keys = Keys {
                stored_key: Secret::new(bytes()?),
                server_key: Secret::new(bytes()?),
            };
            Some(Change::Set(Credential {
                salt,
                iterations: r.i32()?.cast_unsigned(),
                keys,
            }))
        } else {
            r.tagged()?
                .iter()
                .any(|(tag, _)| *tag == CONFIGURED_TAG)
                .then_some(Change::Deleted)
        };
        Ok(Self {
            user,
            mechanism,
            change,
        })
    }

    /// The approximate size that this record adds to a snapshot.
    pub(super) fn stored_bytes(&self) -> usize {
        match &self.change {
            Some(Change::Set(credential)) => FIXED_BYTES + self.user.len() + credential.salt.len(),
            Some(Change::Deleted) => FIXED_BYTES + self.user.len(),
            None => 0,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::MetadataRecord;

    #[test]
    fn the_records_have_kafkas_bytes() {
        let keys = Keys {
            stored_key: Secret::new([200]),
            server_key: Secret::new([8, 9]),
        };
        let set = Change::Set(Credential {
            salt: vec![7],
            iterations: 4096,
            keys,
        });
        let cases: [(_, &[u8]); 3] = [
            (
                Some(set),
                &[1, 11, 0, 2, b'u', 2, 2, 7, 2, 200, 3, 8, 9, 0, 0, 16, 0, 0],
            ),
            (None, &[1, 22, 0, 2, b'u', 2, 0]),
            (
                Some(Change::Deleted),
                &[1, 22, 0, 2, b'u', 2, 1, 0x90, 0x4e, 0],
            ),
        ];
        for (change, bytes) in cases {
            let record = MetadataRecord::Credential(CredentialRecord {
                user: "u".into(),
                mechanism: ScramMechanism::Sha512,
                change,
            });
            assert_eq!(record.encode(), bytes);
            assert!(!format!("{record:?}").contains("200"), "a key is printed");
            assert_eq!(MetadataRecord::decode(bytes), Ok(record));
            assert_eq!(MetadataRecord::decode(&bytes[..6]), Err(Malformed));
        }
    }
}
