//! Sends any bytes to a running broker, on a connection that must log in. Unless they contain a
//! valid login, the broker answers only the requests of a login, stores nothing, closes the
//! connection in time, and goes on serving another client. No reason for a refusal has the
//! password.
//!
//! An input is a list of steps. A fuzzer can't find a SCRAM proof, so one step computes it, and may
//! then damage it.

use std::collections::VecDeque;
use std::sync::Mutex;

use bytes::Bytes;
use tabmq_base::config::{BrokerConfig, Profile};
use tabmq_base::event::ClusterEvent;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::BrokerId;
use tabmq_broker::{Broker, Conn, Input, Output};
use tabmq_protocol::messages::alter_user_scram_credentials_request::{
    ScramCredentialDeletion, ScramCredentialUpsertion,
};
use tabmq_protocol::messages::create_topics_request::CreatableTopic;
use tabmq_protocol::messages::{
    AlterUserScramCredentialsRequest, SaslAuthenticateRequest, SaslAuthenticateResponse,
    SaslHandshakeRequest,
};
use tabmq_protocol::messages::{ApiVersionsRequest, CreateTopicsRequest, MetadataRequest};
use tabmq_protocol::{
    ApiKey, ApiMessage, ErrorCode, Request, StrBytes, decode_request, encode_request, typed,
};
use tabmq_sasl::scram::{ITERATIONS_MIN, from_base64, to_base64};
use tabmq_sasl::users::ConfiguredUsers;
use tabmq_sasl::{Mechanism, ScramMechanism, Secret};
use tabmq_sim::storage::FaultyStorage;

use super::script::Script;

const PASSWORD: &str = "down the rabbit-hole";
/// No input has the password of the second user.
const USERS: [(&str, &str); 2] = [("alice", PASSWORD), ("bob", "through the looking-glass")];
const FUZZED: Conn = Conn::Client(1);
const BYSTANDER: Conn = Conn::Client(2);
const STEPS_MAX: usize = 24;
/// The time for a login, and then for its refusal.
const CLOSED_AFTER: Duration = Duration::from_millis(10_200);

/// Bytes as they are.
const RAW: u8 = 0;
/// Bytes after their length.
const FRAME: u8 = 1;
/// SaslHandshake, in a version and with one of the mechanisms.
const HANDSHAKE: u8 = 2;
/// A token, as the last handshake wants it.
const TOKEN: u8 = 3;
/// SCRAM's last token for alice's password and the broker's last response.
const PROOF: u8 = 4;
/// The next frame is damaged.
const DAMAGE: u8 = 5;
/// Later bytes arrive in pieces of a size, or with 0 only at the next other step.
const PIECES: u8 = 6;
/// Time passes, in units of 50 ms.
const WAIT: u8 = 7;

pub fn run(data: &[u8]) {
    is_served(data);
}

/// True if the client has logged in, and has then got a response.
pub fn is_served(data: &[u8]) -> bool {
    thread_local! {
    static NEW: Host = Host::new();
    }
    let mut client = Client::new(NEW.with(Host::clone));
    let start = client.host.now;
    let stored = client.host.broker.quorum().log_end_offset();
    let mut script = Script(data);
    for _ in 0..STEPS_MAX {
        if !script.is_over() {
            client.step(&mut script);
        }
    }
    client.flush();
    client.host.run_for(Duration::from_millis(200));
    let Client {
        mut host,
        sent,
        proofs,
        ..
    } = client;

    // The model: a login is valid from the first frame with the password, or with an intact proof
    // of it.
    let requests = frames(&sent);
    let plain = format!("\0alice\0{PASSWORD}");
    let is_valid = |frame: &&[u8]| {
        proofs
            .iter()
            .chain([&plain])
            .any(|token| contains(frame, token))
    };
    let valid_at = requests.iter().position(is_valid);
    let mut is_bare = false;
    for (at, response) in host
        .responses
        .iter()
        .enumerate()
        .take(valid_at.unwrap_or(usize::MAX))
    {
        let request = requests.get(at).expect("each response has a request");
        check_before_login(request, response, is_bare);
        is_bare |= request.starts_with(&[0, ApiKey::SaslHandshake as u8, 0, 0]);
    }
    assert!(
        !host.closed.contains(&BYSTANDER),
        "another connection stays open"
    );
    if valid_at.is_none() {
        assert_eq!(
            host.broker.quorum().log_end_offset(),
            stored,
            "nothing is stored without a login"
        );
        assert!(
            host.now < start + CLOSED_AFTER || host.closed.contains(&FUZZED),
            "a login has a deadline"
        );
        assert!(host.serves_bystander(), "another client is served");
    }
    valid_at.is_some_and(|at| host.responses.len() > at + 1)
}

