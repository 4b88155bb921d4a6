//! The routes of Confluent's REST API.

use serde_json::json;

use crate::request::{Request, subject_name, unqualified, version_number};
use crate::response::{ApiResult, Code, Response, unsupported};
use crate::schema::{AVRO, JSON, PROTOBUF};
use crate::state::{IndexKey, State};
use crate::{deletion, lookup, registration, settings};

/// Answers one HTTP request. It leaves the state as it is: a change is made by the records in the
/// response, once they are stored and applied.
pub fn handle(state: &State, method: &str, url: &str, body: &[u8]) -> Response {
    let method = if method == "HEAD" { "GET" } else { method };
    Request::new(url, body)
        .and_then(|request| route(state, method, &request))
        .unwrap_or_else(Response::from)
}

fn route(state: &State, method: &str, request: &Request) -> ApiResult {
    unqualified(request.text("subject"))?;
    let path: Vec<_> = request.path.iter().map(String::as_str).collect();

    let subject = |name| {
        subject_name(name).and_then(|name| settings::check_no_alias(state, name).map(|()| name))
    };
    let scope = || path.get(1).copied().map(subject_name).transpose();
    let version =
        |name, number| lookup::version(state, subject(name)?, number, request.flag("deleted"));
    let by_id = |id: &str| {
        lookup::schema(
            state,
            id,
            id.parse().ok().filter(|id| *id > 0).map(IndexKey::Id),
        )
    };
    let by_guid = |guid: &str| lookup::schema(state, guid, guid.parse().ok().map(IndexKey::Guid));

    match (method, &path[..]) {
        ("GET" | "POST", [""]) => Ok(Response::json(json!({}))),

        ("GET", ["schemas"]) => lookup::schemas(state, request),
        ("GET", ["schemas", "types"]) => Ok(Response::json([JSON, PROTOBUF, AVRO])),
        ("GET", ["schemas", "ids", id]) => lookup::show_schema(state, request, by_id(id)?),
        ("GET", ["schemas", "ids", id, "schema"]) => lookup::show_text(state, request, by_id(id)?),
        ("GET", ["schemas", "ids", id, "subjects"]) => {
            lookup::subjects_of(state, request, by_id(id)?)
        }
        ("GET", ["schemas", "ids", id, "versions"]) => {
            lookup::versions_of(state, request, by_id(id)?)
        }
        ("GET", ["schemas", "guids", guid]) => lookup::show_schema(state, request, by_guid(guid)?),
        ("GET", ["schemas", "guids", guid, "ids"]) => Ok(Response::json(
            json!([{ "context": ".", "id": by_guid(guid)?.stored.id }]),
        )),

        ("GET", ["subjects"]) => lookup::subjects(state, request),
        ("POST", ["subjects", name]) => registration::look_up(state, request, subject(name)?),
        ("DELETE", ["subjects", name]) => deletion::subject(state, request, subject(name)?),
        ("GET", ["subjects", name, "versions"]) => lookup::versions(state, request, subject(name)?),
        ("POST", ["subjects", name, "versions"]) => {
            registration::register(state, request, subject(name)?)
        }
        ("GET", ["subjects", name, "versions", number]) => {
            lookup::show_version(state, request, version(name, number)?)
        }
        ("DELETE", ["subjects", name, "versions", number]) => {
            deletion::version(state, request, subject(name)?, number)
        }
        ("GET", ["subjects", name, "versions", number, "schema"]) => {
            lookup::show_text(state, request, version(name, number)?)
        }
        ("GET", ["subjects", name, "versions", number, "referencedby"]) => {
            lookup::referrers(state, request, version(name, number)?)
        }

        ("POST", ["compatibility", "subjects", name, "versions"]) => {
            registration::test(state, request, subject(name)?, None)
        }
        ("POST", ["compatibility", "subjects", name, "versions", number]) => {
            // A subject without versions has no `latest`. That is not an error here, so that a
            // build can test its first schema.
            let only_version = match version_number(number)? {
                -1 => state.latest(subject(name)?, false),
                _ => Some(version(name, number)?),
            };
            registration::test(state, request, subject(name)?, only_version)
        }

        ("GET", ["config"] | ["config", _]) => settings::CONFIG.get(state, request, scope()?),
        ("PUT", ["config"] | ["config", _]) => settings::put_config(state, request, scope()?),
        ("DELETE", ["config"] | ["config", _]) => {
            settings::check_writable(state, scope()?)?;
            settings::CONFIG.delete(state, scope()?)
        }
        ("GET", ["mode"] | ["mode", _]) => settings::MODE.get(state, request, scope()?),
        ("PUT", ["mode"] | ["mode", _]) => settings::put_mode(state, request, scope()?),
        ("DELETE", ["mode"] | ["mode", _]) => settings::MODE.delete(state, scope()?),

        ("GET", ["v1", "metadata", "version"]) => Ok(Response::json(
            json!({ "version": env!("CARGO_PKG_VERSION"), "commitId": "unknown" }),
        )),
        ("GET", ["contexts"]) => Ok(Response::json(["."])),
        (_, ["contexts", ..]) => Err(unsupported("schema contexts")),
        (_, ["exporters", ..]) => Err(unsupported("exporters")),
        (
            _,
            ["dek-registry", ..]
            | ["subjects", _, "metadata"]
            | ["subjects", _, "versions", _, "tags"],
        ) => Err(unsupported("data contracts")),
        _ => Err(Code::NoRoute.because(format!(
            "The schema registry has no route {method} /{}.",
            path.join("/")
        ))),
    }
}
