//! A client's messages, its requests to the coordinator, and its outcomes.

use bytes::Bytes;
use tabmq_jms::limits::PROPERTY_BYTES_MAX;
use tabmq_jms::{Address, Client, Context, Error, Sending, Verdict};

use super::inbound::{self, malformed};
use super::links::{Link, Role, parse_address};
use super::{ActiveMq, NO_XA, Reply};
use crate::endpoint::LinkId;
use crate::field::{declare, discharge};
use crate::performatives::{Outcome, State, accepted};
use crate::sections::{Sections, property};
use crate::types::{Fields, Value, code};

impl ActiveMq {
    pub(super) fn transfer(
        &mut self,
        link: LinkId,
        id: Option<u32>,
        transaction: Option<Bytes>,
        payload: Bytes,
        client: &mut Client,
        context: &mut Context,
    ) {
        let Some(Link { role, .. }) = self.links.get_mut(&link) else {
            return;
        };
        if let (Role::Producer(_), Some(bytes)) = (&role, &mut self.blocked_bytes) {
            *bytes += payload.len();
        }

        client.begin_request(id.is_some());
        let result = Sections::read(payload)
            .map_err(malformed)
            .and_then(|sections| match role {
                Role::Producer(to) => {
                    send(to.clone(), &sections, transaction.as_ref(), client, context)
                }
                Role::Coordinator(open) => {
                    coordinate(&sections, open, &mut self.last_transaction, client, context)
                }
                Role::Consumer(_) => Err(Error::new("A receiver can't send")),
            });

        // Qpid JMS commits without waiting for the outcomes of a transaction's sends.
        if let (Err(error), Some(name)) = (&result, &transaction) {
            client.fail_transaction(name, error);
        }
        let state = result.clone().unwrap_or_default();
        self.answer(
            Reply::Transfer(link, id, state),
            result.map(drop),
            client,
            context,
        );
    }

    pub(super) fn settle(
        &self,
        id: LinkId,
        sequences: &[u64],
        state: State,
        client: &mut Client,
        context: &mut Context,
    ) {
        let Some(Link {
            role: Role::Consumer(consumer),
            ..
        }) = self.links.get(&id)
        else {
            return;
        };
        let number = consumer.number;
        let transaction = state.transaction.as_deref();
        let verdict = match state
            .outcome
            .unwrap_or_else(|| consumer.default_outcome.clone())
        {
            Outcome::Accepted => Verdict::Ack,
            Outcome::Rejected(cause) => Verdict::Reject(cause.map(Bytes::from)),
            Outcome::Modified {
                is_undeliverable: true,
                ..
            } => Verdict::Reject(None),
            Outcome::Modified { has_failed, .. } => {
                return client.release(number, sequences, has_failed, context);
            }
            Outcome::Released => return client.release(number, sequences, false, context),
        };

        for run in sequences.chunk_by(|one, next| one + 1 == *next) {
            // Settling fails if the transaction has ended, or can only be rolled back.
            if client
                .settle(
                    number,
                    run[0]..=run[run.len() - 1],
                    verdict.clone(),
                    transaction,
                    context,
                )
                .is_err()
            {
                client.release(number, run, true, context);
            }
        }
    }
}

/// Returns the delivery's state.
fn send(
    to: Option<Vec<Address>>,
    sections: &Sections,
    transaction: Option<&Bytes>,
    client: &mut Client,
    context: &mut Context,
) -> Result<Value, Error> {
    // Limit the addresses, because each name in a list takes many times its length in memory.
    let is_long = |index| {
        sections
            .properties
            .get(index)
            .as_text()
            .is_some_and(|it| it.len() > PROPERTY_BYTES_MAX)
    };
    if is_long(property::TO) || is_long(property::REPLY_TO) {
        return Err(Error::new(format!(
            "An address has at most {PROPERTY_BYTES_MAX} bytes"
        )));
    }

    let to = to.or_else(|| Some(parse_address(sections.properties.get(property::TO).as_str()?).0));
    let to =
        to.ok_or_else(|| Error::new("Missing to field for message sent to an anonymous producer"))?;
    let (mut message, cuts) = inbound::read(sections, context.queues.date().as_timestamp())?;
    if message.id.is_empty() {
        message.id = context.queues.new_jms_id().into();
    }
    let sending = Sending {
        to,
        bytes: sections.payload.len() + message.body.len(),
        message,
        producer: None,
    };
    let complete = |message: &mut _| inbound::complete(message, sections, &cuts);
    client.send_with(
        sending,
        transaction.map(|name| &name[..]),
        &complete,
        context,
    )?;

    Ok(match transaction {
        Some(name) => Value::composite(
            code::TRANSACTIONAL_STATE,
            vec![Value::Binary(name.clone()), accepted()],
        ),
        None => accepted(),
    })
}

/// Declares or discharges a transaction, and returns the delivery's state. `open` has the link's
/// open transactions.
fn coordinate(
    sections: &Sections,
    open: &mut Vec<Bytes>,
    last: &mut u64,
    client: &mut Client,
    context: &mut Context,
) -> Result<Value, Error> {
    match sections.value().and_then(Fields::of).map_err(malformed)? {
        Some(declare) if declare.code == code::DECLARE => {
            if *declare.get(declare::GLOBAL_ID) != Value::Null {
                return Err(Error::new(NO_XA));
            }
            *last += 1;
            let name = Bytes::from(last.to_string());
            client.begin(&name)?;
            open.push(name.clone());
            Ok(Value::composite(code::DECLARED, vec![Value::Binary(name)]))
        }
        Some(discharge) if discharge.code == code::DISCHARGE => {
            let name = discharge.binary(discharge::TXN_ID).map_err(malformed)?;
            let fails = discharge.flag(discharge::FAIL).map_err(malformed)?;
            let at = open.iter().position(|it| it == name);
            open.swap_remove(
                at.ok_or_else(|| Error::new("This link has no transaction with that id"))?,
            );
            client.discharge(name, !fails, context)?;
            Ok(accepted())
        }
        _ => Err(Error::new(
            "The coordinator takes only declare and discharge",
        )),
    }
}
