//! Whether a field's default fits its type. It is as lenient as Java's check, except for the
//! symbols of an enum.

use super::search::Search;
use super::types::{Field, Id, Type};
use crate::json_schema::text::excerpt;
use serde_json::Value;

const WARNINGS_MAX: usize = 10;

/// A sentence for each default that does not fit.
pub fn warnings(types: &[Type]) -> Vec<String> {
    let mut search = Search::default();
    let fields = types.iter().flat_map(|record_type| match record_type {
        Type::Record { fields, .. } => fields
            .iter()
            .map(|field| (record_type.label(), field))
            .collect(),
        _ => Vec::new(),
    });
    let invalid = fields.filter_map(|(record, field)| {
        let default = field.default.as_ref().filter(|_| is_usable(types, field, &mut search) == Ok(false))?;
        Some(format!(
            "The default {} of {record}.{} is not of the type {}. Some clients refuse such a schema.",
            excerpt(default),
            excerpt(&field.name),
            types[field.id].describe(types)
        ))
    });
    invalid.take(WARNINGS_MAX).collect()
}

/// Whether a reader can fill in the field.
pub fn is_usable(types: &[Type], field: &Field, search: &mut Search) -> Result<bool, String> {
    let Some(default) = &field.default else {
        return Ok(false);
    };
    search.spend(default.len() / 16)?;
    default
        .parse()
        .map_or(Ok(false), |value| fits(types, field.id, &value, search))
}

fn fits(types: &[Type], id: Id, value: &Value, search: &mut Search) -> Result<bool, String> {
    search.spend(1)?;
    let mut all_fit = |pairs: &mut dyn Iterator<Item = (Id, &Value)>| {
        for (id, value) in pairs {
            if !fits(types, id, value, search)? {
                return Ok(false);
            }
        }
        Ok(true)
    };
    Ok(match (&types[id], value) {
        (Type::Null, Value::Null)
        | (Type::Boolean, Value::Bool(_))
        | (Type::Float | Type::Double, Value::Number(_))
        | (Type::String | Type::Bytes(_) | Type::Fixed { .. }, Value::String(_)) => true,
        (Type::Float | Type::Double, Value::String(name)) => {
            matches!(name.as_str(), "NaN" | "Infinity" | "-Infinity")
        }
        (Type::Int, _) => value
            .as_i64()
            .is_some_and(|long| i32::try_from(long).is_ok()),
        (Type::Long, _) => value.is_i64(),
        (Type::Enum { positions, .. }, Value::String(symbol)) => positions.contains_key(symbol),
        (Type::Array(id), Value::Array(items)) => {
            return all_fit(&mut items.iter().map(|item| (*id, item)));
        }
        (Type::Map(id), Value::Object(members)) => {
            return all_fit(&mut members.values().map(|it| (*id, it)));
        }
        (Type::Record { fields, .. }, Value::Object(members)) => {
            let is_valid = fields
                .iter()
                .all(|it| it.default.is_some() || members.contains_key(&it.name))
                && all_fit(
                    &mut fields
                        .iter()
                        .filter_map(|it| Some((it.id, members.get(&it.name)?))),
                )?;
            search.spend(fields.len())?;
            is_valid
        }
        (Type::Union(union), _) => {
            for &branch in &union.branches {
                if fits(types, branch, value, search)? {
                    return Ok(true);
                }
            }
            false
        }
        _ => false,
    })
}
