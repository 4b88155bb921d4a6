//! The bindings of the scripts in this folder, and the open cluster that all handles share.

use std::cell::Cell;
use std::io::Read;
use std::rc::Rc;
use std::sync::Arc;
use std::task::{Context, Waker};
use std::time::Duration;

use js_sys::{Array, Float64Array, Function, JSON, Object, Promise, Reflect, Uint8Array};
use serde::de::{DeserializeOwned, Error as _};
use serde::{Deserialize, Deserializer, Serialize};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::{JsFuture, spawn_local};

use crate::error::{Error, ErrorKind, SendOutcome};

include!(concat!(env!("OUT_DIR"), "/script.rs"));

#[wasm_bindgen]
extern "C" {
    #[wasm_bindgen(thread_local_v2, js_namespace = ["import", "meta"], js_name = url)]
    static GLUE_URL: JsValue;

    pub type Clients;
    #[wasm_bindgen(method, getter)]
    pub fn admin(this: &Clients) -> JsValue;
    #[wasm_bindgen(method, getter)]
    fn closed(this: &Clients) -> JsValue;
    #[wasm_bindgen(method)]
    pub fn send(this: &Clients, bytes: Uint8Array, numbers: Float64Array, names: Array) -> Promise;
    #[wasm_bindgen(method, catch)]
    pub fn reader(this: &Clients, options: JsValue, wake: JsValue) -> Result<Reader, JsValue>;
    #[wasm_bindgen(method, catch)]
    pub fn events(this: &Clients, wake: JsValue) -> Result<Queue, JsValue>;
    #[wasm_bindgen(method, catch)]
    pub fn table(this: &Clients, topic: &str) -> Result<TableHandle, JsValue>;
    #[wasm_bindgen(method)]
    pub fn outbox(this: &Clients, options: JsValue) -> OutboxHandle;
    #[wasm_bindgen(method)]
    pub fn end(this: &Clients, how: &str) -> Promise;

    pub type Reader;
    #[wasm_bindgen(method)]
    pub fn subscribe(this: &Reader, topics: JsValue, from_beginning: bool) -> Promise;
    #[wasm_bindgen(method, catch)]
    pub fn take(this: &Reader) -> Result<i32, JsValue>;
    #[wasm_bindgen(method)]
    pub fn batch(this: &Reader) -> JsValue;
    #[wasm_bindgen(method, getter)]
    pub fn assignment(this: &Reader) -> JsValue;
    #[wasm_bindgen(method, getter, js_name = hasEnded)]
    pub fn has_ended(this: &Reader) -> bool;
    #[wasm_bindgen(method)]
    pub fn commit(this: &Reader, place: JsValue) -> Promise;
    #[wasm_bindgen(method)]
    pub fn finish(this: &Reader, place: JsValue) -> Promise;
    #[wasm_bindgen(method)]
    pub fn track(this: &Reader);
    #[wasm_bindgen(method)]
    pub fn run(this: &Reader) -> Promise;
    #[wasm_bindgen(method, js_name = runToEnd)]
    pub fn run_to_end(this: &Reader) -> Promise;
    #[wasm_bindgen(method, catch)]
    pub fn seek(this: &Reader, place: JsValue) -> Result<(), JsValue>;
    #[wasm_bindgen(method)]
    pub fn release(this: &Reader);
    #[wasm_bindgen(method)]
    pub fn close(this: &Reader) -> Promise;

    pub type TableHandle;
    #[wasm_bindgen(method, getter)]
    pub fn ready(this: &TableHandle) -> Promise;
    #[wasm_bindgen(method)]
    pub fn write(
        this: &TableHandle,
        key: &str,
        value: Option<Uint8Array>,
        upstream: bool,
    ) -> Promise;
    #[wasm_bindgen(method)]
    pub fn update(this: &TableHandle, key: &str, change: &JsValue) -> Promise;
    #[wasm_bindgen(method, catch)]
    pub fn status(this: &TableHandle, key: &str) -> Result<JsValue, JsValue>;
    #[wasm_bindgen(method, js_name = isBinary)]
    pub fn is_binary(this: &TableHandle, key: &str) -> bool;
    #[wasm_bindgen(method, catch)]
    pub fn get(this: &TableHandle, key: &str) -> Result<Option<Vec<u8>>, JsValue>;
    #[wasm_bindgen(method, catch)]
    pub fn rows(this: &TableHandle) -> Result<JsValue, JsValue>;
    #[wasm_bindgen(method)]
    pub fn sync(this: &TableHandle) -> Promise;
    #[wasm_bindgen(method)]
    pub fn changes(this: &TableHandle, wake: JsValue) -> Queue;
    #[wasm_bindgen(method)]
    pub fn close(this: &TableHandle) -> Promise;

    pub type OutboxHandle;
    #[wasm_bindgen(method, getter)]
    pub fn ready(this: &OutboxHandle) -> Promise;
    #[wasm_bindgen(method, getter)]
    pub fn outbox(this: &OutboxHandle) -> Upstream;
    #[wasm_bindgen(method)]
    pub fn states(this: &OutboxHandle, wake: JsValue) -> Queue;
    #[wasm_bindgen(method)]
    pub fn stop(this: &OutboxHandle);
    #[wasm_bindgen(method, getter)]
    pub fn stopped(this: &OutboxHandle) -> Promise;

    pub type Upstream;
    #[wasm_bindgen(method, js_name = getSnapshot)]
    pub fn snapshot(this: &Upstream) -> JsValue;
    #[wasm_bindgen(method, js_name = tryNow)]
    pub fn try_now(this: &Upstream);

    pub type Queue;
    #[wasm_bindgen(method, catch)]
    pub fn take(this: &Queue) -> Result<JsValue, JsValue>;
    #[wasm_bindgen(method)]
    pub fn close(this: &Queue);

    type AbortController;
    #[wasm_bindgen(constructor)]
    fn new() -> AbortController;
    #[wasm_bindgen(method, getter)]
    fn signal(this: &AbortController) -> JsValue;
    #[wasm_bindgen(method)]
    fn abort(this: &AbortController);
}

