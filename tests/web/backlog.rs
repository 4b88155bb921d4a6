//! A consumer with a backlog reads its partitions in turn, and leaves the thread to other tasks in
//! between.

use std::cell::Cell;
use std::rc::Rc;

use gloo_timers::callback::Interval;
use js_sys::Date;
use tabmq::{Cluster, Error, Record};
use wasm_bindgen_test::wasm_bindgen_test;

use crate::support::step;

const BACKLOG: i64 = 60;

#[wasm_bindgen_test]
async fn a_busy_loop_gets_the_partitions_in_turn_and_lets_timers_run() -> Result<(), Error> {
    let cluster = Cluster::builder("backlog")
        .in_memory()
        .brokers(1)
        .topic("orders", 2)
        .open()
        .await?;
    let records =
        (0..2 * BACKLOG).map(|n| Record::to("orders").partition(n as i32 % 2).value("tea"));
    cluster.producer().send_batch(records).await?;
    let mut consumer = cluster
        .consumer("kitchen")
        .from_beginning()
        .subscribe(["orders"])
        .await?;

    let since_timer = Rc::new(Cell::new(0));
    let timer = Interval::new(1, {
        let since_timer = Rc::clone(&since_timer);
        move || since_timer.set(0)
    });

    // The loop awaits no commit, so only the consumer can give the thread a break.
    let mut next_offsets = [0, 0];
    while next_offsets != [BACKLOG, BACKLOG] {
        let message = consumer.next().await.expect("the consumer runs")?;
        let next = &mut next_offsets[message.partition as usize];
        assert_eq!(message.offset, *next);
        *next += 1;

        let end = Date::now() + 10.0;
        while Date::now() < end {}

        since_timer.set(since_timer.get() + 1);
        assert!(
            since_timer.get() < 20,
            "no timer has run for {} messages",
            since_timer.get()
        );
        assert!(
            (next_offsets[0] - next_offsets[1]).abs() < BACKLOG * 2 / 3,
            "one is ahead: {next_offsets:?}"
        );
    }
    step!("each partition's {BACKLOG} records came in order, in turns");

    drop(timer);
    cluster.destroy().await
}
