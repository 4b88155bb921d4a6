//! Tests the runtime with a made-up coordinator, which adds to named numbers.

use bytes::{Bytes, BytesMut};

use super::*;
use tabmq_protocol::batch::set_base_offset;

const PARTITION: PartitionIndex = PartitionIndex(3);

/// Sets a named number; `None` removes it.
#[derive(Debug, Clone, PartialEq)]
struct Number(String, Option<i64>);

#[derive(Debug, Default)]
struct Numbers {
    kept: SortedMap<String, i64>,
    /// Names of the records for which `undone` was called.
    undone: Vec<String>,
    loaded: bool,
}

/// The callbacks that ran, in order, with their results.
type Ended = Vec<(&'static str, Result<(), ErrorCode>)>;

const WRITE_TIMEOUT: Duration = Duration::from_secs(5);

impl Shard for Numbers {
    type Shared = Ended;
    type Record = Number;
    type Undo = Number;
    type Timer = &'static str;

    fn write_timeout(_: &Ended) -> Duration {
        WRITE_TIMEOUT
    }

    fn decode(key: &Bytes, value: Option<&Bytes>) -> Option<Number> {
        let value = value.map(|value| String::from_utf8_lossy(value).parse().unwrap());
        Some(Number(String::from_utf8(key.to_vec()).ok()?, value))
    }

    fn encode(Number(name, value): &Number) -> (Bytes, Option<Bytes>) {
        (
            Bytes::from(name.clone()),
            value.map(|value| Bytes::from(value.to_string())),
        )
    }

    fn replay(&mut self, Number(name, value): &Number) -> Number {
        let before = match value {
            Some(value) => self.kept.insert(name.clone(), *value),
            None => self.kept.remove(name),
        };
        Number(name.clone(), before)
    }

    fn undo(&mut self, undo: Number) {
        self.replay(&undo);
    }

    fn loaded(&mut self, _: &mut ShardTurn<'_, Self>) {
        self.loaded = true;
    }

    fn committed(&mut self, _: &mut ShardTurn<'_, Self>, _: &Number) {}

    fn undone(&mut self, _: &mut ShardTurn<'_, Self>, Number(name, _): &Number, _: ErrorCode) {
        self.undone.push(name.clone());
    }

    fn resigned(&mut self, turn: &mut ShardTurn<'_, Self>) {
        turn.shared.push(("shard", Err(ErrorCode::NotCoordinator)));
    }

    fn due(&mut self, turn: &mut ShardTurn<'_, Self>, timer: &'static str) {
        turn.shared.push((timer, Ok(())));
    }
}

impl Numbers {
    fn add(
        &mut self,
        turn: &mut ShardTurn<'_, Self>,
        name: &str,
        number: i64,
        request: &'static str,
    ) {
        let sum = self.kept.get(name).copied().unwrap_or(0) + number;
        turn.write(vec![Number(name.into(), Some(sum))]);
        turn.then(move |_, turn, written| turn.shared.push((request, written)));
    }
}

/// A partition's log in memory. Tests can make it fail.
#[derive(Default)]
struct FakeLog {
    batches: Vec<Bytes>,
    end: Offset,
    high_watermark: Offset,
    /// The errors of the next appends; `None` for success.
    refuse: VecDeque<Option<ErrorCode>>,
    /// The results of the next reads. `Ok`: the batches come later.
    reads: VecDeque<Result<(), ErrorCode>>,
    asked: Vec<Offset>,
}

impl FakeLog {
    fn found(&self, from: Offset) -> Bytes {
        let at = self.batches.iter().scan(Offset::ZERO, |next, batch| {
            let base = *next;
            *next = tabmq_protocol::batch::batches(batch)
                .next()?
                .ok()?
                .0
                .next_offset();
            Some((base, batch))
        });
        // One batch per read, so that loading takes several.
        at.filter(|(base, _)| *base >= from)
            .map(|(_, batch)| batch.clone())
            .next()
            .unwrap_or_default()
    }
}

impl Log for FakeLog {
    fn bounds(&self, _: PartitionIndex) -> (Offset, Offset) {
        (Offset::ZERO, self.high_watermark)
    }

    fn read(
        &mut self,
        _: &mut Turn<'_>,
        _: PartitionIndex,
        from: Offset,
        _: usize,
    ) -> Result<Option<Bytes>, ErrorCode> {
        self.asked.push(from);
        match self.reads.pop_front() {
            Some(Ok(())) => Ok(None),
            Some(Err(error)) => Err(error),
            None => Ok(Some(self.found(from))),
        }
    }

    fn append(&mut self, _: &mut Turn<'_>, write: &PendingWrite) -> Result<Offset, ErrorCode> {
        if let Some(Some(error)) = self.refuse.pop_front() {
            return Err(error);
        }
        let mut batch = write.batch().to_vec();
        set_base_offset(&mut batch, self.end);
        self.batches.push(BytesMut::from(&batch[..]).freeze());
        self.end = self.end.plus(write.records.len() as i64);
        Ok(self.end)
    }
}

struct Bench {
    runtime: Runtime<Numbers>,
    log: FakeLog,
    fx: Effects,
    now: Instant,
    epoch: LeaderEpoch,
}

impl Bench {
    /// A coordinator that leads an empty partition.
    fn new() -> Self {
        let mut bench = Self::with(FakeLog::default());
        bench.elect();
        bench
    }

    fn with(log: FakeLog) -> Self {
        let runtime = Runtime::leading_nothing(Ended::new());
        Self {
            runtime,
            log,
            fx: Effects::default(),
            now: Instant(1000),
            epoch: LeaderEpoch(0),
        }
    }

    fn elect(&mut self) {
        self.epoch = self.epoch.next();
        self.runtime.elected(
            &mut Turn {
                now: self.now,
                fx: &mut self.fx,
            },
            PARTITION,
            self.epoch,
            &mut self.log,
        );
    }

    fn add(&mut self, name: &str, number: i64, request: &'static str) {
        self.runtime.on_shard(
            &mut Turn {
                now: self.now,
                fx: &mut self.fx,
            },
            PARTITION,
            |shard, turn| {
                shard.add(turn, name, number, request);
            },
        );
    }

    fn append(&mut self) {
        self.runtime.append_writes(
            &mut Turn {
                now: self.now,
                fx: &mut self.fx,
            },
            &mut self.log,
        );
    }

    fn commit(&mut self, high_watermark: i64) {
        self.log.high_watermark = Offset(high_watermark);
        self.runtime.committed(
            &mut Turn {
                now: self.now,
                fx: &mut self.fx,
            },
            PARTITION,
            Offset(high_watermark),
        );
    }

    fn advance(&mut self, ms: u64) {
        self.now = self.now + Duration::from_millis(ms);
        self.runtime.tick(&mut Turn {
            now: self.now,
            fx: &mut self.fx,
        });
        self.runtime.retry_reads(
            &mut Turn {
                now: self.now,
                fx: &mut self.fx,
            },
            &mut self.log,
        );
    }

    fn ended(&mut self) -> Ended {
        std::mem::take(&mut self.runtime.shared)
    }

    /// The state with all writes in flight.
    fn latest(&self) -> Vec<(&str, i64)> {
        let shard = self.runtime.shard(PARTITION).unwrap();
        shard
            .kept
            .iter()
            .map(|(name, number)| (name.as_str(), *number))
            .collect()
    }

    fn committed(&mut self) -> Vec<(String, i64)> {
        let read = |shard: &Numbers, _: &_| {
            shard
                .kept
                .iter()
                .map(|(name, number)| (name.clone(), *number))
                .collect()
        };
        self.runtime.read(PARTITION, read).unwrap()
    }
}

#[test]
fn the_next_write_sees_a_pending_one_and_reads_see_it_once_it_is_committed() {
    let mut bench = Bench::new();
    bench.add("a", 1, "first");
    bench.add("a", 2, "second");
    assert_eq!(bench.latest(), [("a", 3)]);
    bench.append();
    assert_eq!((bench.ended(), bench.committed()), (vec![], vec![]));
    bench.commit(1);
    assert_eq!(
        (bench.ended(), bench.committed()),
        (vec![("first", Ok(()))], vec![("a".into(), 1)])
    );
    assert_eq!(
        bench.latest(),
        [("a", 3)],
        "reading what is committed changed nothing"
    );
    bench.commit(2);
    assert_eq!(
        (bench.ended(), bench.committed()),
        (vec![("second", Ok(()))], vec![("a".into(), 3)])
    );
    assert_eq!(bench.runtime.next_deadline(), None);
}

#[test]
fn a_failed_write_is_undone_before_its_callback_runs() {
    let mut bench = Bench::new();
    bench.add("a", 1, "first");
    bench.append();
    bench.commit(1);
    bench.ended();
    bench
        .log
        .refuse
        .push_back(Some(ErrorCode::NotEnoughReplicas));
    bench.runtime.on_shard(
        &mut Turn {
            now: bench.now,
            fx: &mut bench.fx,
        },
        PARTITION,
        |_, turn| {
            turn.write(vec![
                Number("a".into(), None),
                Number("b".into(), Some(9)),
                Number("b".into(), Some(10)),
            ]);
            turn.then(|shard, turn, written| {
                assert_eq!(shard.kept, [("a".to_owned(), 1)].into());
                assert_eq!(shard.undone, ["b", "b", "a"]);
                turn.shared.push(("failed", written));
            });
        },
    );
    bench.append();
    assert_eq!(
        bench.ended(),
        [("failed", Err(ErrorCode::NotEnoughReplicas))]
    );
    assert_eq!(bench.latest(), [("a", 1)]);
}

#[test]
fn when_a_write_fails_the_later_ones_keep_their_effect() {
    let mut bench = Bench::new();
    bench.add("a", 1, "a");
    bench.add("b", 10, "b");
    bench.add("a", 100, "a again");
    bench.log.refuse = [None, Some(ErrorCode::KafkaStorageError), None].into();
    bench.append();
    assert_eq!(bench.ended(), [("b", Err(ErrorCode::KafkaStorageError))]);
    assert_eq!(bench.latest(), [("a", 101)]);
    bench.commit(2);
    assert_eq!(bench.ended(), [("a", Ok(())), ("a again", Ok(()))]);
    assert_eq!(bench.committed(), [("a".into(), 101)]);

    // Loading the log gives the same state.
    bench.elect();
    assert_eq!(bench.committed(), [("a".into(), 101)]);
}

#[test]
fn writes_lost_by_storage_fail_and_the_others_are_committed() {
    let mut bench = Bench::new();
    bench.add("a", 1, "kept");
    bench.add("b", 2, "lost");
    bench.add("c", 3, "lost too");
    bench.append();
    let now = bench.now;
    let epoch = bench.epoch;
    bench.runtime.cut_back(
        &mut Turn {
            now,
            fx: &mut bench.fx,
        },
        PARTITION,
        epoch,
        Offset(1),
        &mut bench.log,
    );
    let lost = Err(ErrorCode::KafkaStorageError);
    assert_eq!(
        bench.ended(),
        [("lost too", lost), ("lost", lost)],
        "the youngest first"
    );
    assert_eq!(bench.latest(), [("a", 1)]);
    bench.commit(1);
    assert_eq!(bench.ended(), [("kept", Ok(()))]);
}

#[test]
fn a_partition_loads_despite_slow_and_failed_reads_and_serves_once_it_is_committed() {
    let mut bench = Bench::new();
    for number in 1..=3 {
        bench.add("a", number, "written");
    }
    bench.append();
    let mut log = std::mem::take(&mut bench.log);
    log.reads = [Ok(()), Err(ErrorCode::KafkaStorageError)].into();
    log.high_watermark = Offset(2);
    log.asked.clear();

    let mut bench = Bench::with(log);
    assert_eq!(
        bench.runtime.check_serves(PARTITION),
        Err(ErrorCode::NotCoordinator)
    );
    bench.elect();
    let loading = Err(ErrorCode::CoordinatorLoadInProgress);
    assert_eq!(bench.runtime.check_serves(PARTITION), loading);
    let found = bench.log.found(Offset(0));
    bench.runtime.read_done(
        &mut Turn {
            now: bench.now,
            fx: &mut bench.fx,
        },
        PARTITION,
        Ok(found),
        &mut bench.log,
    );
    assert_eq!(
        bench.log.asked,
        [Offset(0), Offset(1)],
        "the second read is refused"
    );
    bench.add("a", 100, "too early");
    bench.advance(200);
    assert_eq!(bench.log.asked.last(), Some(&Offset(3)));
    assert_eq!(
        bench.runtime.check_serves(PARTITION),
        loading,
        "the last record is not committed"
    );
    bench.commit(3);
    assert_eq!(bench.runtime.check_serves(PARTITION), Ok(()));
    assert_eq!(bench.latest(), [("a", 6)]);
    assert_eq!(bench.ended(), []);
    assert!(bench.runtime.shard(PARTITION).unwrap().loaded);
    bench.runtime.set_suspended(true);
    assert_eq!(bench.runtime.check_serves(PARTITION), loading);
}

#[test]
fn lost_leadership_fails_pending_writes_and_the_next_one_starts_from_the_log() {
    let mut bench = Bench::new();
    bench.add("a", 1, "committed");
    bench.append();
    bench.commit(1);
    bench.add("a", 10, "appended");
    bench.append();
    bench.add("a", 100, "decided");
    let read = |_: &Numbers, turn: &mut ShardTurn<'_, Numbers>, written| {
        turn.shared.push(("read", written))
    };
    bench.runtime.read_stable(
        &mut Turn {
            now: bench.now,
            fx: &mut bench.fx,
        },
        PARTITION,
        read,
    );
    bench.runtime.on_shard(
        &mut Turn {
            now: bench.now,
            fx: &mut bench.fx,
        },
        PARTITION,
        |_, turn| {
            turn.set_timer("timer", Duration::from_secs(1));
        },
    );
    bench.ended();

    bench.runtime.resigned(
        &mut Turn {
            now: bench.now,
            fx: &mut bench.fx,
        },
        PARTITION,
    );
    let deposed = Err(ErrorCode::NotLeaderOrFollower);
    let moved = Err(ErrorCode::NotCoordinator);
    let told = [
        ("shard", moved),
        ("appended", deposed),
        ("decided", deposed),
        ("read", deposed),
    ];
    assert_eq!(bench.ended(), told);
    assert_eq!(bench.runtime.next_deadline(), None);
    assert_eq!(bench.runtime.take_writes(), []);

    // Another leader has committed the appended records, and written more.
    bench.log.high_watermark = bench.log.end;
    bench.elect();
    assert_eq!(bench.latest(), [("a", 11)]);
    bench.add("a", 1000, "again");
    bench.append();
    bench.commit(3);
    assert_eq!(
        (bench.ended(), bench.latest()),
        (vec![("again", Ok(()))], vec![("a", 1011)])
    );
}

#[test]
fn a_slow_write_is_answered_with_a_timeout_and_stays_in_flight() {
    let mut bench = Bench::new();
    bench.add("a", 1, "slow");
    bench.append();
    bench.advance(WRITE_TIMEOUT.as_millis() as u64);
    let timed_out = Err(ErrorCode::RequestTimedOut);
    assert_eq!(bench.ended(), [("slow", timed_out)]);
    assert_eq!(bench.latest(), [("a", 1)]);
    assert_eq!(bench.committed(), []);

    // A read of the committed state also times out.
    let read = |_: &Numbers, turn: &mut ShardTurn<'_, Numbers>, written| {
        turn.shared.push(("read", written))
    };
    bench.runtime.read_stable(
        &mut Turn {
            now: bench.now,
            fx: &mut bench.fx,
        },
        PARTITION,
        read,
    );
    assert_eq!(bench.ended(), []);
    bench.advance(WRITE_TIMEOUT.as_millis() as u64);
    assert_eq!(bench.ended(), [("read", timed_out)]);
    bench.commit(1);
    assert_eq!(
        (bench.ended(), bench.committed()),
        (vec![], vec![("a".into(), 1)])
    );
}

