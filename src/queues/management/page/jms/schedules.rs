//! The messages that wait for their time.

use tabmq_queues::jms::{SCHEDULER, SubscriberSpec};

use super::allow;
use super::messages::message_json;
use crate::messages::transfer::{List, Transfer, count_wanted};
use crate::request::call::Call;
use crate::request::response::{Reply, Response, not_found};

/// The first `count` scheduled messages, in the order in which they were scheduled. A queue browser
/// reads them, since they may be only in the journal.
pub(crate) fn list(call: &mut Call) -> Reply<Transfer> {
    allow(call)?;
    call.open(call.queues.jms_vhost())?;
    let list = List::asked_by(call, message_json)?;
    let wanted = count_wanted(call)?;
    if wanted == 0 || call.queues.scheduled().next().is_none() {
        call.queues.barrier(call.session, false);
        return Ok(Transfer::Browse(list));
    }
    let browser = SubscriberSpec {
        is_browser: true,
        no_ack: true,
        ..SubscriberSpec::default()
    };
    call.queues.subscribe(call.session, SCHEDULER, &browser)?;
    call.queues.add_credit(call.session, wanted.into());
    Ok(Transfer::Subscribed { list, wanted })
}

/// Deletes all that waits under one `scheduledJobId`.
pub(crate) fn delete(call: &mut Call, job: &str) -> Reply {
    allow(call)?;
    if call.queues.unschedule(Some(job.as_bytes()), ..) > 0 {
        Ok(Response::empty(204))
    } else {
        Err(not_found())
    }
}