/// An open cluster. It is closed when its last handle is dropped, if this crate has opened it.
pub struct Shared {
    pub cluster: JsValue,
    pub clients: Clients,
    closes_on_drop: bool,
}

impl Shared {
    pub async fn open(options: &impl Serialize) -> Result<Arc<Self>, Error> {
        if cfg!(not(target_arch = "wasm32")) {
            return Err(Error::new(
                ErrorKind::Start,
                "Cluster runs only in a browser. Native programs use TcpCluster.",
            ));
        }

        let inflate =
            Closure::<dyn Fn(Vec<u8>, f64) -> Result<Option<Vec<u8>>, JsValue>>::new(inflate);
        let options = to_js(options)?;
        let opening = GLUE_URL.with(|glue| {
            open_cluster(
                glue,
                wasm_bindgen::module(),
                inflate.into_js_value(),
                options,
            )
        });

        let (sender, opened) = futures_channel::oneshot::channel();
        // The result is awaited in a task, so that the cluster is closed again if the caller has
        // stopped waiting.
        spawn_local(async move {
            let cluster = JsFuture::from(opening)
                .await
                .map_err(|thrown| error(&thrown));
            let _ = sender.send(cluster.and_then(|cluster| Self::new(cluster, true)));
        });
        opened
            .await
            .map_err(|cause| Error::new(ErrorKind::Start, cause))?
    }

    pub fn new(cluster: JsValue, closes_on_drop: bool) -> Result<Arc<Self>, Error> {
        if !get(&cluster, "kafka").is_function() || !get(&cluster, "closed").is_object() {
            return Err(Error::new(
                ErrorKind::InvalidInput,
                "expected the cluster that createCluster() resolves with",
            ));
        }
        let clients = clients_of(&cluster).map_err(|thrown| error(&thrown))?;
        Ok(Arc::new(Self {
            cluster,
            clients,
            closes_on_drop,
        }))
    }

    pub fn check_open(&self) -> Result<(), Error> {
        match self.clients.closed() {
            reason if reason.is_undefined() => Ok(()),
            reason => Err(Error {
                kind: ErrorKind::Closed,
                ..error(&reason)
            }),
        }
    }

    /// Converts a thrown value. Once the cluster is closed, every failure is reported as
    /// `ErrorKind::Closed`.
    pub fn error(&self, thrown: &JsValue) -> Error {
        self.check_open().err().unwrap_or_else(|| error(thrown))
    }

    pub async fn wait(&self, result: impl Into<JsFuture>) -> Result<JsValue, Error> {
        result.into().await.map_err(|thrown| self.error(&thrown))
    }

    /// Calls an async method of the package.
    pub async fn call(
        &self,
        object: &JsValue,
        method: &str,
        argument: JsValue,
    ) -> Result<JsValue, Error> {
        self.check_open()?;
        let result = get(object, method)
            .unchecked_into::<Function>()
            .call1(object, &argument);
        self.wait(Promise::resolve(
            &result.map_err(|thrown| self.error(&thrown))?,
        ))
        .await
    }

    /// Like `call`, and adds a `signal` to the options, which is aborted when the future is
    /// dropped.
    pub async fn call_abortable(
        &self,
        object: &JsValue,
        method: &str,
        options: &impl Serialize,
    ) -> Result<JsValue, Error> {
        let options = to_js(options)?;
        let abort = AbortOnDrop(AbortController::new());
        set(&options, "signal", abort.0.signal());
        self.call(object, method, options).await
    }
}

