//! A broker's connections with its clients: a MessagePort for each.
//!
//! A client posts bytes (an `ArrayBuffer` or a `Uint8Array`), `null` to close the connection, and
//! numbers: the bytes of responses that it has taken since its last report, first 0. For a client
//! that posts no number, every response counts as taken when it is posted.
//!
//! The broker posts bytes, and `null` when it closes the connection. To a client that came through
//! TCP it also posts numbers: the bytes that it has read since the last one. It posts such a number
//! only when it has served the client's earlier requests.

use std::cell::{Cell, RefCell};

use bytes::Bytes;
use js_sys::{ArrayBuffer, Uint8Array};
use wasm_bindgen::closure::Closure;
use wasm_bindgen::prelude::wasm_bindgen;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{MessageEvent, MessagePort};

use tabmq_base::sorted::SortedMap;
use tabmq_broker::{Conn, Input, SEND_BUFFER_BYTES};

use super::BrokerHost;
use super::store::Store;
use crate::transport::post_frame;

/// The broker reports to a client that came through TCP after it has read this many bytes.
const READ_REPORT_BYTES: usize = 64 * 1024;

#[cfg_attr(feature = "app", wasm_bindgen(js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen)]
impl BrokerHost {
    /// Makes all clients wait, except those with these ids. Without a list, the hold ends.
    /// `is_unbounded` lifts the limit of a storage in memory.
    #[wasm_bindgen(js_name = holdClients)]
    pub fn hold_clients(&self, except: Option<Vec<String>>, is_unbounded: bool) {
        if let Store::Memory(memory) = &self.inner.store {
            memory.borrow_mut().set_unbounded(is_unbounded);
        }
        self.inner
            .turn(|broker, now| broker.hold_clients(now, except));
    }
}

/// The open connections, by their numbers in `Conn::Client`.
#[derive(Default)]
pub(crate) struct Clients {
    ports: RefCell<SortedMap<u64, ClientPort>>,
    last_number: Cell<u64>,
    /// Clients that get a report of the bytes read as soon as their requests are served.
    to_report: RefCell<Vec<u64>>,
}

/// One client's connection.
struct ClientPort {
    port: MessagePort,
    /// The client's tab or worker.
    host: String,
    /// True if the client reports the bytes that it has taken.
    reports_taken: Cell<bool>,
    /// For a client that does not report: the bytes posted to it that the broker has not yet been
    /// told are taken.
    taken: Cell<usize>,
    /// Bytes read, and not yet reported. `None` for a client that came another way than through
    /// TCP.
    read: Option<Cell<usize>>,
    _on_message: Closure<dyn FnMut(MessageEvent)>,
}

impl Drop for ClientPort {
    fn drop(&mut self) {
        self.port.set_onmessage(None);
    }
}

impl Clients {
    /// Adds a connection. Its messages go to `receive`, with its number.
    pub(crate) fn open(
        &self,
        port: MessagePort,
        host: String,
        through_tcp: bool,
        receive: impl Fn(u64, &JsValue) + 'static,
    ) -> Conn {
        let number = self.last_number.get() + 1;
        self.last_number.set(number);

        let on_message = Closure::<dyn FnMut(MessageEvent)>::new(move |event: MessageEvent| {
            receive(number, &event.data())
        });
        // Setting the handler starts the port, but no message arrives before this function returns.
        port.set_onmessage(Some(on_message.as_ref().unchecked_ref()));

        let client = ClientPort {
            port,
            host,
            reports_taken: Cell::new(false),
            taken: Cell::new(0),
            read: through_tcp.then(|| Cell::new(0)),
            _on_message: on_message,
        };
        self.ports.borrow_mut().insert(number, client);
        Conn::Client(number)
    }

    /// The connections of a tab or worker, and those of the tab's workers.
    pub(crate) fn of_host(&self, host: &str) -> Vec<u64> {
        let is_on_host = |client: &ClientPort| {
            client
                .host
                .strip_prefix(host)
                .is_some_and(|below| below.is_empty() || below.starts_with('/'))
        };
        self.ports
            .borrow()
            .iter()
            .filter(|(_, client)| is_on_host(client))
            .map(|(number, _)| *number)
            .collect()
    }

    /// Turns a client's message into the broker's input. `None` if it closes a connection that is
    /// closed already.
    pub(crate) fn receive(&self, number: u64, data: &JsValue) -> Option<Input> {
        let view = data
            .dyn_ref::<ArrayBuffer>()
            .map(|buffer| Uint8Array::new(buffer));
        if let Some(view) = view.as_ref().or_else(|| data.dyn_ref()) {
            let bytes = Bytes::from(view.to_vec());
            if let Some(client) = self.ports.borrow().get(&number)
                && let Some(read) = &client.read
            {
                let before = read.replace(read.get() + bytes.len());
                if before < READ_REPORT_BYTES && read.get() >= READ_REPORT_BYTES {
                    self.to_report.borrow_mut().push(number);
                }
            }
            Some(Input::Frame {
                from: Conn::Client(number),
                bytes,
            })
        } else if let Some(bytes) = data.as_f64() {
            if let Some(client) = self.ports.borrow().get(&number) {
                client.reports_taken.set(true);
            }
            Some(Input::Taken {
                by: Conn::Client(number),
                bytes: bytes as usize,
            })
        } else {
            let client = self.remove(number)?;
            if !data.is_null() {
                let _ = client.port.post_message(&JsValue::NULL);
            }
            client.port.close();
            Some(Input::Closed(Conn::Client(number)))
        }
    }

    /// Posts a response. For a client that does not report, returns a `Taken` on its behalf once
    /// half the send buffer has been posted.
    pub(crate) fn send(&self, number: u64, bytes: &[u8]) -> Option<Input> {
        let ports = self.ports.borrow();
        let client = ports.get(&number)?;
        post_frame(&client.port, bytes);
        if !client.reports_taken.get() {
            client.taken.set(client.taken.get() + bytes.len());
        }

        let is_due = client.taken.get() >= SEND_BUFFER_BYTES / 2;
        is_due.then(|| Input::Taken {
            by: Conn::Client(number),
            bytes: client.taken.take(),
        })
    }

    /// Reports the bytes read to the clients that wait for it, unless the broker `is_behind` with
    /// their requests.
    pub(crate) fn report_read(&self, is_behind: impl Fn(Conn) -> bool) {
        self.to_report.borrow_mut().retain(|number| {
            let is_behind = is_behind(Conn::Client(*number));
            if !is_behind
                && let Some(client) = self.ports.borrow().get(number)
                && let Some(read) = &client.read
            {
                // `postMessage` does not fail even if the other end is closed.
                let _ = client.port.post_message(&JsValue::from(read.take() as f64));
            }
            is_behind
        });
    }

    pub(crate) fn close(&self, number: u64) {
        if let Some(client) = self.remove(number) {
            let _ = client.port.post_message(&JsValue::NULL);
            client.port.close();
        }
    }

    fn remove(&self, number: u64) -> Option<ClientPort> {
        self.ports.borrow_mut().remove(&number)
    }
}
