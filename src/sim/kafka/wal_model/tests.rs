use super::*;
use tabmq_base::types::{PartitionIndex, TopicId, Uuid};
use tabmq_log::io::{Claim, SegmentRow};

fn log(partition: u64) -> LogId {
    LogId {
        topic_id: TopicId(Uuid::from_u128(7)),
        partition: PartitionIndex(partition as i32),
    }
}

fn append(log: LogId, base: i64, size: usize) -> IoOp {
    let chunks = vec![Chunk {
        base: Offset(base),
        bytes: vec![base as u8; size].into(),
    }];
    IoOp::Append {
        log,
        chunks,
        rows: Vec::new(),
        flush: false,
        claim: Claim::None,
    }
}

/// Any operation that a log may submit now.
fn any_op(rng: &mut Rng, model: &MemoryStorage) -> IoOp {
    let log = log(rng.below(6));
    let end = model.last_chunk(log).map_or(0, |last| last.base.0 + 1);
    let [one, other] = [(); 2].map(|()| Offset(rng.below(end as u64 + 2) as i64));
    let from = one.min(other);
    let to = one.max(other);
    let mut bytes = || {
        // Some look like a bundle.
        let head: &[u8] = if rng.below(10) == 0 { b"\xffBDL" } else { b"" };
        [
            head,
            &vec![rng.below(256) as u8; 1 + rng.below(400) as usize],
        ]
        .concat()
        .into()
    };
    let chunk = Chunk {
        base: from,
        bytes: bytes(),
    };
    let second = bytes();
    let row = bytes();
    let rows = |count: u64| {
        [from, to]
            .into_iter()
            .take(count as usize)
            .map(|base| SegmentRow {
                base,
                bytes: row.clone(),
            })
    };
    let rows: Vec<SegmentRow> = rows(rng.below(if from < to { 3 } else { 2 })).collect();
    match rng.below(30) {
        0 => IoOp::DeleteLog { log },
        1 => IoOp::DeleteBefore { log, before: from },
        2 => IoOp::Truncate {
            log,
            to,
            keep: None,
            rows,
        },
        3 => IoOp::Truncate {
            log,
            to: to.plus(1),
            keep: Some(chunk),
            rows,
        },
        4 => IoOp::Truncate {
            log,
            to: Offset(end),
            keep: model.last_chunk(log),
            rows,
        },
        5 | 6 => {
            let chunks = Vec::from_iter((from < to && rng.below(2) == 0).then_some(chunk));
            IoOp::Rewrite {
                log,
                from,
                to,
                chunks,
                rows,
                gone: vec![one],
            }
        }
        7 => IoOp::WriteMeta {
            key: "key".into(),
            value: second,
            flush: false,
        },
        kind => {
            let chunks = [(end, chunk.bytes), (end + 2, second)]
                .into_iter()
                .take(1 + kind as usize % 2);
            let chunks = chunks
                .map(|(base, bytes)| Chunk {
                    base: Offset(base),
                    bytes,
                })
                .collect();
            IoOp::Append {
                log,
                chunks,
                rows,
                flush: false,
                claim: [Claim::None, Claim::Half][kind as usize / 20],
            }
        }
    }
}

#[test]
fn any_commits_read_back_as_from_a_plain_storage_through_failures_and_crashes() {
    for seed in 0..300 {
        let mut rng = Rng::new(seed);
        let mut model = MemoryStorage::default();
        let mut wal_model = WalModel::new(MemoryStorage::default(), seed);
        for _ in 0..150 {
            let mut ops = Vec::new();
            for _ in 0..=rng.below(5) {
                ops.push(any_op(&mut rng, &model));
                model.execute(ops[ops.len() - 1].clone());
            }
            wal_model.write(&Vec::from_iter(&ops));
            wal_model.read(
                &model,
                log(rng.below(6)),
                Offset(rng.below(30) as i64),
                rng.below(2000) as usize,
            );
            wal_model.clone().reopen(&mut model);
        }
    }
}

/// Sends that append to each of `logs`, with the steps that are due between them. Returns the
/// number of puts.
fn puts_of(rows: &Rows, wal: &WriteAheadLog, logs: u64, sends: i64) -> usize {
    for send in 0..sends {
        let ops: Vec<IoOp> = (0..logs)
            .map(|partition| append(log(partition), send, 200))
            .collect();
        assert_eq!(at_once(wal.write(rows, &Vec::from_iter(&ops))), Ok(()));
        if wal.due() >= Due::Soon {
            assert!(at_once(wal.step(rows)).is_ok());
        }
    }
    rows.puts.take()
}

