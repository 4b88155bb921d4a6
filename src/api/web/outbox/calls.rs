//! What `send` and `pull` share: how JavaScript calls the app's closure, and how that call ends.

use std::error::Error as StdError;
use std::future::poll_fn;
use std::iter::successors;
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::Poll;

use js_sys::Promise;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::future_to_promise;
use web_sys::{AbortSignal, Response, ResponseInit};

use crate::error::Error;
use crate::web::js::{self, Waiter};

/// The most causes of an error that its message names.
const CAUSES_MAX: usize = 10;
/// A `Response` with one of these can't have a body.
const STATUSES_WITHOUT_BODY: [u16; 3] = [204, 205, 304];

/// What an outbox's `send` or `pull` may fail with: a `JsValue`, or anything that converts to
/// `Box<dyn std::error::Error>`, such as any error type, `anyhow::Error` or a text. It becomes the
/// [error of the state](crate::OutboxState::error). The compiler infers `Kind`.
pub trait RequestError<Kind> {
    #[doc(hidden)]
    fn into_thrown(self) -> JsValue;
}

impl RequestError<JsValue> for JsValue {
    fn into_thrown(self) -> JsValue {
        self
    }
}

impl RequestError<JsValue> for JsError {
    fn into_thrown(self) -> JsValue {
        self.into()
    }
}

impl<E: Into<Box<dyn StdError>>> RequestError<Box<dyn StdError>> for E {
    fn into_thrown(self) -> JsValue {
        match self.into().downcast::<Error>() {
            Ok(ours) => (*ours).into(),
            Err(other) => {
                let chain = successors(Some(&*other), |&error| error.source());
                let texts = Vec::from_iter(chain.take(CAUSES_MAX).map(ToString::to_string));
                js_sys::Error::new(&texts.join(": ")).into()
            }
        }
    }
}

/// Tells whether the code that runs was called by `send` or `pull`.
#[derive(Clone, Default)]
pub(super) struct CallScope(Arc<AtomicBool>);

impl CallScope {
    pub fn is_entered(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }

    /// Runs a call in this scope.
    async fn enter<T>(&self, call: impl Future<Output = T>) -> T {
        let mut call = pin!(call);
        poll_fn(|context| {
            self.0.store(true, Ordering::Relaxed);
            let result = call.as_mut().poll(context);
            self.0.store(false, Ordering::Relaxed);
            result
        })
        .await
    }
}

/// The package's option `send` or `pull`. It takes the records or the cursor, and `{ signal }`.
pub(super) type Callback = Closure<dyn Fn(JsValue, JsValue) -> Promise>;

pub(super) fn callback(
    call: impl AsyncFn(JsValue, AbortSignal) -> Result<JsValue, JsValue> + 'static,
    scope: CallScope,
) -> Callback {
    let call = Rc::new(call);
    Closure::new(move |argument: JsValue, context: JsValue| {
        let call = Rc::clone(&call);
        let scope = scope.clone();
        future_to_promise(async move {
            let signal: AbortSignal = js::get(&context, "signal").unchecked_into();
            let call = scope.enter(async { call(argument, signal.clone()).await });
            until_aborted(&signal, call).await
        })
    })
}

/// The response that another HTTP client has got, so that the same rules judge it.
pub(super) fn response(status: u16, body: &str) -> Result<Response, JsValue> {
    let init = ResponseInit::new();
    init.set_status(status);
    let body = (!STATUSES_WITHOUT_BODY.contains(&status)).then_some(body);
    Response::new_with_opt_str_and_init(body, &init)
}

/// Drops the call when the signal is aborted. Otherwise it could send old records after newer ones.
async fn until_aborted<V>(
    signal: &AbortSignal,
    call: impl Future<Output = Result<V, JsValue>>,
) -> Result<V, JsValue> {
    let waiter = Waiter::default();
    signal.add_event_listener_with_callback("abort", waiter.callback().unchecked_ref())?;

    let mut call = pin!(call);
    poll_fn(|context| {
        if signal.aborted() {
            return Poll::Ready(Err(signal.reason()));
        }
        waiter.register(context);
        call.as_mut().poll(context)
    })
    .await
}
