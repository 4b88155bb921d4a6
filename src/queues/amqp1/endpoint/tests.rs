//! The endpoint's answers, as fe2o3-amqp-types reads them.

use fe2o3_amqp_types::messaging::{Source, Target};
use fe2o3_amqp_types::performatives::Performative;
use tabmq_base::time::Duration;

use super::*;
use crate::limits::CREDIT;
use crate::performatives::{Outcome, accepted};
use Value::{Bool, Null, Uint};

const NOW: Instant = Instant(0);
const LINK: LinkId = 1;

struct Rig {
    endpoint: Endpoint,
    socket: Socket,
}

impl Rig {
    /// A session with this window, and a link whose counters begin at `count`.
    fn new(is_receiver: bool, window: u32, count: u32) -> Self {
        let offer = Offer {
            channel_max: 3,
            handle_max: 3,
            message_bytes_max: 2000,
            is_in_process: false,
        };
        let mut rig = Self {
            endpoint: Endpoint::new(offer),
            socket: Socket::new(NOW, Duration::from_secs(10)),
        };
        rig.receive(&frame::SASL_HEADER);
        rig.frame(code::SASL_INIT, vec![Value::symbol("ANONYMOUS")], &[]);
        rig.endpoint.answer_login(NOW, true, &mut rig.socket);
        rig.receive(&frame::HEADER);
        rig.socket.output.clear();
        rig.frame(
            code::OPEN,
            vec![Value::string("client"), Null, Uint(512)],
            &[],
        );
        rig.endpoint
            .open(&["ANONYMOUS-RELAY"], Vec::new(), &mut rig.socket);
        rig.frame(
            code::BEGIN,
            vec![Null, Uint(count), Uint(window), Uint(window)],
            &[],
        );
        let mut attach = vec![
            Value::string("link"),
            Uint(0),
            Bool(is_receiver),
            Null,
            Null,
        ];
        attach.push(value_of(&Source::builder().address("q").build()));
        attach.push(value_of(&Target::builder().address("q").build()));
        attach.extend([Null, Null, Uint(count)]);
        let Some(Request::Attach(LINK, attach)) = rig.frame(code::ATTACH, attach, &[]).pop() else {
            panic!()
        };
        rig.endpoint.accept(LINK, *attach, false, &mut rig.socket);
        let answers = rig.answers();
        assert!(matches!(&answers[2].0, Performative::Attach(attach) if attach.source.is_some()));
        if is_receiver {
            let (link, session) = rig.endpoint.link_and_session(LINK).unwrap();
            (link.delivery_count, session.next_outgoing) = (count, count);
            session.next_delivery += u64::from(count);
        }
        rig.endpoint.requests.clear();
        rig
    }

    fn receive(&mut self, bytes: &[u8]) -> Vec<Request> {
        self.socket.receive(NOW, bytes);
        while self.endpoint.read(NOW, &mut self.socket) {}
        self.endpoint.requests.drain(..).collect()
    }

    fn frame(&mut self, code: u64, fields: Vec<Value>, payload: &[u8]) -> Vec<Request> {
        let mut bytes = Vec::new();
        frame::write(&mut bytes, 0, code, fields, payload);
        self.receive(&bytes)
    }

    /// `seen` counts both frames and messages.
    fn flow(&mut self, seen: u32, window: u32, credit: u32, drains: bool) {
        let mut fields = [seen, window, 0, window, 0, seen, credit]
            .map(Uint)
            .to_vec();
        fields.extend([Null, Bool(drains)]);
        self.frame(code::FLOW, fields, &[]);
    }

    fn transfer(&mut self, id: u32, has_more: bool, payload: &[u8]) -> Vec<Request> {
        self.frame(
            code::TRANSFER,
            vec![Uint(0), Uint(id), Null, Null, Null, Bool(has_more)],
            payload,
        )
    }

    fn send(&mut self, token: u64, payload: &[u8]) -> bool {
        self.endpoint.send(
            LINK,
            Some(token),
            Bytes::copy_from_slice(payload),
            &mut self.socket,
        )
    }

    fn answers(&mut self) -> Vec<(Performative, Bytes)> {
        let mut output = Bytes::from(self.socket.take_output(NOW));
        let mut answers = Vec::new();
        while let Some(length) = frame::measure(&output).unwrap() {
            assert!(length <= 512);
            let bytes = output.split_to(length);
            let payload = frame::read(&bytes).unwrap().unwrap().payload;
            answers.push((
                serde_amqp::from_slice(&bytes[8..length - payload.len()]).unwrap(),
                payload,
            ));
        }
        answers
    }

    /// The cause in the last answer, which must close the link or the connection.
    fn cause(&mut self) -> String {
        match self.answers().pop().unwrap().0 {
            Performative::Close(close) => close.error.unwrap().description.unwrap(),
            Performative::Detach(detach) => detach.error.unwrap().description.unwrap(),
            other => panic!("{other:?}"),
        }
    }
}

fn value_of(value: &impl serde::Serialize) -> Value {
    crate::types::Reader::new(&serde_amqp::to_vec(value).unwrap().into())
        .value()
        .unwrap()
}

