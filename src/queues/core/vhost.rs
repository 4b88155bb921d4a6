//! A virtual host: the names of its queues, its exchanges and bindings, and the way of a message
//! through them.

use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::time::Duration;

use crate::entry::QueueId;
use crate::exchange_types::Router;
use crate::routing::{Bindings, ExchangeKind};
use crate::settings::ExchangeSettings;
use crate::stats::Meter;
use crate::traffic::Unmatched;
use crate::{
    Binding, Destination, ExchangeSpec, Message, Name, Permission, Policy, TopicPermission, Value,
    VhostSpec,
};

/// RabbitMQ's exchange for copies of all messages. Tools expect it, but it gets none here.
const TRACE: &str = "amq.rabbitmq.trace";
/// The exchanges that each virtual host has. The journal does not hold them.
const BUILT_IN: [(&str, &str, ExchangeKind); 7] = [
    ("", "direct", ExchangeKind::Direct),
    ("amq.direct", "direct", ExchangeKind::Direct),
    ("amq.fanout", "fanout", ExchangeKind::Fanout),
    ("amq.topic", "topic", ExchangeKind::Topic),
    ("amq.headers", "headers", ExchangeKind::Headers),
    ("amq.match", "headers", ExchangeKind::Headers),
    (TRACE, "topic", ExchangeKind::Topic),
];

/// An exchange, with its settings and its bindings.
#[derive(Debug, Clone)]
pub(crate) struct Exchange {
    pub spec: ExchangeSpec,
    pub settings: ExchangeSettings,
    pub policy: Option<Name>,
    pub bindings: Bindings,
    /// For the types of RabbitMQ's plugins.
    pub router: Option<Box<Router>>,
    /// The queue in which its delayed messages wait.
    pub delayed: Option<QueueId>,
    pub meter: Box<Meter>,
}

impl Exchange {
    pub(crate) fn new(spec: ExchangeSpec, settings: ExchangeSettings) -> Self {
        // `settings` were made from the same arguments, so these are valid.
        let router = Router::new(settings.kind, &spec.arguments)
            .ok()
            .flatten()
            .map(Box::new);
        Self {
            router,
            bindings: Bindings::new(settings.kind),
            spec,
            settings,
            policy: None,
            delayed: None,
            meter: Box::default(),
        }
    }
}

/// Where a message goes.
#[derive(Debug, Clone, Default)]
pub(crate) struct Route {
    /// The queues that get the message, without duplicates.
    pub queues: Vec<QueueId>,
    /// The exchanges that the message has passed. They are collected only for the trace.
    pub exchanges: Vec<Name>,
    /// The exchanges that add the message to their history.
    pub histories: Vec<Name>,
    /// The exchanges that have drawn a random number for it.
    pub draws: Vec<Name>,
    /// True if the headers `CC` and `BCC` did not count.
    pub ignores_cc: bool,
}

impl Route {
    /// A route straight into a queue, which bypasses all exchanges.
    pub(crate) fn to(queue: Option<QueueId>) -> Self {
        Self {
            queues: Vec::from_iter(queue),
            ..Self::default()
        }
    }
}

/// A virtual host, which is a namespace of exchanges and queues.
#[derive(Debug, Clone)]
pub(crate) struct Vhost {
    pub spec: VhostSpec,
    /// By user.
    pub permissions: SortedMap<Name, Permission>,
    /// By user, and then by exchange. No user's map is empty.
    pub topic_permissions: SortedMap<Name, SortedMap<Name, TopicPermission>>,
    pub policies: SortedMap<Name, Policy>,
    pub exchanges: SortedMap<Name, Exchange>,
    pub queues: SortedMap<Name, QueueId>,
    /// All bindings by destination, each with its source.
    pub bound_to: SortedMap<Destination, SortedSet<(Name, Binding)>>,
    pub meter: Box<Meter>,
}

impl Vhost {
    pub(crate) fn new(spec: VhostSpec) -> Self {
        let built_in = BUILT_IN.map(|(name, kind_name, kind)| {
            let spec = ExchangeSpec {
                kind: kind_name.into(),
                durable: true,
                internal: name == TRACE,
                ..ExchangeSpec::default()
            };
            (
                name.into(),
                Exchange::new(
                    spec,
                    ExchangeSettings {
                        kind,
                        is_delayed: false,
                        alternate: None,
                    },
                ),
            )
        });
        Self {
            spec,
            permissions: SortedMap::new(),
            topic_permissions: SortedMap::new(),
            policies: SortedMap::new(),
            exchanges: built_in.into(),
            queues: SortedMap::new(),
            bound_to: SortedMap::new(),
            meter: Box::default(),
        }
    }