#[test]
fn a_stable_read_sees_the_writes_before_it_and_none_after() {
    let mut bench = Bench::new();
    bench.add("a", 1, "before");
    bench.runtime.read_stable(
        &mut Turn {
            now: bench.now,
            fx: &mut bench.fx,
        },
        PARTITION,
        |shard, turn, written| {
            assert_eq!(shard.kept, [("a".to_owned(), 1)].into());
            turn.shared.push(("read", written));
        },
    );
    bench.add("a", 10, "after");
    bench.append();
    bench.commit(1);
    assert_eq!(bench.ended(), [("before", Ok(())), ("read", Ok(()))]);
    assert_eq!(bench.latest(), [("a", 11)]);
}

#[test]
fn timers_can_be_restarted_cancelled_and_postponed() {
    let mut bench = Bench::new();
    let second = Duration::from_secs(1);
    bench.runtime.on_shard(
        &mut Turn {
            now: bench.now,
            fx: &mut bench.fx,
        },
        PARTITION,
        |_, turn| {
            turn.set_timer("anew", second);
            turn.set_timer("cancelled", second);
            turn.set_timer("once", second);
            turn.set_timer("anew", second * 3);
            turn.cancel_timer(&"cancelled");
        },
    );
    bench.runtime.time_jumped(second);
    bench.advance(1999);
    assert_eq!(bench.ended(), []);
    bench.advance(1);
    assert_eq!(bench.ended(), [("once", Ok(()))]);
    bench.advance(2000);
    assert_eq!(bench.ended(), [("anew", Ok(()))]);
}

