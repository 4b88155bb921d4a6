//! `POST /api/definitions`: loads all of RabbitMQ's definitions.json, or nothing of it.
//!
//! The definitions are first loaded into a scratch `Queues`, which has copies of the existing things that they name. So all checks
//! of the queues have passed before anything changes. As in RabbitMQ, an existing queue or exchange stays as it is.
//!
//! The response is 204, or 200 with `{ ignored }`: a sentence for each thing that was not loaded.

use serde_json::{Value as Json, json};
use tabmq_base::sorted::SortedSet;
use tabmq_queues::settings::{ExchangeSettings, QueueSettings, Resource};
use tabmq_queues::{ConnectionId, Destination, Error, Name, Options, Queues, SessionId};

use crate::request::audit;
use crate::request::call::{Call, open_session};
use crate::request::json::{Fields, invalid, wrong};
use crate::request::response::{Reply, Response, bad_request};
use crate::resources::{accounts, bindings, topology};

type Load = fn(&mut Import, Fields) -> Result<(), Error>;

/// The lists, in the order in which they are loaded. The first three are not for a single virtual host.
const LISTS: [(&str, Load); 7] = [
    ("users", |import, fields| import.user(fields)),
    ("vhosts", |import, fields| import.vhost(fields)),
    ("permissions", |import, fields| import.permission(fields)),
    ("policies", |import, fields| import.policy(fields)),
    ("exchanges", |import, fields| import.exchange(fields)),
    ("queues", |import, fields| import.queue(fields)),
    ("bindings", |import, fields| import.binding(fields)),
];
const GLOBAL_LISTS: usize = 3;
/// Lists of things that tabmq does not have.
const UNSUPPORTED: [&str; 3] = ["parameters", "global_parameters", "topic_permissions"];
/// The most sentences of `ignored`. One more counts the rest.
const IGNORED_MAX: usize = 100;

/// With a virtual host, all items go there.
pub fn definitions(call: &mut Call, vhost: Option<&str>) -> Reply {
    call.administrator()?;
    if vhost.is_some_and(|vhost| call.queues.vhost(vhost).is_none()) {
        return Err(bad_request("vhost_not_found"));
    }
    let definitions = parse(call.text()?)?;
    let (session, by) = (call.session, call.caller.user.clone());
    let load = |queues: &mut Queues| {
        let mut import = Import { queues, session, opened: None, vhost, by: by.clone(), ignored: Vec::new() };
        import.all(Fields(&definitions)).map(|()| import.ignored).map_err(|error| bad_request(error.text))
    };
    load(&mut scratch(call.queues, Fields(&definitions), vhost))?;
    let mut ignored = load(call.queues)?;
    if ignored.len() > IGNORED_MAX {
        let rest = ignored.split_off(IGNORED_MAX).len();
        ignored.push(format!("and {rest} more"));
    }
    Ok(if ignored.is_empty() {
        Response::empty(204)
    } else {
        Response::json(200, &json!({ "ignored": ignored }))
    })
}

fn parse(text: &str) -> Reply<Json> {
    let json: Json = serde_json::from_str(text).map_err(|error| bad_request(format!("not JSON: {error}")))?;
    let names = LISTS.iter().map(|(name, _)| *name);
    let is_known =
        |name: &String| names.clone().chain(UNSUPPORTED).any(|it| it == name) || name == "rabbit_version";
    if !json.as_object().is_some_and(|fields| fields.is_empty() || fields.keys().any(is_known)) {
        let names = names.collect::<Vec<_>>().join(", ");
        return Err(bad_request(format!(
            "not definitions: they are an object with any of the lists {names}"
        )));
    }
    Ok(json)
}

fn list<'a>(definitions: Fields<'a>, name: &str) -> Result<&'a [Json], Error> {
    let Some(value) = definitions.get(name) else { return Ok(&[]) };
    value.as_array().map(Vec::as_slice).ok_or_else(|| wrong(name, "a list", value))
}

