//! A send's result depends only on its own records.

use tabmq::{Cluster, Error, NewTopic, Record, SendOutcome};
use wasm_bindgen_test::wasm_bindgen_test;

#[wasm_bindgen_test]
async fn a_record_that_is_too_large_fails_alone_and_the_error_says_which_are_stored()
-> Result<(), Error> {
    let cluster = Cluster::builder("sends")
        .in_memory()
        .brokers(1)
        .topic("notes", 6)
        .open()
        .await?;
    cluster
        .admin()
        .create_topic(NewTopic::new("orders", 1).config("max.message.bytes", "10000"))
        .await?;
    let producer = cluster.producer();
    let order = |bytes| Record::to("orders").value(vec![0; bytes]);

    let small: Vec<_> = (0..50).map(|_| producer.send(order(1000))).collect();
    let mixed = producer.send_batch([order(1), Record::to("notes"), order(2_000_000), order(1)]);
    for (offset, sent) in (0..).zip(small) {
        assert_eq!(sent.await?.offset, offset);
    }
    let stored = SendOutcome::Stored;
    let failed = SendOutcome::Failed;
    assert_eq!(
        mixed.await.unwrap_err().outcomes(),
        [stored, stored, failed, stored]
    );

    let burst = producer
        .send_batch(vec![Record::to("notes").value("tea"); 600])
        .await?;
    assert_eq!(burst.len(), 6, "records without a key reach all partitions");
    cluster.close().await
}
