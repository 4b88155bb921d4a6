//! The node `/management`, which takes requests in the form of HTTP: the subject is the method, and
//! `to` the path.

use bytes::Bytes;
use tabmq_queues::settings::Resource;
use tabmq_queues::{
    Binding, Destination, Error, ErrorKind, ExchangeSpec, Name, QueueSpec, Queues, SessionId,
    Table, codec,
};

use super::address::{decode, decode_name};
use super::convert::{self, text::percent_encoded};
use super::refusal::{Refusal, lacks_permission, unless_locked};
use crate::sections::property;
use crate::types::{Fields, Reader, Value, code};

/// The node's name, as in the management API.
pub(crate) const NODE: &str = "rabbit@tabmq";
/// The queue that a session consumes for direct replies. Its own queue's name has this prefix.
pub(crate) const REPLY_TO: &str = "amq.rabbitmq.reply-to";

/// The status and the body of a response.
type Answer = Result<(&'static str, Value), Error>;

/// One request.
pub(crate) struct Call<'a> {
    pub session: SessionId,
    pub vhost: &'a str,
    pub queues: &'a mut Queues,
}

/// The queue that must exist for this request.
pub(crate) fn needed_queue(payload: &Bytes) -> Option<Name> {
    let (request, body) = read(payload).ok()?;
    let text = |index| request.get(index).as_str();
    match text(property::SUBJECT)? {
        "GET" => decode_name(text(property::TO)?.strip_prefix("/queues/")?),
        "POST" => Some(body.get("destination_queue")?.as_str()?.into()),
        _ => None,
    }
}

/// The properties and the body, in any order: RabbitMQ's Python client writes a null body first.
fn read(payload: &Bytes) -> Result<(Fields, Value), crate::error::Error> {
    let mut reader = Reader::new(payload);
    let mut properties = None;
    let mut body = Value::Null;
    while reader.position() < payload.len() {
        match (reader.descriptor()?.as_code(), reader.value()?) {
            (Some(code::PROPERTIES), list) => {
                properties = Fields::of(Value::described(code::PROPERTIES, list))?
            }
            (Some(code::VALUE), value) => body = value,
            _ => {}
        }
    }
    Ok((properties.unwrap_or(Fields::new(code::PROPERTIES)), body))
}