#[test]
fn a_commit_to_many_logs_is_one_row_and_the_write_ahead_log_stays_small() {
    assert_eq!(
        puts_of(&Rows::default(), &WriteAheadLog::default(), 4, 1),
        4
    );
    assert_eq!(
        puts_of(&Rows::default(), &WriteAheadLog::default(), 1000, 1),
        1
    );
    let rows = Rows::default();
    let puts = puts_of(&rows, &WriteAheadLog::default(), 1000, 200);
    assert!(puts < 200 * 1000 / 25, "{puts} puts");
    assert!(size_of(&rows.stored.borrow().chunks(ENTRIES)) < 2 * Limits::default().bytes);
}

#[test]
fn a_commit_that_is_split_into_entries_reads_back_whole() {
    let rows = Rows::default();
    let wal = tabmq_storage::wal::with_entries_of(1000);
    assert_eq!(puts_of(&rows, &wal, 10, 2), 8);
    assert!(
        rows.stored
            .borrow()
            .chunks(ENTRIES)
            .iter()
            .all(|entry| entry.bytes.len() <= 1000)
    );
    let reads = Vec::from_iter((0..10).map(|at| Read {
        log: log(at),
        from: Offset(0),
        bytes_max: 1000,
    }));
    for wal in [wal, WriteAheadLog::default()] {
        let found = at_once(wal.read(&rows, &reads)).unwrap();
        assert_eq!(Vec::from_iter(found.iter().map(Vec::len)), [2; 10]);
    }
}

#[test]
fn the_truncations_after_a_failed_write_move_nothing_and_copy_no_bundle() {
    for is_moved in [false, true] {
        let rows = Rows::default();
        let wal = WriteAheadLog::default();
        puts_of(&rows, &wal, 100, 20);
        while is_moved && at_once(wal.step(&rows)) == Ok(false) {}
        let before = rows.stored.borrow().size_bytes();
        let keep = Some(Chunk {
            base: Offset(19),
            bytes: vec![19; 200].into(),
        });
        let cut = |at| IoOp::Truncate {
            log: log(at),
            to: Offset(20),
            keep: keep.clone(),
            rows: Vec::new(),
        };
        rows.puts.take();
        assert_eq!(
            at_once(wal.write(&rows, &Vec::from_iter(&Vec::from_iter((0..100).map(cut))))),
            Ok(())
        );
        assert_eq!(rows.puts.get(), usize::from(!is_moved));
        assert!(rows.stored.borrow().size_bytes() < before + 100 * 300);
    }
}

#[test]
fn the_records_of_deleted_logs_leave_the_write_ahead_log() {
    let rows = Rows::default();
    let wal = WriteAheadLog::default();
    puts_of(&rows, &wal, 10, 3);
    assert_eq!((wal.due(), wal.frees_space()), (Due::Never, false));
    let deletions = Vec::from_iter((0..10).map(|at| IoOp::DeleteLog { log: log(at) }));
    assert_eq!(
        at_once(wal.write(&rows, &Vec::from_iter(&deletions))),
        Ok(())
    );
    assert_eq!((wal.due(), wal.frees_space()), (Due::WhenIdle, true));
    assert_eq!(at_once(wal.step(&rows)), Ok(true));
    assert_eq!(
        (rows.stored.borrow().size_bytes(), wal.due()),
        (0, Due::Never)
    );
}

#[test]
fn a_closed_segment_is_merged_into_large_rows() {
    let rows = Rows::default();
    let wal = WriteAheadLog::default();
    let mut ops: Vec<IoOp> = (0..=80)
        .map(|base| append(log(0), base, 50 << 10))
        .collect();
    if let Some(IoOp::Append { rows, .. }) = ops.last_mut() {
        rows.extend([0, 80].map(|base| SegmentRow {
            base: Offset(base),
            bytes: "row".into(),
        }));
    }
    assert_eq!(at_once(wal.write(&rows, &Vec::from_iter(&ops))), Ok(()));
    while wal.may_merge() {
        assert_eq!(at_once(wal.merge(&rows)), Ok(()));
    }
    assert_eq!(rows.stored.borrow().chunks(log(0)).len(), 4 + 1);
    let all = Read {
        log: log(0),
        from: Offset(0),
        bytes_max: usize::MAX,
    };
    assert_eq!(at_once(wal.read(&rows, &[all])).unwrap()[0].len(), 81);
}

