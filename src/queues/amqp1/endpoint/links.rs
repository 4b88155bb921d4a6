//! Beginning and ending sessions, and attaching and detaching links.

use super::session::{Link, Session, WINDOW};
use super::{Endpoint, LinkId, Request, Socket, write};
use crate::error::{Condition, Error};
use crate::field::{attach, begin, detach};
use crate::limits::LINKS_MAX;
use crate::performatives::{Attach, Terminus};
use crate::types::{Fields, Value, code};

const SETTLED: u32 = 1;

impl Endpoint {
    /// Answers an attach, and gives a client's sender its credit. With `is_never_blocked`, the link
    /// gets credit even while publishers are blocked.
    pub(crate) fn accept(
        &mut self,
        id: LinkId,
        attach: Attach,
        is_never_blocked: bool,
        socket: &mut Socket,
    ) {
        let Some(link) = self.links.get_mut(&id).filter(|link| !link.is_attached) else {
            return;
        };
        link.is_never_blocked = is_never_blocked;
        write_attach(link, Some(attach), self.offer.message_bytes_max, socket);
        if link.is_outgoing {
            self.pay_flow(id, socket);
            self.requests.push_back(Request::Credit(id));
        } else {
            self.renew(id, socket);
        }
    }

    /// Refuses an attach, ends a link, or answers a `Request::Detach`. Its unsettled messages are
    /// forgotten.
    pub(crate) fn detach(&mut self, id: LinkId, error: Option<&Error>, socket: &mut Socket) {
        let Some(link) = self.links.get_mut(&id).filter(|link| !link.is_detached) else {
            return;
        };
        if !link.is_attached {
            write_attach(link, None, self.offer.message_bytes_max, socket);
        }
        link.is_detached = true;
        let is_closed = link.is_closed_by_client.unwrap_or(true);
        let error = error.map(Error::to_value).unwrap_or_default();
        write(
            socket,
            link.channel,
            code::DETACH,
            vec![Value::Uint(link.handle), Value::Bool(is_closed), error],
        );
        self.stop(id);
    }

    /// Ends the session of this link. Each of its links gets its `Request::Detach`.
    pub(crate) fn end_session(&mut self, id: LinkId, error: &Error, socket: &mut Socket) {
        if let Some(channel) = self.links.get(&id).map(|link| link.channel)
            && self.end(channel).is_ok()
        {
            self.ending.push(channel);
            write(socket, channel, code::END, vec![error.to_value()]);
        }
    }

    /// False once the link's session has ended, or both sides have detached it.
    pub(crate) fn has_link(&self, id: LinkId) -> bool {
        self.links.contains_key(&id)
    }

    /// True from the server's detach until the client's.
    pub(crate) fn has_detached(&self, id: LinkId) -> bool {
        self.links.get(&id).is_some_and(|link| link.is_detached)
    }

    /// Ends a link because of its client's mistake.
    pub(crate) fn fail(&mut self, link: LinkId, error: &Error, socket: &mut Socket) {
        self.detach(link, Some(error), socket);
        self.requests.push_back(Request::Detach {
            link,
            is_closed: false,
        });
    }

    pub(super) fn begin(
        &mut self,
        channel: u16,
        begin: &Fields,
        socket: &mut Socket,
    ) -> Result<(), Error> {
        if channel > self.offer.channel_max {
            let text = format!(
                "channel {channel} exceeds the maximum of {}",
                self.offer.channel_max
            );
            return Err(Condition::FRAMING_ERROR.because(text));
        }
        if self.sessions.contains_key(&channel) {
            return Err(
                Condition::ILLEGAL_STATE.because(format!("channel {channel} has a session"))
            );
        }

        let next_incoming = begin.required(begin::NEXT_OUTGOING_ID)?;
        let window = begin.required(begin::INCOMING_WINDOW)?;
        // Start the 64-bit delivery ids at 2^32. A client's 32-bit id is widened by counting back
        // from the next id, and that must not go below zero.
        let session = Session {
            channel,
            next_incoming,
            window,
            next_delivery: 1 << 32,
            ..Session::default()
        };
        self.sessions.insert(channel, session);

        let mut fields = vec![Value::Ushort(channel)];
        fields.extend([0, WINDOW, WINDOW, self.offer.handle_max].map(Value::Uint));
        write(socket, channel, code::BEGIN, fields);
        Ok(())
    }

    pub(super) fn end(&mut self, channel: u16) -> Result<(), Error> {
        let session = self
            .sessions
            .remove(&channel)
            .ok_or_else(|| no_session(channel))?;
        for &id in session.handles.values() {
            let Some(link) = self.links.remove(&id) else {
                continue;
            };
            self.partial_bytes -= link.partial.map_or(0, |partial| partial.bytes.len());
            if !link.is_detached && link.is_closed_by_client.is_none() {
                self.requests.push_back(Request::Detach {
                    link: id,
                    is_closed: false,
                });
            }
        }
        Ok(())
    }

