//! `POST /api/definitions`: loads RabbitMQ's definitions.json.
//!
//! A mistake that RabbitMQ refuses too, such as a queue in a missing virtual host, fails the whole
//! import and changes nothing. To that end, the definitions are first loaded into a scratch
//! `Queues`, which has copies of the existing objects that they name.
//!
//! An item that RabbitMQ can load and tabmq can't, such as the exchange of a plugin, is skipped
//! with all that needs it. A topic permission is never skipped. As in RabbitMQ, an existing queue
//! or exchange stays as it is.
//!
//! The response is 204, or 200 with `{ ignored }`: a sentence for each thing that was not loaded.

use serde_json::{Value as Json, json};
use tabmq_base::sorted::SortedSet;
use tabmq_queues::settings::{ExchangeSettings, QueueSettings, Resource};
use tabmq_queues::{
    Author, ConnectionId, Destination, EXCHANGE_TYPES, Error, ExchangeSpec, Name, Options,
    Permission, Queues, SessionId,
};

use crate::request::audit;
use crate::request::call::{Call, open_session};
use crate::request::json::{Fields, invalid, wrong};
use crate::request::response::{Reply, Response, bad_request};
use crate::resources::parameters::{self, SHOVEL};
use crate::resources::unsupported::lacking_component;
use crate::resources::{accounts, bindings, topic_permissions, topology};

/// Imports one item of a list in the definitions.
type Load = fn(&mut Import, Fields) -> Result<(), Error>;

/// The lists, in the order in which they are loaded. The first `GLOBAL_LISTS` are not for a single
/// virtual host.
const LISTS: [(&str, Load); 10] = [
    ("users", |import, fields| import.user(fields)),
    ("vhosts", |import, fields| import.vhost(fields)),
    // These restrict the permissions, so they come first, in case the server stops midway.
    ("topic_permissions", |import, fields| {
        import.topic_permission(fields)
    }),
    ("permissions", |import, fields| import.permission(fields)),
    ("global_parameters", |import, fields| {
        import.global_parameter(fields)
    }),
    ("policies", |import, fields| import.policy(fields)),
    ("exchanges", |import, fields| import.exchange(fields)),
    ("queues", |import, fields| import.queue(fields)),
    ("bindings", |import, fields| import.binding(fields)),
    ("parameters", |import, fields| import.parameter(fields)),
];
const GLOBAL_LISTS: usize = 5;
/// The most sentences in `ignored`. A final sentence counts the rest.
const IGNORED_MAX: usize = 100;

/// Imports the request's definitions. If `vhost` is given, all items go there.
pub(crate) fn definitions(call: &mut Call, vhost: Option<&str>) -> Reply {
    call.administrator()?;
    if vhost.is_some_and(|vhost| call.queues.vhost(vhost).is_none()) {
        return Err(bad_request("vhost_not_found"));
    }

    let definitions = parse(call.text()?)?;
    let session = call.session;
    let caller = call.caller.user.clone();
    let host = call.host();
    let amqp_ports = &host.amqp_ports();
    let load = |queues: &mut Queues| {
        let mut import = Import {
            queues,
            definitions: Fields(&definitions),
            session,
            opened: None,
            vhost,
            caller: caller.clone(),
            amqp_ports,
            skipped: SortedSet::new(),
            ignored: Vec::new(),
        };
        import
            .all()
            .map(|()| import.ignored)
            .map_err(|error| bad_request(error.text))
    };

    load(&mut scratch(call.queues, Fields(&definitions), vhost))?;
    let mut ignored = load(call.queues)?;
    if ignored.len() > IGNORED_MAX {
        let rest = ignored.split_off(IGNORED_MAX).len();
        ignored.push(format!("and {rest} more"));
    }

    // Few HTTP clients read the body of a success, so also add warnings. The package needs none for
    // its own requests, because it prints the response.
    for sentence in ignored.iter().filter(|_| host.is_known()) {
        call.queues.warn(
            "ignored definitions",
            sentence,
            &format!("definitions: ignored {sentence}"),
        );
    }
    Ok(if ignored.is_empty() {
        Response::empty(204)
    } else {
        Response::json(200, &json!({ "ignored": ignored }))
    })
}

