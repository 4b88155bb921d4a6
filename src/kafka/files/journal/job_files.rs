//! Puts the files of jobs into their messages, for a cluster that has no other place for them.

use std::collections::BTreeMap;

use bytes::{Buf, BufMut, Bytes};
use tabmq_journal::codec::{read_properties, read_short, write_properties};
use tabmq_journal::jobs;
use tabmq_journal::record::{self, CONTENT, ENTRY, PIECE_BYTES};
use tabmq_protocol::batch::batches;
use tabmq_protocol::records::decode_records;

/// The position of the body's size in an entry's value.
const BODY_BYTES_AT: usize = 3;

/// The records of a job whose files are outside the journal.
#[derive(Debug, Clone, Default)]
struct Job {
    /// The name of its files; `None` until its content was read. After a crash, compaction may
    /// leave an entry before its content.
    files: Option<String>,
    pieces: BTreeMap<u32, Bytes>,
    /// The values of its entries, by the id of the queue.
    entries: BTreeMap<u64, Bytes>,
}

/// The jobs of a journal whose files are outside it, by the ids of their messages. Other messages
/// have `None`.
#[derive(Debug, Clone, Default)]
pub struct JobsWithFiles(BTreeMap<u64, Option<Box<Job>>>);

/// The name of the files, if this is the first piece of such a job.
pub(super) fn files_of(piece: &Bytes) -> Option<String> {
    jobs::headers(piece.clone())?
        .get(jobs::FILES)?
        .as_str()
        .map(str::to_owned)
}

impl JobsWithFiles {
    /// Takes the journal's next batches.
    pub fn read(&mut self, log: &Bytes) {
        let records = batches(log)
            .flatten()
            .flat_map(|(_, at)| decode_records(&log.slice(at)).unwrap_or_default());
        for record in records {
            self.apply(record.key.unwrap_or_default(), record.value);
        }
    }

    fn apply(&mut self, mut key: Bytes, value: Option<Bytes>) -> Option<()> {
        let kind = key.try_get_u8().ok()?;
        let id = key.try_get_u64().ok()?;
        // Copies, so that the batch can be freed.
        let copy = |value: Bytes| Bytes::copy_from_slice(&value);
        match (kind, value) {
            (CONTENT, None) => drop(self.0.remove(&id)),
            (CONTENT, Some(value)) => {
                let piece = key.try_get_u32().ok()?;
                if piece == 0 {
                    let job = self.0.entry(id).or_default();
                    match files_of(&value) {
                        None => *job = None,
                        files => job.get_or_insert_default().files = files,
                    }
                }
                self.0
                    .get_mut(&id)?
                    .as_mut()?
                    .pieces
                    .insert(piece, copy(value));
            }
            (ENTRY, None) => drop(
                self.0
                    .get_mut(&key.try_get_u64().ok()?)?
                    .as_mut()?
                    .entries
                    .remove(&id),
            ),
            (ENTRY, Some(value)) => {
                let job = self
                    .0
                    .entry(key.try_get_u64().ok()?)
                    .or_insert_with(|| Some(Box::default()));
                job.as_mut()?.entries.insert(id, copy(value));
            }
            _ => {}
        }
        None
    }

    /// Each job's message id, with the name of its files and the size of its body.
    pub fn all(&self) -> impl Iterator<Item = (u64, &str, u32)> {
        let body_bytes = |job: &Job| {
            job.entries
                .values()
                .next()?
                .get(BODY_BYTES_AT..)?
                .try_get_u32()
                .ok()
        };
        self.0.iter().filter_map(move |(id, job)| {
            let job = job.as_deref()?;
            Some((*id, job.files.as_deref()?, body_bytes(job).unwrap_or(0)))
        })
    }

    /// The keys and values that replace a message by one that has these files. `None` if its
    /// content is not whole.
    pub fn records(&self, message: u64, files: &[u8]) -> Option<Vec<(Vec<u8>, Vec<u8>)>> {
        let job = self.0.get(&message)?.as_ref()?;
        let old_content = Bytes::from(Vec::from_iter(job.pieces.values().cloned()).concat());
        let mut rest = old_content.clone();
        // Skip the version, check the length, and skip the exchange and the routing key.
        rest.try_get_u8().ok()?;
        (rest.try_get_u32().ok()? as usize == old_content.len()).then_some(())?;
        read_short(&mut rest)
            .and_then(|_| read_short(&mut rest))
            .ok()?;

        let mut content = old_content[..old_content.len() - rest.len()].to_vec();
        let mut properties = read_properties(&mut rest).ok()?;
        properties.headers.as_mut()?.remove(jobs::FILES);
        write_properties(&mut content, &properties);
        content.extend_from_slice(&rest);
        content.extend_from_slice(files);
        let length = content.len() as u32;
        (&mut content[1..]).put_u32(length);

        let pieces = content.chunks(PIECE_BYTES).zip(0..);
        let mut records = Vec::from_iter(pieces.map(|(piece, number)| {
            (
                record::content_key(message, number).to_vec(),
                piece.to_vec(),
            )
        }));
        for (queue, entry) in &job.entries {
            let mut entry = entry.to_vec();
            entry
                .get_mut(BODY_BYTES_AT..BODY_BYTES_AT + 4)?
                .put_u32((rest.len() + files.len()) as u32);
            records.push((record::entry_key(*queue, message).to_vec(), entry));
        }
        Some(records)
    }
}

#[cfg(test)]
mod tests {
    use tabmq_journal::codec::write_short;
    use tabmq_journal::{Properties, Table, Value};

    use super::*;

    fn content(routing_key: &str) -> Bytes {
        let mut headers = Table::default();
        headers.set(jobs::FILES, Value::text("token"));
        let mut value = vec![record::VERSION, 0, 0, 0, 0];
        write_short(&mut value, b"");
        write_short(&mut value, routing_key.as_bytes());
        write_properties(
            &mut value,
            &Properties {
                headers: Some(headers),
                ..Properties::default()
            },
        );
        value.into()
    }

    #[test]
    fn an_entry_counts_before_its_content_too() {
        let mut jobs = JobsWithFiles::default();
        let entry = |message| Bytes::from(record::entry_key(7, message).to_vec());
        for (message, routing_key) in [(1, "jobs.photos"), (2, "orders"), (3, "jobs.photos")] {
            jobs.apply(
                entry(message),
                Some(vec![record::VERSION, 0, 0, 0, 0, 0, 42].into()),
            );
            jobs.apply(
                record::content_key(message, 0).to_vec().into(),
                Some(content(routing_key)),
            );
        }
        jobs.apply(entry(3), None);
        jobs.apply(
            entry(4),
            Some(vec![record::VERSION, 0, 0, 0, 0, 0, 42].into()),
        );
        assert_eq!(
            Vec::from_iter(jobs.all()),
            [(1, "token", 42), (3, "token", 0)]
        );
    }
}
