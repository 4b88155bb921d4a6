//! Reads a log through the write-ahead log: first its rows in the database, then its unflushed
//! data.

use super::WriteAheadLog;
use crate::bundle::unbundle;
use crate::change::size_of;
use crate::database::{Database, Read};
use tabmq_log::io::{Chunk, IoError};

/// A read of one log, which may need several reads of the database.
struct LogRead {
    request: Read,
    found: Vec<Chunk>,
    /// The unflushed chunks when the read began. If a flush moves them meanwhile, they are found
    /// twice.
    unflushed: Vec<Chunk>,
    /// The next read of the database.
    next: Option<Read>,
}

impl WriteAheadLog {
    /// The chunks of each read, as `IoOp::Read` describes them.
    pub async fn read(
        &self,
        db: &impl Database,
        reads: &[Read],
    ) -> Result<Vec<Vec<Chunk>>, IoError> {
        self.replay(db).await?;

        let mut readings = Vec::new();
        for request in reads {
            let unflushed =
                self.state
                    .borrow()
                    .unflushed
                    .read(request.log, request.from, request.bytes_max);
            let mut reading = LogRead {
                request: *request,
                found: Vec::new(),
                unflushed,
                next: Some(*request),
            };
            if reading
                .unflushed
                .first()
                .is_some_and(|first| first.base <= request.from)
            {
                reading.found = std::mem::take(&mut reading.unflushed);
                reading.next = None;
            }
            readings.push(reading);
        }

        loop {
            let next: Vec<Read> = readings.iter().filter_map(|reading| reading.next).collect();
            if next.is_empty() {
                return Ok(readings.into_iter().map(|reading| reading.found).collect());
            }

            self.reads.update(|reads| reads + 1);
            let results = db.read(&next).await;
            self.reads.update(|reads| reads - 1);

            let mut results = results?.into_iter();
            for reading in &mut readings {
                if let Some(read) = reading.next.take() {
                    reading.take(read, &results.next().unwrap_or_default());
                }
            }
        }
    }
}

impl LogRead {
    /// Adds the rows that the database returned for `read`, and decides whether to read more.
    fn take(&mut self, read: Read, rows: &[Chunk]) {
        self.add(unbundle(rows));

        let above = &rows[rows.partition_point(|row| row.base < read.from)..];
        let missing = self.request.bytes_max.saturating_sub(size_of(&self.found));
        if above.is_empty() || size_of(above) < read.bytes_max {
            let unflushed = std::mem::take(&mut self.unflushed);
            self.add(unflushed);
        } else if let Some(last) = self
            .found
            .last()
            .filter(|_| missing > 0 || self.found.len() < 2)
        {
            // Damage may have left rows whose chunks do not ascend.
            let last = above
                .last()
                .map_or(last.base, |row| row.base.max(last.base));
            self.next = Some(Read {
                from: last.plus(1),
                bytes_max: missing,
                ..read
            });
        }
    }

    /// Adds chunks, except those found before and those before the one that has the first offset.
    fn add(&mut self, chunks: Vec<Chunk>) {
        for chunk in chunks {
            if self.found.last().is_none_or(|last| last.base < chunk.base) {
                if chunk.base <= self.request.from {
                    self.found.clear();
                }
                self.found.push(chunk);
            }
        }
    }
}