#[test]
fn a_damaged_entry_or_bundle_takes_no_other_chunks_with_it() {
    for is_moved in [false, true] {
        let rows = Rows::default();
        let wal = WriteAheadLog::default();
        puts_of(&rows, &wal, 5, 3);
        while is_moved && at_once(wal.step(&rows)) == Ok(false) {}
        let damaged = if is_moved { log(0) } else { ENTRIES };
        let row = rows.stored.borrow().chunks(damaged).remove(0);
        for (at, is_cut) in (0..row.bytes.len()).flat_map(|at| [(at, false), (at, true)]) {
            let mut bytes = row.bytes.to_vec();
            if is_cut {
                bytes.truncate(at)
            } else {
                bytes[at] ^= 0x80
            }
            let rows = rows.clone();
            let chunks = vec![Chunk {
                base: row.base,
                bytes: bytes.into(),
            }];
            let put = IoOp::Append {
                log: damaged,
                chunks,
                rows: Vec::new(),
                flush: false,
                claim: Claim::None,
            };
            rows.stored.borrow_mut().execute(put);
            let reads = [0, 1].map(|at| Read {
                log: log(at),
                from: Offset(1),
                bytes_max: 1000,
            });
            let found = at_once(WriteAheadLog::default().read(&rows, &reads)).unwrap();
            assert_eq!(
                found[1]
                    .iter()
                    .map(|chunk| chunk.bytes[199])
                    .collect::<Vec<_>>(),
                [1, 2],
                "byte {at}"
            );
        }
    }
}

/// Opens the write-ahead log as a broker does, and does the steps that may not wait. Also gives its
/// logs and its damaged entries.
fn opened(rows: &Rows) -> (WriteAheadLog, Vec<LogId>, Vec<(Offset, usize)>) {
    let wal = WriteAheadLog::default();
    let mut inventory = rows.stored.borrow_mut().inventory();
    at_once(wal.complete(rows, &mut inventory)).unwrap();
    let damaged = wal.take_damaged();
    while wal.due() == Due::Now {
        at_once(wal.step(rows)).unwrap();
    }
    (wal, inventory.rows.into_keys().collect(), damaged)
}

#[test]
fn whichever_entry_is_damaged_its_logs_lose_nothing_that_was_moved_or_is_written_later() {
    let rows = Rows::default();
    let wal = WriteAheadLog::default();
    // Log 1 begins in the write-ahead log. Log 0 goes there, is moved by a large append, and goes
    // there again.
    let sizes = [(0, 100); 12]
        .into_iter()
        .chain([(1, 100); 5])
        .chain([(0, 20_000); 3])
        .chain([(0, 100); 12]);
    let mut ends = [0; 2];
    for (at, size) in sizes {
        let mut op = append(log(at), ends[at as usize], size);
        if let IoOp::Append { chunks, rows, .. } = &mut op {
            rows.extend((chunks[0].base.0 == 0).then(|| SegmentRow {
                base: Offset(0),
                bytes: "row".into(),
            }));
        }
        at_once(wal.write(&rows, &[&op])).unwrap();
        ends[at as usize] += 1;
    }
    let entries = rows.stored.borrow().chunks(ENTRIES);
    assert_eq!(entries.len(), 14);
    for entry in entries {
        let rows = rows.clone();
        rows.stored
            .borrow_mut()
            .execute(append(ENTRIES, entry.base.0, 9));
        let (wal, logs, damaged) = opened(&rows);
        assert_eq!(damaged, [(entry.base, 9)]);
        let bases = |wal: &WriteAheadLog, at, from| {
            let read = Read {
                log: log(at),
                from: Offset(from),
                bytes_max: 1 << 20,
            };
            let found = at_once(wal.read(&rows, &[read])).unwrap().remove(0);
            Vec::from_iter(found.iter().map(|chunk| chunk.base.0))
        };
        assert!(
            bases(&wal, 0, 0).starts_with(&Vec::from_iter(0..23)),
            "entry {}",
            entry.base
        );
        assert!(
            bases(&wal, 0, 13).starts_with(&[13, 14]),
            "entry {}",
            entry.base
        );
        assert!(
            bases(&wal, 1, 0).len() >= 4 && logs.contains(&log(1)),
            "entry {}",
            entry.base
        );
        let aside = rows.stored.borrow_mut().inventory().meta;
        assert_eq!(
            Vec::from_iter(aside.into_values()),
            [vec![entry.base.0 as u8; 9]]
        );
        assert_eq!(opened(&rows).2, [], "it is reported once");
    }
}

