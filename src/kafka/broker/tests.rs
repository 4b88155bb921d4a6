//! Logins and users' quotas at a single broker, whose storage completes every write at once.

use tabmq_base::config::Profile;
use tabmq_log::io::Recovered;
use tabmq_protocol::messages::alter_client_quotas_request::{EntityData, EntryData, OpData};
use tabmq_protocol::messages::alter_user_scram_credentials_request::ScramCredentialDeletion;
use tabmq_protocol::messages::create_acls_request::AclCreation;
use tabmq_protocol::messages::create_topics_request::CreatableTopic;
use tabmq_protocol::messages::{AlterClientQuotasRequest, ApiVersionsRequest, CreateTopicsRequest};
use tabmq_protocol::messages::{
    AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse, CreateAclsRequest,
    DeleteAclsRequest, DescribeAclsRequest, SaslAuthenticateRequest, SaslAuthenticateResponse,
    SaslHandshakeRequest,
};
use tabmq_protocol::{
    ApiKey, ErrorCode, Request, Response, decode_response, encode_request, typed,
};
use tabmq_sasl::Secret;
use tabmq_sasl::users::ConfiguredUsers;

use super::*;

struct Bench {
    broker: Broker,
    now: Instant,
    wake_at: Option<Instant>,
    sent: SortedMap<u64, Vec<Bytes>>,
    closed: Vec<u64>,
    events: Vec<ClusterEvent>,
}

impl Bench {
    /// The users `u0` to `u999` have the password `hush`.
    fn running() -> Self {
        let id = BrokerId(1);
        let now = Instant(1_800_000_000_000);
        let mut broker = Broker::new(
            BrokerConfig::new(Profile::Lab, id, vec![id]),
            Recovered::default(),
            1,
            now,
        );
        let users = (0..1000).map(|number| (format!("u{number}"), Secret::new("hush")));
        broker.set_users(ConfiguredUsers::new(users, Secret::new("key")));
        let mut bench = Self {
            broker,
            now,
            wake_at: None,
            sent: SortedMap::new(),
            closed: vec![],
            events: vec![],
        };
        bench.give(Input::Tick);
        bench.run_for(3000);
        assert!(bench.broker.is_running());
        bench
    }

    fn give(&mut self, input: Input) {
        self.broker.handle(self.now, input);
        loop {
            match self.broker.poll_output() {
                Output::Send {
                    to: Conn::Client(to),
                    bytes,
                } => self.sent.entry(to).or_default().push(bytes),
                Output::Close(Conn::Client(conn)) => self.closed.push(conn),
                Output::Submit { io, .. } => self.broker.handle(
                    self.now,
                    Input::Completed {
                        io,
                        result: IoResult::Done,
                    },
                ),
                Output::Event(event) => self.events.push(event),
                Output::Wait(at) => return self.wake_at = at,
                other => panic!("a single broker has no peer: {other:?}"),
            }
        }
    }

    fn run_for(&mut self, ms: u64) {
        let until = self.now + Duration::from_millis(ms);
        while let Some(at) = self.wake_at.filter(|at| *at <= until) {
            self.now = self.now.max(at);
            self.give(Input::Tick);
        }
        self.now = until;
    }

    fn open(&mut self, number: u64) {
        let conn = Conn::Client(number);
        self.broker.handle(
            self.now,
            Input::Opened {
                conn,
                host: String::new(),
            },
        );
        self.broker.require_login(self.now, conn, [0; 18]);
        self.give(Input::Taken { by: conn, bytes: 0 });
    }

    fn send(&mut self, number: u64, frames: &[Bytes]) {
        self.give(Input::Frame {
            from: Conn::Client(number),
            bytes: frames.concat().into(),
        });
    }

    fn responses(&self, number: u64) -> usize {
        self.sent.get(&number).map_or(0, Vec::len)
    }

