//! The server's side of an OpenWire connection. It handles the commands in order, and writes their
//! responses.

use std::collections::VecDeque;

use bytes::Buf;
use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_jms::{Client, ConsumerNumber, Context, Error, Event, Link, Progress, Wire};

use crate::codec::{Broken, Reader, Writer};
use crate::ids::Id;
use crate::{handshake, message, types};

/// The most bytes of a frame. The client learns it, and refuses a larger message itself.
pub(crate) const FRAME_BYTES_MAX: usize = 64 << 20;
/// The most bytes of the first frame.
const OFFER_BYTES_MAX: usize = 64 << 10;

/// What is to be done when a command has been answered.
#[derive(Debug, Clone, Default)]
pub(crate) struct Reply {
    /// The command's id, if it has asked for a response.
    command: Option<i32>,
    /// A producer with a window, and the bytes to return to that window.
    pub window: Option<(Id, usize)>,
    pub closes: bool,
    /// True if the error is a refused login.
    is_denied: bool,
}

impl Reply {
    /// Refuses a client without a valid login, and ends its connection.
    pub(crate) fn deny(&mut self, error: Error) -> Result<(), Error> {
        self.is_denied = true;
        self.closes = true;
        Err(error)
    }
}

/// The state of one connection.
#[derive(Debug, Clone, Default)]
pub struct OpenWire {
    has_format: bool,
    /// True if the client reconnects, and then repeats what had no response.
    pub(crate) is_fault_tolerant: bool,
    replies: VecDeque<Reply>,
    pub(crate) consumers: SortedMap<Id, ConsumerNumber>,
    pub(crate) consumer_ids: SortedMap<ConsumerNumber, Id>,
    /// The producers with a window.
    pub(crate) windows: SortedSet<Id>,
}

impl Wire for OpenWire {
    fn read(&mut self, link: &mut Link, client: &mut Client, context: &mut Context) -> Progress {
        let Some((size, rest)) = link.input.split_first_chunk() else {
            return Progress::Incomplete;
        };
        let size = u32::from_be_bytes(*size) as usize;

        let mut reply = Reply::default();
        client.begin_request(true);
        let result = if size
            > if self.has_format {
                FRAME_BYTES_MAX
            } else {
                OFFER_BYTES_MAX
            } {
            Err(Broken(
                "The frame is larger than 64 MiB, or this is not OpenWire",
            ))
        } else if link.is_blocked
            && size > 0
            && matches!(rest.first(), Some(types::MESSAGE..=types::BLOB_MESSAGE))
        {
            return Progress::Blocked;
        } else if rest.len() < size {
            return Progress::Incomplete;
        } else {
            link.input.advance(4);
            self.read_frame(
                &mut Reader(link.take(size)),
                &mut reply,
                link,
                client,
                context,
            )
        };

        let result = result.unwrap_or_else(|Broken(why)| {
            reply.closes = true;
            Err(Error::new(why))
        });
        if reply.closes {
            client.begin_request(true);
            client.close(context);
            link.drain(context.now);
        }
        if client.end_request(result, context) {
            self.replies.push_back(reply);
        }
        Progress::Handled
    }

    fn event(&mut self, event: Event, link: &mut Link) {
        let (consumer, dispatch) = match event {
            Event::Message(dispatch) => (dispatch.consumer, Some(*dispatch)),
            Event::Nothing(consumer) => (consumer, None),
            Event::Answer(result) => {
                let reply = self.replies.pop_front().unwrap_or_default();
                return self.write_reply(reply, result, link);
            }
            // The client reconnects, or throws, when the socket ends.
            Event::Closed(_) => return link.close(),
        };
        if let Some(consumer) = self.consumer_ids.get(&consumer) {
            message::write_dispatch(&mut link.output, consumer, dispatch);
        }
    }

    fn heartbeat(&self, to: &mut Vec<u8>) {
        Writer::frame(to, types::KEEP_ALIVE_INFO, |to| _ = to.zeros("ib"));
    }
}

impl OpenWire {
    /// Handles one frame. The outer error ends the connection, and the inner one refuses the
    /// command.
    fn read_frame(
        &mut self,
        from: &mut Reader,
        reply: &mut Reply,
        link: &mut Link,
        client: &mut Client,
        context: &mut Context,
    ) -> Result<Result<(), Error>, Broken> {
        let kind = from.byte()?;
        if !self.has_format {
            if kind != types::WIRE_FORMAT_INFO {
                return Err(Broken("This is not OpenWire"));
            }
            handshake::write_offer(&mut link.output);
            let silence = handshake::read_offer(from)?;
            handshake::write_broker_info(&mut link.output);
            link.set_heartbeats(silence / 3, silence);
            // A client logs in only at its first use, and keeps its socket alive until then.
            link.end_handshake();
            self.has_format = true;
            client.begin_request(false);
            return Ok(Ok(()));
        }

        let id = from.int()?;
        let wants_response = from.bool()?;
        if kind == types::KEEP_ALIVE_INFO {
            if wants_response && link.output.is_empty() {
                self.heartbeat(&mut link.output);
            }
            client.begin_request(false);
            return Ok(Ok(()));
        }

        reply.command = wants_response.then_some(id);
        client.begin_request(wants_response);
        self.handle(kind, from, wants_response, reply, client, context)
    }

    fn write_reply(&self, reply: Reply, result: Result<(), Error>, link: &mut Link) {
        let to = &mut link.output;
        let throw = |to: &mut Writer, Error { exception, text }: &Error| {
            let class = if reply.is_denied {
                "java.lang.SecurityException"
            } else {
                exception.class()
            };
            to.byte(true)
                .string(Some(class.as_bytes()))
                .string(Some(text.as_bytes()));
        };

        match (reply.command, &result) {
            (Some(id), Ok(())) => {
                Writer::frame(to, types::RESPONSE, |to| _ = to.zeros("ib").int(id))
            }
            (Some(id), Err(error)) => Writer::frame(to, types::EXCEPTION_RESPONSE, |to| {
                throw(to.zeros("ib").int(id), error)
            }),
            (None, Ok(())) => {}
            (None, Err(error)) => Writer::frame(to, types::CONNECTION_ERROR, |to| {
                throw(to.zeros("ib"), error);
                to.zeros("o");
            }),
        }

        if let Some((producer, size)) = reply.window {
            Writer::frame(to, types::PRODUCER_ACK, |to| {
                producer.write_producer(to.zeros("ib"));
                to.int(size as i32);
            });
        }
        if reply.closes {
            link.close();
        }
    }
}