impl Call<'_> {
    /// Returns the message that answers the request.
    pub(crate) fn run(mut self, payload: &Bytes) -> Result<Bytes, Refusal> {
        let (mut request, body) = read(payload)?;
        let text = |index| request.get(index).as_str().unwrap_or_default();
        let (status, body) = match self.route(text(property::SUBJECT), text(property::TO), &body) {
            Ok(answer) => answer,
            Err(error) if lacks_permission(&error) => return Err(error.into()),
            Err(error) => (status_of(&error), Value::string(error.text)),
        };

        let mut properties = Fields::new(code::PROPERTIES);
        properties.set(property::SUBJECT, Value::string(status));
        properties.set(property::CORRELATION_ID, request.take(property::MESSAGE_ID));
        let version = map([("http:response", Value::string("1.1"))].into());
        let mut answer = Vec::new();
        properties.into_value().write(&mut answer);
        Value::described(code::APPLICATION_PROPERTIES, version).write(&mut answer);
        Value::described(code::VALUE, body).write(&mut answer);
        Ok(answer.into())
    }

    fn route(&mut self, method: &str, target: &str, body: &Value) -> Answer {
        let (path, query) = target.split_once('?').unwrap_or((target, ""));
        let session = self.session;
        match (method, &path.splitn(5, '/').collect::<Vec<_>>()[..]) {
            ("GET", ["", "queues", queue]) => return self.get_queue(&name(queue)?),
            ("PUT", ["", "queues", queue]) => return self.put_queue(&name(queue)?, body),
            ("DELETE", ["", "queues", queue]) => {
                return counted(
                    self.queues
                        .delete_queue(session, &name(queue)?, false, false)?,
                );
            }
            ("DELETE", ["", "queues", queue, "messages"]) => {
                return counted(self.queues.purge(session, &name(queue)?)?);
            }
            ("GET", ["", "bindings"]) => return self.get_bindings(&query.replace('+', " ")),
            ("PUT", ["", "exchanges", exchange]) => self.put_exchange(&name(exchange)?, body)?,
            ("DELETE", ["", "exchanges", exchange]) => {
                self.queues
                    .delete_exchange(session, &name(exchange)?, false)?;
            }
            ("POST", ["", "bindings"]) => self.post_binding(body)?,
            ("DELETE", ["", "bindings", binding]) => self.delete_binding(binding)?,
            ("PUT", ["", "auth", "tokens"]) => {
                return Err(bad(
                    "tabmq has no OAuth 2, so it does not renew tokens".into()
                ));
            }
            _ => return Err(bad(format!("unknown request {method:.16} {target:.255}"))),
        }
        Ok(("204", Value::Null))
    }

    fn get_queue(&mut self, name: &str) -> Answer {
        let result = self
            .queues
            .declare_queue(self.session, name, None)
            .map(drop)
            .or_else(unless_locked);
        let queue = Resource {
            what: "queue",
            name,
            vhost: self.vhost,
        };
        result.map_err(|error| error.kind.because(format!("{queue} not found")))?;
        Ok(("200", self.describe(name)))
    }

    fn put_queue(&mut self, name: &str, body: &Value) -> Answer {
        let body = Body::of(body, &["durable", "exclusive", "auto_delete", "arguments"])?;
        let spec = QueueSpec {
            durable: body.flag("durable", true)?,
            exclusive: body.flag("exclusive", false)?,
            auto_delete: body.flag("auto_delete", false)?,
            arguments: body.arguments()?,
        };

        if name.is_empty() {
            return Err(bad("declare queue with empty name not allowed".into()));
        }
        if name.starts_with("amq.") {
            let queue = Resource {
                what: "queue",
                name,
                vhost: self.vhost,
            };
            return Err(ErrorKind::AccessRefused
                .because(format!("{queue} starts with reserved prefix 'amq.'")));
        }

        let exists = self
            .queues
            .queue(self.vhost, name)
            .is_some_and(|queue| queue.is_declared);
        self.queues.declare_queue(self.session, name, Some(spec))?;
        self.queues.warn_of_transient_queue(self.session, name);
        Ok((if exists { "200" } else { "201" }, self.describe(name)))
    }

    /// Describes a queue that exists. Clients cast the values to exactly these types.
    fn describe(&self, name: &str) -> Value {
        let of_replies = QueueSpec {
            auto_delete: true,
            ..QueueSpec::default()
        };
        let (spec, kind, ready, consumers) = match self.queues.queue(self.vhost, name) {
            Some(queue) => (
                queue.spec,
                Some(queue.settings.kind.as_str()),
                queue.ready,
                queue.consumers,
            ),
            None => (&of_replies, None, 0, 1),
        };

        let mut with_type = spec.arguments.clone();
        if let Some(kind) = kind {
            with_type.set("x-queue-type", tabmq_queues::Value::text(kind));
        }
        map(vec![
            ("name", Value::string(name)),
            ("vhost", Value::string(self.vhost)),
            (
                "type",
                Value::string(kind.unwrap_or("rabbit_volatile_queue")),
            ),
            ("durable", Value::Bool(spec.durable)),
            ("exclusive", Value::Bool(spec.exclusive)),
            ("auto_delete", Value::Bool(spec.auto_delete)),
            ("arguments", convert::map(&with_type)),
            ("leader", Value::string(NODE)),
            ("replicas", Value::Array(vec![Value::string(NODE)])),
            ("message_count", Value::Ulong(ready)),
            ("consumer_count", Value::Uint(consumers)),
        ])
    }

    fn put_exchange(&mut self, name: &str, body: &Value) -> Result<(), Error> {
        let body = Body::of(
            body,
            &["type", "durable", "auto_delete", "internal", "arguments"],
        )?;
        let spec = ExchangeSpec {
            kind: body.text("type")?.unwrap_or("direct").into(),
            durable: body.flag("durable", true)?,
            auto_delete: body.flag("auto_delete", false)?,
            internal: body.flag("internal", false)?,
            arguments: body.arguments()?,
        };
        self.queues.declare_exchange(self.session, name, Some(spec))
    }

    fn post_binding(&mut self, body: &Value) -> Result<(), Error> {
        let keys = [
            "source",
            "destination_queue",
            "destination_exchange",
            "binding_key",
            "arguments",
        ];
        let body = Body::of(body, &keys)?;

        let queue = body
            .text("destination_queue")?
            .map(|name| Destination::Queue(name.into()));
        let exchange = body
            .text("destination_exchange")?
            .map(|name| Destination::Exchange(name.into()));
        let (Some(source), Some(destination)) = (body.text("source")?, queue.or(exchange)) else {
            return Err(bad("a binding needs a source and a destination".into()));
        };
        let key = Bytes::copy_from_slice(body.text("binding_key")?.unwrap_or_default().as_bytes());
        let binding = Binding {
            destination,
            key,
            arguments: body.arguments()?,
        };
        self.queues
            .bind(self.session, source, binding)
            .map_err(|error| match error.kind {
                ErrorKind::NotFound => bad(error.text),
                _ => error,
            })
    }

    fn get_bindings(&self, query: &str) -> Answer {
        let (source, wanted, _) =
            read_binding(query, '&').ok_or_else(|| bad(format!("bad query '{query:.255}'")))?;

        let (field, short, destination) = match &wanted.destination {
            Destination::Queue(name) => ("destination_queue", "dstq", name.as_bytes()),
            Destination::Exchange(name) => ("destination_exchange", "dste", name.as_bytes()),
        };
        let [from, to, key] = [source.as_bytes(), destination, &wanted.key].map(percent_encoded);
        let list = self.similar_bindings(&source, &wanted).into_iter().map(
            |Binding { arguments, .. }| {
                let location = format!(
                    "/bindings/src={from};{short}={to};key={key};args={}",
                    hash(arguments)
                );
                map(vec![
                    ("source", Value::string(&*source)),
                    (field, Value::string(destination)),
                    ("binding_key", Value::string(&wanted.key)),
                    ("arguments", convert::map(arguments)),
                    ("location", Value::string(location)),
                ])
            },
        );
        Ok(("200", Value::List(list.collect())))
    }

    fn delete_binding(&mut self, step: &str) -> Result<(), Error> {
        let wrong = || bad(format!("bad binding path segment '{step:.255}'"));
        let (source, wanted, arguments) = read_binding(step, ';').ok_or_else(wrong)?;
        let found = self
            .similar_bindings(&source, &wanted)
            .into_iter()
            .find(|it| hash(&it.arguments) == arguments);
        match found.cloned().or(arguments.is_empty().then_some(wanted)) {
            Some(binding) => self.queues.unbind(self.session, &source, binding),
            None => Ok(()),
        }
    }

    /// The bindings that differ from this one at most in their arguments.
    fn similar_bindings(&self, source: &str, wanted: &Binding) -> Vec<&Binding> {
        let all = self.queues.bindings_to(self.vhost, &wanted.destination);
        all.filter(|(from, it)| ***from == *source && it.key == wanted.key)
            .map(|(_, it)| it)
            .collect()
    }
}