/// Panics unless the response belongs to a login that has not succeeded, or is a refusal.
fn check_before_login(request: &[u8], response: &Bytes, is_bare: bool) {
    let request = Bytes::copy_from_slice(request);
    let body = response.slice(4..);
    if is_bare {
        return assert!(body.starts_with(b"r="), "a bare token is a challenge");
    }
    let number = |at: usize| i16::from_be_bytes([request[at], request[at + 1]]);
    let error = ErrorCode::IllegalSaslState;
    let refusal = match ApiKey::try_from(number(0)) {
        Ok(ApiKey::SaslHandshake | ApiKey::ApiVersions) => return,
        Ok(ApiKey::SaslAuthenticate) => {
            let (_, body): (_, SaslAuthenticateResponse) =
                typed::decode_response(number(2), body).expect("a response can be read");
            return assert!(
                body.error_code != 0 || body.auth_bytes.starts_with(b"r="),
                "no login succeeds"
            );
        }
        _ => {
            let read = decode_request(request).expect("an answered request can be read");
            read.refuse(error, &unexpected(read.key.name()))
                .expect("a refusal can be written")
        }
    };
    assert_eq!(*response, refusal, "nothing is served before a login");
}

/// Kafka's text for a request in the middle of a login.
fn unexpected(api: &str) -> String {
    let words: String = api
        .chars()
        .map(|c| {
            if c.is_uppercase() {
                format!("_{c}")
            } else {
                c.into()
            }
        })
        .collect();
    format!(
        "Unexpected Kafka request of type {} during SASL authentication.",
        words[1..].to_uppercase()
    )
}

/// The whole frames of a stream, without their lengths.
fn frames(mut stream: &[u8]) -> Vec<&[u8]> {
    let next = || {
        let (length, rest) = stream.split_first_chunk()?;
        let (frame, rest) = rest.split_at_checked(u32::from_be_bytes(*length) as usize)?;
        stream = rest;
        Some(frame)
    };
    std::iter::from_fn(next).collect()
}

fn contains(bytes: &[u8], text: &str) -> bool {
    bytes
        .windows(text.len())
        .any(|window| window == text.as_bytes())
}

fn framed(bytes: &[u8]) -> Vec<u8> {
    [&(bytes.len() as u32).to_be_bytes(), bytes].concat()
}

fn login_request(version: i16, body: impl ApiMessage) -> Vec<u8> {
    typed::encode_request(version, 1, None, body)
        .expect("the request can be written")
        .into()
}

fn handshake(version: i16, mechanism: Mechanism) -> Vec<u8> {
    login_request(
        version,
        SaslHandshakeRequest::default().with_mechanism(mechanism.name().into()),
    )
}

fn authenticate(version: i16, token: &[u8]) -> Vec<u8> {
    login_request(
        version,
        SaslAuthenticateRequest::default().with_auth_bytes(Bytes::copy_from_slice(token).into()),
    )
}

fn request(version: i16, body: impl Into<Request>) -> Vec<u8> {
    encode_request(version, 1, None, body.into())
        .expect("the request can be written")
        .into()
}

