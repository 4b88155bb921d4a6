//! A record's key decides its partition, by the same hash as in Kafka's own clients.

use tabmq::{Cluster, Error, Record};
use tabmq_client::murmur2;
use wasm_bindgen_test::wasm_bindgen_test;

use crate::support::step;

#[wasm_bindgen_test]
fn murmur2_in_wasm_equals_javas_for_keys_of_every_length_and_sign() {
    let vectors: Vec<&str> = include_str!("../vectors/murmur2.txt").lines().collect();
    for vector in &vectors {
        let (hex, hash) = vector.split_once(' ').unwrap();
        let hex = hex.trim_matches('-');
        let byte = |at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap();
        let key: Vec<u8> = (0..hex.len()).step_by(2).map(byte).collect();
        assert_eq!(murmur2(&key), hash.parse::<i32>().unwrap(), "key {hex}");
    }
    step!(
        "{} keys have the hashes that Kafka's clients give them",
        vectors.len()
    );
}

#[wasm_bindgen_test]
async fn a_key_goes_to_the_partition_that_javas_client_chooses() -> Result<(), Error> {
    let cluster = Cluster::builder("partitioner")
        .in_memory()
        .topic("orders", 12)
        .open()
        .await?;
    // Java clears the hash's sign bit and takes the remainder. For a negative hash, `abs` would
    // give another partition.
    for (key, partition) in [("21", 0), ("foobar", 6), ("abc", 3)] {
        let stored = cluster
            .producer()
            .send(Record::to("orders").key(key).value("tea"))
            .await?;
        assert_eq!(stored.partition, partition, "key {key}");
        step!(
            "key {key:?} has the hash {}: partition {partition} of 12",
            murmur2(key.as_bytes())
        );
    }
    cluster.close().await
}
