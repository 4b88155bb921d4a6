//! The bounds of numbers, lengths and patterns, which a reader may only loosen.

use super::compatibility::Case;
use super::graph::Node;
use super::text::excerpt;
use crate::avro::search::Search;
use serde_json::Value;
use std::cmp::Ordering::{self, Equal, Greater, Less};

/// The keyword, the type that it applies to, and Confluent's codes for when it is added and when it
/// is tightened.
const BOUNDS: [[&str; 4]; 13] = [
    ["minimum", "number", "MINIMUM_ADDED", "MINIMUM_INCREASED"],
    ["maximum", "number", "MAXIMUM_ADDED", "MAXIMUM_DECREASED"],
    [
        "exclusiveMinimum",
        "number",
        "EXCLUSIVE_MINIMUM_ADDED",
        "EXCLUSIVE_MINIMUM_INCREASED",
    ],
    [
        "exclusiveMaximum",
        "number",
        "EXCLUSIVE_MAXIMUM_ADDED",
        "EXCLUSIVE_MAXIMUM_DECREASED",
    ],
    [
        "multipleOf",
        "number",
        "MULTIPLE_OF_ADDED",
        "MULTIPLE_OF_CHANGED",
    ],
    [
        "minLength",
        "string",
        "MIN_LENGTH_ADDED",
        "MIN_LENGTH_INCREASED",
    ],
    [
        "maxLength",
        "string",
        "MAX_LENGTH_ADDED",
        "MAX_LENGTH_DECREASED",
    ],
    ["pattern", "string", "PATTERN_ADDED", "PATTERN_CHANGED"],
    [
        "minItems",
        "array",
        "MIN_ITEMS_ADDED",
        "MIN_ITEMS_INCREASED",
    ],
    [
        "maxItems",
        "array",
        "MAX_ITEMS_ADDED",
        "MAX_ITEMS_DECREASED",
    ],
    [
        "uniqueItems",
        "array",
        "UNIQUE_ITEMS_ADDED",
        "UNIQUE_ITEMS_ADDED",
    ],
    [
        "minProperties",
        "object",
        "MIN_PROPERTIES_ADDED",
        "MIN_PROPERTIES_INCREASED",
    ],
    [
        "maxProperties",
        "object",
        "MAX_PROPERTIES_ADDED",
        "MAX_PROPERTIES_DECREASED",
    ],
];

/// Reports each bound of the reader that does not follow from the writer's bounds.
pub fn compare(reader: &Node, case: &Case, search: &mut Search) {
    let kind = if case.kind == "integer" {
        "number"
    } else {
        case.kind
    };
    for [keyword, applies_to, added, tightened] in BOUNDS {
        let Some(bound) = reader.plain.get(keyword).filter(|_| kind == applies_to) else {
            continue;
        };

        let written = |key: &'static str| {
            case.parts
                .iter()
                .filter_map(move |part| part.plain.get(key))
        };
        let has_bound = |key, orders: &[Ordering]| {
            written(key).any(|written_bound| orders.contains(&order(written_bound, bound)))
        };
        let is_implied = match keyword {
            "pattern" | "uniqueItems" => {
                written(keyword).any(|written_bound| written_bound == bound)
            }
            "multipleOf" => written(keyword).any(|written_bound| is_multiple(written_bound, bound)),
            "minimum" => {
                has_bound(keyword, &[Greater, Equal])
                    || has_bound("exclusiveMinimum", &[Greater, Equal])
            }
            "maximum" => {
                has_bound(keyword, &[Less, Equal]) || has_bound("exclusiveMaximum", &[Less, Equal])
            }
            "exclusiveMinimum" => {
                has_bound(keyword, &[Greater, Equal]) || has_bound("minimum", &[Greater])
            }
            "exclusiveMaximum" => {
                has_bound(keyword, &[Less, Equal]) || has_bound("maximum", &[Less])
            }
            _ if keyword.starts_with("min") => *bound == 0 || has_bound(keyword, &[Greater, Equal]),
            _ => has_bound(keyword, &[Less, Equal]),
        };

        if !is_implied {
            let (code, written_bound) = match written(keyword).next() {
                Some(written_bound) => (tightened, excerpt(&written_bound.to_string())),
                None => (added, "none".into()),
            };
            let bound = excerpt(&bound.to_string());
            search.report(
                code,
                "",
                format!("The reader's {keyword} is {bound}, but the writer has {written_bound}."),
            );
        }
    }
}

fn integer(number: &Value) -> Option<i128> {
    number.as_number()?.as_i128()
}

fn order(a: &Value, b: &Value) -> Ordering {
    match integer(a).zip(integer(b)) {
        Some((a, b)) => a.cmp(&b),
        None => a.as_f64().partial_cmp(&b.as_f64()).unwrap_or(Equal),
    }
}

/// True if `number` is a multiple of `factor`. Both must be positive.
fn is_multiple(number: &Value, factor: &Value) -> bool {
    if let Some((number, factor)) = integer(number).zip(integer(factor)) {
        return number % factor == 0;
    }
    // In binary, 0.3 / 0.1 is not quite 3.
    let ratio = number.as_f64().unwrap_or_default() / factor.as_f64().unwrap_or_default();
    ratio < 1e12 && (ratio - ratio.round()).abs() < ratio * 4.0 * f64::EPSILON
}
