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
        match permission.expanded.iter().find_map(Pattern::error) {
            Some(why) => Err(invalid(why)),
            None => Ok(permission),
        }
    }

    /// Compiles the expressions of the journal. An invalid one gives its right on no key.
    pub(crate) fn stored(vhost: &str, user: &str, texts: [&str; 2]) -> Self {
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
        }
    }

    /// The expression for one right, as it was given.
    pub fn pattern(&self, access: TopicAccess) -> &str {
        &self.texts[access as usize]
    }

    /// True if the user has this right on this key. False if the expression reaches its step limit.
    pub(crate) fn allows(&self, access: TopicAccess, key: &str) -> bool {
        self.pattern(access) == ".*" || self.expanded[access as usize].matches(key)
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
