//! The virtual host `/` as JMS has it: what ActiveMQ's web console shows and does. All of it is for administrators.

pub mod destinations;
pub mod messages;
pub mod scene;
pub mod schedules;

use tabmq_queues::Table;
use tabmq_queues::jms::{SELECTOR, VHOST};

use crate::request::call::Call;
use crate::request::response::Reply;

fn allow(call: &Call) -> Reply<()> {
    call.administrator()?;
    call.see(VHOST)
}

/// The selector among the arguments of a subscription or a consumer, as its client has written it.
fn selector_in(arguments: &Table) -> Option<&str> {
    let text = arguments.get(SELECTOR)?.as_str()?;
    Some(text.strip_prefix(tabmq_selector::CONVERTING).unwrap_or(text))
}
