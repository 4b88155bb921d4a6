//! tests/clients/rabbitmq/amqp1 compares more expressions with RabbitMQ.

use super::*;

fn field(name: Name) -> Operand<'static> {
    match name {
        Name::Application("n") => Operand::Long(5),
        Name::Application("x") => Operand::Double(2.5),
        Name::Application("s" | "a [b].c") => binary(b"it's 100%"),
        Name::Application("raw") => binary(&[0xff, 0]),
        Name::Application("yes") => Operand::Bool(true),
        Name::Property(3) => binary(b"order"),
        Name::Priority => Operand::Long(4),
        Name::Now => Operand::Long(1000),
        _ => Operand::Null,
    }
}

#[test]
fn an_expression_is_true_false_or_unknown() {
    let selects = |text: &str| {
        Sql::parse(text)
            .unwrap()
            .matches(&|name| field(name), &mut 0)
    };
    let yes = Some(true);
    let no = Some(false);
    for (text, expected) in [
        (
            "n / 2 = x AND n % 2 = 1 AND -n * 2 + 010 = 0 AND x = 0.25E+1",
            yes,
        ),
        (
            "9223372036854775807 + 1 > 0 AND 2147483647 + 1 = 2147483648",
            yes,
        ),
        ("NOT n = 4 AND NOT NOT yes AND n != 4 AND n <> '5'", yes),
        (
            r#"s = "it's 100%" AND [a [[b]].c] = 'it''s 100%' AND s > 'it' AND a.s = s"#,
            yes,
        ),
        (
            "s LIKE '!it_s %!%' ESCAPE '!' AND p.subject NOT LIKE 'x%'",
            yes,
        ),
        (
            "raw = 0xFF00 AND properties.subject = 0x6F72646572 AND raw <> 'ÿ'",
            yes,
        ),
        ("n IN (1, x * 2, 'a') AND h.priority NOT IN (none, 5)", yes),
        (
            "none IS NULL AND p.to IS NULL AND n IS NOT NULL AND UTC() - 1 = 999",
            yes,
        ),
        ("none = 1 OR yes", yes),
        ("n = '5'", no),
        ("s > 1", no),
        ("yes > FALSE", no),
        ("none = 1 AND FALSE", no),
        ("none = none", None),
        ("n <> none", None),
        ("none IN (1)", None),
        ("n LIKE '5'", None),
        ("n / 0 = 1", None),
        ("x % 2 = 0.5", None),
        ("s + 'a' = 'a'", None),
        ("n", None),
    ] {
        let truth = [
            (selects(text), true),
            (selects(&format!("NOT ({text})")), false),
        ];
        assert_eq!(
            truth.iter().find(|it| it.0).map(|it| it.1),
            expected,
            "{text}"
        );
    }
}

#[test]
fn what_rabbitmq_lacks_is_refused() {
    let [long, many, deep] = [
        format!("s = '{}'", "é".repeat(4091)),
        "NOT ".repeat(200) + "n",
        "(".repeat(199),
    ];
    let wrong = "; n =; n BETWEEN 1 AND 2; yes and yes; left = 1; n = NULL; 1 IS NULL; n = 1 = TRUE; p.other = 1; h.ttl = 1; \
                 a.b.c = 1; _n = 1; n = 0xF; n = 1.; s = 'a; [a = 1; UTC = 1; f(n); n = 1 /* why */; n = NOT yes; é";
    for text in wrong.split("; ").chain([&*long, &many, &deep]) {
        assert!(Sql::parse(text).is_err(), "{text}");
    }
    assert!(Sql::parse(&long.replacen('é', "", 1)).is_ok());
}
