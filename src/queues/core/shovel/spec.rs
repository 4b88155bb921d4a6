//! A shovel's definition, with the keys and the defaults of RabbitMQ's dynamic shovels.

use std::collections::BTreeSet;

use bytes::Bytes;
use tabmq_base::time::Duration;

use super::uri::Uri;
use crate::{Error, ErrorKind, Name, Properties, Table, Value};

/// The most messages that a shovel holds. A prefetch of 0, or above this, is replaced by it.
const PREFETCH_MAX: u32 = 65_535;

/// When a shovel acknowledges a message at its source.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum AckMode {
    OnConfirm,
    /// Also used for `no-ack`, whose only difference would be that it loses more messages.
    OnPublish,
}

/// When a shovel deletes itself.
#[derive(Debug, Clone, Copy)]
pub(crate) enum DeleteAfter {
    Never,
    QueueLength,
    Count(u64),
}

/// The queue or exchange that a shovel reads.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Source {
    Queue(Name),
    Exchange { name: Name, key: Name },
}

/// What the source and the destination have in common.
#[derive(Debug, Clone)]
pub(crate) struct End {
    /// At least one URI. Only the first is used, because all of them name this server.
    pub uris: Vec<Uri>,
    pub protocol: &'static str,
    pub queue_arguments: Table,
    pub is_predeclared: bool,
}

/// The checked definition of a shovel.
#[derive(Debug, Clone)]
pub(crate) struct ShovelSpec {
    pub from: End,
    pub to: End,
    pub source: Source,
    pub queue: Option<Name>,
    pub exchange: Option<Name>,
    pub key: Option<Name>,
    pub consumer_arguments: Table,
    pub prefetch: u32,
    pub delete_after: DeleteAfter,
    pub ack_mode: AckMode,
    /// `None` if the shovel stays stopped after a failure.
    pub reconnect_delay: Option<Duration>,
    pub adds_forward_headers: bool,
    pub adds_timestamp: bool,
    /// The properties that replace a message's own.
    pub properties: Properties,
    /// True if the definition has `internal` or `internal_owner`.
    pub is_internal: bool,
}

pub(crate) fn validation_failed(why: impl std::fmt::Display) -> Error {
    ErrorKind::PreconditionFailed.because(format!("Validation failed\n\n{why}\n"))
}

impl End {
    pub(crate) fn uri(&self) -> &Uri {
        &self.uris[0]
    }
}

impl ShovelSpec {
    /// Parses and checks a definition. `NotImplemented` for a shovel that needs AMQP 1.0.
    pub(crate) fn parse(name: &str, definition: &Value) -> Result<Self, Error> {
        let Value::Table(table) = definition else {
            return Err(validation_failed(format!("{name} is not an object")));
        };
        let mut fields = Fields {
            table,
            known: BTreeSet::new(),
        };
        for key in ["src-protocol", "dest-protocol"] {
            if table.get(key).and_then(Value::as_str) == Some("amqp10") {
                let text = format!("shovel '{name}' uses AMQP 1.0, which tabmq does not support");
                return Err(ErrorKind::NotImplemented.because(text));
            }
        }
        let spec =
            Self::read(name, &mut fields).and_then(|spec| fields.finish(name).map(|()| spec));
        spec.map_err(validation_failed)
    }

    /// The virtual host and the name of each end that is a queue.
    pub(crate) fn queues(&self) -> impl Iterator<Item = (&str, &str)> {
        let source = if let Source::Queue(name) = &self.source {
            Some(name)
        } else {
            None
        };
        let ends = [(&self.from, source), (&self.to, self.queue.as_ref())];
        ends.into_iter()
            .filter_map(|(end, name)| Some((&*end.uri().vhost, &**name?)))
    }

    /// The fields of RabbitMQ's status and forward headers, in the order of the latter.
    pub(crate) fn endpoints(&self) -> Vec<(&'static str, &str)> {
        let mut fields = vec![
            ("src_uri", &*self.from.uri().shown),
            ("dest_uri", &self.to.uri().shown),
        ];
        match &self.source {
            Source::Queue(name) => fields.push(("src_queue", name)),
            Source::Exchange { name, key } => {
                fields.extend([("src_exchange", &**name), ("src_exchange_key", key)])
            }
        }
        let rest = [
            ("dest_exchange", &self.exchange),
            ("dest_exchange_key", &self.key),
            ("dest_queue", &self.queue),
        ];
        fields.extend(
            rest.into_iter()
                .filter_map(|(field, name)| Some((field, name.as_deref()?))),
        );
        fields
    }

