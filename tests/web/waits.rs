//! A test waits for its consumers and their work, and never sleeps.

use std::time::Duration;

use tabmq::{Cluster, ConsumerSelector, Error, ErrorKind, Record};
use wasm_bindgen_test::wasm_bindgen_test;

use crate::support::{read, texts};

#[wasm_bindgen_test]
async fn a_group_is_drained_when_it_has_committed_what_was_sent_after_it_was_ready()
-> Result<(), Error> {
    let cluster = Cluster::builder("waits")
        .in_memory()
        .topic("orders", 1)
        .open()
        .await?;
    cluster
        .producer()
        .send(Record::to("orders").value("old"))
        .await?;
    let mut consumer = cluster.consumer("billing").subscribe(["orders"]).await?;
    cluster.wait_for("billing", 1).await?;
    cluster.drained().await?;

    cluster
        .producer()
        .send(Record::to("orders").value("new"))
        .await?;
    let second = Duration::from_secs(1);
    let error = cluster
        .drained()
        .group("billing")
        .timeout(second)
        .await
        .unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Unavailable);
    assert!(
        error
            .to_string()
            .contains("a lag of 1 in partition 0 of 'orders'. If the handlers"),
        "{error}"
    );
    let billing = ConsumerSelector::Group("billing".into());
    cluster.drained().except(billing).await?;
    let error = cluster
        .wait_for("billing", 2)
        .timeout(second)
        .await
        .unwrap_err();
    assert!(
        error
            .to_string()
            .ends_with("group 'billing' has 1 of 2 consumers"),
        "{error}"
    );

    assert_eq!(texts(&read(&mut consumer, 1).await?), ["new"]);
    cluster.drained().await?;
    cluster.close().await
}
