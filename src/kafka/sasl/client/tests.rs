use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use tabmq_protocol::typed::encode_response;
use tabmq_protocol::{Request, SecretBytes, decode_request};

use super::*;

const PASSWORD: &str = "down the rabbit-hole";
const SALT: &[u8] = b"pepper";
const SCRAM: ScramMechanism = ScramMechanism::Sha512;

fn plain(authorization_id: &str, username: &str, password: &str) -> Credentials {
    let authorization_id = authorization_id.into();
    let username = username.into();
    Credentials::Plain {
        authorization_id,
        username,
        password: Secret::new(password),
    }
}

fn scram() -> Credentials {
    Credentials::Scram {
        mechanism: SCRAM,
        username: "alice".into(),
    }
}

/// Stands for the result of PBKDF2, which the login leaves to its host.
fn salted() -> Secret {
    Secret::new([7; 64])
}

/// A request or a response of the client.
fn frame(id: i32, body: &[u8]) -> Vec<u8> {
    [
        &(4 + body.len() as u32).to_be_bytes()[..],
        &id.to_be_bytes(),
        body,
    ]
    .concat()
}

fn response(body: impl ApiMessage) -> Vec<u8> {
    encode_response(VERSION, CORRELATION_ID, body)
        .unwrap()
        .into()
}

