//! The limits of the patterns of policies and permissions.

use tabmq_queues::*;

use crate::harness::*;

#[test]
fn a_policy_at_the_step_limit_does_not_apply_and_warns() {
    let mut h = Harness::new();
    let policy = Policy::new(
        r"^(?!(a|a)*\1b)",
        "queues",
        0,
        table(&[("max-length", int(1))]),
    )
    .unwrap();
    h.put_policy("/", "costly", policy).unwrap();
    for (name, applies) in [("aaa", true), (&"a".repeat(40), false)] {
        h.declare(name, &[]);
        assert_eq!(
            (
                h.queue("/", name).unwrap().policy.is_some(),
                h.warnings().is_empty()
            ),
            (applies, applies)
        );
    }
}

#[test]
fn a_recursive_pattern_is_refused() {
    let mut h = Harness::new();
    let pattern = "a(?R)?b";
    let policy = Policy::new(pattern, "all", 0, table(&[("max-length", int(1))]))
        .and_then(|it| h.put_policy("/", "p", it));
    let permission =
        Permission::new("", "", pattern).and_then(|it| h.put_permission("/", "guest", it));
    assert!(
        [policy, permission]
            .iter()
            .all(|it| it.as_ref().unwrap_err().text.contains("recursion"))
    );
}

#[test]
fn a_stored_pattern_that_pcre_refuses_loads_matches_nothing_and_warns() {
    // Release 0.8.0 accepted these, and found each in `orders`.
    for stored in ["^o**", "(?u)^o", r"^\u006f", "(?R)o", "^(?!a)**o"] {
        let valid = "#".repeat(stored.len());
        let mut h = Harness::new();
        h.declare("orders", &[]);
        let policy = Policy::new(&valid, "all", 0, table(&[("max-length", int(1))]));
        h.put_policy("/", "p", policy.unwrap()).unwrap();
        let permission = Permission::new(".*", "^amq", &valid).unwrap();
        h.put_permission("/", "guest", permission).unwrap();
        h.flush();
        for value in h.log.records.values_mut().flat_map(|it| &mut it.value) {
            let mut windows = value.windows(valid.len());
            if let Some(at) = windows.position(|it| it == valid.as_bytes()) {
                *value = [&value[..at], stored.as_bytes(), &value[at + valid.len()..]]
                    .concat()
                    .into();
            }
        }

        for _ in 0..2 {
            h.restart();
            assert!(h.queue("/", "orders").unwrap().policy.is_none());
            assert_eq!(
                h.purge(A, "orders").unwrap_err().kind,
                ErrorKind::AccessRefused
            );
            h.send("orders", "a");

            let [of_user, of_policy] = h.warnings() else {
                panic!("{:?}", h.warnings())
            };
            assert!(of_user.starts_with("user 'guest' in vhost '/' has no read access"));
            assert!(of_policy.starts_with("policy 'p' in vhost '/' applies to nothing"));
            assert!(of_user.contains(stored) && of_policy.contains(stored));
            h.flush();
            h.trim();
        }
    }
}
