//! What the query does to a response: `columns`; for lists also `sort`, `sort_reverse`, and `page`
//! with `page_size`, `name` and `use_regex`.

use std::cmp::Ordering;

use serde_json::{Value as Json, json};
use tabmq_base::sorted::sort_short;
use tabmq_queues::Pattern;

use crate::request::response::{Reply, Response, bad_request};
use crate::request::url::Url;

const PAGE_SIZE: usize = 100;
const PAGE_SIZE_MAX: usize = 500;
/// The most columns of a query, and the most levels of each.
const COLUMNS_MAX: usize = 100;

/// The response for one object, or for a list that is given in its default order.
pub(crate) fn respond(json: Json, url: &Url) -> Reply {
    let columns = columns(url, "columns")?;
    let Json::Array(mut items) = json else {
        return Ok(Response::json(200, &selected(json, &columns)));
    };

    for path in self::columns(url, "sort")?.iter().rev() {
        sort_short(&mut items, |one, other| {
            compare(at(one, path), at(other, path)).is_lt()
        });
    }
    if url.is_true("sort_reverse") {
        items.reverse();
    }
    let body = match url.get("page") {
        Some(page) => paged(items, page, &columns, url)?,
        None => selected(items.into(), &columns),
    };
    Ok(Response::json(200, &body))
}

/// Paths such as `message_stats.publish`, with commas between them.
fn columns<'a>(url: &'a Url, parameter: &str) -> Reply<Vec<Vec<&'a str>>> {
    let paths = url
        .get(parameter)
        .into_iter()
        .flat_map(|list| list.split(','));
    let columns: Vec<Vec<_>> = paths
        .map(|path| path.splitn(COLUMNS_MAX, '.').collect())
        .collect();
    if columns.len() > COLUMNS_MAX {
        return Err(bad_request(format!(
            "'{parameter}' can name {COLUMNS_MAX} columns at most"
        )));
    }
    Ok(columns)
}

fn paged(mut items: Vec<Json>, page: &str, columns: &[Vec<&str>], url: &Url) -> Reply<Json> {
    let size = url.get("page_size");
    let (Ok(page @ 1..), Ok(size @ 1..=PAGE_SIZE_MAX)) =
        (page.parse::<u32>(), size.map_or(Ok(PAGE_SIZE), str::parse))
    else {
        let size = size.unwrap_or("undefined");
        let reason = format!("Invalid pagination parameters: page number {page}, page size {size}");
        return Err(Response::error(
            400,
            "invalid_pagination_parameters",
            reason,
        ));
    };

    let total = items.len();
    if let Some(name) = url.get("name") {
        let names = Vec::from_iter(items.iter().map(|item| item["name"].as_str().unwrap_or("")));
        let mut found = search(&names, name, url.is_true("use_regex"))?.into_iter();
        items.retain(|_| found.next() == Some(true));
    }

    let filtered = items.len();
    let skipped = (page as usize - 1).saturating_mul(size);
    if skipped > filtered {
        let reason = format!("Page out of range, page: {page} page size: {size}, len: {filtered}");
        return Err(Response::error(400, "page_out_of_range", reason));
    }
    let items: Vec<Json> = items.into_iter().skip(skipped).take(size).collect();
    Ok(json!({
        "total_count": total,
        "filtered_count": filtered,
        "item_count": items.len(),
        "page": page,
        "page_size": size,
        "page_count": filtered.div_ceil(size),
        "items": selected(items.into(), columns),
    }))
}

/// For each name, whether it contains this text or expression, ignoring case.
fn search(names: &[&str], wanted: &str, is_regex: bool) -> Reply<Vec<bool>> {
    if !is_regex {
        let wanted = wanted.to_ascii_lowercase();
        return Ok(names
            .iter()
            .map(|name| name.to_ascii_lowercase().contains(&wanted))
            .collect());
    }
    // As in RabbitMQ, an invalid expression matches nothing. The user may still be typing it.
    let Ok(pattern) = Pattern::new(&format!("(?i){wanted}")) else {
        return Ok(vec![false; names.len()]);
    };
    pattern.matches_each(names).filter(|_| !pattern.take_given_up()).ok_or_else(|| {
        bad_request("the expression in 'name' takes too many steps. Avoid nested repetitions such as (a+)+, and very large patterns")
    })
}

/// Only these columns of each item; all of them if none is named.
fn selected(json: Json, columns: &[Vec<&str>]) -> Json {
    if columns.is_empty() || columns.iter().any(Vec::is_empty) {
        return json;
    }
    match json {
        Json::Array(items) => items
            .into_iter()
            .map(|item| selected(item, columns))
            .collect(),
        Json::Object(mut fields) => {
            fields.retain(|name, value| {
                let inner: Vec<Vec<&str>> = columns
                    .iter()
                    .filter_map(|path| Some(path.strip_prefix(&[&**name])?.to_vec()))
                    .collect();
                *value = selected(value.take(), &inner);
                !inner.is_empty()
            });
            Json::Object(fields)
        }
        other => other,
    }
}

fn at<'a>(item: &'a Json, path: &[&str]) -> &'a Json {
    path.iter().fold(item, |json, name| &json[name])
}

/// A total order: what is missing, then booleans, numbers and strings.
fn compare(one: &Json, other: &Json) -> Ordering {
    let number = |json: &Json| json.as_f64().unwrap_or(f64::NEG_INFINITY);
    (one.as_str().cmp(&other.as_str()))
        .then(number(one).total_cmp(&number(other)))
        .then(one.as_bool().cmp(&other.as_bool()))
}
