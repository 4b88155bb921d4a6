//! The app's data: two tables that all tabs show, and an outbox that keeps them in step with the
//! server.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::json;
use tabmq::{Cluster, Error, Outbox, OutboxRequest, PullRequest, Table};
use wasm_bindgen::JsValue;
use web_sys::Response;

use crate::page::{fetch, text_of};

#[derive(Clone, Default, Serialize, Deserialize)]
pub struct List {
    pub title: String,
    /// The server sets it.
    #[serde(default)]
    pub version: u64,
}

#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Todo {
    pub title: String,
    /// The key of its list.
    pub list: String,
    pub is_done: bool,
    #[serde(default)]
    pub version: u64,
}

#[derive(Deserialize)]
struct Versioned {
    version: u64,
}

#[derive(Clone)]
pub struct Store {
    user: String,
    pub lists: Table<List>,
    pub todos: Table<Todo>,
}

impl Store {
    pub async fn open(user: String) -> Result<(Self, Outbox), Error> {
        let cluster = Cluster::builder(format!("todos-{user}")).open().await?;
        let store = Store {
            user,
            lists: cluster.table("lists").await?,
            todos: cluster.table("todos").await?,
        };
        let (pulling, sending) = (store.clone(), store.clone());
        let outbox = cluster
            .outbox_for(["lists", "todos"])
            .pull(async move |request| pulling.pull(request).await)
            .start(async move |request| sending.send(request).await)
            .await?;
        Ok((store, outbox))
    }

    async fn send(&self, request: OutboxRequest) -> Result<Response, JsValue> {
        let change = &request.records()[0];
        // All tabs share the cookie. With X-User, the server answers 401 once someone else has
        // logged in.
        let mut headers = json!({ "x-user": self.user, "idempotency-key": change.id });
        match change.base_json()? {
            Some(Versioned { version }) => headers["if-match"] = format!("\"{version}\"").into(),
            None => headers["if-none-match"] = "*".into(),
        }
        let body = change.value.as_deref().map(String::from_utf8_lossy);
        let method = if body.is_some() { "PUT" } else { "DELETE" };
        let key = change.key_text();
        let path = format!("/{}/{}", change.topic, js_sys::encode_uri_component(&key));
        let init = json!({ "method": method, "headers": headers, "body": body });
        let response = fetch(&path, init, Some(request.signal())).await?;

        // The answer has the row's new version, on which the next change rests.
        if response.ok() && body.is_some() {
            let answer = text_of(&response).await?;
            match change.topic.as_str() {
                "lists" => self.lists.put_local(&key, &parse(&answer)?).await?,
                _ => self.todos.put_local(&key, &parse(&answer)?).await?,
            }
        }
        Ok(response)
    }

    async fn pull(&self, request: PullRequest) -> Result<Response, JsValue> {
        let since: u64 = request.cursor()?.unwrap_or(0);
        let init = json!({ "headers": { "x-user": self.user } });
        let path = format!("/changes?since={since}");
        fetch(&path, init, Some(request.signal())).await
    }
}

fn parse<T: DeserializeOwned>(json: &str) -> Result<T, wasm_bindgen::JsError> {
    Ok(serde_json::from_str(json)?)
}
