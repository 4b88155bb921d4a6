//! Topic permissions: their checks, and their records in the journal.

use tabmq_queues::*;

use crate::harness::*;

/// guest may publish the keys `guest.…` to `amq.topic`, and bind the keys `in.…`. The queue `q`
/// gets all messages of that exchange.
fn restricted() -> Harness {
    let mut h = Harness::new();
    h.declare("q", &[]);
    h.bind(A, "amq.topic", to_queue("q", "#")).unwrap();
    h.put_topic_permission("/", "guest", "amq.topic", r"^{username}\.", r"^in\.")
        .unwrap();
    h
}

fn may_publish(h: &mut Harness, key: &str) -> bool {
    h.publish(A, message("amq.topic", key, key), None).is_ok()
}

/// The version of the journal's last format record.
fn format_version(h: &Harness) -> u8 {
    let last = h.log.records.values().rfind(|it| *it.key == [9]);
    last.unwrap().value.as_ref().unwrap()[0]
}

fn stored_count(h: &mut Harness) -> usize {
    h.flush();
    h.log.compact();
    let records = h.log.records.values();
    records
        .filter(|it| it.key[0] == 11 && it.value.is_some())
        .count()
}

#[test]
fn each_key_of_a_message_needs_the_right_to_write() {
    let mut h = restricted();
    assert!(may_publish(&mut h, "guest.a"));
    let with_more = |header| {
        let keys = Value::Array(vec![text("guest.b"), text("bob.a")]);
        with_headers(message("amq.topic", "guest.a", "more"), &[(header, keys)])
    };
    for refused in [
        message("amq.topic", "bob.a", "b"),
        with_more("CC"),
        with_more("BCC"),
    ] {
        for error in [
            h.check_publish(A, &refused).unwrap_err(),
            h.publish(A, refused.clone(), None).unwrap_err(),
            h.publish_to_queue(A, "q", refused.clone()).unwrap_err(),
        ] {
            assert_eq!(error.kind, ErrorKind::AccessRefused);
            assert_eq!(
                error.text,
                "write access to topic 'bob.a' in exchange 'amq.topic' in vhost '/' refused for user 'guest'"
            );
        }
    }
    assert_eq!(h.bodies("q"), "guest.a");
}

#[test]
fn the_keys_of_a_message_share_one_step_limit() {
    let mut h = restricted();
    let with_copies = |key: &str, count| {
        let keys = Value::Array(vec![text(key); count]);
        with_headers(message("amq.topic", "guest.a", "m"), &[("CC", keys)])
    };
    let usual = with_copies("guest.orders.created", 5000);
    h.check_publish(A, &usual).unwrap();

    // The key matches, but only after thousands of steps.
    h.put_topic_permission("/", "guest", "amq.topic", r"(a)a*\1b|$", "")
        .unwrap();
    let costly = "a".repeat(80);
    h.check_publish(A, &with_copies(&costly, 2)).unwrap();
    let error = h.check_publish(A, &with_copies(&costly, 2000)).unwrap_err();
    assert_eq!(error.kind, ErrorKind::AccessRefused);
    assert!(error.text.contains("takes too many steps"), "{error}");
}

#[test]
fn a_stored_pattern_that_is_invalid_allows_no_key_and_gives_a_warning() {
    let mut h = restricted();
    h.flush();
    for record in h.log.records.values_mut().filter(|it| it.key[0] == 11) {
        record.value = Some(b"\x01\0\0\0\x01(\0\0\0\x01r".to_vec().into());
    }
    h.restart();
    assert!(!may_publish(&mut h, "guest.a"));
    let warnings = format!("{:?}", h.warnings());
    assert!(
        warnings.contains("no write access to the topics of 'amq.topic' until you replace"),
        "{warnings}"
    );
}

