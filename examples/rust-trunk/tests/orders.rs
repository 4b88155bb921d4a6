//! Run it with `wasm-pack test --headless --chrome`.

use tabmq::{Cluster, Record};
use wasm_bindgen_test::{wasm_bindgen_test, wasm_bindgen_test_configure};

wasm_bindgen_test_configure!(run_in_browser);

#[wasm_bindgen_test]
async fn billing_gets_an_order() -> Result<(), tabmq::Error> {
    let cluster = Cluster::builder("test").in_memory().open().await?;
    cluster
        .producer()
        .send(Record::to("orders").value("two apples"))
        .await?;
    let mut consumer = cluster
        .consumer("billing")
        .from_beginning()
        .subscribe(["orders"])
        .await?;
    assert_eq!(consumer.next().await.unwrap()?.text(), "two apples");
    Ok(())
}