fn parse(text: &str) -> Reply<Json> {
    let json: Json =
        serde_json::from_str(text).map_err(|error| bad_request(format!("not JSON: {error}")))?;
    let names = LISTS.iter().map(|(name, _)| *name);
    let is_known = |name: &String| {
        names
            .clone()
            .chain(["rabbit_version", "rabbitmq_version"])
            .any(|it| it == name)
    };
    if !json
        .as_object()
        .is_some_and(|fields| fields.is_empty() || fields.keys().any(is_known))
    {
        let names = names.collect::<Vec<_>>().join(", ");
        return Err(bad_request(format!(
            "not definitions: they are an object with any of the lists {names}"
        )));
    }
    Ok(json)
}

fn list<'a>(definitions: Fields<'a>, name: &str) -> Result<&'a [Json], Error> {
    let Some(value) = definitions.get(name) else {
        return Ok(&[]);
    };
    value
        .as_array()
        .map(Vec::as_slice)
        .ok_or_else(|| wrong(name, "a list", value))
}

/// New queues with copies of the objects that the definitions name and `real` has. Errors in
/// copying are ignored here, because the import reports them.
fn scratch(real: &Queues, definitions: Fields, vhost: Option<&str>) -> Queues {
    let mut scratch = Queues::new(
        real.now(),
        Options {
            seed: 0,
            cache_bytes: 0,
        },
    );
    let _ = scratch.loaded(real.now());
    // Remove the defaults, which `real` may no longer have.
    let _ = (scratch.delete_vhost("/"), scratch.delete_user("guest"));

    let mut named = SortedSet::new();
    for item in LISTS
        .iter()
        .flat_map(|(name, _)| list(definitions, name).unwrap_or(&[]))
    {
        let text = |name: &str| item[name].as_str();
        if let Some((name, user)) = text("user").and_then(|name| Some((name, real.user(name)?))) {
            let _ = scratch.put_user(name, user.clone());
        }
        let vhost = vhost.or(text("vhost")).unwrap_or("/");
        named.extend(
            ["name", "source", "destination"].map(|field| (vhost, text(field).unwrap_or(""))),
        );
    }

    // Use connections other than the request's, so that exclusive queues are locked here too.
    let mut session = SessionId {
        connection: ConnectionId(u64::MAX),
        number: 1,
    };

    let mut topics = Vec::new();
    for (vhost, name) in named {
        let Some(spec) = real.vhost(vhost) else {
            continue;
        };
        if scratch.vhost(vhost).is_none() {
            session.connection.0 -= 1;
            let _ = (
                scratch.put_vhost(vhost, spec.clone()),
                open_session(&mut scratch, session, vhost, None),
            );
            // Copy all policies, because they count towards the limit.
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
                spec.arguments.set(
                    "x-queue-type",
                    tabmq_queues::Value::text(queue.settings.kind.as_str()),
                );
                let _ = scratch.declare_queue(session, name, Some(spec));
            }
            Some(topic) => topics.push((topic.name.clone(), 0)),
            None => {}
        }
    }

    scratch.set_topics(topics);
    scratch
}

/// The state of one import, with what it has skipped and ignored.
struct Import<'a> {
    queues: &'a mut Queues,
    definitions: Fields<'a>,
    session: SessionId,
    /// The virtual host in which the session is open.
    opened: Option<Name>,
    /// The virtual host in the request's path.
    vhost: Option<&'a str>,
    /// The user who sent the request.
    caller: Option<Name>,
    amqp_ports: &'a [u16],
    /// The exchanges and queues that were not loaded, each with its virtual host.
    skipped: SortedSet<(Name, Destination)>,
    ignored: Vec<String>,
}

