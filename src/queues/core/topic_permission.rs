//! The routing keys that a user may use with one topic exchange, as in RabbitMQ's
//! `rabbit_auth_backend_internal:check_topic_access`. The topics of Kafka are another matter.

use crate::pattern::Pattern;
use crate::{Error, ErrorKind};

/// A right on the routing keys of a topic exchange.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TopicAccess {
    /// To publish with a key.
    Write,
    /// To add or remove a binding with a key.
    Read,
}

/// The keys on which one user has each right, in one virtual host.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TopicPermission {
    /// The expressions as they were given, with their variables.
    texts: [String; 2],
    expanded: [Pattern; 2],
    /// True if a variable of the read expression stands for a name with the word `*` or `#`. In a
    /// binding key, that word would also match the names of others.
    has_wildcard_variable: bool,
}

impl TopicPermission {
    /// Compiles the expressions for writing and reading. In them, `{username}` and `{vhost}` stand
    /// for these names. The empty expression matches only the empty key.
    pub(crate) fn new(vhost: &str, user: &str, texts: [&str; 2]) -> Result<Self, Error> {
        let invalid = |why| ErrorKind::PreconditionFailed.because(why);
        // This comes first, so that a text beyond the size limit is not expanded.
        for text in texts {
            Pattern::new(text).map_err(invalid)?;
        }
        let permission = Self::stored(vhost, user, texts);
        let error = permission.pattern_errors().next();
        error.map_or(Ok(permission), |(_, why)| Err(invalid(why)))
    }

    /// Compiles the expressions of the journal. An invalid one gives its right on no key.
    pub(crate) fn stored(vhost: &str, user: &str, texts: [&str; 2]) -> Self {
        let is_wildcard = |name: &str| name.split('.').any(|word| matches!(word, "*" | "#"));
        let read = texts[TopicAccess::Read as usize];
        let expand = |text: &str| match text {
            "" => Pattern::stored("^$"),
            _ => Pattern::stored(
                &text
                    .replace("{username}", &escaped(user))
                    .replace("{vhost}", &escaped(vhost)),
            ),
        };
        Self {
            texts: texts.map(str::to_owned),
            expanded: texts.map(expand),
            has_wildcard_variable: (read.contains("{username}") && is_wildcard(user))
                || (read.contains("{vhost}") && is_wildcard(vhost)),
        }
    }

    /// What is wrong with the expressions of a stored permission.
    pub(crate) fn pattern_errors(&self) -> impl Iterator<Item = (TopicAccess, String)> {
        let rights = [TopicAccess::Write, TopicAccess::Read].into_iter();
        rights.filter_map(|access| Some((access, self.expanded[access as usize].error()?)))
    }

    /// The expression for one right, as it was given.
    pub fn pattern(&self, access: TopicAccess) -> &str {
        &self.texts[access as usize]
    }

    /// True if the user has this right on every key, so that none needs a search.
    pub(crate) fn allows_all(&self, access: TopicAccess) -> bool {
        self.pattern(access) == ".*"
    }

    /// Whether the user has this right on each key. A key on which the expression reaches its step
    /// limit is refused. `None` if together the keys take too many steps.
    pub(crate) fn allows_each(&self, access: TopicAccess, keys: &[&str]) -> Option<Vec<bool>> {
        if access == TopicAccess::Read && self.has_wildcard_variable {
            return Some(vec![false; keys.len()]);
        }
        self.expanded[access as usize].matches_each(keys)
    }
}

impl TopicAccess {
    pub(crate) fn as_str(self) -> &'static str {
        ["write", "read"][self as usize]
    }
}

/// An expression that matches this text literally.
fn escaped(text: &str) -> String {
    let mut expression = String::new();
    for character in text.chars() {
        if r"\^$.|?*+()[]{}".contains(character) {
            expression.push('\\');
        }
        expression.push(character);
    }
    expression
}

#[cfg(test)]
mod tests {
    use super::TopicAccess::{Read, Write};
    use super::*;

    impl TopicPermission {
        fn allows(&self, access: TopicAccess, key: &str) -> bool {
            self.allows_each(access, &[key]).unwrap()[0]
        }
    }

    #[test]
    fn a_variable_with_a_wildcard_word_allows_no_binding() {
        for (vhost, user, pattern, key, may_bind) in [
            ("/", "#", "^{username}", "#.a", false),
            ("/", "a.*", "^{username}", "a.*", false),
            ("*.v", "ann", "^{vhost}|^news", "news", false),
            ("#", "ann", "^{username}", "ann.#", true),
            ("/", "a*.#b", "^{username}", "a*.#b", true),
        ] {
            let permission = TopicPermission::new(vhost, user, [pattern; 2]).unwrap();
            let rights = [Write, Read].map(|access| permission.allows(access, key));
            assert_eq!(rights, [true, may_bind], "{vhost} {user}");
        }
    }

    #[test]
    fn variables_stand_for_the_names_as_literal_text() {
        for (user, pattern, key, expected) in [
            ("ann", r"^{vhost}\.{username}$", "v.1.ann", true),
            ("ann", r"^{vhost}\.{username}$", "v-1.ann", false),
            (".*", "^{username}$", "bob", false),
            (r"\^$.|?*+()[]{}", "^{username}$", r"\^$.|?*+()[]{}", true),
            ("{vhost}", "^{username}$", "{vhost}", true),
            ("ann", "^{client_id}$", "{client_id}", true),
            ("ann", "", "", true),
            ("ann", "", "a", false),
        ] {
            let permission = TopicPermission::new("v.1", user, [pattern, "^other$"]).unwrap();
            assert_eq!(permission.allows(Write, key), expected, "{pattern} {key}");
            assert!(!permission.allows(Read, key) && permission.pattern(Write) == pattern);
        }
    }

    #[test]
    fn an_expression_that_is_invalid_with_or_without_its_variables_is_refused() {
        for pattern in ["(", "[{username}]", &"{username}".repeat(100_000)] {
            assert!(TopicPermission::new("/", "z-a", [".*", pattern]).is_err());
            assert!(!TopicPermission::stored("/", "z-a", [".*", pattern]).allows(Read, "a"));
        }
    }

    #[test]
    fn a_key_is_refused_at_the_step_limit() {
        let permission = TopicPermission::new("/", "ann", [r"^(?!(a|a)*\1b)", ""]).unwrap();
        assert!(permission.allows(Write, "aaaa") && !permission.allows(Write, &"a".repeat(40)));
    }
}
