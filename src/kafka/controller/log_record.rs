//! Any record of `__cluster_metadata`. `MetadataRecord` is released and can't grow, so newer types
//! are listed here.

use bytes::Bytes;

use tabmq_protocol::compact::Malformed;

use super::credential_record::CredentialRecord;
use super::image::{Changes, MetadataImage};
use super::record::MetadataRecord;

/// A record of the metadata log or of one of its snapshots.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum LogRecord {
    /// A record of brokers, topics, configs or quotas.
    Metadata(MetadataRecord),
    /// A record of SCRAM credentials.
    Credential(CredentialRecord),
}

impl LogRecord {
    /// Encodes the value of a log record.
    pub fn encode(&self) -> Bytes {
        match self {
            Self::Metadata(record) => record.encode(),
            Self::Credential(record) => record.encode(),
        }
    }

    /// Decodes the value of a log record.
    pub fn decode(bytes: &[u8]) -> Result<Self, Malformed> {
        let metadata = MetadataRecord::decode(bytes).map(Self::Metadata);
        metadata.or_else(|_| CredentialRecord::decode(bytes).map(Self::Credential))
    }

    /// Replays this record in an image.
    pub fn replay(&self, image: &mut MetadataImage, changes: &mut Changes) {
        match self {
            Self::Metadata(record) => image.replay(record, changes),
            Self::Credential(record) => image.replay_credential(record),
        }
    }
}

impl MetadataImage {
    /// The records of a snapshot, which build this image from an empty one.
    pub fn log_records(&self) -> impl Iterator<Item = LogRecord> {
        let credentials = self.credential_records().map(LogRecord::Credential);
        self.records()
            .into_iter()
            .map(LogRecord::Metadata)
            .chain(credentials)
    }
}