    fn read(name: &str, fields: &mut Fields) -> Result<Self, String> {
        let key = fields.name("src-exchange-key")?.unwrap_or_default();
        let source = match (fields.name("src-exchange")?, fields.name("src-queue")?) {
            (Some(name), None) => Source::Exchange { name, key },
            (None, Some(name)) => Source::Queue(name),
            (None, None) => return Err("Must specify 'src-exchange' or 'src-queue'".into()),
            _ => return Err("Cannot specify 'src-exchange' and 'src-queue'".into()),
        };

        let exchange = fields.name("dest-exchange")?;
        let queue = fields.name("dest-queue")?;
        if exchange.is_some() && queue.is_some() {
            return Err("Cannot specify 'dest-exchange' and 'dest-queue'".into());
        }
        if queue.as_deref() == Some("") || source == Source::Queue("".into()) {
            return Err("The name of a queue must not be empty".into());
        }

        let ack_mode = fields.one_of("ack-mode", &["on-confirm", "on-publish", "no-ack"])?;
        let wanted = r#"a number greater than or equal to 0, "never" or "queue-length""#;
        let delete_after =
            fields.get(
                &["src-delete-after", "delete-after"],
                wanted,
                |value| match value.as_str() {
                    Some("never") => Some(DeleteAfter::Never),
                    Some("queue-length") => Some(DeleteAfter::QueueLength),
                    _ => natural(value).map(DeleteAfter::Count),
                },
            )?;
        if ack_mode == "no-ack" && matches!(delete_after, Some(DeleteAfter::Count(_))) {
            return Err("Cannot specify 'no-ack' and numerical 'delete-after'".into());
        }

        let prefetch = fields.get(
            &["src-prefetch-count", "prefetch-count"],
            "a number",
            natural,
        )?;
        let delay_ms = fields.get(&["reconnect-delay"], "a number", |value| {
            let seconds = value
                .as_float()
                .or(value.as_integer().map(|seconds| seconds as f64))?;
            (seconds >= 0.0).then(|| (seconds * 1000.0).ceil() as u32)
        })?;
        let properties = fields.table(&["dest-publish-properties", "publish-properties"])?;
        let has_owner = !fields.table(&["internal_owner"])?.0.is_empty();

        Ok(Self {
            from: fields.end(
                name,
                [
                    "src-uri",
                    "src-protocol",
                    "src-queue-args",
                    "src-predeclared",
                ],
            )?,
            to: fields.end(
                name,
                [
                    "dest-uri",
                    "dest-protocol",
                    "dest-queue-args",
                    "dest-predeclared",
                ],
            )?,
            source,
            queue,
            exchange,
            key: fields.name("dest-exchange-key")?,
            consumer_arguments: fields.table(&["src-consumer-args"])?,
            prefetch: match prefetch.unwrap_or(1000) {
                0 => PREFETCH_MAX,
                count => count.min(PREFETCH_MAX.into()) as u32,
            },
            delete_after: delete_after.unwrap_or(DeleteAfter::Never),
            ack_mode: if ack_mode == "on-confirm" {
                AckMode::OnConfirm
            } else {
                AckMode::OnPublish
            },
            reconnect_delay: Some(delay_ms.unwrap_or(5000))
                .filter(|ms| *ms > 0)
                .map(|ms| Duration::from_millis(ms.into())),
            adds_forward_headers: fields
                .flag(&["dest-add-forward-headers", "add-forward-headers"])?,
            adds_timestamp: fields.flag(&["dest-add-timestamp-header", "add-timestamp-header"])?,
            properties: read_properties(&properties)?,
            is_internal: fields.flag(&["internal"])? || has_owner,
        })
    }
}

fn read_properties(table: &Table) -> Result<Properties, String> {
    let mut fields = Fields {
        table,
        known: BTreeSet::new(),
    };
    let mut byte = |key| {
        fields.get(&[key], "a number from 0 to 255", |value| {
            u8::try_from(natural(value)?).ok()
        })
    };
    let delivery_mode = byte("delivery_mode")?;
    let priority = byte("priority")?;
    let timestamp = fields.get(&["timestamp"], "a number", natural)?;

    let mut text = |key| {
        fields
            .name(key)
            .map(|text| text.map(|text| Bytes::copy_from_slice(text.as_bytes())))
    };
    let properties = Properties {
        content_type: text("content_type")?,
        content_encoding: text("content_encoding")?,
        headers: None,
        delivery_mode,
        priority,
        correlation_id: text("correlation_id")?,
        reply_to: text("reply_to")?,
        expiration: text("expiration")?,
        message_id: text("message_id")?,
        timestamp,
        kind: text("type")?,
        user_id: text("user_id")?,
        app_id: text("app_id")?,
        cluster_id: text("cluster_id")?,
    };
    fields
        .finish("dest-publish-properties")
        .map(|()| properties)
}

