//! Checks compatibility by the specification's schema resolution, with the verdicts of Java's
//! `SchemaCompatibility`. Logical types are ignored. Unlike in Java, a default counts only if it
//! fits its type, since a reader fails on any other.

use super::search::Search;
use super::types::{Field, Id, Positions, Type, Union, list};
use super::{Schema, defaults};
use crate::format::Problem;
use crate::json_schema::text::excerpt;

pub fn problems(reader: &Schema, writer: &Schema) -> Result<Vec<Problem>, String> {
    let mut comparison = Comparison {
        readers: &reader.types,
        writers: &writer.types,
        search: Search::default(),
    };
    comparison.compare(reader.name(), reader.root, writer.root)?;
    Ok(comparison.search.problems)
}

struct Comparison<'a> {
    readers: &'a [Type],
    writers: &'a [Type],
    search: Search<'a>,
}

impl<'a> Comparison<'a> {
    fn compare(&mut self, name: &'a str, reader: Id, writer: Id) -> Result<(), String> {
        self.search.enter(name)?;
        if self.search.is_new(vec![reader, writer]) {
            self.resolve(reader, writer)?;
        }
        self.search.leave();
        Ok(())
    }

    fn resolve(&mut self, reader: Id, writer: Id) -> Result<(), String> {
        match (&self.readers[reader], &self.writers[writer]) {
            (_, Type::Union(union)) => union
                .branches
                .iter()
                .try_for_each(|&id| self.compare("", reader, id))?,
            (Type::Union(union), _) => self.compare_union(union, reader, writer)?,
            (read, written) if !matches(read, written) => {
                let code = if read.kind() == written.kind() {
                    "NAME_MISMATCH"
                } else {
                    "TYPE_MISMATCH"
                };
                self.report_mismatch(code, reader, writer);
            }
            (Type::Array(read), Type::Array(written)) | (Type::Map(read), Type::Map(written)) => {
                self.compare("[]", *read, *written)?;
            }
            (Type::Fixed { size: read, .. }, Type::Fixed { size: written, .. })
                if read != written =>
            {
                let message =
                    format!("The reader expects {read} bytes, but the writer has {written}.");
                self.search.report("FIXED_SIZE_MISMATCH", "", message);
            }
            (
                Type::Enum {
                    positions,
                    has_default: false,
                    ..
                },
                Type::Enum { symbols, .. },
            ) => {
                self.search.spend(symbols.len())?;
                let missing = list(
                    symbols
                        .iter()
                        .map(String::as_str)
                        .filter(|&s| !positions.contains_key(s)),
                );
                if !missing.is_empty() {
                    let message = format!("The reader's enum lacks {missing}, and has no default.");
                    self.search.report("MISSING_ENUM_SYMBOLS", "", message);
                }
            }
            (
                Type::Record { fields, .. },
                Type::Record {
                    fields: written,
                    positions,
                    ..
                },
            ) => {
                fields
                    .iter()
                    .try_for_each(|field| self.compare_field(field, written, positions))?;
            }
            _ => {}
        }
        Ok(())
    }

    fn compare_field(
        &mut self,
        field: &'a Field,
        written: &[Field],
        positions: &Positions,
    ) -> Result<(), String> {
        self.search.spend(1 + field.aliases.len())?;
        let name = &field.name;
        let names = field
            .aliases
            .iter()
            .filter(|&alias| alias != name)
            .chain([name]);
        let mut written_positions = names.filter_map(|name| positions.get(name));
        let (code, reason) = match (written_positions.next(), written_positions.next()) {
            (Some(&at), None) => return self.compare(name, field.id, written[at].id),
            (None, _) if defaults::is_usable(self.readers, field, &mut self.search)? => {
                return Ok(());
            }
            (None, _) if field.default.is_some() => (
                "READER_FIELD_MISSING_DEFAULT_VALUE",
                "has an invalid default, and the writer lacks it",
            ),
            (None, _) => (
                "READER_FIELD_MISSING_DEFAULT_VALUE",
                "has no default, and the writer lacks it",
            ),
            _ => (
                "NAME_MISMATCH",
                "matches several of the writer's fields through its aliases",
            ),
        };
        self.search.report(
            code,
            name,
            format!("The reader's field {} {reason}.", excerpt(name)),
        );
        Ok(())
    }

    /// Looks for a branch of the reader's union that can read the writer's type. If branches match
    /// by kind and name but none can read the data, the last one's problems are reported, because
    /// they say more than Java's `MISSING_UNION_BRANCH`.
    fn compare_union(&mut self, union: &Union, reader: Id, writer: Id) -> Result<(), String> {
        self.search.spend(union.branches.len())?;
        let mut last_match = None;
        for &branch in &union.branches {
            if matches(&self.readers[branch], &self.writers[writer])
                && let Some(previous) = last_match.replace(branch)
            {
                let mark = self.search.mark();
                self.compare("", previous, writer)?;
                if self.search.take_since(mark).is_empty() {
                    return Ok(());
                }
            }
        }
        match last_match {
            Some(branch) => self.compare("", branch, writer)?,
            None => self.report_mismatch("MISSING_UNION_BRANCH", reader, writer),
        }
        Ok(())
    }

    fn report_mismatch(&mut self, code: &'static str, reader: Id, writer: Id) {
        let read = self.readers[reader].describe(self.readers);
        let written = self.writers[writer].describe(self.writers);
        self.search.report(
            code,
            "",
            format!("The reader's {read} cannot read the writer's {written}."),
        );
    }
}

/// Whether the kinds and names fit, whatever the types contain.
fn matches(reader: &Type, writer: &Type) -> bool {
    match (reader, writer) {
        (Type::Long, Type::Int)
        | (Type::Float, Type::Int | Type::Long)
        | (Type::Double, Type::Int | Type::Long | Type::Float)
        | (Type::String, Type::Bytes(_))
        | (Type::Bytes(_), Type::String) => true,
        _ if reader.kind() != writer.kind() => false,
        _ => reader
            .name()
            .zip(writer.name())
            .is_none_or(|(read, written)| {
                read.full.name() == written.full.name()
                    || read
                        .aliases
                        .binary_search_by(|alias| alias.as_str().cmp(writer.label()))
                        .is_ok()
            }),
    }
}
