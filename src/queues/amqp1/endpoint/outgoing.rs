//! The server's messages: credit, draining, the session's window, and the client's settlements.

use bytes::{Buf, Bytes};
use tabmq_queues::mutation::{Mutation, mutated};

use super::session::{Outgoing, left_of};
use super::{Endpoint, LinkId, Request, Socket, write};
use crate::error::{Condition, Error};
use crate::field::{disposition, flow};
use crate::frame;
use crate::performatives::State;
use crate::types::{Fields, Value, code};

/// The most bytes of a transfer frame before its payload.
const TRANSFER_BYTES_MAX: u32 = 48;

impl Endpoint {
    /// How many messages the link takes now: none while its session's window is closed.
    pub(crate) fn credit(&self, id: LinkId) -> u32 {
        let link = self
            .links
            .get(&id)
            .filter(|link| link.is_outgoing && link.is_live());
        link.filter(|link| {
            self.sessions
                .get(&link.channel)
                .is_some_and(|session| session.has_room())
        })
        .map_or(0, |link| link.credit)
    }

    /// True if the client waits for `drained`, which is due when the source has no more messages.
    pub(crate) fn is_draining(&self, id: LinkId) -> bool {
        self.credit(id) > 0 && self.links.get(&id).is_some_and(|link| link.drains)
    }

    /// Uses up the credit if the link `is_draining`, and tells the client.
    pub(crate) fn drained(&mut self, id: LinkId, socket: &mut Socket) {
        let is_draining = self.is_draining(id);
        if let Some(link) = self.links.get_mut(&id).filter(|_| is_draining) {
            link.delivery_count = link
                .delivery_count
                .wrapping_add(std::mem::take(&mut link.credit));
            link.owes_flow = true;
            self.pay_flow(id, socket);
            self.requests.push_back(Request::Credit(id));
        }
    }

    /// Sends a message, which takes one credit. It is sent settled, unless it has a token for
    /// `Request::Settled`. False if it was not sent: the link has no credit, has ended, or ends now
    /// because the message is too large for the client.
    pub(crate) fn send(
        &mut self,
        id: LinkId,
        token: Option<u64>,
        payload: Bytes,
        socket: &mut Socket,
    ) -> bool {
        let Some((link, session)) = self.link_and_session(id) else {
            return false;
        };
        if !link.is_outgoing || !link.is_live() || link.credit == 0 {
            return false;
        }
        let size = payload.len() as u64;
        let most = link.message_bytes_max;
        if most > 0 && size > most {
            let text = format!("message size ({size} bytes) > maximum message size ({most} bytes)");
            self.fail(id, &Condition::MESSAGE_SIZE_EXCEEDED.because(text), socket);
            return false;
        }

        link.delivery_count = link.delivery_count.wrapping_add(1);
        link.credit -= 1;
        link.owes_flow |= link.drains && link.credit == 0;
        link.waiting += 1;
        let channel = link.channel;
        let had_room = session.has_room();
        session.waiting.push_back(Outgoing {
            link: id,
            token,
            id: None,
            rest: payload,
        });
        self.write_waiting(channel, had_room, socket);
        true
    }

    pub(super) fn flow(
        &mut self,
        channel: u16,
        flow: &Fields,
        socket: &mut Socket,
    ) -> Result<(), Error> {
        let session = self.session(channel)?;
        let had_room = session.has_room();
        let wants_echo = flow.flag(flow::ECHO)?;
        session.window = left_of(
            flow.required(flow::INCOMING_WINDOW)?,
            flow.number(flow::NEXT_INCOMING_ID)?.unwrap_or(0),
            session.next_outgoing,
        );
        match flow.number(flow::HANDLE)? {
            Some(handle) => {
                let id = self.link_of(channel, handle)?;
                self.link_flow(id, flow, wants_echo)?;
                self.pay_flow(id, socket);
                self.renew(id, socket);
            }
            None if wants_echo => session.write_flow(None, socket),
            None => {}
        }
        self.write_waiting(channel, had_room, socket);
        Ok(())
    }

    fn link_flow(&mut self, id: LinkId, flow: &Fields, wants_echo: bool) -> Result<(), Error> {
        let Some(link) = self.links.get_mut(&id) else {
            return Ok(());
        };
        link.owes_flow |= wants_echo;
        if !link.is_outgoing {
            // A sender gives up credit by advancing its delivery count.
            let count = flow
                .number(flow::DELIVERY_COUNT)?
                .filter(|_| link.partial.is_none())
                .unwrap_or(link.delivery_count);
            link.credit = left_of(link.credit, link.delivery_count, count).min(link.credit);
            link.delivery_count = count;
            return Ok(());
        }

        if let Some(credit) = flow.number(flow::LINK_CREDIT)? {
            let credit = credit.saturating_add(mutated(Mutation::PrefetchOffByOne).into());
            link.credit = left_of(
                credit,
                flow.number(flow::DELIVERY_COUNT)?.unwrap_or(0),
                link.delivery_count,
            );
        }
        link.drains = flow.flag(flow::DRAIN)?;
        link.owes_flow |= link.drains && link.credit == 0;
        self.requests
            .extend(link.is_live().then_some(Request::Credit(id)));
        Ok(())
    }