impl Import<'_> {
    fn all(&mut self) -> Result<(), Error> {
        let definitions = self.definitions;
        let (skipped, loaded) = LISTS.split_at(if self.vhost.is_some() {
            GLOBAL_LISTS
        } else {
            0
        });
        for (name, _) in skipped {
            if !list(definitions, name)?.is_empty() {
                self.ignored.push(format!(
                    "{name}: they are not loaded into a single virtual host"
                ));
            }
        }

        for (name, load) in loaded {
            for (at, item) in list(definitions, name)?.iter().enumerate() {
                let reported = self.ignored.len();
                let loaded = match item {
                    Json::Object(_) => load(self, Fields(item)),
                    _ if *name == "topic_permissions" => Err(invalid("it is not an object")),
                    _ => self.skip("it is not an object"),
                };
                loaded.map_err(|error| {
                    invalid(format!("{}: {}", label(name, at, item), one_line(&error)))
                })?;
                audit::fields(
                    self.queues,
                    name,
                    item,
                    &["type", "limits"],
                    &label(name, at, item),
                );
                for sentence in self.ignored.iter_mut().skip(reported) {
                    *sentence = format!("{}: {sentence}", label(name, at, item));
                }
            }
            if *name == "policies" && !list(definitions, name)?.is_empty() {
                self.queues.apply_policies();
            }
        }
        self.report_rest(definitions);
        Ok(())
    }

    fn report_rest(&mut self, definitions: Fields) {
        for (name, value) in definitions.0.as_object().into_iter().flatten() {
            let is_known = LISTS.iter().any(|(list, _)| list == name);
            // The export of a single virtual host describes that host in `metadata`.
            let is_section = value.is_array() || value.is_object() && name != "metadata";
            if !is_known && is_section && audit::is_set(value) {
                self.ignored
                    .push(format!("{name}: tabmq knows no such list"));
            }
        }
    }

    /// Reports why the current item is not loaded.
    fn skip(&mut self, why: impl Into<String>) -> Result<(), Error> {
        self.ignored.push(why.into());
        Ok(())
    }

    fn user(&mut self, fields: Fields) -> Result<(), Error> {
        self.report_limits(fields);
        let (user, flaw) = accounts::user_of(fields, self.queues)?;
        self.ignored
            .extend(flaw.map(|flaw| format!("its password, so the user can't log in: {flaw}")));
        self.queues.put_user(fields.name("name")?, user).map(drop)
    }

    fn vhost(&mut self, fields: Fields) -> Result<(), Error> {
        self.report_limits(fields);
        accounts::add_vhost(
            self.queues,
            fields.name("name")?,
            accounts::vhost_of(fields)?,
            self.caller.as_ref(),
        )
        .map(drop)
    }

    fn report_limits(&mut self, fields: Fields) {
        if fields.get("limits").is_some_and(audit::is_set) {
            self.ignored
                .push("its limits, which tabmq does not have".into());
        }
    }

    /// The user whom a permission is for.
    fn known_user<'a>(&self, fields: Fields<'a>) -> Result<&'a str, Error> {
        let user = fields.name("user")?;
        if self.queues.user(user).is_none() {
            return Err(invalid(format!(
                "there is no user '{user}'. Add it to the list users"
            )));
        }
        Ok(user)
    }

    /// One that can't be loaded fails the import, because its user would otherwise get all keys.
    fn topic_permission(&mut self, fields: Fields) -> Result<(), Error> {
        let vhost = self.open(fields)?;
        let user = self.known_user(fields)?;
        topic_permissions::store(self.queues, &vhost, user, fields)
    }

    fn permission(&mut self, fields: Fields) -> Result<(), Error> {
        let vhost = self.open(fields)?;
        let user = self.known_user(fields)?;
        fields.require(&["configure", "write", "read"])?;
        // PCRE has more than the patterns here, such as recursion.
        match accounts::permission_of(fields) {
            Ok(permission) => self
                .queues
                .put_permission(&vhost, user, permission)
                .map(drop),
            Err(error) => self.skip(one_line(&error)),
        }
    }

    fn policy(&mut self, fields: Fields) -> Result<(), Error> {
        let vhost = self.open(fields)?;
        let stored = accounts::policy_of(fields).and_then(|policy| {
            // The file's own queues and exchanges are loaded later.
            let items =
                ["exchanges", "queues"].map(|name| list(self.definitions, name).unwrap_or(&[]));
            let in_file = items.into_iter().flatten();
            let in_file = in_file
                .filter(|item| self.vhost.or(item["vhost"].as_str()).unwrap_or("/") == &*vhost);
            policy.check_cost(in_file.filter_map(|item| item["name"].as_str()))?;
            self.queues
                .store_policy(&vhost, fields.name("name")?, policy)
        });
        match stored {
            Ok(_) => Ok(()),
            Err(error) if error.text.contains("takes too many steps") => self.skip(error.text),
            Err(error) if error.text.contains("not a recognised") && is_of_plugin(fields) => {
                self.skip(one_line(&error))
            }
            Err(error) if lacks_pattern(fields) => self.skip(one_line(&error)),
            Err(error) => Err(error),
        }
    }

    fn global_parameter(&mut self, fields: Fields) -> Result<(), Error> {
        match fields.name("name")? {
            // Each export has it, and it identifies the exporting cluster.
            "internal_cluster_id" => Ok(()),
            name => parameters::store_global(self.queues, name, fields)
                .map(drop)
                .or_else(|error| self.skip(one_line(&error))),
        }
    }

    fn parameter(&mut self, fields: Fields) -> Result<(), Error> {
        let component = fields.required("component")?;
        if component != SHOVEL {
            return self.skip(lacking_component(component));
        }
        let vhost = self.open(fields)?;
        let name = fields.name("name")?;
        let author = Author {
            user: None,
            amqp_ports: self.amqp_ports,
        };
        parameters::shovel_of(fields)
            .and_then(|value| {
                self.queues
                    .put_parameter(&vhost, SHOVEL, name, value, author)
                    .map(drop)
            })
            .or_else(|error| self.skip(one_line(&error)))
    }

    fn exchange(&mut self, fields: Fields) -> Result<(), Error> {
        let vhost = self.open(fields)?;
        let name = fields.name("name")?;
        fields.required("type")?;
        let spec = topology::exchange_of(fields, true)?;
        let resource = Resource {
            what: "exchange",
            name,
            vhost: &vhost,
        };
        match self.queues.exchange(&vhost, name) {
            Some(old) => self.report_kept(ExchangeSettings::check_equivalent(
                resource, old.spec, &spec,
            )),
            None if name.starts_with("amq.") => self.ignored.push(RESERVED.into()),
            None if lacks_type(&spec) => {
                self.ignored.push(format!(
                    "tabmq has no exchange type '{:.255}'",
                    routing_type(&spec)
                ));
                self.skipped
                    .insert((vhost, Destination::Exchange(name.into())));
            }
            None => self
                .queues
                .declare_exchange(self.session, name, Some(spec))?,
        }
        Ok(())
    }

    fn queue(&mut self, fields: Fields) -> Result<(), Error> {
        let vhost = self.open(fields)?;
        let name = fields.name("name")?;
        let mut spec = topology::queue_of(fields, true)?;

        // `rabbitmqctl export_definitions` writes the type beside the arguments, and some versions
        // write its Erlang module.
        let argument = spec.arguments.get("x-queue-type");
        let kind = argument
            .map_or(fields.text("type")?, tabmq_queues::Value::as_str)
            .unwrap_or("");
        match kind
            .trim_start_matches("rabbit_")
            .trim_end_matches("_queue")
        {
            type_name @ ("classic" | "quorum" | "stream") => {
                let type_name = tabmq_queues::Value::text(type_name);
                spec.arguments.set("x-queue-type", type_name);
            }
            _ if kind.starts_with("rabbit_") => {
                self.skipped
                    .insert((vhost, Destination::Queue(name.into())));
                return self.skip(format!("tabmq has no queue type '{kind:.255}'"));
            }
            _ => {}
        }

        let resource = Resource {
            what: "queue",
            name,
            vhost: &vhost,
        };
        match self
            .queues
            .queue(&vhost, name)
            .filter(|queue| queue.is_declared)
        {
            _ if name.is_empty() => return Err(invalid("the queue needs a name")),
            _ if name.starts_with("amq.") => self.ignored.push(RESERVED.into()),
            Some(old) => {
                if let (Some(kind), None) = (
                    old.spec.arguments.get("x-queue-type"),
                    spec.arguments.get("x-queue-type"),
                ) {
                    spec.arguments.set("x-queue-type", kind.clone());
                }
                self.report_kept(QueueSettings::check_equivalent(resource, old.spec, &spec));
            }
            None => match self.queues.declare_queue(self.session, name, Some(spec)) {
                // An example is a quorum queue that is not durable. RabbitMQ skips it too.
                Err(error) if error.text.starts_with("invalid property") => {
                    self.ignored.push(error.text);
                    self.skipped
                        .insert((vhost, Destination::Queue(name.into())));
                }
                declared => drop(declared?),
            },
        }
        Ok(())
    }

    fn report_kept(&mut self, equivalent: Result<(), Error>) {
        self.ignored.extend(
            equivalent
                .err()
                .map(|error| format!("it exists, and stays as it is: {error}")),
        );
    }

    fn binding(&mut self, fields: Fields) -> Result<(), Error> {
        let vhost = self.open(fields)?;
        let source = fields.name("source")?;
        let name = fields.name("destination")?;
        let is_reserved =
            |name: &str| name.starts_with("amq.") && self.queues.exchange(&vhost, name).is_none();
        if is_reserved(source) || is_reserved(name) {
            return self.skip(RESERVED);
        }

        let destination = match fields.required("destination_type")? {
            "queue" => Destination::Queue(name.into()),
            "exchange" => Destination::Exchange(name.into()),
            other => {
                return Err(wrong(
                    "destination_type",
                    "queue or exchange",
                    &other.into(),
                ));
            }
        };

        let ends = [Destination::Exchange(source.into()), destination.clone()];
        if ends
            .into_iter()
            .any(|end| self.skipped.contains(&(vhost.clone(), end)))
        {
            return self.skip("one of its ends was not loaded");
        }
        let binding = bindings::binding_of(fields, destination)?;
        match (source, &binding.destination) {
            // Every queue has this binding implicitly.
            ("", Destination::Queue(_)) if binding.key == name => Ok(()),
            // Such a binding routes nothing in RabbitMQ either, so only warn.
            ("", _) => {
                let text = format!(
                    "ignored the binding of '{name}' to the default exchange, which routes only by the names of queues."
                );
                self.queues
                    .warn("bindings to the default exchange", name, &text);
                Ok(())
            }
            (_, Destination::Exchange(_)) if name.is_empty() => {
                self.skip("the default exchange takes no bindings")
            }
            _ => self.queues.bind(self.session, source, binding),
        }
    }

    /// Opens the session in an item's virtual host, and returns its name. That is `/` if none is
    /// given, as in the export of a single virtual host.
    fn open(&mut self, fields: Fields) -> Result<Name, Error> {
        let vhost = self.vhost.or(fields.text("vhost")?).unwrap_or("/");
        if self.queues.vhost(vhost).is_none() {
            return Err(invalid(format!(
                "there is no virtual host '{vhost}'. Add it to the list vhosts"
            )));
        }
        if self.opened.as_deref() != Some(vhost) {
            open_session(self.queues, self.session, vhost, None)?;
        }
        Ok(self.opened.insert(vhost.into()).clone())
    }
}

