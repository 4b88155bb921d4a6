//! The RabbitMQ-compatible queue server, with its journal on three brokers in Web Workers.

use tabmq::Cluster;
use tabmq_queue_sim::{CHANNEL, Method, methods};
use tabmq_queues::Table;
use wasm_bindgen_test::wasm_bindgen_test;

use crate::queue_server::QueueServer;
use crate::support::step;

const ORDERS: [&str; 3] = ["tea", "coffee", "scones"];

#[wasm_bindgen_test]
async fn a_consumer_gets_the_confirmed_messages_of_a_queue_server_that_was_killed() {
    let cluster = Cluster::builder("queues").brokers(3).open().await.unwrap();
    let mut first = connected(&cluster).await;
    call(
        &mut first,
        methods::declare_queue("orders", Table::default()),
        "queue.declare_ok",
    )
    .await;
    call(&mut first, methods::confirm_select(), "confirm.select_ok").await;
    for order in ORDERS {
        first
            .client
            .publish(CHANNEL, &methods::message("", "orders", order), false);
        assert_eq!(first.next().await.method.name(), "basic.ack");
        step!("{order} is confirmed");
    }
    drop(first);
    step!("the queue server is killed");

    let mut second = connected(&cluster).await;
    call(
        &mut second,
        methods::consume("orders", false, Table::default()),
        "basic.consume_ok",
    )
    .await;
    for order in ORDERS {
        let delivery = second.next().await;
        let Method::BasicDeliver { delivery_tag, .. } = delivery.method else {
            panic!("no delivery: {delivery:?}")
        };
        assert_eq!(delivery.message.unwrap().body, order);
        second.client.send(CHANNEL, &methods::ack(delivery_tag));
        step!("the next one has delivered {order}");
    }
}

/// A new queue server, whose client has opened a channel.
async fn connected(cluster: &Cluster) -> QueueServer {
    let mut server = QueueServer::start(cluster);
    assert_eq!(server.next().await.method, Method::ConnectionOpenOk);
    call(&mut server, Method::ChannelOpen, "channel.open_ok").await;
    server
}

async fn call(server: &mut QueueServer, method: Method, reply: &str) {
    server.client.send(CHANNEL, &method);
    assert_eq!(server.next().await.method.name(), reply);
}
