//! The virtual host of JMS as its clients see it: what ActiveMQ's web console shows and does. All
//! of it is for administrators.

pub(crate) mod destinations;
pub mod messages;
pub mod scene;
pub(crate) mod schedules;

use serde_json::{Value as Json, json};
use tabmq_queues::Table;
use tabmq_queues::jms::SELECTOR;

use crate::request::call::Call;
use crate::request::response::Reply;

pub(crate) fn vhost(call: &Call) -> Reply<Json> {
    allow(call)?;
    Ok(json!({ "name": call.queues.jms_vhost(), "is_separate": call.queues.is_jms_separate() }))
}

fn allow(call: &Call) -> Reply<()> {
    call.administrator()?;
    call.see(call.queues.jms_vhost())
}

/// The selector among the arguments of a subscription or a consumer, as its client has written it.
fn selector_in(arguments: &Table) -> Option<&str> {
    let text = arguments.get(SELECTOR)?.as_str()?;
    Some(
        text.strip_prefix(tabmq_selector::CONVERTING)
            .unwrap_or(text),
    )
}
