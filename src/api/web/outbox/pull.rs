//! The app's `pull` closure: what it gets, what it returns, and how JavaScript calls it.

use std::pin::Pin;
use std::rc::Rc;
use std::sync::OnceLock;

use js_sys::Uint8Array;
use serde::{Deserialize, Serialize};
use wasm_bindgen::JsValue;
use wasm_bindgen_futures::JsFuture;
use web_sys::{AbortSignal, Response};

use super::calls::{CallScope, Callback, callback, response};
use super::page::{Cursor, Page};
use crate::error::Error;
use crate::web::js;
use crate::web::messages::decode;

/// One call of an outbox's [`pull`](crate::OutboxBuilder::pull). For a unit test, `default` makes
/// the first request, and [`after`](Self::after) a later one.
#[derive(Debug, Clone, Default)]
pub struct PullRequest {
    cursor: Option<Cursor>,
    /// A test's request makes it on demand, because that takes JavaScript.
    signal: OnceLock<AbortSignal>,
}

impl PullRequest {
    /// Makes the request that follows a page with this cursor.
    pub fn after(cursor: &impl Serialize) -> Result<Self, Error> {
        Ok(Self {
            cursor: Cursor::new(cursor)?,
            ..Self::default()
        })
    }

    /// The cursor of the last stored page, or `None` at first.
    pub fn cursor<'a, C: Deserialize<'a>>(&'a self) -> Result<Option<C>, Error> {
        let json = self.cursor.as_ref().map(Cursor::json);
        decode(json, format_args!("the cursor"))
    }

    /// Pass this on to `fetch`. It is aborted when the outbox stops waiting for this call.
    pub fn signal(&self) -> &AbortSignal {
        self.signal.get_or_init(js::idle_signal)
    }
}

/// The server's answer to a [`PullRequest`].
#[derive(Debug, Clone)]
#[non_exhaustive]
pub enum Pulled {
    /// The rows to store.
    Page(Page),
    /// After a 2xx, its body is [a page as JSON](Page::from_json). Any other status is an error,
    /// which the outbox's state shows with its status and body.
    Response(Response),
    /// The status and the body that another HTTP client has got. They count like a `Response`.
    Status(u16, String),
}

impl From<Page> for Pulled {
    fn from(page: Page) -> Self {
        Self::Page(page)
    }
}

impl From<Response> for Pulled {
    fn from(response: Response) -> Self {
        Self::Response(response)
    }
}

impl Pulled {
    /// What a `pull` in JavaScript would return. The package gets only the responses that have no
    /// page, because JSON.parse would round a u64.
    async fn into_js(self) -> Result<JsValue, JsValue> {
        let page = match self {
            Self::Page(page) => page,
            Self::Status(200..300, body) => Page::from_json(body)?,
            Self::Status(status, body) => return Ok(response(status, &body)?.into()),
            Self::Response(response) if response.ok() => {
                let body = JsFuture::from(response.array_buffer()?).await?;
                Page::from_json(Uint8Array::new(&body).to_vec())?
            }
            Self::Response(response) => return Ok(response.into()),
        };
        page.into_js()
    }
}

type Pulling = Pin<Box<dyn Future<Output = Result<Pulled, JsValue>>>>;

/// The app's closure, without its type.
#[derive(Clone)]
pub(super) struct Pull(Rc<dyn Fn(PullRequest) -> Pulling>);

impl Pull {
    pub fn new(pull: impl AsyncFn(PullRequest) -> Result<Pulled, JsValue> + 'static) -> Self {
        let pull = Rc::new(pull);
        Self(Rc::new(move |request| {
            let pull = Rc::clone(&pull);
            Box::pin(async move { pull(request).await })
        }))
    }

    /// Makes the package's option `pull`.
    pub fn bind(self, scope: CallScope) -> Callback {
        let call = async move |cursor: JsValue, signal: AbortSignal| {
            let request = PullRequest {
                cursor: Cursor::from_js(&cursor)?,
                signal: signal.into(),
            };
            self.0(request).await?.into_js().await
        };
        callback(call, scope)
    }
}