    /// Sets `producer_byte_rate` for a user and a client id. An empty name is the default.
    fn set_quota(
        &mut self,
        user: Option<&'static str>,
        client_id: Option<&'static str>,
        value: f64,
    ) {
        let part = |(kind, name): (&'static str, Option<&'static str>)| {
            let entity_name = Some(name?)
                .filter(|name| !name.is_empty())
                .map(StrBytes::from);
            Some(EntityData {
                entity_type: kind.into(),
                entity_name,
            })
        };
        let entity = [("user", user), ("client-id", client_id)]
            .into_iter()
            .filter_map(part)
            .collect();
        let ops = vec![OpData {
            key: "producer_byte_rate".into(),
            value,
            remove: false,
        }];
        self.send(
            0,
            &[frame(
                AlterClientQuotasRequest::default().with_entries(vec![EntryData { entity, ops }]),
            )],
        );
    }
}

fn frame(request: impl Into<Request>) -> Bytes {
    let request = request.into();
    encode_request(newest_version(request.key()), 1, Some("c"), request).unwrap()
}

fn handshake(mechanism: &'static str) -> Bytes {
    frame(SaslHandshakeRequest::default().with_mechanism(mechanism.into()))
}

fn token(text: &str) -> Bytes {
    let request = SaslAuthenticateRequest::default().with_auth_bytes(text.to_owned().into());
    encode_request(1, 1, None, request.into()).unwrap()
}

fn create(name: &'static str) -> Bytes {
    let topic = CreatableTopic::default().with_name(StrBytes::from(name).into());
    frame(CreateTopicsRequest::default().with_topics(vec![
        topic.with_num_partitions(1).with_replication_factor(1),
    ]))
}

#[test]
fn a_pipelined_request_is_served_only_after_a_successful_login() {
    let mut bench = Bench::running();
    (1..=4).for_each(|number| bench.open(number));
    bench.send(
        1,
        &[create("none"), handshake("PLAIN"), token("\0u1\0hush")],
    );
    bench.send(
        2,
        &[handshake("PLAIN"), create("early"), token("\0u1\0hush")],
    );
    bench.send(
        3,
        &[
            handshake("PLAIN"),
            token("\0u1\0hush!"),
            token("\0u1\0hush"),
            create("wrong"),
        ],
    );
    bench.send(
        4,
        &[handshake("PLAIN"), token("\0u1\0hush"), create("right")],
    );
    bench.send(3, &[create("later")]);
    assert_eq!(bench.responses(3), 1, "a refusal is delayed");
    bench.run_for(100);
    let topics: Vec<_> = bench
        .broker
        .image()
        .topics()
        .map(|(_, topic)| topic.name.as_str())
        .collect();
    assert_eq!((topics, &bench.closed), (vec!["right"], &vec![1, 2, 3]));
    assert_eq!(
        [1, 2, 3, 4].map(|number| bench.responses(number)),
        [0, 2, 2, 3]
    );
    assert!(!format!("{:?}", bench.events).contains("hush"));
}

#[test]
fn a_fault_hits_a_request_of_a_login_or_of_credentials_once() {
    use std::cell::Cell;
    thread_local! {
        static FAULT: Cell<(ApiKey, Fault)> = const { Cell::new((ApiKey::Produce, Fault::LostResponse)) };
        static HITS: Cell<u32> = const { Cell::new(0) };
    }
    let rules = FaultRules {
        pending: |key| {
            Vec::from_iter((FAULT.get().0 == key).then(|| FaultRule::new(0, FAULT.get().1)))
        },
        claim: |_, _| HITS.replace(HITS.get() + 1) == 0,
    };
    let deletions = vec![ScramCredentialDeletion {
        name: "u2".into(),
        mechanism: 1,
    }];
    let delete = AlterUserScramCredentialsRequest::default().with_deletions(deletions);
    let frames = [
        handshake("PLAIN"),
        token("\0u1\0hush"),
        typed::encode_request(0, 7, None, delete).unwrap(),
    ];
    let keys = [
        ApiKey::SaslHandshake,
        ApiKey::SaslAuthenticate,
        ApiKey::AlterUserScramCredentials,
    ];
    let error = ErrorCode::PolicyViolation;
    let delay = Fault::Delay(Duration::from_secs(11));
    for (at, key) in keys.into_iter().enumerate() {
        for (fault, responses) in [
            (Fault::Error(error), at + 1),
            (Fault::LostResponse, at),
            (delay, 3),
        ] {
            let mut bench = Bench::running();
            FAULT.set((key, fault));
            bench.broker.set_fault_rules(rules);
            bench.open(1);
            frames.chunks(1).for_each(|frame| bench.send(1, frame));
            bench.run_for(10_500);
            assert!(
                fault != delay || bench.responses(1) == at,
                "the delay outlasts the time for a login"
            );
            bench.run_for(3000);
            let is_closed = !bench.closed.is_empty();
            assert_eq!(
                (bench.responses(1), is_closed, HITS.take()),
                (responses, responses < 3, 1)
            );
            let is_changed = fault == delay || (at, fault) == (2, Fault::LostResponse);
            assert_eq!(
                bench.broker.image().credentials().is_empty(),
                !is_changed,
                "{key:?} {fault:?}"
            );
            if let Some(last) = bench.sent.get(&1).and_then(|sent| sent.get(2)) {
                let (id, body): (_, AlterUserScramCredentialsResponse) =
                    typed::decode_response(0, last.slice(4..)).unwrap();
                assert_eq!(
                    (id, body.results[0].error_code),
                    (7, if is_changed { 0 } else { error.code() })
                );
            }
        }
    }
}

