//! Control records, which brokers write into logs for themselves. The key has a version (i16, 0)
//! and a type (i16); the type determines the value's schema.

use bytes::{Bytes, BytesMut};

use tabmq_base::types::{BrokerId, Offset, Uuid};

use super::batch::BatchError;
use super::codec::{Codec, Message};
use super::compact::{Malformed, Reader, Writer};
use super::messages::{self, LeaderChangeMessage, leader_change_message};
use super::records::{BatchBuilder, BatchOptions, decode_records};

/// LeaderChange (KIP-595).
const LEADER_CHANGE: i16 = 2;
/// SnapshotHeader and SnapshotFooter (KIP-630).
const SNAPSHOT_HEADER: i16 = 3;
const SNAPSHOT_FOOTER: i16 = 4;
/// KRaftVersion and KRaftVoters (KIP-853).
const KRAFT_VERSION: i16 = 5;
const KRAFT_VOTERS: i16 = 6;

/// The name of the listener in a voter's endpoints.
const LISTENER: &str = "PLAINTEXT";

/// A voter of the quorum, as in the metadata log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Voter {
    /// Its id.
    pub id: BrokerId,
    /// The directory id of its storage; nil until the voter has registered it.
    pub directory: Uuid,
    /// Host and port; `None` until the voter has registered them.
    pub endpoint: Option<(String, u16)>,
}

/// A control record of the metadata log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ControlRecord {
    /// SnapshotHeaderRecord: the first record of a snapshot.
    SnapshotHeader {
        /// The timestamp of the last record in the log that the snapshot replaces, ms.
        last_timestamp: i64,
    },
    /// SnapshotFooterRecord: the last record of a snapshot.
    SnapshotFooter,
    /// KRaftVersionRecord: 1 makes voters dynamic.
    KraftVersion(i16),
    /// VotersRecord: the set of voters from this record on.
    Voters(Vec<Voter>),
}

/// The LeaderChange batch that a quorum's leader appends first in its epoch.
pub fn leader_change(
    timestamp: i64,
    leader: BrokerId,
    voters: &[BrokerId],
    granted: &[BrokerId],
) -> Bytes {
    let voter = |id: &BrokerId| leader_change_message::Voter::default().with_voter_id(id.0);
    let list = |ids: &[BrokerId]| ids.iter().map(voter).collect();
    let mut message = LeaderChangeMessage::default()
        .with_version(0)
        .with_leader_id(messages::BrokerId(leader.0))
        .with_voters(list(voters))
        .with_granting_voters(list(granted));
    match Codec::write(
        BytesMut::new(),
        &mut message,
        0,
        LeaderChangeMessage::FLEXIBLE,
    ) {
        Ok(value) => batch_of(timestamp, [(LEADER_CHANGE, value.to_vec())]),
        Err(error) => panic!("a leader change of plain ids can't be written: {error}"),
    }
}

/// One batch of control records.
pub fn control_batch(timestamp: i64, records: &[ControlRecord]) -> Bytes {
    batch_of(timestamp, records.iter().map(ControlRecord::encode))
}

fn batch_of(timestamp: i64, records: impl IntoIterator<Item = (i16, Vec<u8>)>) -> Bytes {
    let mut batch = BatchBuilder::new(BatchOptions {
        control: true,
        ..BatchOptions::default()
    });
    for (kind, value) in records {
        let mut key = [0u8; 4];
        key[2..].copy_from_slice(&kind.to_be_bytes());
        batch.push(timestamp, Some(&key), Some(&value), &[]);
    }
    batch.build()
}

/// The records of a control batch with their offsets; those of other types are left out.
pub fn read_control(batch: &Bytes) -> Result<Vec<(Offset, ControlRecord)>, BatchError> {
    let mut records = Vec::new();
    for record in decode_records(batch)? {
        let (Some([_, _, kind @ ..]), Some(value)) =
            (record.key.as_deref(), record.value.as_deref())
        else {
            return Err(BatchError::Records("a control record without key or value"));
        };
        let kind = <[u8; 2]>::try_from(kind).map(i16::from_be_bytes);
        let kind =
            kind.map_err(|_| BatchError::Records("a control record's key has another size"))?;
        let decoded = ControlRecord::decode(kind, value);
        let decoded = decoded.map_err(|_| BatchError::Records("a control record can't be read"))?;
        records.extend(decoded.map(|decoded| (record.offset, decoded)));
    }
    Ok(records)
}