/// Turns steps into bytes.
struct Client {
    host: Host,
    sent: Vec<u8>,
    /// How many bytes of `sent` the broker has.
    delivered: usize,
    piece: usize,
    mechanism: Mechanism,
    /// That of SaslAuthenticate. `None` after version 0 of the handshake.
    version: Option<i16>,
    last_token: Vec<u8>,
    damages: bool,
    /// The valid last tokens of SCRAM, without base64's optional padding.
    proofs: Vec<String>,
}

impl Client {
    fn new(mut host: Host) -> Self {
        host.open(FUZZED);
        Self {
            host,
            sent: Vec::new(),
            delivered: 0,
            piece: usize::MAX,
            mechanism: Mechanism::Plain,
            version: Some(1),
            last_token: Vec::new(),
            damages: false,
            proofs: Vec::new(),
        }
    }

    fn step(&mut self, script: &mut Script<'_>) {
        let mut bytes = match script.byte() % 8 {
            RAW => script.bytes().to_vec(),
            FRAME => framed(script.bytes()),
            HANDSHAKE => {
                let version = i16::from(script.byte() % 4);
                self.version = (version > 0).then_some(version - 1);
                self.mechanism = Mechanism::ALL[usize::from(script.byte() % 3)];
                handshake(version.min(1), self.mechanism)
            }
            TOKEN => {
                self.last_token = script.bytes().to_vec();
                self.wrapped(&self.last_token)
            }
            PROOF => {
                self.flush();
                let token = self.proof().unwrap_or_default();
                self.wrapped(token.as_bytes())
            }
            DAMAGE => return self.damages = true,
            PIECES => return self.piece = usize::from(script.byte()),
            _ => {
                self.flush();
                return self
                    .host
                    .run_for(Duration::from_millis(50 * u64::from(script.byte())));
            }
        };
        if std::mem::take(&mut self.damages) {
            script.damage(&mut bytes);
        }
        self.sent.extend(bytes);
        if self.piece > 0 {
            self.flush();
        }
    }

    fn flush(&mut self) {
        let piece = if self.piece == 0 {
            usize::MAX
        } else {
            self.piece
        };
        for bytes in self.sent[self.delivered..].chunks(piece) {
            self.host.send(FUZZED, bytes);
        }
        self.delivered = self.sent.len();
    }

    fn wrapped(&self, token: &[u8]) -> Vec<u8> {
        self.version
            .map_or_else(|| framed(token), |version| authenticate(version, token))
    }

    fn proof(&mut self) -> Option<String> {
        let Mechanism::Scram(mechanism) = self.mechanism else {
            return None;
        };
        let first = String::from_utf8_lossy(&self.last_token);
        let bare = first.splitn(3, ',').nth(2)?;
        let response = self.host.responses.last()?.slice(4..);
        let challenge = match self.version {
            Some(version) => {
                typed::decode_response::<SaslAuthenticateResponse>(version, response)
                    .ok()?
                    .1
                    .auth_bytes
                    .0
            }
            None => response,
        };
        let challenge = str::from_utf8(&challenge).ok()?;
        let (nonce, rest) = challenge.split_once(",s=")?;
        let salted = salted_password(mechanism, &from_base64(rest.split(',').next()?)?);
        let without_proof = format!("c=biws,{nonce}");
        let proof = mechanism.client_proof(
            &salted,
            format!("{bare},{challenge},{without_proof}").as_bytes(),
        );
        let token = format!("{without_proof},p={}", to_base64(&proof));
        if bare.split(',').any(|attribute| attribute == "n=alice") {
            self.proofs.push(token.trim_end_matches('=').to_owned());
        }
        Some(token)
    }
}

