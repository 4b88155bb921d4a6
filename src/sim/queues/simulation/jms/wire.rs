//! The protocol of a JMS client: STOMP or AMQP 1.0. The AMQP 1.0 client is translated from and to
//! STOMP's frames, so that both share one script and one ledger.

use std::collections::VecDeque;

use bytes::Bytes;
use tabmq_amqp1::sections::{Sections, header, property};
use tabmq_amqp1::types::{Fields, Value, code};
use tabmq_stomp::frame::Frame;

use crate::StompClient;
use crate::amqp1::{Amqp1Client, FIRST_COUNT, Incoming};

pub(super) enum Wire {
    Stomp(StompClient),
    Amqp1(Box<Translator>),
}

impl Wire {
    pub(super) fn is_stomp(&self) -> bool {
        matches!(self, Self::Stomp(_))
    }

    pub(super) fn send(&mut self, command: &str, headers: &[(&str, &str)], body: &[u8]) {
        match self {
            Self::Stomp(stomp) => stomp.send(command, headers, body),
            Self::Amqp1(amqp) => amqp.send(command, headers, body),
        }
    }

    pub(super) fn take_bytes(&mut self) -> Option<Bytes> {
        match self {
            Self::Stomp(stomp) => stomp.take_bytes(),
            Self::Amqp1(amqp) => amqp.take_bytes(),
        }
    }

    /// The frames that these bytes complete.
    pub(super) fn receive(&mut self, bytes: &[u8]) -> Vec<Frame> {
        match self {
            Self::Stomp(stomp) => {
                stomp.receive(bytes);
                std::iter::from_fn(|| stomp.pop()).collect()
            }
            Self::Amqp1(amqp) => amqp.receive(bytes),
        }
    }
}

/// An AMQP 1.0 producer or queue consumer in ActiveMQ's dialect, driven by STOMP frames. It
/// supports no transactions, scheduled messages or receipts for acks.
pub(super) struct Translator {
    client: Amqp1Client,
    delivery_count: u32,
    /// The delivery count at which the link's credit ends.
    credit_limit: u32,
    /// One credit for each message that the consumer has settled since the last `take_bytes`.
    credit_earned: u32,
    /// The credit that was earned before the last `take_bytes`. The next call grants it, so that
    /// credit follows a step after the settlement.
    credit_due: u32,
    /// The messages that wait for credit.
    unsent: VecDeque<Vec<u8>>,
    /// The delivery ids of the sent messages that have no outcome yet.
    unsettled: VecDeque<u32>,
    is_producer: bool,
}

impl Translator {
    pub(super) fn new(is_producer: bool) -> Self {
        let mut client = Amqp1Client::new(4096, u32::MAX / 2);
        if is_producer {
            client.attach_sender(None);
        }
        let delivery_count = if is_producer { FIRST_COUNT } else { 0 };
        let (unsent, unsettled) = Default::default();
        Self {
            client,
            delivery_count,
            credit_limit: delivery_count,
            credit_earned: 0,
            credit_due: 0,
            unsent,
            unsettled,
            is_producer,
        }
    }

    fn send(&mut self, command: &str, headers: &[(&str, &str)], body: &[u8]) {
        let find = |name| {
            headers
                .iter()
                .find(|(key, _)| *key == name)
                .map(|(_, value)| *value)
        };
        let get = |name| find(name).expect("the script gives this header");
        let number = |text: &str| text.parse::<i32>().expect("the header is a number");
        let address = || get("destination")[1..].replacen('/', "://", 1);
        match command {
            "SEND" => {
                let mut properties = Fields::new(code::PROPERTIES);
                properties.set(
                    property::MESSAGE_ID,
                    Value::string(format!("ID:{}", get("number"))),
                );
                properties.set(property::TO, Value::string(address()));
                properties.set(
                    property::GROUP_ID,
                    find("JMSXGroupID").map_or(Value::Null, Value::string),
                );
                let sequence = find("JMSXGroupSeq").map(|text| Value::Uint(number(text) as u32));
                properties.set(property::GROUP_SEQUENCE, sequence.unwrap_or_default());

                let application_properties = vec![
                    (Value::string("number"), Value::Int(number(get("number")))),
                    (Value::string("colour"), Value::string(get("colour"))),
                ];

                let mut payload = Vec::new();
                Value::composite(code::HEADER, vec![Value::Bool(true)]).write(&mut payload);
                properties.into_value().write(&mut payload);
                Value::described(
                    code::APPLICATION_PROPERTIES,
                    Value::Map(application_properties),
                )
                .write(&mut payload);
                Value::described(code::DATA, Value::Binary(body.to_vec().into()))
                    .write(&mut payload);
                self.unsent.push_back(payload);
            }
            "SUBSCRIBE" => {
                let filter = find("selector")
                    .map(|it| ("apache.org:selector-filter:string", Value::string(it)));
                self.client
                    .attach_receiver(&address(), false, filter.as_slice());
                self.grant_credit(number(get("activemq.prefetchSize")) as u32);
            }
            "ACK" | "NACK" => {
                let id = number(get("id")) as u32;
                let outcome = if command == "ACK" {
                    code::ACCEPTED
                } else {
                    code::REJECTED
                };
                self.client
                    .settle(id, id, Value::composite(outcome, Vec::new()));
                self.credit_earned += 1;
                if id.is_multiple_of(4) {
                    // Sometimes withdraw all credit. The messages that the server then takes back
                    // must be neither lost nor duplicated.
                    self.client
                        .flow(Some((self.delivery_count, 0)), false, false);
                }
            }
            _ => unreachable!("the script has no {command} for AMQP 1.0"),
        }
    }

