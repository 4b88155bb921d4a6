//! Shows what the server lacks, and lets the user decide about the changes that have failed.

use serde::Deserialize;
use tabmq::{Error, FailedRecord, Outbox, OutboxState};
use wasm_bindgen::JsValue;

use crate::page::{self, append, element, emptied, on};

/// What lists and items have in common.
#[derive(Deserialize)]
struct Titled {
    title: String,
}

pub async fn show(outbox: Outbox) -> Result<(), JsValue> {
    let mut states = outbox.states();
    while let Some(state) = states.next().await {
        element("status").set_text_content(Some(&summary(&state)));
        page::show("login", state.error.and_then(|it| it.status()) == Some(401));
        page::report(show_failed(&outbox).await);
    }
    Ok(())
}

fn summary(state: &OutboxState) -> String {
    match (state.waiting, state.failed) {
        (0, 0) => "The server has all changes.".into(),
        (waiting, failed) => format!("Changes to send: {waiting}. Failed: {failed}."),
    }
}

async fn show_failed(outbox: &Outbox) -> Result<(), JsValue> {
    let failed = outbox.failed(100).await?;
    let list = emptied("failed");
    for FailedRecord { record, error, .. } in failed {
        let (mine, theirs) = (title(record.json()), title(record.base_json()));
        let text = format!("Mine: {mine}. The server's: {theirs}. {error} ");
        let item = append(&list, "li", &text);

        let (retrying, id) = (outbox.clone(), record.id.clone());
        let retry = async move || Ok(retrying.retry(&id).await.map(drop)?);
        on(&append(&item, "button", "Keep mine"), "click", retry);
        let (cancelling, id) = (outbox.clone(), record.id);
        let cancel = async move || Ok(cancelling.cancel(&id).await.map(drop)?);
        on(&append(&item, "button", "Discard"), "click", cancel);
    }
    Ok(())
}

fn title(row: Result<Option<Titled>, Error>) -> String {
    match row {
        Ok(Some(Titled { title })) => title,
        Ok(None) => "none".into(),
        Err(error) => error.to_string(),
    }
}
