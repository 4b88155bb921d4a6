//! The little that the app needs of the DOM and of `fetch`. With Yew or Leptos, you would not write this.

use std::rc::Rc;

use js_sys::JSON;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::{
    AbortSignal, Document, Element, Event, HtmlInputElement, RequestInit, Response, Window,
};

pub fn window() -> Window {
    web_sys::window().unwrap_throw()
}

fn document() -> Document {
    window().document().unwrap_throw()
}

/// Asks the server, with the cookie of the login. `init` has the options of JavaScript's `fetch`.
pub async fn fetch(
    path: &str,
    mut init: serde_json::Value,
    signal: Option<&AbortSignal>,
) -> Result<Response, JsValue> {
    init["credentials"] = "include".into();
    let init: RequestInit = JSON::parse(&init.to_string())?.unchecked_into();
    init.set_signal(signal);
    let body = document().body().unwrap_throw();
    let url = body.get_attribute("data-server").unwrap_throw() + path;
    let response = window().fetch_with_str_and_init(&url, &init);
    Ok(JsFuture::from(response).await?.into())
}

pub async fn text_of(response: &Response) -> Result<String, JsValue> {
    let text = JsFuture::from(response.text()?).await?;
    Ok(text.as_string().unwrap_throw())
}

pub fn find(id: &str) -> Option<Element> {
    document().get_element_by_id(id)
}

pub fn element(id: &str) -> Element {
    find(id).unwrap_throw()
}

pub fn input(id: &str) -> HtmlInputElement {
    element(id).unchecked_into()
}

pub fn show(id: &str, is_shown: bool) {
    element(id)
        .toggle_attribute_with_force("hidden", !is_shown)
        .unwrap_throw();
}

/// Removes the children of an element, and returns it.
pub fn emptied(id: &str) -> Element {
    let parent = element(id);
    parent.set_text_content(None);
    parent
}

pub fn append(parent: &Element, tag: &str, text: &str) -> Element {
    let child = document().create_element(tag).unwrap_throw();
    child.set_text_content(Some(text));
    parent.append_child(&child).unwrap_throw();
    child
}

/// Runs `handle` in place of an event's default action, and shows its error.
pub fn on(target: &Element, event: &str, handle: impl AsyncFn() -> Result<(), JsValue> + 'static) {
    let handle = Rc::new(handle);
    let listener = Closure::<dyn Fn(Event)>::new(move |event: Event| {
        event.prevent_default();
        let handle = Rc::clone(&handle);
        spawn(async move { handle().await });
    });
    target
        .add_event_listener_with_callback(event, listener.into_js_value().unchecked_ref())
        .unwrap_throw();
}

/// Runs a task, and shows its error.
pub fn spawn(task: impl Future<Output = Result<(), JsValue>> + 'static) {
    spawn_local(async { report(task.await) });
}

pub fn report(result: Result<(), JsValue>) {
    if let Err(error) = result {
        let text = error.unchecked_ref::<js_sys::Object>().to_string();
        element("error").set_text_content(Some(&String::from(text)));
    }
}
