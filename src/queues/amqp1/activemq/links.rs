//! What a link stands for: its addresses, its filters, and the subscription or temporary
//! destination that ends with it.

use bytes::Bytes;
use tabmq_jms::{Address, AddressKind, Client, ConsumerNumber, Context, Subscription};
use tabmq_queues::Queues;

use super::{ActiveMq, NO_XA};
use crate::endpoint::LinkId;
use crate::error::{Condition, Error};
use crate::field::source;
use crate::performatives::{Attach, Outcome, Terminus};
use crate::types::{Fields, Value, code};

/// The filters, each with its two descriptors.
const SELECTOR: (u64, &str) = (0x468c_0000_0004, "apache.org:selector-filter:string");
const NO_LOCAL: (u64, &str) = (0x468c_0000_0003, "apache.org:no-local-filter:list");

/// What ActiveMQ's dialect keeps of a link.
#[derive(Debug, Clone)]
pub(crate) struct Link {
    pub role: Role,
    /// The destination that was made for it.
    temporary: Option<Address>,
}

/// The purpose for which the client uses a link.
#[derive(Debug, Clone)]
pub(crate) enum Role {
    /// Without a destination, each message names its own.
    Producer(Option<Vec<Address>>),
    Consumer(Consumer),
    /// With its open transactions.
    Coordinator(Vec<Bytes>),
}

/// The state of a link on which the client receives.
#[derive(Debug, Clone)]
pub(crate) struct Consumer {
    pub number: ConsumerNumber,
    pub is_presettled: bool,
    pub default_outcome: Outcome,
    /// The name of its durable subscription.
    durable: Option<String>,
}

impl ActiveMq {
    /// Changes `attach` to its answer.
    pub(super) fn attach(
        &mut self,
        id: LinkId,
        attach: &mut Attach,
        client: &mut Client,
        context: &mut Context,
    ) -> Result<(), Error> {
        if attach.is_receiver && attach.settles_second() {
            let text = "ActiveMQ answers an AMQP 1.0 receiver that asks for the settle mode 'second' with 'first'. Use 'first'.";
            context
                .queues
                .warn("unsupported protocols", "settle mode second for JMS", text);
        }

        let terminus = if attach.is_receiver {
            &mut attach.source
        } else {
            &mut attach.target
        };
        let address = terminus.as_ref().and_then(|it| it.address().ok().flatten());
        if let Some(address) =
            address.filter(|it| it.starts_with("/queues/") || it.starts_with("/exchanges/"))
        {
            let text = format!(
                "the address '{address:.255}' has RabbitMQ's form. On ActiveMQ's port, all of it is a queue's name. Use NAME \
                 or topic://NAME, or connect to --amqp-port."
            );
            context.queues.warn(
                "unsupported protocols",
                "RabbitMQ's addresses for JMS",
                &text,
            );
        }

        let dynamic = terminus.as_mut().filter(|terminus| terminus.is_dynamic());
        let temporary = dynamic
            .map(|terminus| add_temporary(terminus, client, context))
            .transpose()?;
        let role = match attach.is_receiver {
            true => subscribe(attach, client, context).map(Role::Consumer),
            false => role_of_target(attach.target.as_ref(), client, context),
        };
        let role = role.inspect_err(|_| remove_temporary(temporary.as_ref(), client, context))?;

        if let Role::Consumer(consumer) = &role {
            self.consumers.insert(consumer.number, id);
        }
        self.links.insert(id, Link { role, temporary });
        Ok(())
    }

