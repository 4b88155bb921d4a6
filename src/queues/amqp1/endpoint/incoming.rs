//! A client's messages: their credit, their frames and their settlement.

use bytes::Bytes;

use super::links::no_recovery;
use super::session::Partial;
use super::{Endpoint, LinkId, Request, Socket, write};
use crate::error::{Condition, Error};
use crate::field::transfer;
use crate::frame;
use crate::limits::{CREDIT, PARTIAL_BYTES_MAX};
use crate::performatives::{State, accepted};
use crate::types::{Fields, Value, code};

/// The session's window is announced again after this many frames.
const WINDOW_RENEWAL: u32 = 1 << 30;

/// An `accepted` disposition, whose range can be extended while it is the output's last frame.
#[derive(Debug, Clone)]
pub(crate) struct Accepted {
    channel: u16,
    first: u32,
    last: u32,
    /// Where it is in the output.
    start: usize,
    frame: Vec<u8>,
}

impl Endpoint {
    /// Settles a client's message with this state. Does nothing once the server has detached.
    pub(crate) fn settle(&mut self, link: LinkId, id: u32, state: Value, socket: &mut Socket) {
        let Some(channel) = self
            .links
            .get(&link)
            .filter(|it| !it.is_detached)
            .map(|it| it.channel)
        else {
            return;
        };
        let disposition = |first, state| {
            vec![
                Value::Bool(true),
                Value::Uint(first),
                Value::Uint(id),
                Value::Bool(true),
                state,
            ]
        };
        if state != accepted() {
            return write(socket, channel, code::DISPOSITION, disposition(id, state));
        }

        let output = &mut socket.output;
        // Extend the previous disposition if possible. Its range must not wrap around, because the
        // frame would then shrink, and callers rely on the output only growing.
        let grown = self.accepted.take().filter(|it| {
            it.channel == channel
                && it.last.checked_add(1) == Some(id)
                && output.get(it.start..) == Some(&it.frame)
        });
        let (first, start) = grown.map_or((id, output.len()), |it| (it.first, it.start));
        output.truncate(start);
        frame::write(
            output,
            channel,
            code::DISPOSITION,
            disposition(first, state),
            &[],
        );
        self.accepted = Some(Accepted {
            channel,
            first,
            last: id,
            start,
            frame: output[start..].to_vec(),
        });
    }

    /// Gives the credit that was withheld while `Socket::is_blocked`.
    pub(crate) fn unblock(&mut self, socket: &mut Socket) {
        for id in Vec::from_iter(self.links.keys().copied()) {
            self.renew(id, socket);
        }
    }

    /// True if a client's sender has no credit left.
    pub(crate) fn is_starved(&self) -> bool {
        self.links
            .values()
            .any(|link| !link.is_outgoing && link.is_live() && link.credit == 0)
    }

    pub(super) fn renew(&mut self, id: LinkId, socket: &mut Socket) {
        let Some((link, session)) = self.link_and_session(id) else {
            return;
        };
        let may_send = link.is_never_blocked || !socket.is_blocked;
        if !link.is_outgoing && link.is_live() && link.credit <= CREDIT / 2 && may_send {
            link.credit = CREDIT;
            session.write_flow(Some(link), socket);
        }
    }

    pub(super) fn transfer(
        &mut self,
        channel: u16,
        fields: Fields,
        payload: Bytes,
        socket: &mut Socket,
    ) -> Result<(), Error> {
        let session = self.session(channel)?;
        session.next_incoming = session.next_incoming.wrapping_add(1);
        if session.next_incoming.is_multiple_of(WINDOW_RENEWAL) {
            session.write_flow(None, socket);
        }

        let id = self.link_of(channel, fields.required(transfer::HANDLE)?)?;
        // A client keeps sending until it has read the server's detach. Drop those frames.
        if self
            .links
            .get(&id)
            .is_some_and(|link| !link.is_detached && link.is_closed_by_client.is_none())
        {
            match self.assemble_message(id, fields, payload) {
                Ok(()) => self.renew(id, socket),
                Err(error) => self.fail(id, &error, socket),
            }
        }
        Ok(())
    }

    /// Adds a transfer frame to its message, and passes the message on once it is complete.
    fn assemble_message(
        &mut self,
        id: LinkId,
        mut fields: Fields,
        payload: Bytes,
    ) -> Result<(), Error> {
        let Some(link) = self.links.get_mut(&id) else {
            return Ok(());
        };
        let has_more = fields.flag(transfer::MORE)?;
        let is_aborted = fields.flag(transfer::ABORTED)?;
        if fields.flag(transfer::RESUME)? {
            return Err(no_recovery());
        }
        if fields
            .number(transfer::MESSAGE_FORMAT)?
            .is_some_and(|format| format != 0)
        {
            return Err(
                Condition::NOT_IMPLEMENTED.because("only the message format 0 is supported")
            );
        }

        let mut message = match link.partial.take() {
            Some(partial) => partial,
            None if link.is_outgoing || link.credit == 0 => {
                return Err(Condition::TRANSFER_LIMIT_EXCEEDED.because("the link has no credit"));
            }
            None => Partial {
                id: fields.required(transfer::DELIVERY_ID)?,
                is_settled: false,
                transaction: None,
                bytes: Vec::new(),
            },
        };
        self.partial_bytes -= message.bytes.len();
        if fields
            .number(transfer::DELIVERY_ID)?
            .is_some_and(|id| id != message.id)
        {
            return Err(
                Condition::ILLEGAL_STATE.because("a delivery began before the last one had ended")
            );
        }

        message.is_settled |= fields.flag(transfer::SETTLED)?;
        message.transaction = State::of(fields.take(transfer::STATE))?
            .transaction
            .or(message.transaction);
        let size = message.bytes.len() + payload.len();
        let most = self.offer.message_bytes_max;
        if size > most {
            let text = format!("message size exceeds the maximum of {most} bytes");
            return Err(Condition::MESSAGE_SIZE_EXCEEDED.because(text));
        }

        if has_more && !is_aborted {
            if self.partial_bytes + size > PARTIAL_BYTES_MAX {
                let text = format!("incomplete messages have more than {PARTIAL_BYTES_MAX} bytes");
                return Err(Condition::RESOURCE_LIMIT_EXCEEDED.because(text));
            }
            message.bytes.extend_from_slice(&payload);
            self.partial_bytes += size;
            link.partial = Some(message);
            return Ok(());
        }

        link.delivery_count = link.delivery_count.wrapping_add(1);
        link.credit = link.credit.saturating_sub(1);
        if !is_aborted {
            let Partial {
                id: delivery,
                is_settled,
                transaction,
                bytes,
            } = message;
            let payload = if bytes.is_empty() {
                payload
            } else {
                [&bytes[..], &payload].concat().into()
            };
            let delivery = (!is_settled).then_some(delivery);
            self.requests.push_back(Request::Message {
                link: id,
                id: delivery,
                transaction,
                payload,
            });
        }
        Ok(())
    }
}
