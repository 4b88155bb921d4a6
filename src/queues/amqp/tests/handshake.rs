use tabmq_base::time::Duration;
use tabmq_queues::Value;

use super::rig::*;
use crate::frame::{PROTOCOL_HEADER, Splitter};
use crate::method::Method;

#[test]
fn the_server_names_itself_as_clients_expect() {
    let mut rig = Rig::new();
    let client = rig.accept();
    rig.send(client, &PROTOCOL_HEADER);
    let mut splitter = Splitter::default();
    splitter.push(rig.connections[client].take_bytes().into());
    let start = Method::decode(splitter.next_frame(8192).unwrap().unwrap().payload);
    let Ok(Method::ConnectionStart {
        server_properties, ..
    }) = start
    else {
        panic!("{start:?}")
    };
    let property = |name| server_properties.get(name).and_then(Value::as_str).unwrap();
    assert_eq!(
        (property("product"), property("version")),
        ("RabbitMQ", "4.2.5")
    );
    assert!(property("information").starts_with("tabmq "));
}

#[test]
fn another_protocol_gets_our_header() {
    for header in [
        &b"AMQP\x03\x01\0\0"[..],
        b"AMQP\0\0\x09\x02",
        b"GET / HTTP/1.1\r\n",
        b"\x16\x03\x01\x02\0\x01\0\x01",
    ] {
        let mut rig = Rig::new();
        let client = rig.accept();
        rig.send(client, header);
        assert_eq!(rig.connections[client].take_bytes(), PROTOCOL_HEADER);
        assert!(rig.connections[client].is_closed());
    }
}

#[test]
fn each_handshake_ends_as_with_rabbitmq() {
    let amqplain = |password: &str| {
        [
            &b"\x05LOGINS\0\0\0\x05guest\x08PASSWORDS\0\0\0\x05"[..],
            password.as_bytes(),
        ]
        .concat()
    };
    let told = ["authentication_failure_close"];
    let refused = |mechanism| {
        format!(
            "0 connection.close 403 0.0 ACCESS_REFUSED - Login was refused using authentication mechanism {mechanism}. For details see the broker logfile."
        )
    };
    let tuned = |channel_max, frame_max| [guest(), tune(channel_max, frame_max, 0)].concat();
    let negotiated = |rest| format!("0 connection.close 530 10.30 NOT_ALLOWED - negotiated {rest}");
    let silent = || "0 connection.start".to_owned();
    // The bytes, the server's last method, and the seconds until it drops the socket.
    let cases = [
        (Vec::new(), String::new(), 10),
        (guest(), "0 connection.tune".into(), 10),
        (login("AMQPLAIN", &amqplain("guest"), &told), "0 connection.tune".into(), 10),
        (login("AMQPLAIN", &amqplain("wrong"), &told), refused("AMQPLAIN"), 3),
        (login("PLAIN", b"\0guest\0wrong", &told), refused("PLAIN"), 3),
        (login("PLAIN", b"\0\xff\0guest", &told), refused("PLAIN"), 3),
        ([login("PLAIN", b"\0guest\0wrong", &[]), close_connection(), on(0, Method::ConnectionCloseOk)].concat(), silent(), 3),
        (login("PLAIN", b"guest", &told), silent(), 3),
        (login("AMQPLAIN", b"\x05LOGINV", &told), silent(), 3),
        (login("ANONYMOUS", b"", &told), "0 connection.tune".into(), 10),
        (login("EXTERNAL", b"", &told), silent(), 3),
        ([PROTOCOL_HEADER.to_vec(), open_vhost("/")].concat(), silent(), 3),
        ([PROTOCOL_HEADER.to_vec(), raw(1, 0, &[0; 8193])].concat(), silent(), 3),
        (tuned(1, 4096), negotiated("frame_max = 4096 is lower than the minimum allowed value (8192)"), 3),
        (tuned(1, 0), negotiated("frame_max = 0 is higher than the maximum allowed value (131072)"), 3),
        (tuned(0, 8192), negotiated("channel_max = 0 (no limit) is higher than the maximum allowed value (2047)"), 3),
        (tuned(2048, 8192), negotiated("channel_max = 2048 is higher than the maximum allowed value (2047)"), 3),
        ([tuned(1, 8192), open_vhost("no")].concat(), "0 connection.close 530 10.40 NOT_ALLOWED - vhost no not found".into(), 30),
        (
            [tuned(1, 8192), on(1, Method::ChannelOpen)].concat(),
            "0 connection.close 505 0.0 UNEXPECTED_FRAME - type 1, all octets = <<0,20,0,10,0>>".into(),
            30,
        ),
        (
            [tuned(1, 8192), open_vhost("/"), on(9, Method::ChannelOpen), on(2, Method::ChannelOpen)].concat(),
            "0 connection.close 530 0.0 NOT_ALLOWED - number of channels opened (1) has reached the negotiated channel_max (1)".into(),
            30,
        ),
    ];
    for (bytes, last, seconds) in cases {
        let mut rig = Rig::new();
        let client = rig.accept();
        assert_eq!(rig.talk(client, &bytes).pop().unwrap_or_default(), last);
        rig.pass(seconds * 1000 - 1);
        assert!(!rig.connections[client].is_closed(), "{last}");
        rig.pass(1);
        assert!(rig.connections[client].is_closed(), "{last}");
        assert_eq!(rig.read(client), NOTHING);
    }
}

#[test]
fn heartbeats_keep_a_connection_and_silence_ends_it() {
    let mut rig = Rig::new();
    let client = rig.open(8192, 2);
    let without = rig.open(8192, 0);
    for _ in 0..20 {
        rig.pass(1000);
        assert_eq!(rig.talk(client, &raw(8, 0, &[])), ["heartbeat"]);
    }
    rig.connections[client].postpone(Duration::from_secs(60));
    rig.pass(60_000 + 4000);
    assert!(!rig.connections[client].is_closed());
    rig.pass(2000);
    assert!(rig.connections[client].is_closed());
    assert_eq!(
        rig.read(client),
        ["heartbeat"],
        "no method, and heartbeats don't pile up"
    );
    assert_eq!(rig.connections[without].deadline(), None);
}

#[test]
fn a_client_in_the_process_gets_the_heartbeats_that_it_insists_on_and_may_be_silent() {
    let mut rig = Rig::new();
    let client = rig.accept();
    rig.connections[client].set_in_process();
    rig.talk(client, &opening(8192, 2));
    rig.pass(600_000);
    assert!(!rig.connections[client].is_closed());
    assert_eq!(rig.read(client), ["heartbeat"]);
}

#[test]
fn a_secret_can_be_updated() {
    let method = Method::ConnectionUpdateSecret {
        new_secret: text("new"),
        reason: text("why"),
    };
    assert_eq!(
        Rig::with_queue().talk(0, &on(0, method)),
        ["0 connection.update_secret_ok"]
    );
}