/// Of alice's password. PBKDF2 would take most of the fuzzer's time, so the results are kept.
fn salted_password(mechanism: ScramMechanism, salt: &[u8]) -> Secret {
    static KNOWN: Mutex<Vec<(ScramMechanism, Vec<u8>, Secret)>> = Mutex::new(Vec::new());
    let mut known = KNOWN.lock().expect("no panic happens under the lock");
    if let Some((.., salted)) = known.iter().find(|one| one.0 == mechanism && one.1 == salt) {
        return salted.clone();
    }
    let salted = mechanism.salted_password(&Secret::new(PASSWORD), salt, ITERATIONS_MIN);
    known.push((mechanism, salt.to_vec(), salted.clone()));
    salted
}

/// One broker, whose storage completes each operation at once.
#[derive(Clone)]
struct Host {
    broker: Broker,
    storage: FaultyStorage,
    now: Instant,
    wake_at: Option<Instant>,
    /// Those for `FUZZED`, with their lengths.
    responses: Vec<Bytes>,
    bystander_responses: usize,
    closed: Vec<Conn>,
}

impl Host {
    /// A running broker, with a client that has logged in.
    fn new() -> Self {
        let mut storage = FaultyStorage::default();
        let now = Instant(1_800_000_000_000);
        let config = BrokerConfig::new(Profile::Lab, BrokerId(1), vec![BrokerId(1)]);
        let mut broker = Broker::new(config, storage.recovered(), 1, now);
        let passwords = USERS.map(|(name, password)| (name.to_owned(), Secret::new(password)));
        let mut users = ConfiguredUsers::new(passwords, Secret::new([1; 32]));
        for (name, _) in USERS {
            for mechanism in ScramMechanism::ALL {
                users.derive_keys(name, mechanism);
            }
        }
        broker.set_users(users);
        let responses = Vec::new();
        let closed = Vec::new();
        let mut host = Self {
            broker,
            storage,
            now,
            wake_at: None,
            responses,
            bystander_responses: 0,
            closed,
        };
        host.handle(Input::Tick);
        host.run_for(Duration::from_secs(12));
        assert!(host.broker.is_running());
        host.open(BYSTANDER);
        host.send(BYSTANDER, &handshake(1, Mechanism::Plain));
        host.send(
            BYSTANDER,
            &authenticate(1, format!("\0bob\0{}", USERS[1].1).as_bytes()),
        );
        host
    }

    fn open(&mut self, conn: Conn) {
        self.handle(Input::Opened {
            conn,
            host: "/127.0.0.1".into(),
        });
        self.broker.require_login(self.now, conn, [2; 18]);
        self.handle(Input::Tick);
    }

    fn send(&mut self, conn: Conn, bytes: &[u8]) {
        if !self.closed.contains(&conn) {
            self.handle(Input::Frame {
                from: conn,
                bytes: Bytes::copy_from_slice(bytes),
            });
        }
    }

    fn serves_bystander(&mut self) -> bool {
        let before = self.bystander_responses;
        self.send(BYSTANDER, &request(12, MetadataRequest::default()));
        self.bystander_responses > before
    }

    fn run_for(&mut self, duration: Duration) {
        let until = self.now + duration;
        while let Some(at) = self.wake_at.filter(|at| *at <= until && self.now < until) {
            self.now = at.max(self.now + Duration::from_millis(1));
            self.handle(Input::Tick);
        }
        self.now = until;
    }

    fn handle(&mut self, input: Input) {
        let mut inputs = VecDeque::from([input]);
        while let Some(input) = inputs.pop_front() {
            self.broker.handle(self.now, input);
            self.wake_at = loop {
                match self.broker.poll_output() {
                    Output::Send { to, bytes } => {
                        assert!(
                            !self.closed.contains(&to),
                            "a closed connection gets nothing"
                        );
                        inputs.push_back(Input::Taken {
                            by: to,
                            bytes: bytes.len(),
                        });
                        match to {
                            FUZZED => self.responses.push(bytes),
                            _ => self.bystander_responses += 1,
                        }
                    }
                    Output::Close(conn) => self.closed.push(conn),
                    Output::Submit { io, op } => {
                        inputs.push_back(Input::Completed {
                            io,
                            result: self.storage.execute(op),
                        });
                    }
                    Output::Event(ClusterEvent::ConnectionRefused { reason }) => {
                        assert!(!reason.contains(PASSWORD), "no reason has the password");
                    }
                    Output::Event(_) => {}
                    Output::Wait(at) => break at,
                }
            };
        }
    }
}

