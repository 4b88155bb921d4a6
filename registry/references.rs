//! Parses a schema together with those that it refers to.

use std::collections::BTreeSet;

use crate::format::{DEPTH_MAX, Import};
use crate::record::{Reference, StoredSchema};
use crate::response::{ApiResult, Code};
use crate::schema::ParsedSchema;
use crate::state::{State, Version};

/// The most schemas that one refers to, directly or not, and their total length.
const IMPORTS_MAX: usize = 1000;
const IMPORTS_BYTES_MAX: usize = 4 << 20;

pub fn check_size(imports: &[Import]) -> Result<(), String> {
    if imports.len() > IMPORTS_MAX
        || imports
            .iter()
            .map(|import| import.text.len())
            .sum::<usize>()
            > IMPORTS_BYTES_MAX
    {
        return Err(format!(
            "The schema refers to more than {IMPORTS_MAX} schemas or {IMPORTS_BYTES_MAX} bytes."
        ));
    }
    Ok(())
}

pub fn target<'a>(
    state: &'a State,
    to: &Reference,
    with_deleted: bool,
) -> Result<&'a StoredSchema, String> {
    let Reference {
        name,
        subject,
        version,
    } = to;
    let found = state
        .version(subject, *version, with_deleted)
        .and_then(|found| found.read().ok());
    found.ok_or_else(|| {
        format!(
            "Version {version} of subject '{subject}' was not found for the reference '{name}'."
        )
    })
}

pub fn parse(state: &State, stored: &StoredSchema) -> Result<ParsedSchema, String> {
    let mut walk = Walk {
        state,
        names: BTreeSet::new(),
        imports: Vec::new(),
    };
    walk.visit(stored, 0)?;
    ParsedSchema::new(stored.kind(), &stored.schema, &walk.imports)
}

/// Parses a stored version. That can fail, because another registry may have stored it.
pub fn parse_version(state: &State, version: &Version) -> ApiResult<ParsedSchema> {
    parse(state, version.read()?).map_err(|reason| {
        Code::InvalidSchema.because(format!("The stored {version} is invalid: {reason}"))
    })
}

/// Collects the schemas that one refers to, directly or through others.
struct Walk<'a> {
    state: &'a State,
    /// The names of the references that were followed. Each is followed only once, which also ends
    /// cycles.
    names: BTreeSet<&'a str>,
    imports: Vec<Import<'a>>,
}

impl<'a> Walk<'a> {
    fn visit(&mut self, stored: &'a StoredSchema, depth: usize) -> Result<(), String> {
        if depth > DEPTH_MAX {
            return Err(format!(
                "The references are nested more than {DEPTH_MAX} levels deep."
            ));
        }
        for reference in stored.references() {
            if self.names.insert(&reference.name) {
                let referenced = target(self.state, reference, true)?;
                self.visit(referenced, depth + 1)?;
                self.imports.push(Import {
                    name: &reference.name,
                    text: &referenced.schema,
                });
                check_size(&self.imports)?;
            }
        }
        Ok(())
    }
}