fn acl(topic: &'static str) -> DescribeAclsRequest {
    DescribeAclsRequest::default()
        .with_resource_type(2)
        .with_resource_name(Some(topic.into()))
}

fn creation(topic: &'static str) -> AclCreation {
    AclCreation::default()
        .with_resource_type(2)
        .with_resource_name(topic.into())
}

/// The errors that a client gets for DescribeAcls, CreateAcls and DeleteAcls of a topic.
fn acl_errors(bench: &mut Bench, topic: &'static str) -> [i16; 3] {
    let requests: [Request; 3] = [
        acl(topic).into(),
        CreateAclsRequest::default()
            .with_creations(vec![creation(topic)])
            .into(),
        DeleteAclsRequest::default()
            .with_filters(vec![acl(topic)])
            .into(),
    ];
    requests.map(|request| {
        let key = request.key();
        bench.send(1, &[frame(request)]);
        let last = bench.sent.get(&1).unwrap().last().unwrap().slice(4..);
        match decode_response(key, newest_version(key), last).unwrap().1 {
            Response::DescribeAcls(it) => it.error_code,
            Response::CreateAcls(it) => it.results[0].error_code,
            Response::DeleteAcls(it) => it.filter_results[0].error_code,
            other => panic!("{other:?}"),
        }
    })
}

#[test]
fn faults_for_a_topic_apply_to_acls() {
    let mut bench = Bench::running();
    bench.broker.set_fault_rules(FaultRules {
        pending: |_| {
            let mut rule = FaultRule::new(0, Fault::Error(ErrorCode::PolicyViolation));
            rule.topic = Some("faulty".to_owned());
            vec![rule]
        },
        claim: |_, _| true,
    });
    bench.open(1);
    bench
        .broker
        .set_listener(Conn::Client(1), 0, "localhost".to_owned());
    bench.send(1, &[handshake("PLAIN"), token("\0u1\0hush")]);
    for (topic, error) in [
        ("orders", ErrorCode::SecurityDisabled),
        ("faulty", ErrorCode::PolicyViolation),
    ] {
        assert_eq!(acl_errors(&mut bench, topic), [error.code(); 3], "{topic}");
    }
}

#[test]
fn a_request_about_acls_is_limited_after_a_login_too() {
    let mut bench = Bench::running();
    bench.open(1);
    bench.send(1, &[handshake("PLAIN"), token("\0u1\0hush")]);
    let long = creation("orders").with_principal("x".repeat(30_000).into());
    for (count, closed) in [(17, 0), (18, 1)] {
        let request = CreateAclsRequest::default().with_creations(vec![long.clone(); count]);
        bench.send(1, &[frame(request)]);
        assert_eq!((bench.responses(1), bench.closed.len()), (3, closed));
    }
}