#[test]
fn adding_and_removing_a_binding_needs_the_right_to_read() {
    let mut h = restricted();
    for (key, is_allowed) in [("in.#", true), ("#", false), ("guest.a", false)] {
        for binding in [to_queue("q", key), to_exchange("amq.fanout", key)] {
            let results = [
                h.bind(A, "amq.topic", binding.clone()),
                h.bind(A, "amq.\ntopic", binding.clone()),
                h.unbind(A, "amq.topic", binding),
            ];
            assert_eq!(results.map(|it| it.is_ok()), [is_allowed; 3], "{key}");
        }
    }
    assert_eq!(h.bindings("/").count(), 1);
}

#[test]
fn other_users_and_exchanges_are_not_restricted() {
    let mut h = restricted();
    h.declare_x("free", "topic", &[]);
    h.declare_x(
        "delayed",
        "x-delayed-message",
        &[("x-delayed-type", text("topic"))],
    );
    for exchange in ["amq.direct", "delayed"] {
        h.put_topic_permission("/", "guest", exchange, "", "")
            .unwrap();
    }
    for exchange in ["free", "amq.direct", "delayed"] {
        h.bind(A, exchange, to_queue("q", "k")).unwrap();
        h.publish(A, message(exchange, "k", exchange), None)
            .unwrap();
    }

    h.put_user("bob", User::default()).unwrap();
    h.put_permission("/", "bob", Permission::new(".*", ".*", ".*").unwrap())
        .unwrap();
    h.disconnect(B.connection);
    h.open(B, "/", "bob").unwrap();
    h.publish(B, message("amq.topic", "k", "bob"), None)
        .unwrap();
    assert_eq!(h.bodies("q"), "free amq.direct delayed bob");
}

#[test]
fn a_change_applies_at_once_and_after_a_restart() {
    let mut h = restricted();
    assert!(may_publish(&mut h, "guest.a"));
    h.put_topic_permission("/", "guest", "amq.topic", "^{vhost}$", "")
        .unwrap();
    for _ in 0..2 {
        assert!(!may_publish(&mut h, "guest.a") && may_publish(&mut h, "/"));
        h.flush();
        h.restart();
    }

    h.delete_topic_permissions("/", "guest", Some("other"));
    assert!(!may_publish(&mut h, "guest.a"));
    h.delete_topic_permissions("/", "guest", Some("amq.topic"));
    for _ in 0..2 {
        assert!(may_publish(&mut h, "guest.a"));
        h.flush();
        h.restart();
    }
}

#[test]
fn they_end_with_their_user_or_virtual_host() {
    let mut h = restricted();
    h.put_vhost("v", VhostSpec::default()).unwrap();
    h.put_user("ann", User::default()).unwrap();
    for (vhost, user) in [("v", "guest"), ("v", "ann"), ("/", "ann")] {
        h.put_topic_permission(vhost, user, "x", "", "").unwrap();
    }
    assert_eq!(stored_count(&mut h), 4);
    h.delete_user("ann").unwrap();
    assert_eq!(stored_count(&mut h), 2);
    h.delete_vhost("v").unwrap();
    assert_eq!(stored_count(&mut h), 1);
    assert_eq!(h.topic_permissions("/").count(), 1);
}

#[test]
fn only_a_journal_that_has_had_one_gets_format_4() {
    let mut h = Harness::new();
    assert!(h.put_topic_permission("/", "guest", "x", "(", "").is_err());
    h.flush();
    assert_eq!(format_version(&h), 3);

    let before = h.log.end;
    h.put_topic_permission("/", "guest", "x", "w", "r").unwrap();
    h.flush();
    let written = h.log.records.range(before..);
    assert_eq!(
        Vec::from_iter(written.map(|(_, it)| [&it.key[..], &it.value.as_ref().unwrap()[..]])),
        [
            [&b"\x09"[..], b"\x04"],
            [b"\x0b\x01/\x05guest\x01x", b"\x01\0\0\0\x01w\0\0\0\x01r"]
        ]
    );

    // A format record that damage has taken comes back with that version.
    h.log.records.retain(|_, it| *it.key != [9]);
    h.restart();
    h.flush();
    assert_eq!(format_version(&h), 4);

    h.delete_topic_permissions("/", "guest", None);
    h.flush();
    h.restart();
    h.flush();
    assert_eq!(format_version(&h), 4);
}