    pub(super) fn attach(
        &mut self,
        channel: u16,
        mut fields: Fields,
        socket: &mut Socket,
    ) -> Result<(), Error> {
        let handle = fields.required(attach::HANDLE)?;
        // A client may use a handle again without waiting for the answer to its detach.
        if let Ok(old) = self.link_of(channel, handle) {
            if self
                .links
                .get(&old)
                .is_some_and(|link| link.is_closed_by_client.is_none())
            {
                return Err(Condition::HANDLE_IN_USE.because(format!("handle {handle} has a link")));
            }
            self.detach(old, None, socket);
        }

        if handle > self.offer.handle_max
            || self.links.len() >= LINKS_MAX
            || self.last_link == u32::MAX
        {
            let most = self.offer.handle_max;
            let text = format!(
                "a session has handles up to {most}, and a connection at most {LINKS_MAX} links"
            );
            return Err(Condition::RESOURCE_LIMIT_EXCEEDED.because(text));
        }

        let attach = Attach {
            channel,
            handle,
            name: fields.text(attach::NAME)?.unwrap_or_default().to_owned(),
            is_receiver: fields.flag(attach::ROLE)?,
            is_presettled: fields.number(attach::SND_SETTLE_MODE)? == Some(SETTLED),
            sender_mode: fields.take(attach::SND_SETTLE_MODE),
            receiver_mode: fields.take(attach::RCV_SETTLE_MODE),
            source: Terminus::of(fields.take(attach::SOURCE))?,
            target: Terminus::of(fields.take(attach::TARGET))?,
            properties: fields.take(attach::PROPERTIES),
            answer_properties: Value::Null,
        };
        let link = Link {
            channel,
            handle,
            name: attach.name.clone(),
            is_outgoing: attach.is_receiver,
            delivery_count: if attach.is_receiver {
                0
            } else {
                fields.number(attach::INITIAL_DELIVERY_COUNT)?.unwrap_or(0)
            },
            message_bytes_max: fields
                .get(attach::MAX_MESSAGE_SIZE)
                .as_integer()
                .unwrap_or(0) as u64,
            ..Link::default()
        };

        self.last_link += 1;
        let id = self.last_link;
        self.session(channel)?.handles.insert(handle, id);
        self.links.insert(id, link);
        if fields.get(attach::UNSETTLED).entries().is_empty() {
            self.requests
                .push_back(Request::Attach(id, Box::new(attach)));
        } else {
            self.detach(id, Some(&no_recovery()), socket);
        }
        Ok(())
    }

    pub(super) fn read_detach(&mut self, channel: u16, fields: &Fields) -> Result<(), Error> {
        let id = self.link_of(channel, fields.required(detach::HANDLE)?)?;
        let is_closed = fields.flag(detach::CLOSED)?;
        if let Some(link) = self
            .links
            .get_mut(&id)
            .filter(|link| link.is_closed_by_client.is_none())
        {
            link.is_closed_by_client = Some(is_closed);
            self.requests
                .extend((!link.is_detached).then_some(Request::Detach {
                    link: id,
                    is_closed,
                }));
            self.stop(id);
        }
        Ok(())
    }

    pub(super) fn session(&mut self, channel: u16) -> Result<&mut Session, Error> {
        self.sessions
            .get_mut(&channel)
            .ok_or_else(|| no_session(channel))
    }

    pub(super) fn link_of(&mut self, channel: u16, handle: u32) -> Result<LinkId, Error> {
        let id = self.session(channel)?.handles.get(&handle).copied();
        id.ok_or_else(|| {
            Condition::UNATTACHED_HANDLE.because(format!("handle {handle} has no link"))
        })
    }

    pub(super) fn link_and_session(&mut self, id: LinkId) -> Option<(&mut Link, &mut Session)> {
        let link = self.links.get_mut(&id)?;
        let session = self.sessions.get_mut(&link.channel)?;
        Some((link, session))
    }

    /// Drops a link's messages after either side's detach, and the link after both.
    fn stop(&mut self, id: LinkId) {
        let Some((link, session)) = self.link_and_session(id) else {
            return;
        };
        if std::mem::take(&mut link.unsettled) > 0 {
            session.unsettled.retain(|_, (owner, _)| *owner != id);
        }
        if std::mem::take(&mut link.waiting) > 0 {
            session.waiting.retain(|message| message.link != id);
        }
        let partial_bytes = link.partial.take().map_or(0, |partial| partial.bytes.len());
        if link.is_detached && link.is_closed_by_client.is_some() {
            session.handles.remove(&link.handle);
            self.links.remove(&id);
        }
        self.partial_bytes -= partial_bytes;
    }
}

/// Writes the answering attach. Without `attach`, the termini are null, which announces a refusal.
fn write_attach(
    link: &mut Link,
    attach: Option<Attach>,
    message_bytes_max: usize,
    socket: &mut Socket,
) {
    let mut fields = vec![Value::Null; attach::PROPERTIES + 1];
    fields[attach::NAME] = Value::String(std::mem::take(&mut link.name).into());
    fields[attach::HANDLE] = Value::Uint(link.handle);
    fields[attach::ROLE] = Value::Bool(!link.is_outgoing);
    if let Some(Attach {
        sender_mode,
        receiver_mode,
        source,
        target,
        answer_properties,
        ..
    }) = attach
    {
        fields[attach::SND_SETTLE_MODE] = sender_mode;
        fields[attach::RCV_SETTLE_MODE] = receiver_mode;
        [fields[attach::SOURCE], fields[attach::TARGET]] =
            [source, target].map(|it| it.map(|it| it.0.into_value()).unwrap_or_default());
        fields[attach::PROPERTIES] = answer_properties;
    }
    if link.is_outgoing {
        fields[attach::INITIAL_DELIVERY_COUNT] = Value::Uint(link.delivery_count);
    } else {
        // The server settles first, whatever the client wishes.
        fields[attach::RCV_SETTLE_MODE] = Value::Ubyte(0);
        fields[attach::MAX_MESSAGE_SIZE] = Value::Ulong(message_bytes_max as u64);
    }
    write(socket, link.channel, code::ATTACH, fields);
    link.is_attached = true;
}

fn no_session(channel: u16) -> Error {
    Condition::ILLEGAL_STATE.because(format!("channel {channel} has no session"))
}

pub(super) fn no_recovery() -> Error {
    Condition::NOT_IMPLEMENTED.because("link recovery is not supported")
}
