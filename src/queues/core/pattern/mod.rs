//! The regular expressions of policies and permissions. They match as in PCRE.

mod backtrack;
mod syntax;

use std::cell::Cell;

use tabmq_base::excerpt::excerpt;

use backtrack::{Program, StepLimitReached};

/// A list of names may take `LIST_STEPS` steps, plus `LIST_STEPS_PER_BYTE` for each of its bytes.
/// Usual expressions need fewer steps than that per byte.
const LIST_STEPS: usize = 5_000_000;
const LIST_STEPS_PER_BYTE: usize = 32;

/// An expression that is searched in a name. At its step limit it finds no match.
#[derive(Debug, Clone)]
pub struct Pattern {
    text: String,
    /// The error is the reason why the text is invalid.
    program: Result<Program, &'static str>,
    has_given_up: Cell<bool>,
}

impl Pattern {
    /// Compiles an expression. The error says what is wrong with it.
    pub fn new(text: &str) -> Result<Self, String> {
        let pattern = Self::stored(text);
        pattern.error().map_or(Ok(pattern), Err)
    }

    /// Compiles an expression of the journal. Releases up to 0.8.0 stored some that PCRE refuses,
    /// such as `a**`. Those keep their text, and match nothing.
    pub(crate) fn stored(text: &str) -> Self {
        Self {
            text: text.to_owned(),
            program: Program::new(text),
            has_given_up: Cell::new(false),
        }
    }

    /// What is wrong with a stored expression.
    pub(crate) fn error(&self) -> Option<String> {
        let why = self.program.as_ref().err()?;
        let text = excerpt(&self.text, 255);
        Some(format!("invalid regular expression '{text}': {why}"))
    }

    /// The expression as it was given.
    pub(crate) fn as_str(&self) -> &str {
        &self.text
    }

    /// True if the expression is found in this name.
    pub(crate) fn matches(&self, name: &str) -> bool {
        self.search(name, &mut 0)
    }

    /// `matches` for each name. `None` if together they take too many steps. That outcome does not
    /// depend on their order.
    pub fn matches_each(&self, names: &[&str]) -> Option<Vec<bool>> {
        let bytes: usize = names.iter().map(|name| name.len()).sum();
        let limit = bytes
            .saturating_mul(LIST_STEPS_PER_BYTE)
            .saturating_add(LIST_STEPS);
        let mut steps = 0;
        let matches = |name: &&str| {
            let is_match = self.search(name, &mut steps);
            (steps <= limit).then_some(is_match)
        };
        names.iter().map(matches).collect()
    }

    /// True if a search has reached the step limit since the last call.
    pub fn take_given_up(&self) -> bool {
        self.has_given_up.take()
    }

    fn search(&self, name: &str, steps: &mut usize) -> bool {
        let Ok(program) = &self.program else {
            return false;
        };
        program
            .search(name, steps)
            .unwrap_or_else(|StepLimitReached| {
                self.has_given_up.set(true);
                false
            })
    }
}

impl PartialEq for Pattern {
    fn eq(&self, other: &Self) -> bool {
        self.text == other.text
    }
}

