//! Reads a log: its rows in the database, then what is unmoved.

use super::Journal;
use crate::bundle::unbundle;
use crate::change::size_of;
use crate::database::{Database, Read};
use tabmq_log::io::{Chunk, IoError};

struct Reading {
    asked: Read,
    found: Vec<Chunk>,
    /// Taken when the read begins. If a move comes between, these chunks are found twice.
    unmoved: Vec<Chunk>,
    /// The next read of the database.
    next: Option<Read>,
}

impl Journal {
    /// The chunks of each read, as `IoOp::Read` describes them.
    pub async fn read(
        &self,
        db: &impl Database,
        reads: &[Read],
    ) -> Result<Vec<Vec<Chunk>>, IoError> {
        self.replay(db).await?;
        let mut readings = Vec::new();
        for asked in reads {
            let unmoved = self
                .state
                .borrow()
                .unmoved
                .read(asked.log, asked.from, asked.bytes_max);
            let mut reading = Reading {
                asked: *asked,
                found: Vec::new(),
                unmoved,
                next: Some(*asked),
            };
            if reading
                .unmoved
                .first()
                .is_some_and(|first| first.base <= asked.from)
            {
                (reading.found, reading.next) = (std::mem::take(&mut reading.unmoved), None);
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

impl Reading {
    fn take(&mut self, read: Read, rows: &[Chunk]) {
        self.add(unbundle(rows));
        let above = &rows[rows.partition_point(|row| row.base < read.from)..];
        let missing = self.asked.bytes_max.saturating_sub(size_of(&self.found));
        if above.is_empty() || size_of(above) < read.bytes_max {
            let unmoved = std::mem::take(&mut self.unmoved);
            self.add(unmoved);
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

    fn add(&mut self, chunks: Vec<Chunk>) {
        for chunk in chunks {
            if self.found.last().is_none_or(|last| last.base < chunk.base) {
                if chunk.base <= self.asked.from {
                    self.found.clear();
                }
                self.found.push(chunk);
            }
        }
    }
}
