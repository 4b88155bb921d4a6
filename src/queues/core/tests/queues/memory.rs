//! The bytes that a waiting message takes, as the allocator counts them.

use allocation_counter::measure;
use tabmq_queues::*;

use crate::harness::*;

const COUNT: usize = 60_000;
const BYTES_EACH_MAX: usize = 20;

/// Publishes to the queues in turn. The journal's records are kept only if there is a log.
fn fill(h: &mut Harness, queues: &[String], mut log: Option<&mut Log>) {
    let mut end = h.log.end;
    for round in 0..COUNT / 100 {
        for at in 0..100 {
            h.put(message(
                "",
                &queues[at % queues.len()],
                &"x".repeat((round + at) % 50),
            ));
        }
        while let Some(batch) = h.take_batch() {
            let base = end;
            let count = batch.len() as i64;
            end += count;
            log.iter_mut()
                .for_each(|log| log.records.extend((base..).zip(batch.clone())));
            h.committed(base);
        }
    }
}

fn empty(queues: usize) -> (Harness, Vec<String>) {
    let mut h = Harness::with_cache(20_000);
    let names = Vec::from_iter((0..queues).map(|at| format!("q{at}")));
    names.iter().for_each(|name| h.declare(name, &[]));
    h.flush();
    (h, names)
}

fn check(what: &str, work: impl FnOnce()) {
    let each = measure(work).bytes_max as usize / COUNT;
    assert!(
        each <= BYTES_EACH_MAX,
        "{what}: {each} bytes for each message at the peak"
    );
}

#[test]
fn a_waiting_message_takes_few_bytes() {
    for queues in [1, 10] {
        let (mut h, names) = empty(queues);
        check("publishing", || fill(&mut h, &names, None));
        assert_eq!(h.counts("q0"), ((COUNT / queues) as u64, 0));
    }
}

#[test]
fn loading_takes_no_more_and_keeps_the_order() {
    let (mut h, names) = empty(10);
    let mut log = h.log.clone();
    fill(&mut h, &names, Some(&mut log));
    let mut queues = Queues::new(
        START,
        Options {
            seed: 1,
            cache_bytes: 20_000,
        },
    );
    // A first clone of a `Bytes` allocates.
    let records = log.records.clone();
    check("loading", || {
        records
            .iter()
            .for_each(|(offset, record)| queues.load(*offset, record.clone()).unwrap());
        queues.loaded(START).unwrap();
    });
    for name in &names {
        let ids =
            |queues: &Queues| Vec::from_iter(queues.ready_messages("/", name).map(|view| view.id));
        assert_eq!((ids(&queues).len(), ids(&queues)), (COUNT / 10, ids(&h)));
    }
}
