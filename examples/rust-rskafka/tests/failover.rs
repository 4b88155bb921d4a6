//! An unmodified rskafka keeps writing while each broker fails in turn. Run it with `cargo test`.

use std::time::{SystemTime, UNIX_EPOCH};

use rskafka::chrono::DateTime;
use rskafka::client::ClientBuilder;
use rskafka::client::partition::{Compression, UnknownTopicHandling};
use rskafka::record::Record;
use tabmq::{Profile, TcpCluster};

#[tokio::test]
async fn orders_survive_broker_failures() -> Result<(), Box<dyn std::error::Error>> {
    let cluster = TcpCluster::builder()
        .brokers(3)
        .profile(Profile::Lab)
        .start()?;
    let client = ClientBuilder::new(
        cluster
            .bootstrap_servers()
            .split(',')
            .map(String::from)
            .collect(),
    )
    .build()
    .await?;
    client
        .controller_client()?
        .create_topic("orders", 1, 3, 5000)
        .await?;
    let orders = client
        .partition_client("orders", 0, UnknownTopicHandling::Retry)
        .await?;

    for broker in 1..=3 {
        cluster.kill(broker)?;
        let timestamp = DateTime::UNIX_EPOCH + SystemTime::now().duration_since(UNIX_EPOCH)?;
        let record = Record {
            key: None,
            value: Some(format!("order {broker}").into()),
            headers: [].into(),
            timestamp,
        };
        orders
            .produce(vec![record], Compression::NoCompression)
            .await?;
        cluster.start(broker)?;
    }

    let (records, _) = orders.fetch_records(0, 1..1_000_000, 1000).await?;
    let mut values: Vec<_> = records
        .into_iter()
        .filter_map(|found| found.record.value)
        .collect();
    // rskafka's producer is not idempotent, so a retry may repeat a record.
    values.dedup();
    assert_eq!(values, [b"order 1", b"order 2", b"order 3"]);
    Ok(())
}
