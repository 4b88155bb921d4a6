//! Work follows what has changed, in brokers and clients. Searches in maps stand for the work.

use tabmq_base::sorted::SEARCHES;
use tabmq_client::*;

use super::load::*;
use super::rig::*;

/// A cluster with a producer and a member of a group, which have had a record in each partition.
struct Busy {
    rig: Rig,
    load: Load,
    reader: Reader,
}

impl Busy {
    fn new(partitions: i32) -> Self {
        let mut rig = Rig::with_topic(1, partitions);
        let load = Load::new(rig.producer(producer_options()));
        let reader = Reader::start(&mut rig, consumer_options("reader", Assignor::Range));
        let mut busy = Self { rig, load, reader };
        busy.deliver(0..partitions);
        busy.wait(1000);
        busy
    }

    /// The searches until the consumer has one more record of each of these partitions.
    fn deliver(&mut self, partitions: std::ops::Range<i32>) -> u64 {
        let start = SEARCHES.get();
        let wanted = self.reader.got.len() + partitions.len();
        let records = partitions.map(|at| ProducerRecord {
            partition: Some(at),
            ..record("k", "v")
        });
        self.load
            .producer
            .call(&mut self.rig.bench.world, send(records.collect()));
        let until = self.rig.now() + ms(30_000);
        while self.reader.got.len() < wanted {
            assert!(self.rig.now() < until, "the records do not arrive");
            self.wait(5);
        }
        SEARCHES.get() - start
    }

    fn wait(&mut self, time_ms: u64) -> u64 {
        let start = SEARCHES.get();
        run_all(&mut self.rig, None, &mut [&mut self.reader], ms(time_ms));
        SEARCHES.get() - start
    }

    /// The least work of several tries, since now and then the metadata is asked for, and the
    /// checkpoint is written.
    fn least(&mut self, work: impl Fn(&mut Self) -> u64) -> u64 {
        (0..4)
            .map(|_| (work(self), self.wait(300)).0)
            .min()
            .unwrap()
    }
}

#[test]
fn one_record_and_an_idle_second_take_no_more_work_with_many_partitions_and_many_records_no_more_each()
 {
    let [few, many] = [30, 600].map(|partitions| {
        let mut busy = Busy::new(partitions);
        let one = busy.least(|busy| busy.deliver(0..1));
        let idle = busy.least(|busy| busy.wait(1000));
        [one, idle, busy.deliver(0..partitions) / partitions as u64]
    });
    assert!(
        many.iter()
            .zip(few)
            .all(|(many, few)| *many < few + few / 4),
        "one record, an idle second, each of many records: {few:?} searches with few partitions, {many:?} with many"
    );
}
