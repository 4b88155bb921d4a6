//! One broker in a Web Worker, seen from outside. `worker.js` is the inside.

use std::cell::RefCell;
use std::rc::Rc;

use js_sys::Array;
use serde::Deserialize;
use wasm_bindgen::closure::Closure;
use wasm_bindgen::prelude::wasm_bindgen;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{MessageChannel, MessageEvent, MessagePort, Worker, WorkerOptions, WorkerType};

use crate::support::{from_js, step, until};

/// The test runner serves the files of the repository.
const SCRIPT: &str = "/tests/web/cluster/worker.js";

#[wasm_bindgen]
extern "C" {
    /// The address of the JavaScript that wasm-bindgen has generated for this wasm.
    #[wasm_bindgen(thread_local_v2, js_namespace = ["import", "meta"], js_name = url)]
    static GLUE_URL: JsValue;
}

/// A message from the worker. `events` and `metrics`, from which the page draws the cluster, are not used here.
#[derive(Deserialize)]
struct Message {
    r#type: String,
    reason: Option<String>,
}

/// A running broker. To drop it is to terminate its worker, without any warning.
pub struct BrokerWorker {
    worker: Worker,
    /// The clients' ends of their connections to this broker.
    clients: RefCell<Vec<MessagePort>>,
    _on_message: Closure<dyn FnMut(MessageEvent)>,
}

impl BrokerWorker {
    /// Starts a worker with the wasm module of these tests, which is compiled already, and opens a broker in it.
    pub async fn start(config: JsValue) -> BrokerWorker {
        let options = WorkerOptions::new();
        options.set_type(WorkerType::Module);
        let worker = Worker::new_with_options(SCRIPT, &options).unwrap();

        let state = Rc::new(RefCell::new(String::new()));
        let reported = Rc::clone(&state);
        let on_message = Closure::<dyn FnMut(MessageEvent)>::new(move |event: MessageEvent| {
            let Message { r#type, reason } = from_js(event.data());
            match r#type.as_str() {
                "loaded" | "ready" => *reported.borrow_mut() = r#type,
                "crashed" => step!("a broker has crashed: {}", reason.unwrap_or_default()),
                _ => {}
            }
        });
        worker.set_onmessage(Some(on_message.as_ref().unchecked_ref()));
        let is = |wanted: &str| (*state.borrow() == wanted).then_some(());

        until("the worker has loaded its script", async || is("loaded")).await;
        let open = Array::of3(&GLUE_URL.with(JsValue::clone), &wasm_bindgen::module(), &config);
        worker.post_message(&open).unwrap();
        until("the broker has opened its database", async || is("ready")).await;
        BrokerWorker { worker, clients: RefCell::default(), _on_message: on_message }
    }

    /// Gives the broker its end of the link to another broker.
    pub fn connect_peer(&self, peer: i32, port: MessagePort) {
        self.call("connectPeer", &[peer.into(), port.into()]);
    }

    /// Closes the broker's connections to a peer that has ended.
    pub fn disconnect_peer(&self, peer: i32) {
        self.call("disconnectPeer", &[peer.into()]);
    }

    /// A new connection for a client: a port that carries Kafka's protocol.
    pub fn connect_client(&self) -> MessagePort {
        let channel = MessageChannel::new().unwrap();
        self.call("connectClient", &[channel.port2().into(), "/test".into()]);
        self.clients.borrow_mut().push(channel.port1());
        channel.port1()
    }

    /// Calls a method of the `BrokerHost` in the worker. Ports among the arguments move there.
    fn call(&self, method: &str, args: &[JsValue]) {
        let message: Array = [JsValue::from(method)].iter().chain(args).collect();
        let ports: Array = args.iter().filter(|arg| arg.is_instance_of::<MessagePort>()).collect();
        self.worker.post_message_with_transfer(&message, &ports).unwrap();
    }
}

impl Drop for BrokerWorker {
    fn drop(&mut self) {
        self.worker.set_onmessage(None);
        self.worker.terminate();
        // A port does not notice that its other end is gone. For a client, a message without data closes the connection.
        for port in self.clients.take() {
            port.dispatch_event(&MessageEvent::new("message").unwrap()).unwrap();
        }
    }
}