/// A signal that is never aborted.
pub fn idle_signal() -> web_sys::AbortSignal {
    AbortController::new().signal().unchecked_into()
}

struct AbortOnDrop(AbortController);

impl Drop for AbortOnDrop {
    fn drop(&mut self) {
        self.0.abort();
    }
}

impl PartialEq for Shared {
    fn eq(&self, other: &Self) -> bool {
        self.cluster == other.cluster
    }
}

impl Eq for Shared {}

impl Drop for Shared {
    fn drop(&mut self) {
        if self.closes_on_drop {
            detach(self.clients.end("close"));
        }
    }
}

/// The task that waits for a stream.
#[derive(Default)]
pub struct Waiter(Rc<Cell<Option<Waker>>>);

impl Waiter {
    pub fn register(&self, context: &Context<'_>) {
        self.0.set(Some(context.waker().clone()));
    }

    /// A function that wakes the task. JavaScript's garbage collector frees it.
    pub fn callback(&self) -> JsValue {
        let waker = Rc::downgrade(&self.0);
        let wake = move || {
            waker
                .upgrade()
                .and_then(|waker| waker.take())
                .map_or((), Waker::wake)
        };
        Closure::<dyn Fn()>::new(wake).into_js_value()
    }
}

/// Ignores a promise's result, even a rejection. `Drop` uses this, because it has nobody to report
/// a failure to.
pub fn detach(promise: Promise) {
    drop(JsFuture::from(promise));
}

pub fn get(object: &JsValue, name: &str) -> JsValue {
    Reflect::get(object, &name.into()).unwrap_or_default()
}

/// Sets a field of an object that this crate has made, which takes any field.
pub fn set(object: &JsValue, name: &str, value: JsValue) {
    Reflect::set(object, &name.into(), &value).ok();
}

/// For the package's options that take at most a day, so that `Duration::MAX` is valid.
pub fn ms_up_to_a_day(time: Duration) -> f64 {
    time.min(Duration::from_hours(24)).as_millis() as f64
}

pub fn to_js(value: &impl Serialize) -> Result<JsValue, Error> {
    let serializer = serde_wasm_bindgen::Serializer::new().serialize_maps_as_objects(true);
    value
        .serialize(&serializer)
        .map_err(|cause| Error::new(ErrorKind::InvalidInput, cause))
}

pub fn from_js<T: DeserializeOwned>(value: JsValue) -> Result<T, Error> {
    serde_wasm_bindgen::from_value(value).map_err(|cause| Error::new(ErrorKind::Other, cause))
}

/// Reads a number that the package gives as text, as kafkajs does with offsets and timestamps.
pub fn parsed<'de, D: Deserializer<'de>>(deserializer: D) -> Result<i64, D::Error> {
    String::deserialize(deserializer)?
        .parse()
        .map_err(D::Error::custom)
}

/// The names of the package's errors. An `Error` that becomes a `JsValue` gets the first of its
/// kind.
const KINDS: [(&str, ErrorKind); 8] = [
    ("KafkaJSProtocolError", ErrorKind::Kafka),
    ("TabmqOptionError", ErrorKind::InvalidInput),
    ("TabmqStartError", ErrorKind::Start),
    ("TabmqClusterInUseError", ErrorKind::Start),
    ("TabmqClosedError", ErrorKind::Closed),
    ("KafkaJSConnectionError", ErrorKind::Unavailable),
    ("KafkaJSRequestTimeoutError", ErrorKind::Unavailable),
    ("KafkaJSTimeout", ErrorKind::Unavailable),
];

const REJECT_ERROR: &str = "RejectError";

const OUTCOMES: [(&str, SendOutcome); 3] = [
    ("stored", SendOutcome::Stored),
    ("failed", SendOutcome::Failed),
    ("unknown", SendOutcome::Unknown),
];

/// How the package's errors about options begin, and what this API has in their place.
const RUST_OPTIONS: [(&str, &str); 10] = [
    ("deadLetterTopic: ", "dead_letter_topic: "),
    ("groupId: ", "group: "),
    ("maxPollInterval: ", "max_poll_interval (in ms): "),
    ("maxRecords: ", "max_records: "),
    ("numPartitions: ", "partitions: "),
    ("pullInterval: ", "pull_interval (in ms): "),
    ("replicationFactor: ", "replicas: "),
    ("topics: numPartitions: ", "topics: partitions: "),
    ("topics: replicationFactor: ", "topics: replicas: "),
    (
        "topics: must be a list of topic names or regular expressions",
        "topics: must be at least one topic name",
    ),
];

