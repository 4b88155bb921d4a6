//! A cluster in Web Workers, made of nothing but the wasm's exports (`tabmq::web`). The npm package does the same in
//! JavaScript.
//!
//! ```text
//! the test: producer, consumers, admin client
//!     │ a MessagePort for each connection
//!     ▼
//! worker 1 ◄──► worker 2 ◄──► worker 3      a MessagePort for each pair
//!     ▼             ▼             ▼
//! IndexedDB     IndexedDB     IndexedDB
//! ```
//!
//! Whoever embeds the wasm has the jobs of an operating system: to start and end brokers, to join them with ports, and
//! to close the connections of a broker that has ended. No record passes through this code.

mod admin;
mod broker_worker;
mod consumer;
mod producer;
mod queue_server;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use js_sys::Function;
use serde_json::json;
use tabmq::web::indexed_db::IndexedDb;
use wasm_bindgen::closure::Closure;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{MessageChannel, MessagePort};

use crate::support::to_js;
use admin::Admin;
use broker_worker::BrokerWorker;
pub use consumer::Consumer;
pub use producer::Producer;
pub use queue_server::QueueServer;

/// The ids of the brokers. Each is also a voter of the Raft quorum that elects the controller.
pub const BROKERS: [i32; 3] = [1, 2, 3];
const PORT: u16 = 9092;

/// Three brokers. They end when this is dropped.
pub struct Cluster {
    name: &'static str,
    running: Rc<RefCell<BTreeMap<i32, BrokerWorker>>>,
}

/// A record, and where it is stored.
#[derive(Debug, PartialEq)]
pub struct Record {
    pub partition: i32,
    pub offset: i64,
    pub key: String,
    pub value: String,
}

pub fn values(records: &[Record]) -> Vec<&str> {
    records.iter().map(|record| record.value.as_str()).collect()
}

impl Cluster {
    /// Starts an empty cluster, and waits until it has elected a controller and all brokers have joined.
    pub async fn start(name: &'static str) -> Cluster {
        let cluster = Cluster { name, running: Rc::default() };
        for id in BROKERS {
            IndexedDb::delete(&cluster.database(id)).await.unwrap();
            cluster.start_broker(id).await;
        }
        cluster.admin().wait_for_brokers(BROKERS.len()).await;
        cluster
    }

    /// Starts a broker on what its database has, and links it to the running ones.
    pub async fn start_broker(&self, id: i32) {
        let config = json!({
            "nodeId": id,
            "clusterId": self.name,
            "voters": BROKERS,
            "host": host(id),
            "port": PORT,
            // Short timeouts: a dead broker is noticed after 1 s. With "kafka" it takes Kafka's 9 s.
            "profile": "lab",
            "database": self.database(id),
            // Takes the database over, so that an earlier worker of this broker can't write to it.
            "ownerEpoch": 1,
            "config": { "min.insync.replicas": "2" },
        });
        let broker = BrokerWorker::start(to_js(config)).await;
        for (peer_id, peer) in self.running.borrow().iter() {
            let link = MessageChannel::new().unwrap();
            broker.connect_peer(*peer_id, link.port1());
            peer.connect_peer(id, link.port2());
        }
        self.running.borrow_mut().insert(id, broker);
    }

    /// Terminates a broker's worker. The controller learns of it only from the missing heartbeats.
    pub fn kill(&self, id: i32) {
        let broker = self.running.borrow_mut().remove(&id);
        drop(broker.expect("the broker is running"));
        for peer in self.running.borrow().values() {
            peer.disconnect_peer(id);
        }
    }

    pub fn admin(&self) -> Admin {
        Admin::new(&client_options("admin"), self.connector())
    }

    pub fn producer(&self) -> Producer {
        Producer::new(&client_options("producer"), self.connector())
    }

    /// A new member of `group`. Where the group has committed no offset, it reads `topic` from the beginning.
    pub async fn consumer(&self, group: &str, topic: &str) -> Consumer {
        Consumer::join(&client_options("consumer"), self.connector(), group, topic).await
    }

    /// A queue server whose journal is in this cluster, with one client.
    pub fn queue_server(&self) -> QueueServer {
        QueueServer::start(BROKERS.map(|id| (host(id), PORT)).to_vec(), self.connector())
    }

    /// The `connect(host, port)` of a client. It returns a port, or nothing if that broker is down.
    fn connector(&self) -> Function {
        let running = Rc::downgrade(&self.running);
        let connect = Closure::<dyn Fn(String) -> Option<MessagePort>>::new(move |wanted: String| {
            let id = BROKERS.into_iter().find(|id| host(*id) == wanted)?;
            running.upgrade()?.borrow().get(&id).map(BrokerWorker::connect_client)
        });
        connect.into_js_value().unchecked_into()
    }

    fn database(&self, id: i32) -> String {
        format!("test/{}/{}", self.name, host(id))
    }
}

/// A broker's name in the cluster's metadata. Only `connector` resolves it.
fn host(id: i32) -> String {
    format!("broker-{id}")
}

fn client_options(client_id: &str) -> JsValue {
    let brokers = BROKERS.map(|id| (host(id), PORT));
    to_js(json!({ "clientId": client_id, "brokers": brokers, "requestTimeoutMs": 30_000 }))
}
