//! A to-do list that works offline. A table shows it in every tab, and an outbox sends its changes
//! to the server.

mod page;

use serde::{Deserialize, Serialize};
use tabmq::{Cluster, Error, Outbox, OutboxRequest, OutboxState, Table};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;
use web_sys::{Element, HtmlInputElement, RequestInit, Response};

use page::{append, element, emptied, on, spawn};

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Todo {
    title: String,
    is_done: bool,
}

fn main() {
    spawn(async {
        // This app has no logins. With them, name the cluster after the user, so that nobody's
        // changes are sent under the next login.
        let cluster = Cluster::builder("todos").open().await?;
        let todos = cluster.table("todos").await?;
        let outbox = cluster.outbox("todos").mix_keys().start(send).await?;

        enable_form(todos.clone());
        spawn(show_todos(todos));
        show_progress(outbox).await
    });
}

/// The outbox tells from the response whether the server has the records, or has refused one.
async fn send(request: OutboxRequest) -> Result<Response, JsValue> {
    let init = RequestInit::new();
    init.set_method("POST");
    init.set_body(&request.to_json()?.into());
    init.set_signal(Some(request.signal()));
    let response = page::window().fetch_with_str_and_init(&page::server_url(), &init);
    Ok(JsFuture::from(response).await?.into())
}

fn enable_form(todos: Table<Todo>) {
    on(&element("form"), "submit", async move || {
        let input: HtmlInputElement = element("title").unchecked_into();
        let todo = Todo {
            title: input.value(),
            is_done: false,
        };
        // Keys sort by the time of their creation, and those of two devices differ.
        let key = format!("{}-{}", js_sys::Date::now(), js_sys::Math::random());
        input.set_value("");
        todos.put(&key, &todo).await
    });
    element("add").remove_attribute("disabled").unwrap_throw();
}

async fn show_todos(todos: Table<Todo>) -> Result<(), Error> {
    let mut changes = todos.changes();
    loop {
        let list = emptied("todos");
        for (key, row) in todos.rows()? {
            let item = append(&list, "li", "");
            match row {
                Ok(todo) => show_todo(&item, todos.clone(), key.clone(), todo),
                Err(error) => drop(append(&item, "em", &error.to_string())),
            }
            let todos = todos.clone();
            on(
                &append(&item, "button", "Delete"),
                "click",
                async move || todos.delete(&key).await,
            );
        }

        if changes.next().await.transpose()?.is_none() {
            return Ok(());
        }
    }
}

fn show_todo(item: &Element, todos: Table<Todo>, key: String, todo: Todo) {
    let label = append(item, "label", "");
    let checkbox: HtmlInputElement = append(&label, "input", "").unchecked_into();
    checkbox.set_type("checkbox");
    checkbox.set_checked(todo.is_done);
    append(&label, "span", &todo.title);

    let toggled = Todo {
        is_done: !todo.is_done,
        ..todo
    };
    on(&checkbox, "change", async move || {
        todos.put(&key, &toggled).await
    });
}

async fn show_progress(outbox: Outbox) -> Result<(), Error> {
    let mut states = outbox.states();
    while let Some(state) = states.next().await {
        element("status").set_text_content(Some(&summary(&state)));
        page::report(show_refused(&outbox).await);
    }
    Ok(())
}

fn summary(state: &OutboxState) -> String {
    match (state.waiting, state.failed) {
        (0, 0) => "The server has all changes.".into(),
        (waiting, failed) => format!("Changes to send: {waiting}. Refused: {failed}."),
    }
}

async fn show_refused(outbox: &Outbox) -> Result<(), Error> {
    let refused = outbox.failed(100).await?;
    let list = emptied("refused");
    for failed in refused {
        let title = match failed.record.json::<Option<Todo>>() {
            Ok(Some(todo)) => todo.title,
            Ok(None) => "A deletion".into(),
            Err(error) => error.to_string(),
        };
        let item = append(&list, "li", &format!("{title} ({}) ", failed.reason));

        let (retrying, id) = (outbox.clone(), failed.record.id.clone());
        on(
            &append(&item, "button", "Retry"),
            "click",
            async move || retrying.retry(&id).await.map(drop),
        );
        let (discarding, id) = (outbox.clone(), failed.record.id);
        on(
            &append(&item, "button", "Discard"),
            "click",
            async move || discarding.cancel(&id).await.map(drop),
        );
    }
    Ok(())
}