#[test]
fn a_turn_without_writes_waits_for_the_writes_that_it_has_seen() {
    let mut bench = Bench::new();
    let look = |bench: &mut Bench| {
        bench.runtime.on_shard(
            &mut Turn {
                now: bench.now,
                fx: &mut bench.fx,
            },
            PARTITION,
            |_, turn| {
                turn.then(|_, turn, written| turn.shared.push(("look", written)));
            },
        );
        bench.ended()
    };
    assert_eq!(look(&mut bench), [("look", Ok(()))]);
    bench.add("a", 1, "in flight");
    bench.append();
    // Also after the write has timed out.
    for _ in 0..2 {
        assert_eq!(look(&mut bench), []);
        bench.advance(WRITE_TIMEOUT.as_millis() as u64);
        assert_eq!(
            bench.ended().last(),
            Some(&("look", Err(ErrorCode::RequestTimedOut)))
        );
    }
    look(&mut bench);
    bench.commit(1);
    assert_eq!(bench.ended(), [("look", Ok(()))]);

    bench
        .log
        .refuse
        .push_back(Some(ErrorCode::InvalidProducerEpoch));
    bench.add("a", 1, "refused");
    look(&mut bench);
    bench.append();
    assert_eq!(
        bench.ended().last(),
        Some(&("look", Err(ErrorCode::RequestTimedOut))),
        "not the other's error"
    );
}
