//! Shows the lists with their items, and changes them.

use serde::Serialize;
use serde::de::DeserializeOwned;
use tabmq::{Changes, Error, RowStatus, Table};
use wasm_bindgen::prelude::*;
use web_sys::{Element, HtmlInputElement};

use crate::page::{self, append, element, input, on, spawn};
use crate::store::{List, Store, Todo};

pub fn show(store: Store) {
    let lists = store.lists.clone();
    on(&element("new-list"), "submit", async move || {
        let list = List {
            title: take(&input("title")),
            ..List::default()
        };
        Ok(lists.put(&new_key(), &list).await?)
    });
    page::show("new-list", true);

    page::report(render(&store));
    spawn(follow(store.lists.changes(), store.clone()));
    spawn(follow(store.todos.changes(), store));
}

async fn follow(mut changes: Changes, store: Store) -> Result<(), JsValue> {
    while changes.next().await.transpose()?.is_some() {
        render(&store)?;
    }
    Ok(())
}

fn render(store: &Store) -> Result<(), JsValue> {
    let lists = store.lists.rows()?;
    let parent = element("lists");
    // The sections of the lists stay, so that a change does not take away what the user is typing.
    let mut next = parent.first_element_child();
    while let Some(section) = next {
        next = section.next_element_sibling();
        let id = section.id();
        if !lists.contains_key(id.strip_prefix("list-").unwrap_or(&id)) {
            section.remove();
        }
    }
    for (key, list) in lists {
        if page::find(&format!("list-{key}")).is_none() {
            add_section(&parent, store, &key);
        }
        let heading = page::emptied(&format!("heading-{key}"));
        let title = list.map(|list| list.title);
        show_row(&heading, &store.lists, &key, title);
        page::emptied(&format!("items-{key}"));
    }

    let others = page::emptied("others");
    for (key, todo) in store.todos.rows()? {
        // An item may be unreadable, or a colleague may have deleted its list.
        let list = todo.as_ref().ok();
        let list = list.and_then(|todo| page::find(&format!("items-{}", todo.list)));
        let item = append(list.as_ref().unwrap_or(&others), "li", "");
        if let Ok(todo) = &todo {
            add_checkbox(&item, store.todos.clone(), key.clone(), todo.clone());
        }
        show_row(&item, &store.todos, &key, todo.map(|todo| todo.title));
    }
    Ok(())
}

fn add_section(parent: &Element, store: &Store, key: &str) {
    let section = append(parent, "section", "");
    section.set_id(&format!("list-{key}"));
    append(&section, "h2", "").set_id(&format!("heading-{key}"));
    append(&section, "ul", "").set_id(&format!("items-{key}"));

    let form = append(&section, "form", "");
    let title: HtmlInputElement = append(&form, "input", "").unchecked_into();
    title.set_required(true);
    title.set_title("New item");
    append(&form, "button", "Add");
    let (todos, list) = (store.todos.clone(), key.to_owned());
    on(&form, "submit", async move || {
        let todo = Todo {
            title: take(&title),
            list: list.clone(),
            ..Todo::default()
        };
        Ok(todos.put(&new_key(), &todo).await?)
    });
}

fn add_checkbox(item: &Element, todos: Table<Todo>, key: String, shown: Todo) {
    let checkbox: HtmlInputElement = append(item, "input", "").unchecked_into();
    checkbox.set_type("checkbox");
    checkbox.set_title(&shown.title);
    checkbox.set_checked(shown.is_done);
    on(&checkbox, "change", async move || {
        let shown = shown.clone();
        let toggle = move |latest: Option<Todo>| Todo {
            is_done: !shown.is_done,
            ..latest.unwrap_or_else(|| shown.clone())
        };
        Ok(todos.update(&key, toggle).await?)
    });
}

fn show_row<T: Serialize + DeserializeOwned + 'static>(
    parent: &Element,
    table: &Table<T>,
    key: &str,
    title: Result<String, Error>,
) {
    match title {
        Ok(title) => append(parent, "span", &title),
        Err(error) => append(parent, "em", &error.to_string()),
    };
    // A key that is not UTF-8 has no status, and its title shows that error.
    let note = match table.status(key) {
        Ok(RowStatus::Synced) | Err(_) => " ",
        Ok(RowStatus::Waiting) => " (not saved yet) ",
        Ok(RowStatus::Failed) => " (failed) ",
    };
    append(parent, "small", note);
    let (table, key) = (table.clone(), key.to_owned());
    let delete = async move || Ok(table.delete(&key).await?);
    on(&append(parent, "button", "Delete"), "click", delete);
}

fn take(input: &HtmlInputElement) -> String {
    let text = input.value();
    input.set_value("");
    text
}

/// Keys sort by the time of their creation, and those of two devices differ.
fn new_key() -> String {
    format!("{}-{}", js_sys::Date::now(), js_sys::Math::random())
}