    /// Routes a message from this exchange on. Each exchange is passed once, so cycles end. With
    /// `ignores_cc`, `CC` and `BCC` don't count.
    pub(crate) fn route(
        &self,
        first: &Name,
        message: &Message,
        ignores_cc: bool,
        is_traced: bool,
    ) -> Route {
        let mut route = Route {
            ignores_cc,
            ..Route::default()
        };
        let mut ahead = Vec::new();
        let mut seen = SortedSet::new();
        let mut next = Some(first);

        while let Some(name) = next {
            if let Some(exchange) = self.exchanges.get(name) {
                route.exchanges.extend(is_traced.then(|| name.clone()));
                self.pass(name, exchange, message, &mut route, |other| {
                    if other != first && seen.insert(other) {
                        ahead.push(other);
                    }
                });
            }
            next = ahead.pop();
        }

        dedup(&mut route.queues);
        route
    }

    /// The bindings on a message's route that did not match it.
    pub(crate) fn unmatched(
        &self,
        route: &Route,
        message: &Message,
    ) -> impl Iterator<Item = Unmatched> {
        let passed = route.exchanges.iter().filter_map(|name| {
            let exchange = self.exchanges.get(name)?;
            let is_held = exchange.delayed.is_some() && delay(message).is_some();
            (!is_held && exchange.router.is_none()).then_some((name, exchange))
        });
        passed.flat_map(|(name, exchange)| {
            let more = keys(message).skip(1).filter(|_| !route.ignores_cc);
            let headers = message.properties.headers.as_ref();
            let bindings = exchange
                .bindings
                .unmatched(&message.routing_key, more, headers);
            bindings.map(|(binding, why)| Unmatched {
                source: name.clone(),
                destination: binding.destination.clone(),
                key: binding.key.clone(),
                why,
            })
        })
    }

    /// Routes a message through one exchange. `go_to` is called for each exchange that comes next.
    fn pass<'a>(
        &'a self,
        name: &Name,
        exchange: &'a Exchange,
        message: &Message,
        Route {
            queues,
            histories,
            draws,
            ignores_cc,
            ..
        }: &mut Route,
        mut go_to: impl FnMut(&'a Name),
    ) {
        let reads_keys = exchange.router.is_some()
            || matches!(
                exchange.settings.kind,
                ExchangeKind::Direct | ExchangeKind::Topic
            );
        let keys = keys(message).take(if reads_keys && !*ignores_cc {
            usize::MAX
        } else {
            1
        });

        if name.is_empty() {
            return queues
                .extend(keys.filter_map(|key| self.queues.get(std::str::from_utf8(key).ok()?)));
        }
        if let Some(delayed) = exchange.delayed.filter(|_| delay(message).is_some()) {
            return queues.push(delayed);
        }

        let mut is_matched = false;
        let mut found = |destination: &'a Destination| {
            is_matched = true;
            match destination {
                Destination::Queue(queue) => queues.extend(self.queues.get(queue)),
                Destination::Exchange(other) => go_to(other),
            }
        };

        if let Some(router) = &exchange.router {
            histories.extend(router.remembers(message).then(|| name.clone()));
            router.route(exchange.bindings.iter(), message, keys, found);
            draws.extend((is_matched && router.is_random()).then(|| name.clone()));
        } else {
            let key = &message.routing_key;
            let headers = message.properties.headers.as_ref();
            exchange
                .bindings
                .matches(key, keys.skip(1), headers, |binding| {
                    found(&binding.destination)
                });
        }

        if let Some(alternate) = exchange.settings.alternate.as_ref().filter(|_| !is_matched) {
            go_to(alternate);
        }
    }
}

fn dedup(queues: &mut Vec<QueueId>) {
    queues.sort_unstable();
    queues.dedup();
}

/// The routing key, and those of the headers `CC` and `BCC`.
pub(crate) fn keys(message: &Message) -> impl Iterator<Item = &[u8]> {
    let more = ["CC", "BCC"]
        .into_iter()
        .flat_map(|name| match message.header(name) {
            Some(Value::Array(keys)) => keys.as_slice(),
            _ => &[],
        });
    let more = more.filter_map(|key| {
        if let Value::Text(key) = key {
            Some(&key[..])
        } else {
            None
        }
    });
    std::iter::once(&message.routing_key[..]).chain(more)
}

/// How long a delayed exchange holds a message back: its `x-delay`, if that is from 1 to 2^32 - 1
/// ms.
pub(crate) fn delay(message: &Message) -> Option<Duration> {
    let value = message.header("x-delay")?;
    let ms = value.as_integer().or_else(|| value.as_str()?.parse().ok());
    let ms = u32::try_from(ms.or_else(|| Some(value.as_float()? as i64))?).ok()?;
    (ms > 0).then(|| Duration::from_millis(ms.into()))
}