fn handshake(error_code: i16, mechanisms: &[&'static str]) -> Vec<u8> {
    let mechanisms = mechanisms
        .iter()
        .map(|name| StrBytes::from_static_str(name))
        .collect();
    response(SaslHandshakeResponse {
        error_code,
        mechanisms,
    })
}

fn accepted(token: impl Into<Bytes>, session_lifetime_ms: i64) -> Vec<u8> {
    response(SaslAuthenticateResponse {
        auth_bytes: SecretBytes::from(token),
        session_lifetime_ms,
        ..Default::default()
    })
}

/// A login with its host, and the broker's knowledge of the exchange.
struct Connection {
    login: Login,
    now: Instant,
    /// The size of the pieces in which bytes arrive.
    piece: usize,
    at_broker: Vec<u8>,
    at_client: Vec<u8>,
    end: Option<Event>,
}

impl Connection {
    fn new(credentials: Credentials, piece: usize) -> Self {
        let login = Login::new(credentials, Secret::new([1; 32]));
        let mut this = Self {
            login,
            now: Instant(0),
            piece,
            at_broker: vec![],
            at_client: vec![],
            end: None,
        };
        this.drain();
        this
    }

    fn drain(&mut self) {
        match self.login.take_event() {
            Some(Event::SaltPassword { .. }) => self.login.salted(&salted()),
            Some(event) => assert_eq!(self.end.replace(event), None),
            None => {}
        }
        self.at_broker
            .extend(std::iter::from_fn(|| self.login.pop_for_broker()).flatten());
        self.at_client
            .extend(std::iter::from_fn(|| self.login.pop_for_client()).flatten());
    }

    fn send(&mut self, bytes: &[u8]) {
        for piece in bytes.chunks(self.piece) {
            self.login.sent(self.now, Bytes::copy_from_slice(piece));
            self.drain();
        }
    }

    fn receive(&mut self, bytes: &[u8]) {
        for piece in bytes.chunks(self.piece) {
            self.login.received(self.now, Bytes::copy_from_slice(piece));
            self.drain();
        }
    }

    /// Takes the login's request, which must be all that the broker has got.
    fn request(&mut self) -> Request {
        let bytes = Bytes::from(mem::take(&mut self.at_broker));
        assert_eq!(bytes[..4], (bytes.len() as u32 - 4).to_be_bytes());
        let request = decode_request(bytes.slice(4..)).unwrap();
        assert_eq!(request.correlation_id, CORRELATION_ID);
        request.body
    }

    fn mechanism(&mut self) -> StrBytes {
        let Request::SaslHandshake(body) = self.request() else {
            panic!("no handshake")
        };
        body.mechanism
    }

    fn token(&mut self) -> String {
        let Request::SaslAuthenticate(body) = self.request() else {
            panic!("no token")
        };
        String::from_utf8(body.auth_bytes.to_vec()).unwrap()
    }

    /// Plays the broker up to its last response. Returns the client's nonce, and the right
    /// signature.
    fn scram_until_signature(&mut self) -> (String, String) {
        assert_eq!(self.mechanism().as_str(), "SCRAM-SHA-512");
        self.receive(&handshake(0, &[]));
        let first = self.token();
        let nonce = first.strip_prefix("n,,n=alice,r=").unwrap().to_owned();
        let challenge = format!("r={nonce}more,s={},i=4096", to_base64(SALT));
        self.receive(&accepted(challenge.clone(), 0));
        let last = self.token();
        let (without_proof, proof) = last.split_once(",p=").unwrap();
        let keys = SCRAM.keys(&salted());
        let signed = format!("{},{challenge},{without_proof}", &first[3..]);
        assert!(SCRAM.verify_proof(
            &keys,
            signed.as_bytes(),
            &crate::scram::from_base64(proof).unwrap()
        ));
        (
            nonce,
            format!(
                "v={}",
                to_base64(SCRAM.server_signature(&keys, signed.as_bytes()).expose())
            ),
        )
    }

    fn log_in(&mut self, session_lifetime_ms: i64) -> String {
        let (nonce, signature) = self.scram_until_signature();
        self.receive(&accepted(signature, session_lifetime_ms));
        assert_eq!(self.end, None);
        nonce
    }

    fn reason(&self) -> &str {
        match &self.end {
            Some(Event::Refused(refusal)) => &refusal.reason,
            other => panic!("no refusal: {other:?}"),
        }
    }
}

#[test]
fn plain_sends_the_tokens_of_rfc_4616() {
    for (credentials, token) in [
        (
            plain("", "tim", "tanstaaftanstaaf"),
            "\0tim\0tanstaaftanstaaf",
        ),
        (
            plain("Ursel", "Kurt", "xipj3plmq"),
            "Ursel\0Kurt\0xipj3plmq",
        ),
    ] {
        let mut connection = Connection::new(credentials, 100);
        assert_eq!(connection.mechanism().as_str(), "PLAIN");
        connection.receive(&handshake(0, &["PLAIN"]));
        assert_eq!(connection.token(), token);
        assert!(!connection.login.is_finished());
        connection.receive(&accepted("", 0));
        assert!(connection.login.is_finished());
    }
}

#[test]
fn requests_wait_for_the_login_and_then_everything_passes() {
    for piece in [1, 7, 1000] {
        let mut connection = Connection::new(scram(), piece);
        let requests = [frame(1, b"one"), frame(2, b"two")].concat();
        let responses = frame(1, b"answer");
        connection.send(&requests[..13]);
        connection.log_in(0);
        connection.send(&requests[13..]);
        connection.receive(&responses);
        assert_eq!(
            (connection.at_broker, connection.at_client),
            (requests, responses)
        );
        assert!(connection.login.is_finished());
    }
}

#[test]
fn a_limited_session_is_renewed_between_two_requests_while_responses_pass() {
    for piece in [1, 7, 1000] {
        let mut connection = Connection::new(scram(), piece);
        let first_nonce = connection.log_in(10_000);
        let early = frame(1, &[1; 50]);
        let late = frame(2, &[2; 50]);
        let answer = frame(1, &[3; 50]);
        connection.now = Instant(7999);
        connection.send(&early[..20]);
        connection.now = Instant(8000);
        connection.send(&early[20..]);
        assert_eq!(mem::take(&mut connection.at_broker), early);
        connection.receive(&answer[..20]);
        connection.send(&late);
        connection.receive(&answer[20..]);
        assert_ne!(connection.log_in(10_000), first_nonce);
        assert_eq!((connection.at_broker, connection.at_client), (late, answer));
        assert!(!connection.login.is_finished());
    }
}

#[test]
fn a_session_lasts_a_second_at_least_and_a_refused_renewal_only_closes_the_connection() {
    let mut connection = Connection::new(scram(), 100);
    connection.log_in(1);
    connection.now = Instant(999);
    connection.send(&frame(1, b""));
    assert_eq!(mem::take(&mut connection.at_broker), frame(1, b""));
    connection.now = Instant(1000);
    connection.send(&frame(2, b""));
    connection.mechanism();
    connection.receive(&handshake(ErrorCode::IllegalSaslState.code(), &[]));
    assert_eq!(
        (connection.end, connection.at_broker),
        (Some(Event::Broken), vec![])
    );
}

#[test]
fn a_refusal_says_why_without_control_characters() {
    let failed = |message: Option<&'static str>| {
        let error_message = message.map(StrBytes::from_static_str);
        let failure = SaslAuthenticateResponse {
            error_code: 58,
            error_message,
            ..Default::default()
        };
        [handshake(0, &[]), response(failure)].concat()
    };
    for (bytes, reason) in [
        (
            handshake(33, &["GSSAPI", "OAUTH\nBEARER"]),
            "the broker offers only gssapi, oauth bearer",
        ),
        (handshake(34, &[]), "this listener takes no login"),
        (handshake(35, &[]), "error 35"),
        (
            frame(CORRELATION_ID, &[0]),
            "the broker's answer is cut short",
        ),
        (
            failed(Some("Invalid\x1b[2Jpassword")),
            "Invalid [2Jpassword",
        ),
        (failed(None), "error 58"),
    ] {
        let mut connection = Connection::new(plain("", "alice", PASSWORD), 3);
        connection.receive(&bytes);
        assert_eq!(connection.reason(), reason);
    }
}

#[test]
fn a_probe_learns_the_mechanisms_and_never_logs_in() {
    let mut probe = Connection::new(Credentials::Probe, 100);
    assert_eq!(probe.mechanism().as_str(), "");
    probe.receive(&handshake(33, &["PLAIN", "SCRAM-SHA-256"]));
    let Some(Event::Refused(refusal)) = probe.end else {
        panic!("no refusal")
    };
    assert_eq!(refusal.offered.unwrap(), ["plain", "scram-sha-256"]);
    let mut probe = Connection::new(Credentials::Probe, 100);
    probe.receive(&handshake(0, &[]));
    assert_eq!(probe.end, Some(Event::Broken));
}