/// Conversations with a valid login, each of which ends with a request.
pub fn valid_seeds() -> Vec<Vec<u8>> {
    let mut seeds = Vec::new();
    for (version, after) in (0..4).zip(other_requests()) {
        let start = [
            frame(&request(3, api_versions())),
            vec![PIECES, [0, 1, 7, 200][version as usize]],
        ]
        .concat();
        let plain = [
            vec![HANDSHAKE, version, 0],
            token(&format!("alice\0alice\0{PASSWORD}")),
        ]
        .concat();
        let scram = |mechanism, first| {
            [
                vec![HANDSHAKE, version, mechanism],
                token(first),
                vec![PROOF],
            ]
            .concat()
        };
        for login in [
            plain,
            scram(1, "n,,n=alice,r=abc"),
            scram(2, "n,a=alice,m=x,n=alice,r=abc,y=z"),
        ] {
            seeds.push([&start[..], &login, &after, &[WAIT, 2]].concat());
        }
    }
    seeds
}

/// The inputs with which a run starts.
pub fn seeds() -> Vec<Vec<u8>> {
    let scram = |first| [vec![HANDSHAKE, 2, 1], token(first)].concat();
    let mut seeds = valid_seeds();
    for after in other_requests() {
        for start in [
            vec![],
            vec![HANDSHAKE, 0, 1],
            vec![HANDSHAKE, 2, 0],
            [vec![HANDSHAKE, 3, 0], token("\0alice\0wrong")].concat(),
            scram("n,,n=a=2Cb,r=abc,tokenauth=true"),
            scram("n,,n=alice,r=abc"),
            [scram("n,,n=bob,r=abc"), vec![PROOF]].concat(),
            [scram("n,,n=alice,r=abc"), vec![DAMAGE, PROOF, 0, 70, 0, 1]].concat(),
        ] {
            seeds.push([start, after.clone()].concat());
        }
    }
    seeds.push([scram("n,,n=alice,r=abc"), vec![RAW, 3, 0, 0, 0, WAIT, 210]].concat());
    seeds
}

fn token(text: &str) -> Vec<u8> {
    [&[TOKEN, text.len() as u8], text.as_bytes()].concat()
}

/// The step for a frame, which has its length.
fn frame(bytes: &[u8]) -> Vec<u8> {
    [&[FRAME, bytes.len() as u8 - 4], &bytes[4..]].concat()
}

fn api_versions() -> ApiVersionsRequest {
    ApiVersionsRequest::default()
        .with_client_software_name("fuzz".into())
        .with_client_software_version("1".into())
}

/// Steps that only a client with a login may take.
fn other_requests() -> [Vec<u8>; 4] {
    let topic = CreatableTopic::default()
        .with_name(StrBytes::from("t").into())
        .with_num_partitions(1);
    let create = CreateTopicsRequest::default().with_topics(vec![topic.with_replication_factor(1)]);
    let deletion = ScramCredentialDeletion {
        name: "alice".into(),
        mechanism: 1,
    };
    let upsertion = ScramCredentialUpsertion {
        name: "carol".into(),
        mechanism: 1,
        iterations: 4096,
        salt: Bytes::from_static(b"salt"),
        salted_password: vec![3; 32].into(),
    };
    let alter = AlterUserScramCredentialsRequest {
        deletions: vec![deletion],
        upsertions: vec![upsertion],
    };
    [
        request(12, MetadataRequest::default()),
        request(7, create.with_timeout_ms(100)),
        login_request(0, alter),
        authenticate(2, b"again"),
    ]
    .map(|bytes| frame(&bytes))
}