#[test]
fn a_flipped_bit_in_the_head_of_an_entry_or_a_bundle_costs_no_chunk() {
    for is_moved in [false, true] {
        let rows = Rows::default();
        let wal = WriteAheadLog::default();
        puts_of(&rows, &wal, 5, 3);
        while is_moved && at_once(wal.step(&rows)) == Ok(false) {}
        let reads = Vec::from_iter((0..5).map(|at| Read {
            log: log(at),
            from: Offset(0),
            bytes_max: 1000,
        }));
        let whole = at_once(wal.read(&rows, &reads));
        let (log, chunk_count) = if is_moved { (log(0), 3) } else { (ENTRIES, 5) };
        let row = rows.stored.borrow().chunks(log).remove(0);
        for bit in 0..8 * (row.bytes.len() - 200 * chunk_count) {
            let mut bytes = row.bytes.to_vec();
            bytes[bit / 8] ^= 1 << (bit % 8);
            let rows = rows.clone();
            let chunks = vec![Chunk {
                base: row.base,
                bytes: bytes.into(),
            }];
            let put = IoOp::Append {
                log,
                chunks,
                rows: Vec::new(),
                flush: false,
                claim: Claim::None,
            };
            rows.stored.borrow_mut().execute(put);
            assert_eq!(
                at_once(opened(&rows).0.read(&rows, &reads)),
                whole,
                "bit {bit}"
            );
        }
    }
}

#[test]
fn a_missing_entry_is_reported() {
    let rows = Rows::default();
    let wal = WriteAheadLog::default();
    puts_of(&rows, &wal, 5, 3);
    let from = Offset(1);
    let to = Offset(2);
    let gone = IoOp::Rewrite {
        log: ENTRIES,
        from,
        to,
        chunks: Vec::new(),
        rows: Vec::new(),
        gone: Vec::new(),
    };
    rows.stored.borrow_mut().execute(gone);
    assert_eq!(opened(&rows).2, [(from, 0)]);
}

#[test]
fn a_row_of_several_entries_that_has_lost_its_end_is_reported() {
    let rows = Rows::default();
    let wal = WriteAheadLog::default();
    puts_of(&rows, &wal, 5, 3);
    let entries = rows.stored.borrow().chunks(ENTRIES);
    let whole = tabmq_storage::bundle(&entries);
    for size in 0..whole.bytes.len() - entries[2].bytes.len() {
        let cut = Rows::default();
        let chunks = vec![Chunk {
            base: whole.base,
            bytes: whole.bytes.slice(..size),
        }];
        let put = IoOp::Append {
            log: ENTRIES,
            chunks,
            rows: Vec::new(),
            flush: false,
            claim: Claim::None,
        };
        cut.stored.borrow_mut().execute(put);
        assert_ne!(opened(&cut).2, [], "{size} bytes");
    }
}

#[test]
fn the_checkpoints_of_busy_logs_stay_in_the_write_ahead_log_until_it_is_idle() {
    let rows = Rows::default();
    let wal = WriteAheadLog::default();
    let puts_of_round = || {
        rows.puts.take();
        assert_eq!(at_once(wal.step(&rows)), Ok(true));
        (rows.puts.get(), wal.due())
    };
    // The first row of a segment moves with its chunk. A later one is in the step's entry.
    for (base, expected) in [(0, (10 + 10, Due::Never)), (1, (10 + 1, Due::WhenIdle))] {
        let mut ops = Vec::from_iter((0..10).map(|at| append(log(at), base, 200)));
        for op in &mut ops {
            let IoOp::Append { rows, .. } = op else {
                unreachable!()
            };
            rows.push(SegmentRow {
                base: Offset(0),
                bytes: format!("row {base}").into(),
            });
        }
        assert_eq!(at_once(wal.write(&rows, &Vec::from_iter(&ops))), Ok(()));
        assert_eq!(puts_of_round(), expected);
    }
    assert_eq!(puts_of_round(), (10, Due::Never));
    assert_eq!(rows.stored.borrow().last_row(log(3)).unwrap(), "row 1");
    assert_eq!(rows.stored.borrow().chunks(ENTRIES), []);
}

#[test]
fn a_small_append_beside_a_read_is_an_entry() {
    /// Appends to log 0 in the middle of each read.
    struct Busy(Rows, WriteAheadLog);
    impl Database for Busy {
        async fn commit(&self, commit: &Commit) -> Result<(), IoError> {
            self.0.commit(commit).await
        }

        async fn read(&self, reads: &[Read]) -> Result<Vec<Vec<Chunk>>, IoError> {
            self.1.write(&self.0, &[&append(log(0), 1, 200)]).await?;
            self.0.read(reads).await
        }
    }
    let busy = Busy(Rows::default(), WriteAheadLog::default());
    let Busy(rows, wal) = &busy;
    puts_of(rows, wal, 2, 1);
    at_once(wal.read(
        &busy,
        &[Read {
            log: log(1),
            from: Offset(0),
            bytes_max: 1000,
        }],
    ))
    .unwrap();
    at_once(wal.write(rows, &[&append(log(1), 1, 200)])).unwrap();
    assert_eq!(
        [log(0), ENTRIES, log(1)].map(|log| rows.stored.borrow().chunks(log).len()),
        [1, 1, 2]
    );
}