/// Empty queues with copies of what the definitions name and `real` has. What can't be copied is reported by the import.
fn scratch(real: &Queues, definitions: Fields, vhost: Option<&str>) -> Queues {
    let mut scratch = Queues::new(real.now(), Options { seed: 0, cache_bytes: 0 });
    let _ = scratch.loaded(real.now());
    // The defaults may have been deleted.
    let _ = (scratch.delete_vhost("/"), scratch.delete_user("guest"));
    let mut named = SortedSet::new();
    for item in LISTS.iter().flat_map(|(name, _)| list(definitions, name).unwrap_or(&[])) {
        let text = |name: &str| item[name].as_str();
        if let Some((name, user)) = text("user").and_then(|name| Some((name, real.user(name)?))) {
            let _ = scratch.put_user(name, user.clone());
        }
        let vhost = vhost.or(text("vhost")).unwrap_or("/");
        named.extend(["name", "source", "destination"].map(|field| (vhost, text(field).unwrap_or(""))));
    }
    // Not the request's connection, so that exclusive queues are locked for it here too.
    let mut session = SessionId { connection: ConnectionId(u64::MAX), number: 1 };
    let mut topics = Vec::new();
    for (vhost, name) in named {
        let Some(spec) = real.vhost(vhost) else { continue };
        if scratch.vhost(vhost).is_none() {
            session.connection.0 -= 1;
            let _ =
                (scratch.put_vhost(vhost, spec.clone()), open_session(&mut scratch, session, vhost, None));
            // They count towards the limit.
            for (name, policy) in real.policies(vhost) {
                let _ = scratch.store_policy(vhost, name, policy.clone());
            }
        }
        if let Some(exchange) = real.exchange(vhost, name) {
            let _ = scratch.declare_exchange(session, name, Some(exchange.spec.clone()));
        }
        match real.queue(vhost, name) {
            Some(queue) if queue.is_declared => {
                let mut spec = queue.spec.clone();
                spec.arguments.set("x-queue-type", tabmq_queues::Value::text(queue.settings.kind.as_str()));
                let _ = scratch.declare_queue(session, name, Some(spec));
            }
            Some(topic) => topics.push((topic.name.clone(), 0)),
            None => {}
        }
    }
    scratch.set_topics(topics);
    scratch
}

struct Import<'a> {
    queues: &'a mut Queues,
    session: SessionId,
    /// The virtual host in which the session is open.
    opened: Option<Name>,
    /// The virtual host of the path.
    vhost: Option<&'a str>,
    /// The caller.
    by: Option<Name>,
    ignored: Vec<String>,
}

