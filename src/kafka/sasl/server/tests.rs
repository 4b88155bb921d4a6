//! The bytes of the responses are compared with Kafka's in tests/clients/kafka/logins.

use tabmq_protocol::messages::MetadataRequest;
use tabmq_protocol::messages::{SaslAuthenticateRequest, SaslHandshakeRequest};
use tabmq_protocol::typed::{decode_response, encode_request};

use super::*;
use crate::scram::{from_base64, to_base64};
use crate::users::{Change, Credential};
use crate::{ScramMechanism, Secret};

const SCRAM: ScramMechanism = ScramMechanism::Sha512;

struct Bench {
    login: Login,
    users: ConfiguredUsers,
    changes: Option<Changes>,
}

impl Bench {
    fn after_handshake(mechanism: &'static str, version: i16) -> Self {
        let users = ConfiguredUsers::new(
            [("a,b".to_owned(), Secret::new("pencil"))],
            Secret::new("key"),
        );
        let mut bench = Self {
            login: Login::new([7; 18]),
            users,
            changes: Some(Changes::new()),
        };
        let handshake = SaslHandshakeRequest::default().with_mechanism(mechanism.into());
        assert!(matches!(
            bench.send(&encode_request(version, 1, None, handshake).unwrap()),
            Step::Send(_)
        ));
        bench
    }

    fn with_change(change: Change) -> Self {
        let changes = [("a,b".to_owned(), [(SCRAM, change)].into_iter().collect())]
            .into_iter()
            .collect();
        Self {
            changes: Some(changes),
            ..Self::after_handshake("SCRAM-SHA-512", 1)
        }
    }

    fn send(&mut self, bytes: &[u8]) -> Step {
        self.login.receive(bytes);
        let api_versions = &|_: &ApiVersionsRequest, _| ApiVersionsResponse::default();
        self.login.next(&Context {
            users: &self.users,
            changes: self.changes.as_ref(),
            api_versions,
        })
    }

    /// Sends both messages of SCRAM. `echo` makes the nonce of the second one.
    fn scram(&mut self, password: &str, echo: fn(&str) -> String) -> Step {
        let bare = "n=a=2Cb,r=mine";
        let frame = match self.send(&token(&format!("n,,{bare}"))) {
            Step::Send(frame) => frame,
            other => return other,
        };
        let (_, response) =
            decode_response::<SaslAuthenticateResponse>(1, frame.slice(4..)).unwrap();
        let challenge = str::from_utf8(&response.auth_bytes).unwrap();
        let values: Vec<&str> = challenge
            .split(',')
            .map(|attribute| &attribute[2..])
            .collect();
        let salt = from_base64(values[1]).unwrap();
        let salted =
            SCRAM.salted_password(&Secret::new(password), &salt, values[2].parse().unwrap());
        let last = format!("c=biws,r={}", echo(values[0]));
        let proof = SCRAM.client_proof(&salted, format!("{bare},{challenge},{last}").as_bytes());
        self.send(&token(&format!("{last},p={}", to_base64(&proof))))
    }
}

fn token(text: &str) -> Bytes {
    let request = SaslAuthenticateRequest::default().with_auth_bytes(text.to_owned().into());
    encode_request(1, 2, None, request).unwrap()
}

fn stored(password: &str) -> Change {
    let keys = SCRAM.keys(&SCRAM.salted_password(&Secret::new(password), b"salt", 3));
    Change::Set(Credential {
        salt: b"salt".into(),
        iterations: 3,
        keys,
    })
}

fn is_accepted(step: &Step) -> bool {
    matches!(step, Step::Accepted { user, .. } if user == "a,b")
}

#[test]
fn what_follows_a_login_is_handed_over_and_what_follows_a_refusal_is_dropped() {
    let metadata =
        tabmq_protocol::encode_request(1, 3, None, MetadataRequest::default().into()).unwrap();
    let mut bench = Bench::after_handshake("PLAIN", 1);
    let step = bench.send(&[token("\0a,b\0pencil"), metadata.clone()].concat());
    assert!(matches!(step, Step::Accepted { unread, .. } if unread == metadata));

    let mut bench = Bench::after_handshake("PLAIN", 1);
    let step = bench.send(&[token("\0a,b\0pen"), token("\0a,b\0pencil")].concat());
    assert!(matches!(step, Step::Refused { .. }));
    assert!(matches!(
        bench.send(&token("\0a,b\0pencil")),
        Step::Wait(Need::Bytes)
    ));
    assert_eq!(bench.login.held_bytes(), 0);
}

#[test]
fn a_configured_users_keys_are_derived_on_demand_and_once() {
    let mut bench = Bench::after_handshake("SCRAM-SHA-512", 1);
    let step = bench.scram("pencil", str::to_owned);
    assert!(matches!(step, Step::Wait(Need::Keys(name, SCRAM)) if name == "a,b"));
    assert!(bench.users.derive_keys("a,b", SCRAM));
    assert!(!bench.users.derive_keys("a,b", SCRAM));
    assert!(is_accepted(&bench.send(&[])));
}

#[test]
fn a_stored_change_takes_precedence_over_the_configured_password() {
    assert!(is_accepted(
        &Bench::with_change(stored("new")).scram("new", str::to_owned)
    ));
    for change in [stored("new"), Change::Deleted] {
        assert!(matches!(
            Bench::with_change(change).scram("pencil", str::to_owned),
            Step::Refused { .. }
        ));
    }
}

#[test]
fn a_proof_counts_only_for_the_nonce_of_its_challenge() {
    let scram = |echo| Bench::with_change(stored("new")).scram("new", echo);
    assert!(
        is_accepted(&scram(|nonce| format!("mine{nonce}"))),
        "as from an old librdkafka"
    );
    assert!(matches!(scram(|_| "mine".to_owned()), Step::Refused { .. }));
    assert!(matches!(
        scram(|nonce| format!("{nonce}x")),
        Step::Refused { .. }
    ));
}

#[test]
fn scram_waits_for_current_metadata_and_plain_does_not() {
    let mut bench = Bench {
        changes: None,
        ..Bench::after_handshake("SCRAM-SHA-512", 1)
    };
    assert!(matches!(
        bench.send(&token("n,,n=a=2Cb,r=mine")),
        Step::Wait(Need::Changes)
    ));
    bench.changes = Some(Changes::new());
    assert!(matches!(bench.send(&[]), Step::Send(_)));

    let mut bench = Bench {
        changes: None,
        ..Bench::after_handshake("PLAIN", 0)
    };
    assert!(is_accepted(&bench.send(b"\0\0\0\x0b\0a,b\0pencil")));
}

#[test]
fn first_messages_of_scram_are_parsed_as_in_the_rfc() {
    for (first, is_valid) in [
        ("n,a=a=2Cb,n=a=2Cb,r=x", true),
        ("n,,m=reserved,n=a=2Cb,r=x,more=1", true),
        ("y,,n=a=2Cb,r=x", false),
        ("p=tls-unique,,n=a=2Cb,r=x", false),
        ("n,a=,n=a=2Cb,r=x", false),
        ("n,,n=a,b,r=x", false),
        ("n,,n=a=2Cb,r=", false),
        ("n,,n=a=2Cb,r=x y", false),
        ("n,,n=a=2Cb", false),
        ("", false),
    ] {
        let step = Bench::after_handshake("SCRAM-SHA-256", 1).send(&token(first));
        assert_eq!(matches!(step, Step::Send(_)), is_valid, "{first}");
    }
}
