use super::*;

fn verdict(pattern: &str, name: &str) -> Result<bool, Invalid> {
    Matcher::new(pattern)?.matches(name)
}

#[test]
fn patterns_are_refused_and_match_as_in_re2j() {
    let verdicts = std::fs::read_to_string("../../../tests/vectors/patterns/verdicts.txt").unwrap();
    let mut lines = verdicts.lines();
    let names: Vec<String> = lines
        .next()
        .unwrap()
        .split('|')
        .map(|name| name.replace("<LF>", "\n"))
        .collect();
    let differing = lines.filter_map(|line| {
        let (theirs, pattern) = line.split_once(' ').unwrap();
        let ours = Matcher::new(pattern).map_or("!".to_owned(), |mut matcher| {
            let bits = names
                .iter()
                .rev()
                .map(|name| u64::from(matcher.matches(name).unwrap()));
            format!("{:x}", bits.fold(0, |all, bit| all << 1 | bit))
        });
        (ours != theirs).then(|| format!("{pattern} gives {ours}, not {theirs}"))
    });
    assert_eq!(differing.collect::<Vec<_>>(), [""; 0]);
}

#[test]
fn the_longest_pattern_matches_and_a_longer_one_is_refused() {
    let longest = "a".repeat(PATTERN_BYTES_MAX);
    assert_eq!(verdict(&longest, &longest), Ok(true));
    assert_eq!(verdict(&format!("{longest}a"), ""), Err(TOO_LONG));
    assert!(TOO_LONG.contains(&PATTERN_BYTES_MAX.to_string()));
}

#[test]
fn the_largest_program_matches_and_a_larger_one_is_refused() {
    assert_eq!(
        verdict("(a{1000}){100}", &"a".repeat(INSTRUCTIONS_MAX)),
        Ok(true)
    );
    for larger in [
        "(a{1000}){100}a",
        "((a{1000}){1000}){1000}",
        "((a{0,1000}){0,1000}){0,1000}",
    ] {
        assert_eq!(verdict(larger, ""), Err(TOO_LARGE));
    }
    assert!(TOO_LARGE.contains(&INSTRUCTIONS_MAX.to_string()));
}

#[test]
fn many_and_deep_groups_need_little_stack() {
    let matches = || {
        assert_eq!(
            verdict(&"(a)".repeat(10_000), &"a".repeat(10_000)),
            Ok(true)
        );
        assert_eq!(
            verdict(
                &format!("{}a{}", "(".repeat(16_000), ")".repeat(16_000)),
                "a"
            ),
            Ok(true)
        );
        assert_eq!(
            verdict(
                &format!("{}a{}", "(".repeat(1000), ")*".repeat(1000)),
                "aaa"
            ),
            Ok(true)
        );
    };
    std::thread::Builder::new()
        .stack_size(64 * 1024)
        .spawn(matches)
        .unwrap()
        .join()
        .unwrap();
}

#[test]
fn ordinary_patterns_take_few_steps_for_a_full_cluster() {
    let names: Vec<String> = (0..20_000)
        .map(|at| format!("shop.orders-{at}.v1"))
        .collect();
    let listed = names[..1000].join("|");
    for (pattern, count) in [
        (".*", 20_000),
        (".*orders.*7.*\\.v\\d+", 6878),
        ("[\\pL.]+-\\d{1,3}.*", 20_000),
        (&listed, 1000),
    ] {
        let mut matcher = Matcher::new(pattern).unwrap();
        assert_eq!(
            names
                .iter()
                .filter(|name| matcher.matches(name).unwrap())
                .count(),
            count
        );
        assert!(
            STEPS_MAX - matcher.steps.0 < STEPS_MAX / 10,
            "{count}: {}",
            matcher.steps.0
        );
    }
}

#[test]
fn a_pattern_that_takes_too_many_steps_is_refused() {
    let name = "a".repeat(249);
    assert_eq!(verdict("((a?){100}){50}", &name), Ok(true));
    assert_eq!(verdict("((a?){1000}){50}", &name), Err(TOO_COSTLY));
    assert_eq!(
        verdict(&"((a{1000}){99}){0}".repeat(1000), ""),
        Err(TOO_COSTLY)
    );
    assert!(TOO_COSTLY.contains(&STEPS_MAX.to_string()));
}
