//! To-do lists that work offline. `store` has all the code that syncs, `lists` shows and changes
//! the tables, and `status` shows what the server lacks.

mod lists;
mod page;
mod status;
mod store;

use serde_json::json;
use wasm_bindgen::prelude::*;

use page::{element, fetch, input, on, spawn, text_of, window};
use store::Store;

/// The server keeps the session in a cookie. The browser also keeps the user's name, so that the
/// app opens offline.
const USER: &str = "todos-user";

fn main() {
    on(&element("login"), "submit", log_in);
    spawn(async {
        let user = storage().get_item(USER)?;
        page::show("login", user.is_none());
        let Some(user) = user else { return Ok(()) };
        let (store, outbox) = Store::open(user).await?;
        lists::show(store);
        status::show(outbox).await
    });
}

async fn log_in() -> Result<(), JsValue> {
    let user = input("user").value();
    let init = json!({ "method": "POST", "body": json!({ "user": user }).to_string() });
    let response = fetch("/login", init, None).await?;
    if !response.ok() {
        return Err(text_of(&response).await?.into());
    }
    storage().set_item(USER, &user)?;
    // The name may be another user's, who has another cluster.
    window().location().reload()
}

fn storage() -> web_sys::Storage {
    window().local_storage().unwrap_throw().unwrap_throw()
}
