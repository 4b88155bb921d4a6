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