fn natural(value: &Value) -> Option<u64> {
    value.as_integer()?.try_into().ok()
}

/// Reads a table, and remembers the keys that were asked for.
struct Fields<'a> {
    table: &'a Table,
    known: BTreeSet<&'static [u8]>,
}

impl Fields<'_> {
    /// The value of the first of these keys that is present. The later keys are older names of the
    /// same setting.
    fn get<T>(
        &mut self,
        keys: &[&'static str],
        wanted: &str,
        convert: impl Fn(&Value) -> Option<T>,
    ) -> Result<Option<T>, String> {
        let mut first = None;
        for key in keys.iter().rev() {
            self.known.insert(key.as_bytes());
            if let Some(value) = self.table.get(key) {
                let shown = value
                    .as_str()
                    .map_or_else(|| value.to_string(), |text| format!("<<\"{text:.60}\">>"));
                first = Some(
                    convert(value)
                        .ok_or(format!("{key} should be {wanted}, actually was {shown}"))?,
                );
            }
        }
        Ok(first)
    }

    fn name(&mut self, key: &'static str) -> Result<Option<Name>, String> {
        let wanted = "a string of at most 255 bytes";
        self.get(&[key], wanted, |value| {
            value
                .as_str()
                .filter(|text| text.len() <= 255)
                .map(Name::from)
        })
    }

    fn flag(&mut self, keys: &[&'static str]) -> Result<bool, String> {
        let flag = |value: &Value| {
            if let Value::Bool(is) = value {
                Some(*is)
            } else {
                None
            }
        };
        Ok(self.get(keys, "boolean", flag)?.unwrap_or(false))
    }

    /// Reads one of `words`. The first is the default.
    fn one_of(
        &mut self,
        key: &'static str,
        words: &[&'static str],
    ) -> Result<&'static str, String> {
        let find = |value: &Value| {
            words
                .iter()
                .copied()
                .find(|word| value.as_str() == Some(word))
        };
        Ok(self
            .get(&[key], &format!("one of {}", words.join(", ")), find)?
            .unwrap_or(words[0]))
    }

    /// Reads an object. An empty list counts as one, because Erlang exports an empty object that
    /// way.
    fn table(&mut self, keys: &[&'static str]) -> Result<Table, String> {
        let table = self.get(keys, "an object", |value| match value {
            Value::Table(table) => Some(table.clone()),
            Value::Array(values) if values.is_empty() => Some(Table::default()),
            _ => None,
        });
        Ok(table?.unwrap_or_default())
    }

    fn end(
        &mut self,
        name: &str,
        [uri, protocol, arguments, predeclared]: [&'static str; 4],
    ) -> Result<End, String> {
        self.known.insert(uri.as_bytes());
        let texts = match self
            .table
            .get(uri)
            .ok_or(format!("Key \"{uri}\" not found in {name}"))?
        {
            Value::Array(texts) if !texts.is_empty() => texts,
            text => std::slice::from_ref(text),
        };

        let uris: Result<_, _> = texts
            .iter()
            .map(|text| Uri::parse(text.as_str().unwrap_or("")))
            .collect();
        Ok(End {
            uris: uris.map_err(|why| format!("{uri} is not a valid URI: {why}"))?,
            protocol: self.one_of(protocol, &["amqp091", "local"])?,
            queue_arguments: self.table(&[arguments])?,
            is_predeclared: self.flag(&[predeclared])?,
        })
    }

    /// Refuses a key that was not asked for.
    fn finish(&self, owner: &str) -> Result<(), String> {
        let unknown = self
            .table
            .0
            .iter()
            .find(|(key, _)| !self.known.contains(&key[..]));
        unknown.map_or(Ok(()), |(key, _)| {
            Err(format!(
                "Unrecognised term '{}' in {owner}",
                String::from_utf8_lossy(key)
            ))
        })
    }
}