/// Converts what was thrown by the package, or by the app's own code.
pub fn error(thrown: &JsValue) -> Error {
    let text = |name| get(thrown, name).as_string();
    // Other libraries' errors have a `type` too, such as `system`.
    let kafka_code = text("type").filter(|code| !code.contains(char::is_lowercase));
    let name = text("name").unwrap_or_default();
    let code = get(&get(thrown, "coded"), "code").as_string();
    let kind = match KINDS.iter().find(|(known, _)| *known == name) {
        // This is not among `KINDS`, or a `send` that passes on such an error would refuse its own
        // records.
        _ if name == REJECT_ERROR || code.as_deref() == Some("outboxRefused") => ErrorKind::Refused,
        _ if kafka_code.is_some() => ErrorKind::Kafka,
        Some((_, kind)) => *kind,
        None => ErrorKind::Other,
    };
    let message = text("message")
        .or_else(|| thrown.as_string())
        .unwrap_or_else(|| format!("{thrown:?}"));
    Error {
        kind,
        message: in_rust_terms(kind, message),
        code: kafka_code.or(code),
        is_retriable: kind == ErrorKind::Unavailable || get(thrown, "retriable").is_truthy(),
        outcomes: outcomes_of(thrown),
        status: get(thrown, "status").as_f64().map(|status| status as u16),
        body: body_of(thrown),
    }
}

/// The package has parsed a body that is JSON.
fn body_of(thrown: &JsValue) -> Option<String> {
    let body = get(thrown, "body");
    body.as_string()
        .or_else(|| JSON::stringify(&body).ok()?.as_string())
}

/// The error with which `send` refuses its records.
pub fn refusal(reason: &str) -> JsValue {
    let error = js_sys::Error::new(reason);
    error.set_name(REJECT_ERROR);
    error.into()
}

/// Replaces only the package's own words. The rest of a message may be the app's text.
fn in_rust_terms(kind: ErrorKind, message: String) -> String {
    match kind {
        ErrorKind::InvalidInput => RUST_OPTIONS
            .iter()
            .find_map(|(js, rust)| Some([rust, message.strip_prefix(js)?].concat()))
            .unwrap_or(message),
        ErrorKind::Start => message
            .replace("Set workerUrl to the URL of worker.js, or allow", "Allow")
            .replace("frameworks.md in the package", "rust.md"),
        _ => message,
    }
}

fn outcomes_of(thrown: &JsValue) -> Vec<SendOutcome> {
    let names = get(thrown, "outcomes")
        .dyn_into::<js_sys::Array>()
        .unwrap_or_default();
    let outcome = |name: JsValue| {
        let known = OUTCOMES.iter().find(|(known, _)| name == *known);
        known.map_or(SendOutcome::Unknown, |(_, outcome)| *outcome)
    };
    names.iter().map(outcome).collect()
}

/// Makes a JavaScript `Error` with the fields of the npm package's errors. Its `code` is that of
/// [`Error::code`].
impl From<Error> for JsValue {
    fn from(error: Error) -> Self {
        let thrown = js_sys::Error::new(&error.message);
        if let Some((name, _)) = KINDS.iter().find(|(_, kind)| *kind == error.kind) {
            thrown.set_name(name);
        }
        set(&thrown, "retriable", error.is_retriable.into());
        if let Some(status) = error.status {
            set(&thrown, "status", status.into());
        }
        if let Some(body) = error.body() {
            set(&thrown, "body", body.into());
        }

        if let Some(code) = error.code() {
            let coded = Object::new();
            set(&coded, "code", code.into());
            set(&coded, "values", Object::new().into());
            set(&coded, "text", error.message.as_str().into());
            set(&thrown, "coded", coded.into());
            set(&thrown, "code", code.into());
            if error.kind == ErrorKind::Kafka {
                set(&thrown, "type", code.into());
            }
        }

        if !error.outcomes.is_empty() {
            let names = error.outcomes.iter().filter_map(|outcome| {
                let (name, _) = OUTCOMES.iter().find(|(_, known)| known == outcome)?;
                Some(JsValue::from(*name))
            });
            set(&thrown, "outcomes", names.collect::<Array>().into());
        }
        thrown.into()
    }
}

/// Takes the place of the package's `zip/inflate.js`, which needs an npm package.
fn inflate(data: Vec<u8>, bytes_max: f64) -> Result<Option<Vec<u8>>, JsValue> {
    let mut bytes = Vec::new();
    let mut decoder =
        flate2::bufread::DeflateDecoder::new(data.as_slice()).take(bytes_max as u64 + 1);
    decoder.read_to_end(&mut bytes).map_err(JsError::from)?;
    Ok((bytes.len() as f64 <= bytes_max).then_some(bytes))
}

/// A `Debug` for handles, whose fields would tell a reader nothing.
macro_rules! opaque_debug {
    ($name:ident $(<$row:ident>)?) => {
        impl$(<$row>)? std::fmt::Debug for $name$(<$row>)? {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.debug_struct(stringify!($name)).finish_non_exhaustive()
            }
        }
    };
}
pub(super) use opaque_debug;
