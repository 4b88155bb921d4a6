//! What several subjects need: output, waiting, and values for JavaScript.

use std::pin::pin;

use futures_util::future::{Either, select};
use gloo_timers::future::TimeoutFuture;
use js_sys::{Date, JSON};
use tabmq::{Consumer, Error, ErrorKind, Message};
use tabmq_log::io::{IoId, IoOp, IoResult};
use tabmq_storage::Storage;
use tabmq_web::indexed_db::IndexedDb;
use wasm_bindgen::JsValue;
use wasm_bindgen::prelude::wasm_bindgen;

/// The limit of every wait. Only a failing test reaches it, even on a busy machine.
pub const TIMEOUT_MS: u32 = 60_000;

#[wasm_bindgen]
extern "C" {
    /// Writes a line of the test runner's output. `console.log` would be shown only for a test that
    /// fails.
    #[wasm_bindgen(js_name = __wbg_test_output_writeln)]
    pub fn write_line(line: &str);
}

/// Prints a step of a test, above the line with its result.
macro_rules! step {
    ($($format:tt)*) => {
        $crate::support::write_line(&format!("    {}", format_args!($($format)*)))
    };
}
pub(crate) use step;

/// Waits until `probe` has a value. `what` completes "waiting until ...".
pub async fn until<T>(what: &str, mut probe: impl AsyncFnMut() -> Option<T>) -> T {
    let deadline = Date::now() + f64::from(TIMEOUT_MS);
    loop {
        if let Some(value) = probe().await {
            return value;
        }
        assert!(
            Date::now() < deadline,
            "timed out after {TIMEOUT_MS} ms, waiting until {what}"
        );
        TimeoutFuture::new(20).await;
    }
}

/// Awaits a future that a fault could keep waiting for ever.
pub async fn in_time<T>(what: &str, future: impl Future<Output = T>) -> T {
    match select(pin!(future), TimeoutFuture::new(TIMEOUT_MS)).await {
        Either::Left((value, _)) => value,
        Either::Right(_) => panic!("timed out after {TIMEOUT_MS} ms, waiting until {what}"),
    }
}

/// Checks the kind of an error, and that `words` are in its message or are its code.
#[track_caller]
pub fn fails<T: std::fmt::Debug>(result: Result<T, Error>, kind: ErrorKind, words: &str) {
    let error = result.expect_err(words);
    assert!(
        error.kind() == kind && (error.to_string().contains(words) || error.code() == Some(words)),
        "{words}: {error:?}"
    );
}

pub fn to_js(value: serde_json::Value) -> JsValue {
    JSON::parse(&value.to_string()).unwrap()
}

/// Reads and commits the next messages.
pub async fn read(consumer: &mut Consumer, count: usize) -> Result<Vec<Message>, Error> {
    let mut messages = Vec::new();
    for _ in 0..count {
        let message = consumer.next().await.expect("the consumer runs")?;
        consumer.commit(&message).await?;
        messages.push(message);
    }
    Ok(messages)
}

pub fn texts(messages: &[Message]) -> Vec<String> {
    messages
        .iter()
        .map(|message| message.text().into_owned())
        .collect()
}

/// Runs one storage operation in a transaction of its own.
pub async fn execute(db: &IndexedDb, op: IoOp) -> IoResult {
    let mut results = db.execute(vec![(IoId(1), op)]).await;
    results.pop().expect("one operation, one result").1
}