impl ControlRecord {
    fn encode(&self) -> (i16, Vec<u8>) {
        let mut w = Writer::default();
        w.i16(0);
        let kind = match self {
            ControlRecord::SnapshotHeader { last_timestamp } => {
                w.i64(*last_timestamp);
                SNAPSHOT_HEADER
            }
            ControlRecord::SnapshotFooter => SNAPSHOT_FOOTER,
            ControlRecord::KraftVersion(version) => {
                w.i16(*version);
                KRAFT_VERSION
            }
            ControlRecord::Voters(voters) => {
                w.array(voters, |w, voter| {
                    w.i32(voter.id.0);
                    w.uuid(voter.directory);
                    w.array(voter.endpoint.as_slice(), |w, (host, port)| {
                        w.string(LISTENER);
                        w.string(host);
                        w.u16(*port);
                        w.no_tags();
                    });
                    // The versions of `kraft.version` that the voter supports.
                    w.i16(0);
                    w.i16(1);
                    w.no_tags();
                    w.no_tags();
                });
                KRAFT_VOTERS
            }
        };
        w.no_tags();
        (kind, w.finish())
    }

    fn decode(kind: i16, value: &[u8]) -> Result<Option<ControlRecord>, Malformed> {
        let mut r = Reader::new(value);
        let version = r.i16()?;
        let record = match kind {
            SNAPSHOT_HEADER => ControlRecord::SnapshotHeader {
                last_timestamp: r.i64()?,
            },
            SNAPSHOT_FOOTER => ControlRecord::SnapshotFooter,
            KRAFT_VERSION => ControlRecord::KraftVersion(r.i16()?),
            KRAFT_VOTERS => ControlRecord::Voters(r.array(read_voter)?),
            _ => return Ok(None),
        };
        if version == 0 {
            Ok(Some(record))
        } else {
            Err(Malformed)
        }
    }
}

fn read_voter(r: &mut Reader<'_>) -> Result<Voter, Malformed> {
    let id = BrokerId(r.i32()?);
    let directory = r.uuid()?;
    let endpoints = r.array(|r| {
        r.string()?;
        let endpoint_address = (r.string()?, r.u16()?);
        r.tagged()?;
        Ok(endpoint_address)
    })?;
    let _min = r.i16()?;
    let _max = r.i16()?;
    r.tagged()?;
    r.tagged()?;
    Ok(Voter {
        id,
        directory,
        endpoint: endpoints.into_iter().next(),
    })
}

#[cfg(test)]
mod tests {
    use kafka_protocol::messages::{SnapshotHeaderRecord, VotersRecord};
    use kafka_protocol::protocol::Decodable;

    use super::*;

    fn samples() -> Vec<ControlRecord> {
        let endpoint = Some(("broker-1".to_owned(), 9092));
        vec![
            ControlRecord::SnapshotHeader { last_timestamp: 7 },
            ControlRecord::KraftVersion(1),
            ControlRecord::Voters(vec![
                Voter {
                    id: BrokerId(1),
                    directory: Uuid::from_u128(9),
                    endpoint,
                },
                Voter {
                    id: BrokerId(2),
                    directory: Uuid::nil(),
                    endpoint: None,
                },
            ]),
            ControlRecord::SnapshotFooter,
        ]
    }

    #[test]
    fn control_records_are_read_as_they_were_written() {
        let read = read_control(&control_batch(5, &samples())).unwrap();
        assert_eq!(
            read.iter().map(|(offset, _)| offset.0).collect::<Vec<_>>(),
            [0, 1, 2, 3]
        );
        assert_eq!(
            read.into_iter()
                .map(|(_, record)| record)
                .collect::<Vec<_>>(),
            samples()
        );
        let change = leader_change(5, BrokerId(1), &[BrokerId(1)], &[BrokerId(1)]);
        assert_eq!(read_control(&change), Ok(Vec::new()));
    }

    #[test]
    fn control_records_have_kafkas_schemas() {
        let samples = samples();
        let header =
            SnapshotHeaderRecord::decode(&mut Bytes::from(samples[0].encode().1), 0).unwrap();
        assert_eq!(
            (header.version, header.last_contained_log_timestamp),
            (0, 7)
        );
        let voters = VotersRecord::decode(&mut Bytes::from(samples[2].encode().1), 0).unwrap();
        let first = &voters.voters[0];
        assert_eq!(
            (first.voter_id.0, first.voter_directory_id),
            (1, Uuid::from_u128(9))
        );
        assert_eq!(
            (first.endpoints[0].host.as_str(), first.endpoints[0].port),
            ("broker-1", 9092)
        );
        assert_eq!(
            (
                first.k_raft_version_feature.max_supported_version,
                voters.voters.len()
            ),
            (1, 2)
        );
    }
}