    pub(super) fn detach(
        &mut self,
        id: LinkId,
        is_closed: bool,
        client: &mut Client,
        context: &mut Context,
    ) -> Result<(), tabmq_jms::Error> {
        let Some(Link { role, temporary }) = self.links.remove(&id) else {
            return Ok(());
        };
        match role {
            // The endpoint drops the message that made the server end the link, and all later ones.
            // Any transaction may have lost a message, so fail them all.
            Role::Producer(_) if self.endpoint.has_detached(id) => {
                let error = tabmq_jms::Error::new("The server has ended a producer's link");
                for link in self.links.values() {
                    if let Role::Coordinator(transactions) = &link.role {
                        transactions
                            .iter()
                            .for_each(|name| client.fail_transaction(name, &error));
                    }
                }
            }
            Role::Producer(_) => {}
            Role::Coordinator(transactions) => {
                transactions
                    .iter()
                    .try_for_each(|name| client.discharge(name, false, context))?;
            }
            Role::Consumer(Consumer {
                number, durable, ..
            }) => {
                self.consumers.remove(&number);
                // As in ActiveMQ, the end of a session counts its messages as delivered, and a
                // detach does not.
                client.detach(number, !self.endpoint.has_link(id), context);
                if let Some((name, client_id)) = durable
                    .filter(|_| is_closed)
                    .zip(client.client_id().cloned())
                {
                    client.remove_subscription(&client_id, &name, context)?;
                }
            }
        }
        remove_temporary(temporary.as_ref(), client, context);
        Ok(())
    }
}

/// The parts of a destination, and its options. A name without a prefix has the kind of the first
/// part, which is a queue by default.
pub(crate) fn parse_address(text: &str) -> (Vec<Address>, &str) {
    let (names, options) = text.split_once('?').unwrap_or((text, ""));
    (
        Address::parse_list(names, Address::parse(names, AddressKind::Queue).kind),
        options,
    )
}

fn add_temporary(
    terminus: &mut Terminus,
    client: &mut Client,
    context: &mut Context,
) -> Result<Address, Error> {
    let kind = if terminus.has_capability("temporary-topic") {
        AddressKind::TempTopic
    } else {
        AddressKind::TempQueue
    };
    let address = Address {
        kind,
        name: context.queues.new_jms_id().into(),
    };
    client.add_destination(&address, context)?;
    terminus.set_address(&address.to_string());
    Ok(address)
}

/// Deletes a link's temporary destination. As in ActiveMQ, one that still has a consumer stays
/// until its connection ends.
fn remove_temporary(address: Option<&Address>, client: &mut Client, context: &mut Context) {
    address.map(|address| client.remove_destination(address, context));
}

fn role_of_target(
    target: Option<&Terminus>,
    client: &mut Client,
    context: &mut Context,
) -> Result<Role, Error> {
    let target = target.ok_or_else(|| Condition::INVALID_FIELD.because("target not set"))?;
    if target.is_coordinator() {
        return match target.has_capability("amqp:distributed-transactions") {
            true => Err(Condition::NOT_IMPLEMENTED.because(NO_XA)),
            false => Ok(Role::Coordinator(Vec::new())),
        };
    }
    let to = target
        .address()?
        .filter(|address| !address.is_empty())
        .map(|address| parse_address(address).0);
    to.as_ref()
        .map(|to| client.use_destinations(to, context))
        .transpose()?;
    Ok(Role::Producer(to))
}

fn subscribe(
    attach: &mut Attach,
    client: &mut Client,
    context: &mut Context,
) -> Result<Consumer, Error> {
    let source = match attach.source.take() {
        Some(source) => source,
        None => stored_source(&attach.name, client, context.queues)?,
    };
    let source = attach.source.insert(source);
    if source.has_capability("shared") {
        return Err(Condition::NOT_IMPLEMENTED
            .because("shared subscriptions are not supported; use a virtual topic"));
    }

    let address = source.address()?.filter(|address| !address.is_empty());
    let (from, options) = parse_address(
        address.ok_or_else(|| Condition::INVALID_FIELD.because("source address not set"))?,
    );
    let is_queue = from.iter().all(|part| part.kind.is_queue());
    let durable = (source.is_durable() && !is_queue).then(|| attach.name.clone());

    let mut subscription = Subscription {
        tag: attach.name.clone().into(),
        from,
        is_browser: source.copies() && is_queue,
        durable: durable.clone(),
        ..Subscription::default()
    };
    read_options(options, &mut subscription, context.queues)?;
    read_filters(source, &mut subscription, context.queues)?;
    let default_outcome = source.default_outcome()?.unwrap_or(Outcome::Released);
    let number = client.subscribe(subscription, context)?;
    Ok(Consumer {
        number,
        is_presettled: attach.is_presettled,
        default_outcome,
        durable,
    })
}