    fn grant_credit(&mut self, more: u32) {
        self.credit_limit += more;
        self.client.flow(
            Some((self.delivery_count, self.credit_limit - self.delivery_count)),
            false,
            false,
        );
    }

    fn take_bytes(&mut self) -> Option<Bytes> {
        let credit_due = std::mem::replace(
            &mut self.credit_due,
            std::mem::take(&mut self.credit_earned),
        );
        if credit_due > 0 {
            self.grant_credit(credit_due);
        }

        while (self.credit_limit.wrapping_sub(self.delivery_count) as i32) > 0
            && let Some(payload) = self.unsent.pop_front()
        {
            self.unsettled
                .push_back(self.client.transfer(&payload, false, false));
            self.delivery_count = self.delivery_count.wrapping_add(1);
        }
        self.client.take_bytes()
    }

    fn receive(&mut self, bytes: &[u8]) -> Vec<Frame> {
        self.client.receive(bytes);
        let mut frames = Vec::new();
        while let Some(incoming) = self.client.pop() {
            match incoming {
                Incoming::Message(id, payload) => {
                    assert!(
                        self.delivery_count < self.credit_limit,
                        "a transfer is beyond the link's credit"
                    );
                    self.delivery_count += 1;
                    frames.push(message_frame(id, payload));
                }
                Incoming::Frame(fields) => self.on_performative(&fields, &mut frames),
            }
        }
        frames
    }

    fn on_performative(&mut self, fields: &Fields, frames: &mut Vec<Frame>) {
        let number = |index| fields.number(index).expect("a field is a number");
        let outcome = || {
            Fields::of(fields.get(4).clone())
                .ok()
                .flatten()
                .map(|state| state.code)
        };
        let frame = |command: &'static str| Frame {
            command: command.into(),
            ..Frame::default()
        };

        match fields.code {
            code::SASL_MECHANISMS | code::SASL_OUTCOME | code::OPEN => {}
            code::BEGIN => frames.push(frame("CONNECTED")),
            code::ATTACH => frames.extend((!self.is_producer).then(|| frame("RECEIPT"))),
            code::FLOW => {
                if let (true, Some(count), Some(credit)) = (self.is_producer, number(5), number(6))
                {
                    self.credit_limit = count.wrapping_add(credit);
                }
            }
            code::DISPOSITION if outcome() == Some(code::ACCEPTED) => {
                let first = number(1).expect("a disposition has a first id");
                for offset in 0..=number(2).unwrap_or(first).wrapping_sub(first) {
                    let id = first.wrapping_add(offset);
                    assert_eq!(
                        self.unsettled.pop_front(),
                        Some(id),
                        "outcomes come in order"
                    );
                    frames.push(frame("RECEIPT"));
                }
            }
            _ => frames.push(Frame {
                body: format!("{fields:?}").into(),
                ..frame("ERROR")
            }),
        }
    }
}

fn message_frame(id: u32, payload: Bytes) -> Frame {
    let sections = Sections::read(payload).expect("a message is valid");
    let message_id = sections
        .properties
        .get(property::MESSAGE_ID)
        .as_text()
        .expect("a message has an id");
    let mut headers = vec![
        ("ack".into(), id.to_string().into()),
        ("message-id".into(), message_id.clone()),
    ];
    if sections.header.get(header::DELIVERY_COUNT).as_integer() > Some(0) {
        headers.push(("redelivered".into(), "true".into()));
    }
    let body = sections.payload.slice(sections.parts[0].content.clone());
    Frame {
        command: "MESSAGE".into(),
        headers,
        body,
        ..Frame::default()
    }
}
