//! Warnings for the host's console. Each is given once, and their number is bounded.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{Arguments, Display};

use crate::audit::{Place, Row};

/// The most warnings of one kind. Each kind is counted separately, so that a flood of one hides no
/// other.
const PER_KIND_MAX: usize = 100;

/// The warnings that were given, so that none is repeated.
#[derive(Debug, Clone, Default)]
pub(crate) struct Warnings {
    pub texts: Vec<String>,
    /// The subjects that have had their warning, by kind.
    subjects: BTreeMap<&'static str, BTreeSet<String>>,
}

impl Warnings {
    /// Adds a warning, unless this subject has had one. `kind` is a plural noun.
    pub(crate) fn add(&mut self, kind: &'static str, subject: String, text: Arguments) {
        let subjects = self.subjects.entry(kind).or_default();
        if subjects.len() > PER_KIND_MAX || !subjects.insert(subject) {
            return;
        }
        self.texts.push(if subjects.len() > PER_KIND_MAX {
            format!("there are more than {PER_KIND_MAX} {kind}. Further ones are not reported.")
        } else {
            // Names come from clients, and must not control a terminal.
            text.to_string().replace(char::is_control, "\u{fffd}")
        });
    }

    /// Warns if a setting is unknown, or never has an effect.
    pub(crate) fn audit(&mut self, place: Place, name: &str, owner: &dyn Display) {
        if Row::find(place, name).is_none_or(|row| row.effect.is_none()) {
            self.ignored(place, name, owner);
        }
    }

    /// Gives a setting's warning from the table.
    pub(crate) fn ignored(&mut self, place: Place, name: &str, owner: &dyn Display) {
        match Row::find(place, name).and_then(|row| row.warning) {
            Some(why) => {
                let text = format_args!("ignored '{name}' of {owner}. {why}");
                self.add("ignored settings", format!("{place:?} {name}"), text);
            }
            None => self.unknown(place, name, owner),
        }
    }

    pub(crate) fn unknown(&mut self, place: Place, name: &str, owner: &dyn Display) {
        let text =
            format_args!("ignored '{name:.255}' of {owner}. tabmq does not know this setting.");
        self.add("unknown settings", format!("{place:?} {name:.255}"), text);
    }
}