impl Eq for Pattern {}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn an_expression_is_searched_in_the_name() {
        for (pattern, name, expected) in [
            ("der", "orders", true),
            ("^der", "orders", false),
            ("^ox?r", "orders", true),
            ("ox{0}r", "orders", true),
            ("ox+?r|s", "orders", true),
            (r"^a\.*\d", "a1", true),
            (r"^a\.b$", "a.b", true),
            ("o(?i)R", "orders", true),
            (r"^(?!amq\.).*", "amq.gen-1", false),
            (r"^(?!amq\.).*", "amqp", true),
            (r"^(?!(a|b)[)])(?=.*z$)[a-c]", "c)z", true),
            (r"^(?!(a|b)[)])(?=.*z$)[a-c]", "b)z", false),
            (r"^(?!(a|b)[)])(?=.*z$)[a-c]", "c)y", false),
            ("^(?!a)?b", "cb", false),
            ("^(?!a){0,1}b", "cb", false),
            ("^(?!a){00,1}b", "cb", false),
            ("^(?!a){01}a", "a", false),
            ("^(?=a)?b", "b", true),
            ("^(?!a)*a", "a", true),
            ("^(?!a)+a", "a", false),
            ("^(?!a)?(?U)b.*", "bc", true),
        ] {
            assert_eq!(
                Pattern::new(pattern).unwrap().matches(name),
                expected,
                "{pattern} {name}"
            );
        }
    }

    #[test]
    fn what_can_not_be_matched_is_refused() {
        let deep = Pattern::new(&("(?=".repeat(2000) + &")".repeat(2000))).unwrap_err();
        assert!(deep.len() < 400 && deep.ends_with("the limit of 50 levels"));

        for pattern in [
            "(",
            "*",
            "a(?!b))",
            "^(?!a",
            r"(a)\2",
            "(a)(?1)",
            "a(?R)?b",
            "a**",
            "(?u)a",
            r"\u0061",
            "a{99999999999999999999}",
            "[b-a]",
            "((a{100}){100}){100}",
            "((?=){9999}){9999}",
        ] {
            assert!(Pattern::new(pattern).unwrap_err().contains(pattern));
        }
    }

    #[test]
    fn the_rest_of_pcre_matches_as_in_erlang() {
        for line in include_str!("erlang-answers.txt").lines() {
            let [pattern, name, expected] = Vec::from_iter(line.split('\t'))[..] else {
                panic!("{line}")
            };
            assert_eq!(
                Pattern::new(pattern).unwrap().matches(name).to_string(),
                expected,
                "{line}"
            );
        }
    }

    #[test]
    fn escapes_and_flags_match_as_in_pcre2() {
        for line in include_str!("pcre2-answers.txt").lines().skip(1) {
            let [pattern, name, expected] = Vec::from_iter(line.split('\t'))[..] else {
                panic!("{line}")
            };
            let name = name.replace(r"\n", "\n").replace(r"\a", "\x07");
            let is_match = Pattern::new(pattern).unwrap().matches(&name);
            assert_eq!(is_match.to_string(), expected, "{line}");
        }
    }

    #[test]
    fn an_expression_without_repeated_work_is_matched_at_any_size() {
        let names = Vec::from_iter((0..1500).map(|n| format!(r"service-{n}\.events"))).join("|");
        let long = "service-1499.".repeat(20)[..235].to_owned();
        let listed = long.clone() + "-service-1499.events";
        for (text, name, expected) in [
            (names.clone(), &listed, true),
            (names.clone(), &long, false),
            (format!("^(?!.*({names}))"), &long, true),
            (r"^(?!([\w-]+\.?)*dlq$)".into(), &long, true),
            (r"^([\w-]+\.?)+$".into(), &listed, true),
            (r"^(.*)*(.*)*dlq$".into(), &listed, false),
            (r"^((?!dlq).)*$".into(), &listed, true),
        ] {
            let pattern = Pattern::new(&text).unwrap();
            let outcome = (pattern.matches(name), pattern.take_given_up());
            assert_eq!(outcome, (expected, false), "{text:.40}");
        }
    }

    #[test]
    fn work_that_is_not_repeated_counts_towards_the_limit_of_a_list() {
        let name = "orders.eu.created.v1";
        let names = Vec::from_iter((0..1500).map(|n| format!(r"orders\.{n}"))).join("|");
        for (text, fits_any_list) in [
            (format!("^({names})$"), true),
            ("(.?){15000}!".into(), false),
            (format!("[{}]", r"\W".repeat(30_000)) + "!", false),
        ] {
            let mut steps = 0;
            assert!(!Pattern::new(&text).unwrap().search(name, &mut steps));
            let allowed = LIST_STEPS_PER_BYTE * name.len();
            assert_eq!(steps <= allowed, fits_any_list, "{text:.20}: {steps}");
        }
    }

    #[test]
    fn a_search_gives_up_before_its_branches_fill_the_memory() {
        let pattern = Pattern::new("((){0,30000}.)*!").unwrap();
        assert!(!pattern.matches(&"q".repeat(255)) && pattern.take_given_up());
    }

    #[test]
    fn a_large_expression_gives_up_on_a_text_that_is_longer_than_any_name() {
        let pattern = Pattern::new("q|x{60000}").unwrap();
        assert!(pattern.matches(&"q".repeat(255)) && !pattern.take_given_up());
        assert!(!pattern.matches(&"q".repeat(1 << 20)) && pattern.take_given_up());
    }

    #[test]
    fn usual_patterns_stay_below_the_step_limit_with_the_longest_name() {
        let name = "q".repeat(251) + ".dlq";
        for (text, gives_up) in [
            (r".*(?<!\.dlq)$", false),
            ("^((?!dlq).)*$", false),
            ("(q|q)*(?<!q)x", false),
            ("(?!.*dlq)x", false),
            (r"\w++x", false),
            (r"(\w+)\.\1", false),
            (r"(q|q)*\1x", true),
        ] {
            let pattern = Pattern::new(text).unwrap();
            assert_eq!(
                (pattern.matches(&name), pattern.take_given_up()),
                (false, gives_up),
                "{text}"
            );
        }
    }

    #[test]
    fn the_steps_depend_on_the_length_of_the_name() {
        let short = "q".repeat(40) + ".dlq";
        let long = "q".repeat(251) + ".dlq";
        for (text, name, most) in [
            (r"^(\w+\.?)+\1!", &short, 20_000),
            (r"^(\w+\.?)+\1!", &long, 251_000),
            (r".*(?<!\.dlq)$", &long, LIST_STEPS_PER_BYTE * long.len()),
            (
                r"^(\w+\.?)+(?<!q)$",
                &long,
                LIST_STEPS_PER_BYTE * long.len(),
            ),
        ] {
            let mut steps = 0;
            assert!(!Pattern::new(text).unwrap().search(name, &mut steps));
            assert!(steps <= most, "{text} takes {steps} steps");
        }
    }

    fn expression() -> impl Strategy<Value = String> {
        let atom = prop::sample::select(vec![
            "a", "B", ".", "", "[^a]", r"[\dB-]", r"\W", "^", "$", r"\b",
        ]);
        atom.prop_map(String::from)
            .prop_recursive(4, 16, 2, |inner| {
                let quantifier =
                    prop::sample::select(vec!["*", "+", "?", "*?", "{2}", "{0,2}", "{2,}"]);
                prop_oneof![
                    (inner.clone(), inner.clone()).prop_map(|(a, b)| a + &b),
                    (inner.clone(), inner.clone()).prop_map(|(a, b)| format!("({a}|{b})")),
                    (
                        prop::sample::select(vec!["i:", "=", "!", "<=", "<!", ">"]),
                        inner.clone()
                    )
                        .prop_map(|(kind, a)| format!("(?{kind}{a})")),
                    (inner, quantifier).prop_map(|(a, quantifier)| format!("(?:{a}){quantifier}")),
                ]
            })
    }

    proptest! {
        #[test]
        fn skipping_tried_places_changes_no_answer(text in expression(), name in "[abAB1é-]{0,5}") {
            // With a back reference, nothing is skipped.
            let plain = Program::new(&format!(r"(?:{text})(?<e>)\k<e>")).unwrap();
            if let Ok(is_found) = plain.search(&name, &mut 0) {
                prop_assert_eq!(is_found, Pattern::new(&text).unwrap().matches(&name));
            }
        }

        #[test]
        fn no_text_panics(text in r"[\\()\[\]{}?*+|^$<>=!:,#'PQEkgx01aé-]{0,12}") {
            if let Ok(program) = Program::new(&text) {
                let _ = program.search("a1é", &mut 0);
            }
        }
    }
}