impl Import<'_> {
    fn all(&mut self, definitions: Fields) -> Result<(), Error> {
        let (skipped, loaded) = LISTS.split_at(if self.vhost.is_some() { GLOBAL_LISTS } else { 0 });
        for (name, _) in skipped {
            if !list(definitions, name)?.is_empty() {
                self.ignored.push(format!("{name}: they are not loaded into a single virtual host"));
            }
        }
        for (name, load) in loaded {
            for (at, item) in list(definitions, name)?.iter().enumerate() {
                let reported = self.ignored.len();
                let loaded = match item {
                    Json::Object(_) => load(self, Fields(item)),
                    _ => Err(invalid("must be an object")),
                };
                loaded
                    .map_err(|error| invalid(format!("{}: {}", label(name, at, item), one_line(&error))))?;
                audit::fields(self.queues, name, item, &["type", "limits"], &label(name, at, item));
                for sentence in self.ignored.iter_mut().skip(reported) {
                    *sentence = format!("{}: {sentence}", label(name, at, item));
                }
            }
            if *name == "policies" && !list(definitions, name)?.is_empty() {
                self.queues.apply_policies();
            }
        }
        self.report_rest(definitions)
    }

    fn report_rest(&mut self, definitions: Fields) -> Result<(), Error> {
        for name in UNSUPPORTED {
            for (at, item) in list(definitions, name)?.iter().enumerate() {
                // Each export has these, and they change no behaviour.
                if !matches!(
                    item["name"].as_str(),
                    Some("internal_cluster_id" | "cluster_name" | "cluster_tags")
                ) {
                    let what = match item["component"].as_str() {
                        Some(component) => format!("{component:.255}"),
                        None => name.replace('_', " "),
                    };
                    self.ignored.push(format!("{}: tabmq has no {what}", label(name, at, item)));
                }
            }
        }
        for (name, value) in definitions.0.as_object().into_iter().flatten() {
            let is_known = LISTS.iter().any(|(list, _)| list == name) || UNSUPPORTED.contains(&&**name);
            // The export of a single virtual host describes that host in `metadata`.
            let is_section = value.is_array() || value.is_object() && name != "metadata";
            if !is_known && is_section && audit::is_set(value) {
                self.ignored.push(format!("{name}: tabmq knows no such list"));
            }
        }
        Ok(())
    }

    fn user(&mut self, fields: Fields) -> Result<(), Error> {
        self.report_limits(fields);
        let user = accounts::user_of(fields, self.queues)?;
        self.queues.put_user(fields.name("name")?, user).map(drop)
    }

    fn vhost(&mut self, fields: Fields) -> Result<(), Error> {
        self.report_limits(fields);
        accounts::add_vhost(self.queues, fields.name("name")?, accounts::vhost_of(fields)?, self.by.as_ref())
            .map(drop)
    }

    fn report_limits(&mut self, fields: Fields) {
        if fields.get("limits").is_some_and(audit::is_set) {
            self.ignored.push("its limits, which tabmq does not have".into());
        }
    }

    fn permission(&mut self, fields: Fields) -> Result<(), Error> {
        let (vhost, user) = (self.open(fields)?, fields.name("user")?);
        if self.queues.user(user).is_none() {
            return Err(invalid(format!("there is no user '{user}'. Add it to the list users")));
        }
        self.queues.put_permission(&vhost, user, accounts::permission_of(fields)?).map(drop)
    }

    fn policy(&mut self, fields: Fields) -> Result<(), Error> {
        let vhost = self.open(fields)?;
        self.queues.store_policy(&vhost, fields.name("name")?, accounts::policy_of(fields)?).map(drop)
    }

    fn exchange(&mut self, fields: Fields) -> Result<(), Error> {
        let (vhost, name) = (self.open(fields)?, fields.name("name")?);
        fields.required("type")?;
        let spec = topology::exchange_of(fields, true)?;
        let resource = Resource { what: "exchange", name, vhost: &vhost };
        match self.queues.exchange(&vhost, name) {
            Some(old) => self.report_kept(ExchangeSettings::check_equivalent(resource, old.spec, &spec)),
            None if name.starts_with("amq.") => self.ignored.push(RESERVED.into()),
            None => self.queues.declare_exchange(self.session, name, Some(spec))?,
        }
        Ok(())
    }

    fn queue(&mut self, fields: Fields) -> Result<(), Error> {
        let (vhost, name) = (self.open(fields)?, fields.name("name")?);
        let mut spec = topology::queue_of(fields, true)?;
        // `rabbitmqctl export_definitions` writes the type beside the arguments.
        if let (Some(kind @ ("classic" | "quorum" | "stream")), None) =
            (fields.text("type")?, spec.arguments.get("x-queue-type"))
        {
            spec.arguments.set("x-queue-type", tabmq_queues::Value::text(kind));
        }
        let resource = Resource { what: "queue", name, vhost: &vhost };
        match self.queues.queue(&vhost, name).filter(|queue| queue.is_declared) {
            _ if name.is_empty() => return Err(invalid("the queue needs a name")),
            _ if name.starts_with("amq.") => self.ignored.push(RESERVED.into()),
            Some(old) => {
                if let (Some(kind), None) =
                    (old.spec.arguments.get("x-queue-type"), spec.arguments.get("x-queue-type"))
                {
                    spec.arguments.set("x-queue-type", kind.clone());
                }
                self.report_kept(QueueSettings::check_equivalent(resource, old.spec, &spec));
            }
            None => drop(self.queues.declare_queue(self.session, name, Some(spec))?),
        }
        Ok(())
    }

    fn report_kept(&mut self, equivalent: Result<(), Error>) {
        self.ignored.extend(equivalent.err().map(|error| format!("it exists, and stays as it is: {error}")));
    }

    fn binding(&mut self, fields: Fields) -> Result<(), Error> {
        let (vhost, source, name) = (self.open(fields)?, fields.name("source")?, fields.name("destination")?);
        let is_reserved =
            |name: &str| name.starts_with("amq.") && self.queues.exchange(&vhost, name).is_none();
        if is_reserved(source) || is_reserved(name) {
            self.ignored.push(RESERVED.into());
            return Ok(());
        }
        let destination = match fields.required("destination_type")? {
            "queue" => Destination::Queue(name.into()),
            "exchange" => Destination::Exchange(name.into()),
            other => return Err(wrong("destination_type", "queue or exchange", &other.into())),
        };
        self.queues.bind(self.session, source, bindings::binding_of(fields, destination)?)
    }

    /// Opens the session in an item's virtual host, and returns that. An export of a single one names none: then it is `/`.
    fn open(&mut self, fields: Fields) -> Result<Name, Error> {
        let vhost = self.vhost.or(fields.text("vhost")?).unwrap_or("/");
        if self.queues.vhost(vhost).is_none() {
            return Err(invalid(format!("there is no virtual host '{vhost}'. Add it to the list vhosts")));
        }
        if self.opened.as_deref() != Some(vhost) {
            open_session(self.queues, self.session, vhost, None)?;
        }
        Ok(self.opened.insert(vhost.into()).clone())
    }
}

const RESERVED: &str = "names that begin with 'amq.' are reserved";

/// `queues[2] 'orders'`, or `bindings[0] 'events' -> 'orders'`.
fn label(list: &str, at: usize, item: &Json) -> String {
    let quoted = |field: &str| item[field].as_str().map(|name| format!(" '{name:.255}'"));
    let ends = quoted("source").zip(quoted("destination")).map(|(source, to)| format!("{source} ->{to}"));
    format!("{list}[{at}]{}", ends.or(quoted("name")).or(quoted("user")).unwrap_or_default())
}

/// The reason, for a person and on one line.
fn one_line(error: &Error) -> String {
    let text = &error.text;
    match text.strip_prefix("[{key_missing,").and_then(|rest| rest.strip_suffix("}]")) {
        Some(field) => format!("'{}' is missing", field.replace("},{key_missing,", "' is missing, and '")),
        None if text == "tags_not_present" => "'tags' is missing".into(),
        None if text == "null_not_allowed" => "an argument is null. Leave it out".into(),
        None => text.trim().replace("\n\n", ": "),
    }
}