#[test]
fn credit_and_settlements_hold_when_the_counters_wrap() {
    let first = u32::MAX - 1;
    let mut rig = Rig::new(true, 100, first);
    rig.flow(first, 100, 4, false);
    assert!((0..3).all(|token| rig.send(token, b"message")));
    // The client has seen one of the three.
    rig.flow(u32::MAX, 100, 3, false);
    assert_eq!(rig.endpoint.credit(LINK), 1);
    rig.flow(u32::MAX, 100, 1, false);
    assert!(!rig.send(3, b"message"));

    let range = vec![Bool(true), Uint(u32::MAX), Uint(5), Bool(true), accepted()];
    let [Request::Settled(LINK, tokens, state)] = &rig.frame(code::DISPOSITION, range, &[])[..]
    else {
        panic!()
    };
    assert_eq!(
        (&tokens[..], &state.outcome),
        (&[1, 2][..], &Some(Outcome::Accepted))
    );
}

#[test]
fn a_drain_is_answered_after_the_frames_that_wait_for_the_window() {
    let mut rig = Rig::new(true, 1, 0);
    rig.flow(0, 1, 5, true);
    assert!(rig.send(0, &[7; 1000]));
    assert!(!rig.endpoint.is_draining(LINK));
    let mut answers = rig.answers();
    assert_eq!(answers.len(), 1);

    rig.frame(code::FLOW, [1, 10, 0, 10].map(Uint).to_vec(), &[]);
    rig.endpoint.drained(LINK, &mut rig.socket);
    answers.extend(rig.answers());
    let Some((Performative::Flow(flow), _)) = answers.pop() else {
        panic!()
    };
    assert_eq!(
        (flow.delivery_count, flow.link_credit, flow.drain),
        (Some(5), Some(0), true)
    );
    assert_eq!(
        Vec::from_iter(answers.iter().flat_map(|(_, part)| part.to_vec())),
        [7; 1000]
    );
}

#[test]
fn a_sender_gets_credit_unless_it_is_blocked_and_may_not_exceed_it() {
    let first = u32::MAX - 10;
    let mut rig = Rig::new(false, 100, first);
    (0..CREDIT / 2).for_each(|id| assert_eq!(rig.transfer(id, false, b"message").len(), 1));
    let Some((Performative::Flow(flow), _)) = rig.answers().pop() else {
        panic!()
    };
    assert_eq!(
        (flow.delivery_count, flow.link_credit),
        (Some(first.wrapping_add(CREDIT / 2)), Some(CREDIT))
    );

    rig.socket.is_blocked = true;
    (0..CREDIT).for_each(|id| assert_eq!(rig.transfer(id, false, b"message").len(), 1));
    assert!(rig.answers().is_empty() && rig.endpoint.is_starved());
    assert!(matches!(
        rig.transfer(0, false, b"message")[..],
        [Request::Detach { link: LINK, .. }]
    ));
    assert_eq!(rig.cause(), "the link has no credit");
}

#[test]
fn frames_are_joined_up_to_the_largest_message() {
    let mut rig = Rig::new(false, 100, 0);
    assert!(rig.transfer(0, true, b"first ").is_empty());
    let [
        Request::Message {
            payload,
            id: Some(0),
            ..
        },
    ] = &rig.transfer(0, false, b"last")[..]
    else {
        panic!()
    };
    assert_eq!(payload, "first last");

    (0..3).for_each(|_| drop(rig.transfer(1, true, &[0; 1000])));
    assert_eq!(
        rig.cause(),
        "message size exceeds the maximum of 2000 bytes"
    );
    assert_eq!(
        (rig.endpoint.partial_bytes, rig.socket.is_open()),
        (0, true)
    );
}

#[test]
fn accepted_messages_share_a_disposition_until_it_is_sent() {
    let mut rig = Rig::new(false, 100, 0);
    let mut ranges = Vec::new();
    for ids in [&[u32::MAX, 0, 1, 3][..], &[4]] {
        ids.iter()
            .for_each(|id| rig.endpoint.settle(LINK, *id, accepted(), &mut rig.socket));
        for (answer, _) in rig.answers() {
            let Performative::Disposition(disposition) = answer else {
                panic!()
            };
            ranges.push((disposition.first, disposition.last.unwrap()));
        }
    }
    assert_eq!(ranges, [(u32::MAX, u32::MAX), (0, 1), (3, 3), (4, 4)]);
}

#[test]
fn what_is_kept_of_a_frame_is_limited() {
    let mut rig = Rig::new(true, 100, 0);
    rig.flow(0, 100, 1, false);
    assert!(rig.send(0, b"message"));
    let error = Value::composite(
        code::ERROR,
        vec![Value::symbol("own"), Value::string("한".repeat(9000))],
    );
    let rejection = vec![
        Bool(true),
        Uint(0),
        Null,
        Bool(true),
        Value::composite(code::REJECTED, vec![error]),
    ];
    let [Request::Settled(.., state)] = &rig.frame(code::DISPOSITION, rejection, &[])[..] else {
        panic!()
    };
    assert_eq!(
        state.outcome,
        Some(Outcome::Rejected(Some("한".repeat(4096 / 3))))
    );

    rig.frame(code::ATTACH, vec![Value::List(vec![Null; 5000])], &[]);
    assert_eq!(rig.cause(), "there are more than 4096 values");
}

#[test]
fn a_frame_that_is_too_large_or_too_deep_closes_the_connection_with_the_cause() {
    let mut rig = Rig::new(false, 100, 0);
    rig.receive(&u32::MAX.to_be_bytes());
    assert_eq!(
        rig.cause(),
        "frame size (4294967295 bytes) is not between 8 and 131072 bytes"
    );
    assert!(rig.socket.is_closed());

    let mut rig = Rig::new(false, 100, 0);
    rig.frame(
        code::FLOW,
        vec![(0..100).fold(Null, |inner, _| Value::List(vec![inner]))],
        &[],
    );
    assert_eq!(rig.cause(), "values are nested more than 32 deep");
    assert!(rig.socket.is_closed());
}
