//! Any text is a selector or is refused. A selector's work is bounded, and it never matches
//! together with its negation.

use tabmq_selector::{CONVERTING, Operand, STEPS_MAX, Selector};

fn field(name: &str) -> Operand<'static> {
    match name.as_bytes()[0] % 10 {
        0 => Operand::Null,
        1 => Operand::Bool(true),
        2 => Operand::Byte(i8::MIN),
        3 => Operand::Int(i32::MIN),
        4 => Operand::Long(i64::MIN),
        5 => Operand::Float(1e-30),
        6 => Operand::Double(f64::NAN),
        7 => Operand::Text("5".into()),
        8 => Operand::Text("é😀%_".into()),
        _ => Operand::Other,
    }
}

pub fn run(data: &[u8]) {
    let text = String::from_utf8_lossy(data);
    // `--` begins a comment only if a line break follows, so the negation below must see the same
    // ones.
    for (prefix, text) in [("", text.to_string()), (CONVERTING, format!("{text}\n"))] {
        let Ok(Some(selector)) = Selector::parse(&format!("{prefix}{text}")) else {
            continue;
        };
        let mut steps = 0;
        let matches = selector.matches(&|name| field(name), &mut steps);
        assert!(steps < 2 * STEPS_MAX);
        if let Ok(Some(negation)) = Selector::parse(&format!("{prefix}NOT ({text})")) {
            assert!(!(matches && negation.matches(&|name| field(name), &mut 0)));
        }
    }
}

pub fn seeds() -> Vec<Vec<u8>> {
    [
        "a = 5 AND (b LIKE 'é%!_' ESCAPE '!' OR NOT (c IS NOT NULL))",
        "g * -h / 0x1f % 07 BETWEEN .5e-3 AND 9223372036854775807L + i",
        "a + i + j + 1e300 NOT IN ('x', 'it''s') /* c */ OR e = TRUE -- d\n",
        "a + i + j <> b AND a IN ('5') AND -9223372036854775808 <= h",
    ]
    .map(|text| text.into())
    .into()
}
