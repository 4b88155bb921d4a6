//! The Rust side of `node benches/run.mjs rust`. page.js does the same with the JavaScript API.
#![cfg(target_arch = "wasm32")]

use js_sys::Date;
use tabmq::{Cluster, Record};
use wasm_bindgen::prelude::*;

/// The milliseconds for writing and for reading the batches, after a first one.
#[wasm_bindgen]
pub async fn measure(batches: u32, records: u32, value: Vec<u8>) -> Result<Vec<f64>, JsValue> {
    let cluster = Cluster::builder("rust").topic("bench", 1).open().await?;
    let send = || {
        cluster
            .producer()
            .send_batch((0..records).map(|_| Record::to("bench").value(&value)))
    };
    send().await?;
    let begun = Date::now();
    for _ in 0..batches {
        send().await?;
    }
    let writing = Date::now() - begun;

    let mut consumer = cluster
        .consumer("bench")
        .from_beginning()
        .subscribe(["bench"])
        .await?;
    let mut begun = 0.0;
    for count in 1..=(batches + 1) * records {
        let message = consumer.next().await.ok_or("the consumer has ended")??;
        assert_eq!(message.value.map(|value| value.len()), Some(value.len()));
        if count == records {
            begun = Date::now();
        }
    }
    let reading = Date::now() - begun;
    consumer.close().await?;
    cluster.destroy().await?;
    Ok(vec![writing, reading])
}
