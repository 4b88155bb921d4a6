//! The protocol headers, SASL and the open.

use bytes::Bytes;
use tabmq_base::time::{Duration, Instant};
use tabmq_queues::Queues;

use super::{Endpoint, Phase, Request, Socket, write};
use crate::error::{Condition, Error};
use crate::field::{open, sasl_init};
use crate::frame::{HEADER, SASL_HEADER};
use crate::limits::{FRAME_BYTES_MAX, FRAME_BYTES_MIN, IDLE_TIMEOUT_MS};
use crate::performatives::Open;
use crate::types::{Fields, Value, code};

impl Endpoint {
    /// Sends the SASL outcome. After a refusal, the socket stays open until the client closes it or
    /// draining times out.
    pub(crate) fn answer_login(&mut self, now: Instant, is_accepted: bool, socket: &mut Socket) {
        write(
            socket,
            0,
            code::SASL_OUTCOME,
            vec![Value::Ubyte((!is_accepted).into())],
        );
        if is_accepted {
            self.phase = Phase::Header
        } else {
            socket.drain(now)
        }
    }

    pub(crate) fn open(
        &mut self,
        capabilities: &[&str],
        properties: Vec<(Value, Value)>,
        socket: &mut Socket,
    ) {
        let mut open = vec![Value::Null; open::PROPERTIES + 1];
        open[open::CONTAINER_ID] = Value::string("tabmq");
        open[open::MAX_FRAME_SIZE] = Value::Uint(FRAME_BYTES_MAX);
        open[open::CHANNEL_MAX] = Value::Ushort(self.offer.channel_max);
        open[open::IDLE_TIME_OUT] = if self.offer.is_in_process {
            Value::Null
        } else {
            Value::Uint(IDLE_TIMEOUT_MS)
        };
        open[open::OFFERED_CAPABILITIES] = Value::symbols(capabilities);
        open[open::PROPERTIES] = Value::Map(properties);
        write(socket, 0, code::OPEN, open);
        socket.end_handshake();
        self.phase = Phase::Open;
    }

    /// Reads a protocol header. A wrong one is answered with the right one, and ends the
    /// connection.
    pub(super) fn read_header(&mut self, socket: &mut Socket) -> bool {
        if socket.input.len() < HEADER.len() {
            return false;
        }
        let expected = if self.phase == Phase::SaslHeader {
            SASL_HEADER
        } else {
            HEADER
        };
        socket.output.extend_from_slice(&expected);
        let header = socket.take(expected.len());
        if header != expected[..] {
            self.close(None, socket);
            if header == HEADER[..] {
                self.requests.push_back(Request::SkippedLogin);
            }
        } else if self.phase == Phase::SaslHeader {
            write(
                socket,
                0,
                code::SASL_MECHANISMS,
                vec![Value::symbols(&["PLAIN", "ANONYMOUS"])],
            );
            self.phase = Phase::Login;
        } else {
            self.phase = Phase::Opening;
        }
        true
    }

    pub(super) fn read_login(&mut self, now: Instant, init: &Fields, socket: &mut Socket) {
        let login = match init.get(sasl_init::MECHANISM).as_str() {
            Some("ANONYMOUS") => Some(None),
            Some("PLAIN") => init
                .binary(sasl_init::INITIAL_RESPONSE)
                .ok()
                .and_then(read_plain)
                .map(Some),
            _ => None,
        };
        match login {
            Some(login) => self.requests.push_back(Request::Login(login)),
            None => self.answer_login(now, false, socket),
        }
    }

    pub(super) fn read_open(&mut self, mut open: Fields, socket: &mut Socket) -> Result<(), Error> {
        self.frame_bytes_max = open.number(open::MAX_FRAME_SIZE)?.unwrap_or(u32::MAX);
        if self.frame_bytes_max < FRAME_BYTES_MIN {
            let text = format!("max-frame-size must be at least {FRAME_BYTES_MIN} bytes");
            return Err(Condition::INVALID_FIELD.because(text));
        }
        let beat_after = open.number(open::IDLE_TIME_OUT)?.unwrap_or(0).div_ceil(2);
        let silence_max = if self.offer.is_in_process {
            0
        } else {
            2 * IDLE_TIMEOUT_MS
        };
        socket.set_heartbeats(
            Duration::from_millis(beat_after.into()),
            Duration::from_millis(silence_max.into()),
        );
        self.requests.push_back(Request::Open(Open {
            container_id: open
                .text(open::CONTAINER_ID)?
                .unwrap_or_default()
                .to_owned(),
            hostname: open.text(open::HOSTNAME)?.map(str::to_owned),
            properties: open.take(open::PROPERTIES),
        }));
        Ok(())
    }
}

/// Warns of a client that has skipped SASL. It is told no cause, and may retry for ever.
pub(crate) fn warn_of_skipped_login(queues: &mut Queues) {
    let text = "refused an AMQP 1.0 client that skipped the login (SASL). Give it a user name: in rhea, the option username.";
    queues.warn("unsupported protocols", "AMQP 1.0 without SASL", text);
}

/// RFC 4616. Nobody may act as another user.
fn read_plain(response: &Bytes) -> Option<(String, Bytes)> {
    match response.splitn(4, |byte| *byte == 0).collect::<Vec<_>>()[..] {
        [identity, user, password] if identity.is_empty() || identity == user => Some((
            std::str::from_utf8(user).ok()?.to_owned(),
            response.slice_ref(password),
        )),
        _ => None,
    }
}