#[test]
fn a_foreign_or_oversized_response_closes_the_connection_at_its_head() {
    let oversized = frame(CORRELATION_ID, &vec![0; RESPONSE_BYTES_MAX as usize - 7]);
    for head in [&frame(1, b"early")[..8], &oversized[..8], b"HTTP/1.1"] {
        let mut connection = Connection::new(scram(), 100);
        connection.receive(head);
        assert_eq!(
            (connection.end, connection.at_client),
            (Some(Event::Broken), vec![])
        );
    }
}

#[test]
fn the_login_counts_its_own_bytes_and_never_shows_the_password() {
    let mut login = Login::new(plain("", "alice", PASSWORD), Secret::new([1; 32]));
    login.sent(Instant(0), frame(1, b"waits").into());
    let responses = [handshake(0, &[]), accepted("", 0)].concat();
    login.received(
        Instant(0),
        [&responses[..], &frame(1, b"passes")].concat().into(),
    );
    let shown = format!("{login:?}");
    assert!(
        shown.contains("alice") && !shown.contains("rabbit") && !shown.contains("114, 97"),
        "{shown}"
    );
    let sent = std::iter::from_fn(|| login.pop_for_broker())
        .flatten()
        .count()
        - frame(1, b"waits").len();
    assert_eq!(
        login.take_own_bytes(),
        OwnBytes {
            sent,
            received: responses.len()
        }
    );
    assert_eq!(login.take_own_bytes(), OwnBytes::default());
}

/// What a broker without the password can send. The challenge gets it past the nonce.
fn forged(nonce: String) -> impl Strategy<Value = Vec<u8>> {
    let bytes = || prop::collection::vec(any::<u8>(), 0..80);
    let challenge = accepted(format!("r={nonce}x,s=cGVwcGVy,i=4096"), 0);
    prop_oneof![
        bytes(),
        bytes().prop_map(|body| frame(CORRELATION_ID, &body)),
        (0..3i16).prop_map(|code| handshake(code * 33, &["PLAIN"])),
        (bytes(), any::<i64>()).prop_map(|(token, ms)| accepted(token, ms)),
        bytes().prop_map(|signature| accepted(format!("v={}", to_base64(&signature)), 0)),
        (any::<prop::sample::Index>(), any::<u8>()).prop_map({
            let challenge = challenge.clone();
            move |(at, flip)| {
                let mut changed = challenge.clone();
                *at.get_mut(&mut changed) ^= flip;
                changed
            }
        }),
        Just(challenge),
    ]
}

fn nonce() -> String {
    Connection::new(scram(), 1000).scram_until_signature().0
}

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::with_cases(500)
    })]

    #[test]
    fn no_bytes_of_a_broker_without_the_password_open_the_connection(
        honest_steps in 0..3usize,
        responses in prop::collection::vec(forged(nonce()), 1..5),
        piece in 1..200usize,
    ) {
        let mut connection = Connection::new(scram(), piece);
        connection.send(&frame(1, b"private"));
        match honest_steps {
            0 => {}
            1 => connection.receive(&handshake(0, &[])),
            _ => drop(connection.scram_until_signature()),
        }
        connection.receive(&responses.concat());
        prop_assert_eq!(connection.login.sessions, 0);
        prop_assert!(connection.at_client.is_empty());
        prop_assert!(!connection.at_broker.windows(7).any(|bytes| bytes == b"private"));
        // The login waits only for the rest of a response, so it ends within one more of the
        // largest size.
        connection.piece = usize::MAX;
        connection.receive(&vec![0; RESPONSE_BYTES_MAX as usize + 8]);
        prop_assert!(connection.end.is_some());
    }

    #[test]
    fn a_signature_with_any_bit_changed_is_refused(at in 0..64usize, bit in 0..8u8) {
        let mut connection = Connection::new(scram(), 1000);
        let mut signature = crate::scram::from_base64(&connection.scram_until_signature().1[2..]).unwrap();
        signature[at] ^= 1u8 << bit;
        connection.receive(&accepted(format!("v={}", to_base64(&signature)), 0));
        prop_assert_eq!(connection.reason(), "the broker's signature is wrong");
    }

    #[test]
    fn any_bytes_in_a_limited_session_reach_the_client_unchanged(
        bytes in prop::collection::vec(prop_oneof![Just(0), any::<u8>()], 0..200),
        piece in 1..50usize,
    ) {
        let mut connection = Connection::new(scram(), piece);
        connection.log_in(i64::MAX);
        connection.receive(&bytes);
        // Only an incomplete head is held back.
        prop_assert!(bytes.starts_with(&connection.at_client) && bytes.len() - connection.at_client.len() < 8);
    }
}
