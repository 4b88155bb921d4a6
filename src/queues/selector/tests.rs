//! tests/clients/activemq compares random selectors with ActiveMQ's own parser.

use super::*;

fn field(name: &str) -> Operand<'static> {
    match name {
        "n" => Operand::Int(5),
        "big" => Operand::Long(i64::MIN),
        "x" => Operand::Double(2.5),
        "s" => Operand::Text("it's 100%".into()),
        "ten" => Operand::Text("10.0".into()),
        "yes" => Operand::Bool(true),
        _ => Operand::Null,
    }
}

fn selects(text: &str) -> bool {
    Selector::parse(text)
        .unwrap()
        .unwrap()
        .matches(&|name| field(name), &mut 0)
}

/// `None` for unknown.
fn truth(text: &str) -> Option<bool> {
    [
        (selects(text), true),
        (selects(&format!("NOT ({text})")), false),
    ]
    .iter()
    .find(|it| it.0)
    .map(|it| it.1)
}

#[test]
fn a_condition_is_true_false_or_unknown() {
    let yes = Some(true);
    let no = Some(false);
    for (text, expected) in [
        ("n / 2 = x and n % 2 = 1 AnD -n * 2 + 0x10 = 06", yes),
        ("n BETWEEN 1 AND 5L AND x NOT BETWEEN 3. AND .4e1", yes),
        ("big = -9223372036854775808", yes),
        ("2147483647 + 1 < 0", yes),
        ("s LIKE 'it''_ %!%' ESCAPE '!'", yes),
        ("s LIKE '%0%0%0%'", no),
        ("s IN ('a', 'it''s 100%') /* why */ -- not\n", yes),
        ("--\nn = --5 /**/", yes),
        ("yes AND N IS NULL AND n IS NOT NULL", yes),
        ("ten = 10.0", no),
        ("s", no),
        ("n LIKE '5'", no),
        ("n IN ('5')", None),
        ("gone = 1", None),
        ("gone > 1 OR n = 5", yes),
        ("gone > 1 AND n = 4", no),
        ("gone > 1 AND n = 5", None),
        ("s * 2 > 1", None),
        ("my-key = 'a'", None),
    ] {
        assert_eq!(truth(text), expected, "{text}");
    }
}

#[test]
fn a_string_is_converted_to_the_type_that_it_is_compared_with() {
    let converted = |text| selects(&format!("{CONVERTING}{text}"));
    assert_eq!(
        ["ten > 3.0", "ten > 3", "n = '5'", "yes = 'TRUE'"].map(converted),
        [true, false, true, true]
    );
}

#[test]
fn a_refusal_says_what_is_wrong_and_where() {
    for (text, why) in [
        ("a == 1", "expected a value at character 4"),
        ("a != 1", "an unknown sign at character 3"),
        ("a = \"x\"", "a string needs single quotes at character 5"),
        ("a = 'é' b", "expected an operator at character 9"),
        ("a = 'x", "a string without an end at character 5"),
        ("s > 'a'", "only numbers have an order at character 8"),
        ("a = NULL", "NULL needs IS or IS NOT at character 9"),
        ("a IN (5)", "expected a string at character 7"),
        ("a + 1", "expected a condition at character 6"),
        (
            "XPATH '/a'",
            "XPath and XQuery are not supported at character 1",
        ),
    ] {
        assert_eq!(Selector::parse(text).unwrap_err().0, why);
    }
}

#[test]
fn size_depth_and_work_have_limits() {
    assert!(selects(&("n = 1 OR ".repeat(7000) + "n = 5")));
    assert!(selects(&format!(
        "{}yes{}",
        "(".repeat(DEPTH_MAX),
        ")".repeat(DEPTH_MAX)
    )));
    for piece in ["(", "NOT ", "- ", "n + ", "n = "] {
        let Invalid(why) = Selector::parse(&(piece.repeat(10_000) + "n")).unwrap_err();
        assert!(why.starts_with("more than 100 operators"), "{piece}: {why}");
    }
    assert!(Selector::parse(&" ".repeat(BYTES_MAX + 1)).is_err());
    let selector = Selector::parse(&format!("s LIKE '%{}b'", "a".repeat(60_000)))
        .unwrap()
        .unwrap();
    let mut steps = 0;
    assert!(!selector.matches(&|_| Operand::Text("a".repeat(1 << 20).into()), &mut steps));
    assert_eq!(steps, STEPS_MAX);
}

#[test]
fn numbers_are_printed_as_in_java() {
    let printed = [1.0, -0.0, 1e7, -1.25e-5, 0.001, f64::NEG_INFINITY]
        .map(|n| Operand::Double(n).to_string());
    assert_eq!(
        printed,
        ["1.0", "-0.0", "1.0E7", "-1.25E-5", "0.001", "-Infinity"]
    );
    assert_eq!(Operand::Float(0.1).to_string(), "0.1");
}
