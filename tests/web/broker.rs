//! Tests a broker's host in a dedicated worker: Kafka's protocol over a MessagePort, records in
//! IndexedDB.

use std::cell::RefCell;
use std::rc::Rc;

use bytes::Bytes;
use futures_channel::oneshot;
use js_sys::{ArrayBuffer, Function, Uint8Array};
use serde_json::json;
use tabmq_protocol::frame::FrameReader;
use tabmq_protocol::messages::*;
use tabmq_protocol::records::{BatchBuilder, BatchOptions, decode_records};
use tabmq_protocol::{
    ApiKey, ErrorCode, Request, Response, StrBytes, batch, decode_response, encode_request,
};
use tabmq_web::BrokerHost;
use wasm_bindgen::JsCast;
use wasm_bindgen::closure::Closure;
use wasm_bindgen_test::wasm_bindgen_test;
use web_sys::{MessageChannel, MessageEvent, MessagePort};

use crate::support::to_js;

/// Opens a cluster of one broker in this worker.
async fn open(database: &str) -> BrokerHost {
    let config = json!({
        "nodeId": 1,
        "clusterId": "web-test",
        "voters": [1],
        "host": "broker-1",
        "port": 9092,
        "profile": "lab",
        "database": database,
        "config": {},
    });
    // A host takes over the panic hook of its worker, but the test runner needs its own to show why
    // a test fails.
    let hook = std::panic::take_hook();
    let host = BrokerHost::open(to_js(config), Function::new_no_args(""), None).await;
    std::panic::set_hook(hook);
    host.unwrap()
}

/// A client that sends a request and waits for the response.
struct Client {
    port: MessagePort,
    /// Gets the next frame.
    waiting: Rc<RefCell<Option<oneshot::Sender<Bytes>>>>,
    _on_message: Closure<dyn FnMut(MessageEvent)>,
    next: i32,
}

impl Client {
    fn connect(host: &BrokerHost) -> Client {
        let channel = MessageChannel::new().unwrap();
        host.connect_client(channel.port2(), "page".to_owned(), None, None, None, None);
        let waiting: Rc<RefCell<Option<oneshot::Sender<Bytes>>>> = Rc::default();
        let waiter = Rc::clone(&waiting);
        let mut reader = FrameReader::new(1 << 24);
        let on_message = Closure::<dyn FnMut(MessageEvent)>::new(move |event: MessageEvent| {
            let buffer: ArrayBuffer = event.data().dyn_into().expect("bytes");
            reader.push(Bytes::from(Uint8Array::new(&buffer).to_vec()));
            while let Some(frame) = reader.next() {
                let sender = waiter.borrow_mut().take().expect("somebody asked");
                sender.send(frame.unwrap()).expect("somebody waits");
            }
        });
        let port = channel.port1();
        port.set_onmessage(Some(on_message.as_ref().unchecked_ref()));
        Client {
            port,
            waiting,
            _on_message: on_message,
            next: 0,
        }
    }

    async fn ask(&mut self, version: i16, request: impl Into<Request>) -> Response {
        let request = request.into();
        let key: ApiKey = request.key();
        self.next += 1;
        let bytes = encode_request(version, self.next, Some("test"), request.clone()).unwrap();
        let (sender, receiver) = oneshot::channel();
        *self.waiting.borrow_mut() = Some(sender);
        // Sends the request in two pieces, which the broker must accept.
        for part in [&bytes[..5], &bytes[5..]] {
            self.port
                .post_message(&Uint8Array::from(part).buffer())
                .unwrap();
        }
        let frame = receiver.await.expect("an answer");
        let (correlation_id, response) = decode_response(key, version, frame).unwrap();
        assert_eq!(correlation_id, self.next);
        response
    }
}

fn topic_name(name: &str) -> TopicName {
    TopicName(StrBytes::from_string(name.to_owned()))
}

/// Sends Metadata requests, which create the topic, until it has a leader.
async fn wait_for_leader(client: &mut Client, name: &str) {
    loop {
        let topic =
            metadata_request::MetadataRequestTopic::default().with_name(Some(topic_name(name)));
        let request = MetadataRequest::default()
            .with_topics(Some(vec![topic]))
            .with_allow_auto_topic_creation(true);
        let Response::Metadata(found) = client.ask(9, request).await else {
            panic!()
        };
        if found
            .topics
            .iter()
            .any(|t| t.error_code == 0 && t.partitions.iter().all(|p| p.leader_id.0 == 1))
        {
            return;
        }
    }
}

async fn produce(client: &mut Client, name: &str, value: &str) -> i64 {
    let mut builder = BatchBuilder::new(BatchOptions::default());
    builder.push(
        js_sys::Date::now() as i64,
        None,
        Some(value.as_bytes()),
        &[],
    );
    let data = produce_request::PartitionProduceData::default()
        .with_index(0)
        .with_records(Some(builder.build()));
    let topic = produce_request::TopicProduceData::default()
        .with_name(topic_name(name))
        .with_partition_data(vec![data]);
    let request = ProduceRequest::default()
        .with_acks(-1)
        .with_timeout_ms(5000)
        .with_topic_data(vec![topic]);
    let Response::Produce(answer) = client.ask(9, request).await else {
        panic!()
    };
    let answer = &answer.responses[0].partition_responses[0];
    assert_eq!(answer.error_code, 0);
    answer.base_offset
}

async fn values(client: &mut Client, name: &str) -> Vec<String> {
    let asked = fetch_request::FetchPartition::default()
        .with_partition(0)
        .with_partition_max_bytes(1 << 20);
    let topic = fetch_request::FetchTopic::default()
        .with_topic(topic_name(name))
        .with_partitions(vec![asked]);
    let request = FetchRequest::default()
        .with_max_wait_ms(2000)
        .with_min_bytes(1)
        .with_max_bytes(1 << 20)
        .with_topics(vec![topic]);
    // A restarted broker knows its partitions before it leads them again, so the client must retry.
    let partition = loop {
        let Response::Fetch(mut answer) = client.ask(11, request.clone()).await else {
            panic!()
        };
        let partition = answer.responses.remove(0).partitions.remove(0);
        match ErrorCode::try_from_code(partition.error_code) {
            None => break partition,
            Some(error) => assert!(error.is_retriable(), "{error}"),
        }
    };
    let bytes = partition.records.unwrap_or_default();
    batch::batches(&bytes)
        .flat_map(|found| decode_records(&bytes.slice(found.unwrap().1)).unwrap())
        .map(|record| String::from_utf8(record.value.unwrap().to_vec()).unwrap())
        .collect()
}

#[wasm_bindgen_test]
async fn records_acked_over_a_port_are_there_when_the_broker_is_opened_again() {
    let database = "test/broker";
    tabmq_web::indexed_db::IndexedDb::delete(database)
        .await
        .unwrap();
    let host = open(database).await;
    let mut client = Client::connect(&host);
    wait_for_leader(&mut client, "orders").await;
    assert_eq!(produce(&mut client, "orders", "first").await, 0);
    assert_eq!(produce(&mut client, "orders", "second").await, 1);
    assert_eq!(values(&mut client, "orders").await, ["first", "second"]);
    // Like a terminated worker: nothing is closed or flushed.
    drop(client);
    drop(host);

    let host = open(database).await;
    let mut client = Client::connect(&host);
    wait_for_leader(&mut client, "orders").await;
    assert_eq!(values(&mut client, "orders").await, ["first", "second"]);
    assert_eq!(produce(&mut client, "orders", "third").await, 2);
}