#[test]
fn the_time_for_a_login_runs_while_the_broker_sleeps_but_not_while_it_is_paused() {
    let mut bench = Bench::running();
    bench.broker.set_asleep(bench.now, true);
    bench.open(1);
    bench.run_for(9_999);
    assert!(bench.broker.is_asleep() && bench.closed.is_empty());
    bench.run_for(1);
    assert_eq!(bench.closed, [1]);

    bench.open(2);
    bench.now = bench.now + Duration::from_secs(60);
    bench.run_for(1000);
    bench.send(2, &[handshake("PLAIN"), token("\0u1\0hush")]);
    bench.run_for(20_000);
    assert_eq!((bench.responses(2), bench.closed), (2, vec![1]));
}

#[test]
fn each_tick_derives_the_keys_of_one_user_and_other_turns_derive_none() {
    let mut bench = Bench::running();
    for (number, user) in [(1, 1), (2, 1), (3, 2), (4, 3)] {
        bench.open(number);
        bench.send(
            number,
            &[
                handshake("SCRAM-SHA-256"),
                token(&format!("n,,n=u{user},r=x")),
            ],
        );
        let challenge = bench.sent.get(&number).unwrap()[1].slice(4..);
        let (_, challenge) =
            typed::decode_response::<SaslAuthenticateResponse>(1, challenge).unwrap();
        let nonce = str::from_utf8(&challenge.auth_bytes)
            .unwrap()
            .split(',')
            .next()
            .unwrap()
            .to_owned();
        bench.send(number, &[token(&format!("c=biws,{nonce},p=AAAA"))]);
    }
    let mut closed = Vec::new();
    for _ in 0..4 {
        assert_eq!(
            bench.wake_at <= Some(bench.now),
            closed.len() < 3,
            "the broker wants a tick at once"
        );
        bench.give(Input::Tick);
        // The proofs are wrong, so each login that has got its keys ends after the delay.
        bench.now = bench.now + Duration::from_millis(100);
        bench.give(Input::StorageFull(false));
        closed.push(bench.closed.len());
    }
    assert_eq!(closed, [1, 3, 4, 4]);
}

#[test]
fn clients_without_a_login_cost_bounded_memory() {
    let mut bench = Bench::running();
    bench.open(0);
    let of_the_future = Bytes::from_static(&[0, 0, 0, 10, 0, 18, 0, 99, 0, 0, 0, 1, 255, 255]);
    bench.send(0, &vec![of_the_future; 6000]);
    assert!(bench.responses(0) < 6000 && bench.broker.is_behind(Conn::Client(0)));
    bench.give(Input::Taken {
        by: Conn::Client(0),
        bytes: SEND_BUFFER_BYTES,
    });
    assert_eq!(bench.responses(0), 6000);

    let unfinished = Bytes::from([&[0, 8, 0, 0][..], &vec![0; 500_000]].concat());
    for number in 1..=100 {
        bench.open(number);
        bench.send(number, std::slice::from_ref(&unfinished));
    }
    assert!(
        bench.closed.len() > 10 && !bench.closed.contains(&0),
        "{:?}",
        bench.closed
    );
    bench.send(0, &[frame(ApiVersionsRequest::default())]);
    assert_eq!(bench.responses(0), 6001);
}

#[test]
fn the_most_specific_quota_applies_in_kafkas_order() {
    let mut bench = Bench::running();
    bench.open(0);
    bench.send(0, &[handshake("PLAIN"), token("\0u1\0hush")]);
    let user = Some("u1");
    let client = Some("c");
    let default = Some("");
    let rising = [
        (None, default),
        (None, client),
        (default, None),
        (default, default),
        (default, client),
        (user, None),
        (user, default),
        (user, client),
    ];
    for (value, (user, client_id)) in (1..).map(f64::from).zip(rising) {
        bench.set_quota(user, client_id, value);
        let limit_of = |user| {
            bench
                .broker
                .image()
                .quota_of(user, "c", "producer_byte_rate")
                .unwrap()
                .1
        };
        assert_eq!((limit_of("u1"), limit_of("u2")), (value, value.min(5.0)));
    }
}