/// A request's map.
struct Body<'a>(&'a Value);

impl<'a> Body<'a> {
    fn of(body: &'a Value, keys: &[&str]) -> Result<Self, Error> {
        let Value::Map(entries) = body else {
            return Err(bad("the request's body must be a map".into()));
        };
        match entries
            .iter()
            .map(|(key, _)| key.as_str().unwrap_or_default())
            .find(|key| !keys.contains(key))
        {
            Some(key) => Err(bad(format!("unknown property '{key:.255}'"))),
            None => Ok(Self(body)),
        }
    }

    fn get(&self, key: &str) -> &'a Value {
        self.0.get(key).unwrap_or(&Value::Null)
    }

    fn flag(&self, key: &str, default: bool) -> Result<bool, Error> {
        match self.get(key) {
            Value::Null => Ok(default),
            Value::Bool(flag) => Ok(*flag),
            _ => Err(bad(format!("the property '{key}' must be a boolean"))),
        }
    }

    fn text(&self, key: &str) -> Result<Option<&'a str>, Error> {
        match self.get(key) {
            Value::Null => Ok(None),
            value => value
                .as_str()
                .map(Some)
                .ok_or_else(|| bad(format!("the property '{key}' must be a string"))),
        }
    }

    fn arguments(&self) -> Result<Table, Error> {
        let value = self.get("arguments");
        if !matches!(value, Value::Null | Value::Map(_)) || !convert::fits(value) {
            let text = "the property 'arguments' must be a map with names of at most 255 bytes, and without chars, decimals, described values or times before 1970";
            return Err(bad(text.into()));
        }
        Ok(convert::table(value))
    }
}

/// The source, the binding without its arguments, and their hash, from pairs such as `src=x`.
fn read_binding(pairs: &str, separator: char) -> Option<(Name, Binding, &str)> {
    let get = |key: &str| {
        pairs
            .split(separator)
            .find_map(|pair| pair.strip_prefix(key))
    };
    let destination = match get("dstq=") {
        Some(queue) => Destination::Queue(decode_name(queue)?),
        None => Destination::Exchange(decode_name(get("dste=")?)?),
    };
    let binding = Binding {
        destination,
        key: decode(get("key=")?)?.into(),
        arguments: Table::default(),
    };
    Some((
        decode_name(get("src=")?)?,
        binding,
        get("args=").unwrap_or_default(),
    ))
}

/// FNV-1a of a binding's arguments, which the queues keep sorted. Clients rely on it being empty if
/// there are no arguments.
fn hash(arguments: &Table) -> String {
    if arguments.0.is_empty() {
        return String::new();
    }
    let mut bytes = Vec::new();
    codec::write_table(&mut bytes, arguments);
    let step = |hash: u64, byte: &u8| (hash ^ u64::from(*byte)).wrapping_mul(0x100_0000_01b3);
    bytes.iter().fold(0xcbf2_9ce4_8422_2325, step).to_string()
}

fn status_of(error: &Error) -> &'static str {
    match error.kind {
        ErrorKind::AccessRefused => "403",
        ErrorKind::NotFound => "404",
        _ if error.text.starts_with("inequivalent arg")
            || error.text.starts_with("invalid arg") =>
        {
            "409"
        }
        _ => "400",
    }
}

fn name(step: &str) -> Result<Name, Error> {
    let text =
        || format!("bad name '{step:.255}': it must be percent-encoded UTF-8 without line breaks");
    decode_name(step).ok_or_else(|| bad(text()))
}

fn counted(messages: u64) -> Answer {
    Ok(("200", map(vec![("message_count", Value::Ulong(messages))])))
}

fn map(entries: Vec<(&str, Value)>) -> Value {
    Value::Map(
        entries
            .into_iter()
            .map(|(key, value)| (Value::string(key), value))
            .collect(),
    )
}

fn bad(text: String) -> Error {
    ErrorKind::PreconditionFailed.because(text)
}
