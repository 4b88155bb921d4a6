//! Sends any bytes of a broker to a client's SCRAM login. Unless they contain the signature of the
//! one conversation that the seeds have, no byte passes between the client and the broker.
//!
//! An input is the size of the pieces in which the bytes arrive, and then the bytes.

use bytes::Bytes;
use tabmq_base::time::Instant;
use tabmq_protocol::messages::{SaslAuthenticateResponse, SaslHandshakeResponse};
use tabmq_protocol::typed::encode_response;
use tabmq_sasl::client::{Credentials, Event, Login};
use tabmq_sasl::scram::to_base64;
use tabmq_sasl::{ScramMechanism, Secret};

use super::script::Script;

const MECHANISM: ScramMechanism = ScramMechanism::Sha256;
const REQUEST: &[u8] = b"\0\0\0\x07request";
const RESPONSE: &[u8] = b"\0\0\0\x08response";
/// That of the login's requests.
const CORRELATION_ID: i32 = i32::MAX;

pub fn run(data: &[u8]) {
    is_logged_in(data);
}

/// True if the client's request has reached the broker.
pub fn is_logged_in(data: &[u8]) -> bool {
    thread_local! {
    static SIGNATURE: String = conversation().1;
    }
    let mut script = Script(data);
    let piece = usize::from(script.byte()) + 1;
    let bytes = script.rest();
    let mut login = started();
    let mut is_logged_in = false;
    let mut passes = false;
    login.sent(Instant(0), Bytes::from_static(REQUEST));
    for piece in bytes.chunks(piece) {
        login.received(Instant(0), Bytes::copy_from_slice(piece));
        if let Some(Event::SaltPassword { iterations, .. }) = login.take_event() {
            assert!((4096..=1_000_000).contains(&iterations));
            login.salted(&salted_password());
        }
        is_logged_in |= std::iter::from_fn(|| login.pop_for_broker()).any(|bytes| bytes == REQUEST);
        passes |= login.pop_for_client().is_some();
    }
    // Base64's padding is optional.
    let signature = SIGNATURE.with(|signature| signature.trim_end_matches('=').to_owned());
    let is_signed = bytes
        .windows(signature.len())
        .any(|window| window == signature.as_bytes());
    assert!(
        is_signed || !(is_logged_in || passes),
        "only a broker that knows the password is trusted"
    );
    is_logged_in
}

fn started() -> Login {
    Login::new(
        Credentials::Scram {
            mechanism: MECHANISM,
            username: "alice".into(),
        },
        Secret::new([1; 32]),
    )
}

/// Stands for the result of PBKDF2, which the login leaves to its host.
fn salted_password() -> Secret {
    Secret::new([7; 32])
}

fn response(token: String, session_lifetime_ms: i64) -> Bytes {
    let body = SaslAuthenticateResponse {
        auth_bytes: token.into(),
        session_lifetime_ms,
        ..Default::default()
    };
    encode_response(1, CORRELATION_ID, body).expect("the response can be written")
}

/// The broker's responses before its last one, and the token of that.
fn conversation() -> (Vec<u8>, String) {
    let handshake = SaslHandshakeResponse::default().with_mechanisms(vec!["SCRAM-SHA-256".into()]);
    let handshake =
        encode_response(1, CORRELATION_ID, handshake).expect("the response can be written");
    let mut login = started();
    login.received(Instant(0), handshake.clone());
    let first = std::iter::from_fn(|| login.pop_for_broker())
        .last()
        .expect("the client goes on");
    let first = String::from_utf8_lossy(&first);
    let (_, nonce) = first
        .split_once(",r=")
        .expect("the first token has a nonce");
    let challenge = format!("r={nonce}x,s=c2FsdA==,i=4096");
    let signed = format!("n=alice,r={nonce},{challenge},c=biws,r={nonce}x");
    let signature =
        MECHANISM.server_signature(&MECHANISM.keys(&salted_password()), signed.as_bytes());
    (
        [handshake, response(challenge, 0)].concat(),
        format!("v={}", to_base64(signature.expose())),
    )
}

/// The inputs with which a run starts.
pub fn seeds() -> Vec<Vec<u8>> {
    let (start, signature) = conversation();
    // The last response must come in a later piece than the challenge, as it would from a real
    // broker.
    let seed = |(piece, session_ms): (usize, i64)| {
        [
            &[piece as u8 - 1],
            &start[..],
            &response(signature.clone(), session_ms),
            RESPONSE,
        ]
        .concat()
    };
    [(1, 0), (1, 5000), (start.len(), 0), (start.len(), i64::MAX)]
        .map(seed)
        .into()
}
