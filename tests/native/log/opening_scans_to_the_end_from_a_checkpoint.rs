//! `open_logs`, as a host calls it: it finds all of each log, and reads little if the logs have
//! checkpoints.

use std::cell::RefCell;
use std::pin::pin;
use std::task::{Context, Poll, Waker};

use tabmq_base::time::Instant;
use tabmq_base::types::{LeaderEpoch, LogId, Offset, PartitionIndex, TopicId, Uuid};
use tabmq_log::io::{IoOp, IoResult};
use tabmq_log::{LogConfig, LogOpening, PartitionLog};
use tabmq_protocol::records::{BatchBuilder, BatchOptions};
use tabmq_storage::memory::MemoryStorage;
use tabmq_storage::{Inventory, SyncStorage, open_logs};

#[derive(Default)]
struct Counting {
    stored: MemoryStorage,
    bytes_read: usize,
}

impl SyncStorage for Counting {
    fn execute(&mut self, op: IoOp) -> IoResult {
        let result = self.stored.execute(op);
        if let IoResult::Read(chunks) = &result {
            self.bytes_read += chunks.iter().map(|chunk| chunk.bytes.len()).sum::<usize>();
        }
        result
    }

    fn inventory(&mut self) -> Inventory {
        self.stored.inventory()
    }
}

fn write(
    storage: &mut Counting,
    partition: i32,
    batches: i32,
    checkpoint_bytes: Option<u64>,
) -> PartitionLog {
    let id = LogId {
        topic_id: TopicId(Uuid::from_u128(7)),
        partition: PartitionIndex(partition),
    };
    let (mut log, ..) =
        PartitionLog::recover(id, LogConfig::default(), LogOpening::default(), Instant(0));
    checkpoint_bytes
        .into_iter()
        .for_each(|bytes| log.set_checkpoint_bytes(bytes));
    for at in 0..batches {
        let mut batch = BatchBuilder::new(BatchOptions::default());
        // With two records, a read that goes on after a chunk's base brings that chunk again.
        batch.push(at.into(), None, Some(&[7; 5000]), &[]);
        batch.push(at.into(), None, Some(&[7; 5000]), &[]);
        log.append_as_leader(&batch.build(), LeaderEpoch(at / 10), Instant(0))
            .unwrap();
        for op in log.take_io() {
            log.io_done(&storage.execute(op));
        }
    }
    log
}

/// The opened logs, and the bytes that were read.
fn open(storage: Counting) -> (Vec<PartitionLog>, usize) {
    let storage = RefCell::new(storage);
    let polled =
        pin!(open_logs(&storage, Instant(0))).poll(&mut Context::from_waker(Waker::noop()));
    let Poll::Ready(Ok(opened)) = polled else {
        panic!("a storage in memory opens at once")
    };
    let recover =
        |(id, found)| PartitionLog::recover(id, LogConfig::default(), found, Instant(0)).0;
    (
        opened.logs.into_iter().map(recover).collect(),
        storage.into_inner().bytes_read,
    )
}

fn assert_same(found: &PartitionLog, written: &PartitionLog) {
    assert_eq!(found.log_end_offset(), written.log_end_offset());
    assert_eq!(
        (found.segments(), found.epochs().entries()),
        (written.segments(), written.epochs().entries())
    );
}

#[test]
fn a_last_segment_that_takes_many_reads_is_found_whole() {
    for (logs, batches) in [(1, 1300), (40, 90)] {
        let mut storage = Counting::default();
        let written: Vec<_> = (0..logs)
            .map(|at| write(&mut storage, at, batches, None))
            .collect();
        let (found, _) = open(storage);
        assert_eq!(found.len(), written.len());
        found
            .iter()
            .zip(&written)
            .for_each(|(found, written)| assert_same(found, written));
    }
}

#[test]
fn only_what_follows_a_checkpoint_is_read() {
    let mut storage = Counting::default();
    let written = write(&mut storage, 0, 500, Some(32 << 10));
    let (found, bytes_read) = open(storage);
    assert_same(&found[0], &written);
    assert!(bytes_read < 50_000, "{bytes_read} bytes");
}

#[test]
fn a_checkpoint_whose_chunk_is_lost_does_not_count() {
    let mut storage = Counting::default();
    let log = write(&mut storage, 0, 50, Some(32 << 10)).id();
    let from = Offset(70);
    let to = Offset(100);
    let chunks = Vec::new();
    let rows = Vec::new();
    let gone = Vec::new();
    storage.execute(IoOp::Rewrite {
        log,
        from,
        to,
        chunks,
        rows,
        gone,
    });
    assert_same(
        &open(storage).0[0],
        &write(&mut Counting::default(), 0, 35, None),
    );
}
