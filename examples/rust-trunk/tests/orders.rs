//! The sample of the README. Run it with `wasm-pack test --headless --chrome`.

use tabmq::{Cluster, Error, Record};
use wasm_bindgen_test::{wasm_bindgen_test, wasm_bindgen_test_configure};

wasm_bindgen_test_configure!(run_in_browser);

#[wasm_bindgen_test]
async fn an_order_arrives() -> Result<(), Error> {
    let cluster = Cluster::builder("first-test").open().await?;
    let order = Record::to("orders").value("two apples");
    cluster.producer().send(order).await?;

    let billing = cluster.consumer("billing").from_beginning();
    let mut consumer = billing.subscribe(["orders"]).await?;
    assert_eq!(consumer.next().await.unwrap()?.text(), "two apples");
    cluster.destroy().await
}
