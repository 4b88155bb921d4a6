//! The queue server with one AMQP client. Both do no I/O, so this file moves their bytes, while a
//! test waits for a method.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use js_sys::{ArrayBuffer, Date, Uint8Array};
use tabmq::Cluster;
use tabmq_base::time::Instant;
use tabmq_client::{ClientInput, ConnId, NetOutput};
use tabmq_queue_server::{Input, Options, Output, Peer, ProtocolKind, Server, SocketId};
use tabmq_queue_sim::{AmqpClient, Login, Received};
use wasm_bindgen::closure::Closure;
use wasm_bindgen::prelude::wasm_bindgen;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{MessageEvent, MessagePort};

use crate::support::until;

const SOCKET: SocketId = SocketId(1);

#[wasm_bindgen]
extern "C" {
    type JsCluster;
    #[wasm_bindgen(method)]
    fn connect(this: &JsCluster, host: &str, port: u16) -> MessagePort;
}

/// To drop it is to kill the server.
pub struct QueueServer {
    pub client: AmqpClient,
    server: Server,
    cluster: JsCluster,
    brokers: BTreeMap<ConnId, BrokerPort>,
    /// For the next turn.
    inputs: Rc<RefCell<Vec<Input>>>,
}

struct BrokerPort {
    port: MessagePort,
    _on_message: Closure<dyn FnMut(MessageEvent)>,
}

impl Drop for BrokerPort {
    fn drop(&mut self) {
        self.port.set_onmessage(None);
        self.port.post_message(&JsValue::NULL).unwrap();
    }
}

impl QueueServer {
    pub fn start(cluster: &Cluster) -> QueueServer {
        let bootstrap = vec![("broker-1".to_owned(), 9092)];
        QueueServer {
            client: AmqpClient::new(Login::default()),
            server: Server::new(
                now(),
                Options {
                    bootstrap,
                    seed: now().0,
                    cache_bytes: 1 << 20,
                },
            ),
            cluster: cluster.as_js().clone().unchecked_into(),
            brokers: BTreeMap::new(),
            inputs: Rc::new(RefCell::new(vec![Input::Accepted(
                SOCKET,
                "test".into(),
                Peer::remote(ProtocolKind::Amqp),
            )])),
        }
    }

    /// The next method that the client gets.
    pub async fn next(&mut self) -> Received {
        until("the queue server sends a method", async || {
            self.turn();
            self.client.pop()
        })
        .await
    }

    fn turn(&mut self) {
        let sent = self
            .client
            .take_bytes()
            .map(|bytes| Input::Bytes(SOCKET, bytes));
        for input in self
            .inputs
            .take()
            .into_iter()
            .chain(sent)
            .chain([Input::Kafka(ClientInput::Tick)])
        {
            self.server.take(now(), input);
        }
        self.server.turn(now());
        loop {
            match self.server.poll_output() {
                Output::Kafka(NetOutput::Connect { conn, host, .. }) => self.open(conn, &host),
                Output::Kafka(NetOutput::Disconnect(conn)) => drop(self.brokers.remove(&conn)),
                Output::Kafka(NetOutput::Send { conn, bytes }) => {
                    self.brokers[&conn]
                        .port
                        .post_message(&Uint8Array::from(&bytes[..]).buffer())
                        .unwrap();
                }
                Output::Send(_, bytes) => {
                    self.inputs
                        .borrow_mut()
                        .push(Input::Written(SOCKET, bytes.len()));
                    self.client.receive(bytes);
                }
                Output::Close(_) => panic!("the queue server has closed the connection"),
                Output::Wait(_) => break,
                _ => {}
            }
        }
    }

    fn open(&mut self, conn: ConnId, host: &str) {
        let port = self.cluster.connect(host, 9092);
        let inputs = Rc::clone(&self.inputs);
        let on_message = Closure::<dyn FnMut(MessageEvent)>::new(move |event: MessageEvent| {
            inputs
                .borrow_mut()
                .push(Input::Kafka(match event.data().dyn_ref::<ArrayBuffer>() {
                    Some(buffer) => {
                        ClientInput::Bytes(conn, Uint8Array::new(buffer).to_vec().into())
                    }
                    None => ClientInput::Closed(conn),
                }));
        });
        port.set_onmessage(Some(on_message.as_ref().unchecked_ref()));
        self.brokers.insert(
            conn,
            BrokerPort {
                port,
                _on_message: on_message,
            },
        );
        self.inputs
            .borrow_mut()
            .push(Input::Kafka(ClientInput::Opened(conn)));
    }
}

fn now() -> Instant {
    Instant(Date::now() as u64)
}
