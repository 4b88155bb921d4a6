//! A test injects faults into Kafka's requests.

use tabmq::{Cluster, Error, ErrorKind, Fault, Record};
use wasm_bindgen_test::wasm_bindgen_test;

#[wasm_bindgen_test]
async fn a_fault_hits_the_next_request_and_no_other() -> Result<(), Error> {
    let cluster = Cluster::builder("faults")
        .in_memory()
        .topic("orders", 1)
        .open()
        .await?;
    let send = async || {
        cluster
            .producer()
            .send(Record::to("orders").value("tea"))
            .await
    };

    cluster.inject_fault(Fault::error("Produce", "INVALID_RECORD").topic("orders"))?;
    assert_eq!(send().await.unwrap_err().code(), Some("INVALID_RECORD"));

    let lost = cluster.inject_fault(Fault::lose_response("Produce"))?;
    assert_eq!(send().await?.offset, 0);
    lost.fired().await?;

    cluster
        .inject_fault(Fault::error("Produce", "INVALID_RECORD").count(5))?
        .clear();
    assert_eq!(send().await?.offset, 1);

    let unknown = cluster.inject_fault(Fault::error("Produce", "NO_SUCH_ERROR"));
    assert_eq!(unknown.unwrap_err().kind(), ErrorKind::InvalidInput);
    cluster.close().await
}