/// Options such as `?consumer.exclusive=true`.
fn read_options(
    options: &str,
    subscription: &mut Subscription,
    queues: &mut Queues,
) -> Result<(), Error> {
    for option in options
        .split('&')
        .filter_map(|option| option.strip_prefix("consumer."))
    {
        let wrong = || {
            Condition::INVALID_FIELD
                .because(format!("the option consumer.{option} is not supported"))
        };
        match option.split_once('=').ok_or_else(wrong)? {
            ("exclusive", value) => subscription.is_exclusive = value.eq_ignore_ascii_case("true"),
            ("priority", value) => subscription.priority = value.parse().map_err(|_| wrong())?,
            // ActiveMQ ignores these too, and uses the link's own settings.
            ("prefetchSize" | "dispatchAsync" | "noLocal" | "selector", _) => {}
            (name @ ("retroactive" | "maximumPendingMessageLimit"), _) => {
                queues.ignore_setting(
                    tabmq_queues::audit::Place::OpenWire,
                    name,
                    &"an AMQP 1.0 consumer",
                );
            }
            _ => return Err(wrong()),
        }
    }
    Ok(())
}

/// Reads the selector and `noLocal`, and removes all other filters from the source.
fn read_filters(
    source: &mut Terminus,
    subscription: &mut Subscription,
    queues: &mut Queues,
) -> Result<(), Error> {
    let find = |(number, symbol): (u64, &str)| {
        source.filters().entries().iter().find_map(|entry| {
            let Value::Described(filter) = &entry.1 else {
                return None;
            };
            (filter.0 == Value::Ulong(number) || filter.0.as_str() == Some(symbol))
                .then_some((entry, &filter.1))
        })
    };

    let selector = find(SELECTOR);
    let no_local = find(NO_LOCAL);
    if let Some((_, text)) = selector {
        let text = text
            .as_str()
            .ok_or_else(|| Condition::INVALID_FIELD.because("a selector must be a string"))?;
        subscription.selector = text.to_owned();
    }
    subscription.no_local = no_local.is_some();

    let known = Vec::from_iter(
        [selector, no_local]
            .into_iter()
            .flatten()
            .map(|(entry, _)| entry.clone()),
    );
    if let Some((key, _)) = source
        .filters()
        .entries()
        .iter()
        .find(|entry| !known.contains(entry))
    {
        let name = format!("{:.255}", key.as_str().unwrap_or(""));
        let text = format!(
            "ignored the filter '{name}' of an AMQP 1.0 consumer, as ActiveMQ does. A selector needs the descriptor {}; in rhea, use \
             rhea.filter.selector(text).",
            SELECTOR.1
        );
        queues.warn("ignored filters", &name, &text);
    }
    source.set_filters(known);
    Ok(())
}

/// A link without a source resumes the durable subscription of its name. Qpid JMS closes such a
/// link to unsubscribe.
fn stored_source(name: &str, client: &Client, queues: &Queues) -> Result<Terminus, Error> {
    let missing =
        || Condition::new("not-found").because(format!("Unknown subscription link: {name}"));
    let Subscription {
        from,
        selector,
        no_local,
        ..
    } = client.subscription(name, queues).ok_or_else(missing)?;

    let mut source = Terminus(Fields::new(code::SOURCE));
    source.set_address(&Address::list(&from));
    source.0.set(source::DURABLE, Value::Uint(2));
    source.0.set(source::EXPIRY_POLICY, Value::symbol("never"));
    source
        .0
        .set(source::DISTRIBUTION_MODE, Value::symbol("copy"));

    let filters = [
        (SELECTOR, &*selector),
        (NO_LOCAL, if no_local { "NoLocalFilter{}" } else { "" }),
    ];
    let filters = filters.into_iter().filter(|(_, text)| !text.is_empty());
    let filter = |((number, name), text)| {
        (
            Value::symbol(name),
            Value::described(number, Value::string(text)),
        )
    };
    source.set_filters(filters.map(filter).collect());
    Ok(source)
}
