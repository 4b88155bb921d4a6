//! A Kafka-compatible cluster for web apps and for tests.
//!
//! # In a web app
//!
//! [`Cluster`] runs each broker in a Web Worker and stores the records in IndexedDB. All tabs of
//! the app share it.
//!
//! ```no_run
//! # async fn example() -> Result<(), tabmq::Error> {
//! let cluster = tabmq::Cluster::builder("shop").topic("orders", 3).open().await?;
//! cluster.producer().send(tabmq::Record::to("orders").key("ann").value("two apples")).await?;
//!
//! let mut consumer = cluster.consumer("billing").from_beginning().subscribe(["orders"]).await?;
//! while let Some(message) = consumer.next().await {
//!     let message = message?;
//!     assert_eq!(message.text(), "two apples");
//!     consumer.commit(&message).await.ok();    // can fail after a pause of the tab; the message then comes again
//! }
//! # Ok(()) }
//! ```
//!
//! Build the app with Trunk or with `wasm-pack build --target web`. The same code runs in
//! wasm-bindgen-test.
//!
//! # In a native test
//!
//! `TcpCluster` runs brokers on free ports, for any Kafka client. It needs no async runtime.
//!
//! ```ignore-wasm32
//! let cluster = tabmq::TcpCluster::builder().brokers(3).start()?;
//! let servers = cluster.bootstrap_servers(); // for rdkafka's `bootstrap.servers`, or for rskafka
//! assert!(servers.starts_with("127.0.0.1:"));
//! # Ok::<(), tabmq::Error>(())
//! ```
//!
//! The guide, `docs/browser/rust.md`, covers builds, tabs and errors.

#[doc(inline)]
pub use tabmq_api::*;