const RESERVED: &str = "names that begin with 'amq.' are reserved";

/// True if tabmq knows none of a policy's keys. Skipping one with a known key could lose messages,
/// such as those for its dead-letter exchange.
fn is_of_plugin(policy: Fields) -> bool {
    policy.0["definition"].as_object().is_some_and(|keys| {
        !keys.is_empty()
            && !keys
                .keys()
                .any(|key| tabmq_queues::Policy::is_known_key(key))
    })
}

/// True for a pattern that only PCRE may know.
fn lacks_pattern(policy: Fields) -> bool {
    policy.0["pattern"]
        .as_str()
        .is_some_and(|pattern| Permission::new(pattern, "", "").is_err())
}

fn routing_type(spec: &ExchangeSpec) -> &str {
    let delayed = spec
        .arguments
        .get("x-delayed-type")
        .filter(|_| spec.kind == "x-delayed-message");
    delayed
        .and_then(tabmq_queues::Value::as_str)
        .unwrap_or(&spec.kind)
}

/// True for the type of a plugin. Any other unknown type is a mistake.
fn lacks_type(spec: &ExchangeSpec) -> bool {
    let kind = routing_type(spec);
    kind.starts_with("x-") && EXCHANGE_TYPES.iter().all(|(name, _)| *name != kind)
}

/// `queues[2] 'orders'`, or `bindings[0] 'events' -> 'orders'`.
fn label(list: &str, at: usize, item: &Json) -> String {
    let quoted = |field: &str| item[field].as_str().map(|name| format!(" '{name:.255}'"));
    let ends = quoted("source")
        .zip(quoted("destination"))
        .map(|(source, to)| format!("{source} ->{to}"));
    format!(
        "{list}[{at}]{}",
        ends.or(quoted("name"))
            .or(quoted("user"))
            .unwrap_or_default()
    )
}

/// The reason, for a person and on one line.
fn one_line(error: &Error) -> String {
    let text = &error.text;
    match text
        .strip_prefix("[{key_missing,")
        .and_then(|rest| rest.strip_suffix("}]"))
    {
        Some(field) => format!(
            "'{}' is missing",
            field.replace("},{key_missing,", "' is missing, and '")
        ),
        None if text == "tags_not_present" => "'tags' is missing".into(),
        None if text == "null_not_allowed" => "an argument is null. Leave it out".into(),
        None => text.trim().replace("\n\n", ": "),
    }
}
