//! Writes a partition as Kafka's .log files. A restore needs no indexes.

use tabmq_base::types::{LeaderEpoch, Offset, PartitionIndex};
use tabmq_protocol::batch::{BatchHeader, set_base_offset, set_leader_epoch, set_producer};

use crate::host::{Host, Stopped};
use crate::report::PartitionEntry;

/// A file is held in memory, and gets no more batches when it has this size.
const FILE_BYTES: usize = 4 << 20;
/// The offsets in a file are relative to its name, as an i32.
const DISTANCE_MAX: i64 = 1 << 30;
/// A `leader-epoch-checkpoint` of version 0, without entries.
const NO_EPOCHS: &[u8] = b"0\n0\n";

/// Writes the batches of one partition into .log files.
pub(crate) struct Writer<'a> {
    topic: &'a str,
    partition: PartitionIndex,
    log_start: Offset,
    entry: PartitionEntry,
    epoch: LeaderEpoch,
    base: Offset,
    file: Vec<u8>,
}

impl<'a> Writer<'a> {
    pub(crate) fn new(topic: &'a str, partition: PartitionIndex, log_start: Offset) -> Self {
        let (entry, epoch, base, file) = Default::default();
        Writer {
            topic,
            partition,
            log_start,
            entry,
            epoch,
            base,
            file,
        }
    }

    /// Appends a batch, and raises its offset if it would overlap the batches before it. A
    /// transactional batch becomes an ordinary one.
    pub(crate) async fn push(
        &mut self,
        host: &impl Host,
        header: &BatchHeader,
        batch: &[u8],
    ) -> Result<(), Stopped> {
        let mut base = header.base_offset.max(self.entry.end);
        if self.entry.bytes == 0 {
            self.base = base;
            self.entry.start = base.max(self.log_start);
        } else if self.file.len() >= FILE_BYTES || base.0 - self.base.0 > DISTANCE_MAX {
            self.write_log(host).await?;
            self.file.clear();
            // Name the new file after the previous file's end, because a restore would treat a gap
            // between two files as a missing file.
            self.base = self.entry.end;
            base = base.min(self.base.plus(DISTANCE_MAX));
        }

        let at = self.file.len();
        self.file.extend_from_slice(batch);
        let copy = &mut self.file[at..];
        self.epoch = self.epoch.max(header.partition_leader_epoch);
        set_base_offset(copy, base);
        set_leader_epoch(copy, self.epoch);
        if let Some(producer) = header.producer_id.filter(|_| header.is_transactional()) {
            set_producer(
                copy,
                (producer, header.producer_epoch, header.base_sequence),
                false,
            );
        }

        self.entry.end = base.plus(i64::from(header.last_offset_delta) + 1);
        self.entry.records += header.record_count as u64;
        self.entry.bytes += batch.len() as u64;
        Ok(())
    }

    pub(crate) async fn finish(mut self, host: &impl Host) -> Result<PartitionEntry, Stopped> {
        if self.entry.bytes == 0 {
            [self.base, self.entry.start, self.entry.end] = [self.log_start; 3];
        }
        self.write_log(host).await?;
        self.write(host, "leader-epoch-checkpoint", NO_EPOCHS)
            .await?;
        Ok(self.entry)
    }

    async fn write_log(&self, host: &impl Host) -> Result<(), Stopped> {
        self.write(host, &format!("{:020}.log", self.base.0), &self.file)
            .await
    }

    async fn write(&self, host: &impl Host, name: &str, bytes: &[u8]) -> Result<(), Stopped> {
        host.write(
            self.topic,
            &format!("{}-{}/{name}", self.topic, self.partition),
            bytes,
        )
        .await
    }
}
