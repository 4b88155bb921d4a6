//! What the queue server calls in JavaScript.

use wasm_bindgen::prelude::*;

#[wasm_bindgen]
extern "C" {
    /// Takes the outputs of a turn. Its methods must not call the server. Bytes are a view of the
    /// wasm's memory, which is valid only during the call.
    #[wasm_bindgen(typescript_type = "object")]
    pub type Sink;

    /// Opens a connection to a broker.
    #[wasm_bindgen(method, js_name = connectBroker)]
    pub fn connect_broker(this: &Sink, conn: f64, host: &str, port: u16);

    /// Sends a request to a broker.
    #[wasm_bindgen(method, js_name = sendBroker)]
    pub fn send_broker(this: &Sink, conn: f64, bytes: &[u8]);

    /// Closes a connection to a broker.
    #[wasm_bindgen(method, js_name = closeBroker)]
    pub fn close_broker(this: &Sink, conn: f64);

    /// Sends bytes to a client.
    #[wasm_bindgen(method)]
    pub fn send(this: &Sink, socket: u32, bytes: &[u8]);

    /// This many more of a client's bytes were used.
    #[wasm_bindgen(method)]
    pub fn read(this: &Sink, socket: u32, bytes: usize);

    /// Closes a client's socket.
    #[wasm_bindgen(method)]
    pub fn close(this: &Sink, socket: u32);

    /// The response to a request of the management API.
    #[wasm_bindgen(method)]
    pub fn respond(this: &Sink, call: f64, status: u16, body: &str);

    /// An injected fault has hit a client's call.
    #[wasm_bindgen(method)]
    pub fn hit(
        this: &Sink,
        fault: u32,
        client_id: &str,
        queue: Option<&str>,
        exchange: Option<&str>,
    );

    /// The new state, as JSON.
    #[wasm_bindgen(method)]
    pub fn state(this: &Sink, json: &str);

    /// What was found wrong with the journal, as a JSON array.
    #[wasm_bindgen(method)]
    pub fn damage(this: &Sink, json: &str);

    /// The events of this turn, as a JSON array.
    #[wasm_bindgen(method)]
    pub fn events(this: &Sink, json: &str);
}