    /// Writes the flow frame that a link owes, unless its attach or its messages must go first.
    pub(super) fn pay_flow(&mut self, id: LinkId, socket: &mut Socket) {
        let Some((link, session)) = self.link_and_session(id) else {
            return;
        };
        if link.is_live() && link.waiting == 0 && std::mem::take(&mut link.owes_flow) {
            session.write_flow(Some(link), socket);
        }
    }

    /// Writes frames as far as the window allows, and tells the dialect if the session's window has
    /// opened or closed.
    fn write_waiting(&mut self, channel: u16, had_room: bool, socket: &mut Socket) {
        let part_max = (self.frame_bytes_max - TRANSFER_BYTES_MAX) as usize;
        let Some(session) = self.sessions.get_mut(&channel) else {
            return;
        };
        while session.window > 0
            && let Some(message) = session.waiting.front_mut()
            && let Some(link) = self.links.get_mut(&message.link)
        {
            let id = *message.id.get_or_insert_with(|| {
                if let Some(token) = message.token {
                    session
                        .unsettled
                        .insert(session.next_delivery, (message.link, token));
                    link.unsettled += 1;
                }
                session.next_delivery += 1;
                (session.next_delivery - 1) as u32
            });

            let length = message.rest.len().min(part_max);
            let has_more = length < message.rest.len();
            let fields = vec![
                Value::Uint(link.handle),
                Value::Uint(id),
                Value::Binary(Bytes::copy_from_slice(&id.to_be_bytes())),
                Value::Uint(0),
                Value::Bool(message.token.is_none()),
                Value::Bool(has_more),
            ];
            frame::write(
                &mut socket.output,
                channel,
                code::TRANSFER,
                fields,
                &message.rest[..length],
            );

            message.rest.advance(length);
            session.next_outgoing = session.next_outgoing.wrapping_add(1);
            session.window -= 1;
            // Stop extending the last disposition: bytes of a payload could be mistaken for it.
            self.accepted = None;
            if !has_more {
                session.waiting.pop_front();
                link.waiting -= 1;
                if link.waiting == 0 && std::mem::take(&mut link.owes_flow) {
                    session.write_flow(Some(link), socket);
                }
            }
        }

        if session.has_room() != had_room {
            let sends = |id: &&LinkId| {
                self.links
                    .get(*id)
                    .is_some_and(|it| it.is_outgoing && it.is_live())
            };
            self.requests.extend(
                session
                    .handles
                    .values()
                    .filter(sends)
                    .map(|id| Request::Credit(*id)),
            );
        }
    }

    pub(super) fn disposition(
        &mut self,
        channel: u16,
        mut fields: Fields,
        socket: &mut Socket,
    ) -> Result<(), Error> {
        let first = fields.required(disposition::FIRST)?;
        let is_settled = fields.flag(disposition::SETTLED)?;
        let last = fields.number(disposition::LAST)?.unwrap_or(first);
        let is_receiver = fields.flag(disposition::ROLE)?;
        let state = State::of(fields.get(disposition::STATE).clone())?;
        let next = self.session(channel)?.next_delivery;

        if last.wrapping_sub(first) > i32::MAX as u32 {
            return Err(
                Condition::INVALID_FIELD.because("a disposition's last id is before its first")
            );
        }
        // The server settles a client's messages first, and keeps no state that is not an outcome.
        if !is_receiver || !is_settled && state.outcome.is_none() {
            return Ok(());
        }

        // Widen the client's 32-bit ids by counting back from the next id.
        let start = next - u64::from((next as u32).wrapping_sub(first));
        let end = start + u64::from(last.wrapping_sub(first));
        let mut runs: Vec<(LinkId, Vec<u64>)> = Vec::new();
        let unsettled = &mut self.session(channel)?.unsettled;
        while let Some((&id, &(link, token))) = unsettled
            .range(start..)
            .next()
            .filter(|(id, _)| **id <= end)
        {
            unsettled.remove(&id);
            match runs.last_mut() {
                Some((owner, tokens)) if *owner == link => tokens.push(token),
                _ => runs.push((link, vec![token])),
            }
        }

        for (id, tokens) in runs {
            if let Some(link) = self.links.get_mut(&id) {
                link.unsettled -= tokens.len() as u32;
            }
            self.requests
                .push_back(Request::Settled(id, tokens, state.clone()));
        }

        if !is_settled {
            fields.set(disposition::ROLE, Value::Bool(false));
            fields.set(disposition::SETTLED, Value::Bool(true));
            let answer = (0..=disposition::STATE)
                .map(|index| fields.take(index))
                .collect();
            write(socket, channel, code::DISPOSITION, answer);
        }
        Ok(())
    }
}
