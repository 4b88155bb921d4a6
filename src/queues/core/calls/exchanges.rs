//! Declaring and deleting exchanges and bindings.

use bytes::Bytes;

use super::checks::{
    check_length, check_new_name, check_owner, clean, detach, exchange_named, not_found,
    queue_named, refuse,
};
use crate::access::Access;
use crate::audit::Place;
use crate::entry::QueueId;
use crate::exchange_types::Router;
use crate::policy::Target;
use crate::queue::{Queue, Role};
use crate::routing::ExchangeKind;
use crate::settings::{ExchangeSettings, QueueType, Resource};
use crate::store::record;
use crate::vhost::Exchange;
use crate::{
    Binding, Destination, Error, ErrorKind, ExchangeSpec, Name, Policy, QueueSpec, Queues,
    SessionId, TopicAccess,
};

impl Queues {
    /// Declares an exchange. Without a `spec` the declaration is passive, and only finds it.
    pub fn declare_exchange(
        &mut self,
        session: SessionId,
        name: &str,
        spec: Option<ExchangeSpec>,
    ) -> Result<(), Error> {
        let (client, vhost) = self.caller(session)?;
        let name = clean(name);
        let resource = exchange_named(&client.vhost, &name);
        check_not_default(&name)?;
        if spec.is_some() {
            vhost.permit(&client, Access::Configure, resource)?;
        }

        let key = record::key(record::EXCHANGE, &[&client.vhost, &name]);
        match (vhost.exchanges.get(&*name), spec) {
            (None, None) => return Err(not_found(resource)),
            (Some(_), None) => {}
            (Some(exchange), Some(spec)) => {
                ExchangeSettings::check_equivalent(resource, &exchange.spec, &spec)?;
                let current = exchange.spec.arguments.clone();
                self.audit_redeclaration(resource, current, &spec.arguments);
            }
            (None, Some(mut spec)) => {
                let settings = ExchangeSettings::new(resource, &spec, None)?;
                check_new_name("exchange", &name)?;
                if let Some(alternate) = &settings.alternate {
                    vhost.permit(&client, Access::Read, resource)?;
                    vhost.permit(
                        &client,
                        Access::Write,
                        exchange_named(&client.vhost, alternate),
                    )?;
                }

                spec.arguments = detach(&spec.arguments)?;
                let delayed = QueueId(self.next_id());
                if spec.durable {
                    self.store.define(
                        key.clone(),
                        record::encode_exchange(&spec, settings.is_delayed.then_some(delayed)),
                    );
                }
                self.insert_exchange(
                    &client.vhost,
                    (*name).into(),
                    Exchange::new(spec, settings),
                    delayed,
                );
            }
        }

        self.await_definition(session, &key);
        Ok(())
    }

    /// Deletes an exchange, with its bindings and delayed messages. A missing one is no error.
    pub fn delete_exchange(
        &mut self,
        session: SessionId,
        name: &str,
        if_unused: bool,
    ) -> Result<(), Error> {
        let (client, vhost) = self.caller(session)?;
        let name = clean(name);
        let resource = exchange_named(&client.vhost, &name);
        check_not_default(&name)?;
        if name.starts_with("amq.") {
            return Err(ErrorKind::AccessRefused
                .because(format!("deletion of system {resource} not allowed")));
        }
        vhost.permit(&client, Access::Configure, resource)?;
        if if_unused
            && vhost
                .exchanges
                .get(&*name)
                .is_some_and(|exchange| !exchange.bindings.is_empty())
        {
            return refuse(format!("{resource} in use"));
        }

        self.change(session, |queues| {
            queues.remove_destination(&client.vhost, Destination::Exchange((*name).into()))
        });
        Ok(())
    }

    /// Adds a binding, unless it exists.
    pub fn bind(
        &mut self,
        session: SessionId,
        source: &str,
        binding: Binding,
    ) -> Result<(), Error> {
        let source = clean(source);
        let binding = self.check_binding(session, &source, binding)?;
        let (client, vhost) = self.caller(session)?;
        let exchange = vhost.exchanges.get(&*source);
        let exchange = exchange.ok_or_else(|| not_found(exchange_named(&client.vhost, &source)))?;
        let is_durable = self.is_durable(&client.vhost, &binding.destination);
        let is_durable = is_durable
            .ok_or_else(|| not_found(resource_of(&client.vhost, &binding.destination)))?;
        let is_stored = is_durable && exchange.spec.durable;

        self.check_destination(session, &client.vhost, &binding.destination)?;
        exchange.bindings.check(&binding)?;
        let router = exchange.router.as_deref();
        if let Some(router) = router {
            let kind = match &binding.destination {
                Destination::Queue(name) => self
                    .lookup(&client.vhost, name)
                    .map(|queue| queue.settings.kind),
                Destination::Exchange(_) => None,
            };
            router.check(&source, &binding, kind)?;
        }

        let rank = router.and_then(|router| router.rank(&binding));
        let kind = exchange.settings.kind;
        let reads_arguments = matches!(kind, ExchangeKind::Headers | ExchangeKind::JmsTopic);
        let has_history = kind == ExchangeKind::RecentHistory;
        if !reads_arguments && !binding.arguments.0.is_empty() {
            let owner = format!("a binding from {}", exchange_named(&client.vhost, &source));
            self.warnings.ignored(Place::Binding, "arguments", &owner);
        }

        if let Destination::Queue(name) = &binding.destination
            && let Some(topic) = self
                .lookup(&client.vhost, name)
                .filter(|queue| !queue.is_declared())
        {
            self.declare_topic(topic.id, None);
        }

        if is_stored {
            let key = record::binding_key(&client.vhost, &source, &binding);
            self.store.define(key.clone(), record::encode_binding(rank));
            self.await_definition(session, &key);
        }

        let source = Name::from(source);
        let destination = binding.destination.clone();
        if self.insert_binding(&client.vhost, source.clone(), binding, rank) && has_history {
            self.change(session, |queues| {
                queues.replay_history(&client.vhost, &source, &destination)
            });
        }
        Ok(())
    }

    /// Removes a binding. A missing one is no error.
    pub fn unbind(
        &mut self,
        session: SessionId,
        source: &str,
        binding: Binding,
    ) -> Result<(), Error> {
        let source: Name = clean(source).into();
        let binding = self.check_binding(session, &source, binding)?;
        let (client, vhost) = self.caller(session)?;
        let bindings = vhost.bound_to.get(&binding.destination);
        if !bindings.is_some_and(|all| all.contains(&(source.clone(), binding.clone()))) {
            return Ok(());
        }
        self.check_destination(session, &client.vhost, &binding.destination)?;
        self.change(session, |queues| {
            if queues.remove_binding(&client.vhost, source.clone(), binding) {
                queues.remove_destination(&client.vhost, Destination::Exchange(source));
            }
        });
        Ok(())
    }

    /// The checks of `bind` and `unbind`. Returns the binding in the form in which it is kept.
    fn check_binding(
        &self,
        session: SessionId,
        source: &str,
        binding: Binding,
    ) -> Result<Binding, Error> {
        let (client, vhost) = self.caller(session)?;
        let destination = match &binding.destination {
            Destination::Queue(name) => Destination::Queue(clean(name).into()),
            Destination::Exchange(name) => Destination::Exchange(clean(name).into()),
        };

        vhost.permit(
            &client,
            Access::Write,
            resource_of(&client.vhost, &destination),
        )?;
        check_not_default(source)?;
        vhost.permit(&client, Access::Read, exchange_named(&client.vhost, source))?;
        if let Destination::Exchange(name) = &destination {
            check_not_default(name)?;
        }

        check_length("the routing key", &binding.key)?;
        vhost.permit_keys(&client, TopicAccess::Read, source, [&binding.key[..]])?;

        let key = Bytes::copy_from_slice(&binding.key);
        let arguments = detach(&binding.arguments)?.sorted();
        Ok(Binding {
            destination,
            key,
            arguments,
        })
    }

    fn check_destination(
        &self,
        session: SessionId,
        vhost: &str,
        destination: &Destination,
    ) -> Result<(), Error> {
        match destination {
            Destination::Queue(name) => self
                .lookup(vhost, name)
                .map_or(Ok(()), |queue| check_owner(queue, session)),
            Destination::Exchange(_) => Ok(()),
        }
    }

    /// Whether a binding's destination is durable, or `None` if it does not exist.
    pub(super) fn is_durable(&self, vhost: &str, destination: &Destination) -> Option<bool> {
        Some(match destination {
            Destination::Queue(name) => self.lookup(vhost, name)?.spec.durable,
            Destination::Exchange(name) => {
                self.vhosts.get(vhost)?.exchanges.get(name)?.spec.durable
            }
        })
    }

    /// Adds an exchange to its virtual host. If it delays messages, their queue gets the id
    /// `delayed`.
    pub(super) fn insert_exchange(
        &mut self,
        vhost: &Name,
        name: Name,
        mut exchange: Exchange,
        delayed: QueueId,
    ) {
        self.audit_exchange(exchange_named(vhost, &name), &exchange);
        self.topology_changed();
        if let Some(router) = &mut exchange.router {
            router.seed(&mut self.rng);
        }

        if exchange.settings.is_delayed {
            exchange.delayed = Some(delayed);
            let spec = QueueSpec {
                durable: exchange.spec.durable,
                ..QueueSpec::default()
            };
            let role = Role::Delay(Default::default());
            self.insert_queue(Queue::new(
                self.now,
                delayed,
                vhost.clone(),
                name.clone(),
                role,
                QueueType::Classic,
                spec,
            ));
        }

        if let Some(state) = self.vhosts.get_mut(vhost) {
            exchange.apply_policy(exchange_named(vhost, &name), &state.policies);
            state.exchanges.insert(name, exchange);
        }
        self.audit_patterns(vhost);
    }

    /// Adds a binding, and returns false if it was there already. See `Router::rank` for `rank`.
    pub(super) fn insert_binding(
        &mut self,
        vhost_name: &str,
        source: Name,
        binding: Binding,
        rank: Option<u64>,
    ) -> bool {
        self.topology_changed();
        let Some(vhost) = self.vhosts.get_mut(vhost_name) else {
            return false;
        };
        let Some(exchange) = vhost.exchanges.get_mut(&source) else {
            return false;
        };

        let is_new = exchange.bindings.insert(binding.clone());
        if is_new {
            exchange
                .router
                .iter_mut()
                .for_each(|router| router.insert(&binding, rank));
            vhost
                .bound_to
                .entry(binding.destination.clone())
                .or_default()
                .insert((source.clone(), binding));
            self.exempt_jobs_from_policies(vhost_name, &source);
        }
        is_new
    }

    /// Removes a binding. True if it was the last one of an auto-delete exchange.
    fn remove_binding(&mut self, vhost_name: &str, source: Name, binding: Binding) -> bool {
        self.topology_changed();
        let Some(vhost) = self.vhosts.get_mut(vhost_name) else {
            return false;
        };

        let is_last = match vhost.exchanges.get_mut(&source) {
            Some(exchange) => {
                exchange
                    .router
                    .iter_mut()
                    .for_each(|router| router.remove(&binding));
                exchange.bindings.remove(&binding)
                    && exchange.spec.auto_delete
                    && exchange.bindings.is_empty()
            }
            None => false,
        };

        let key = record::binding_key(vhost_name, &source, &binding);
        let destination = binding.destination.clone();
        if let Some(bindings) = vhost.bound_to.get_mut(&destination)
            && bindings.remove(&(source, binding))
        {
            self.store.undefine(&key);
            if bindings.is_empty() {
                vhost.bound_to.remove(&destination);
            }
        }
        is_last
    }

    /// Removes the bindings to a queue, or an exchange with all its bindings. Each auto-delete
    /// exchange that loses its last binding is then removed too.
    pub(super) fn remove_destination(&mut self, vhost_name: &str, first: Destination) {
        self.topology_changed();
        let mut to_remove = vec![first];
        while let Some(destination) = to_remove.pop() {
            let Some(vhost) = self.vhosts.get_mut(vhost_name) else {
                return;
            };
            let mut bindings = Vec::from_iter(
                vhost
                    .bound_to
                    .get(&destination)
                    .into_iter()
                    .flatten()
                    .cloned(),
            );

            if let Destination::Exchange(name) = &destination
                && let Some(exchange) = vhost.exchanges.remove(name)
            {
                self.store
                    .undefine(&record::key(record::EXCHANGE, &[vhost_name, name]));
                bindings.extend(
                    exchange
                        .bindings
                        .iter()
                        .map(|binding| (name.clone(), binding.clone())),
                );
                if let Some(Router::RecentHistory(history)) = exchange.router.as_deref() {
                    self.history_bytes -= history.bytes;
                }
                if let Some(delayed) = exchange.delayed {
                    self.remove_queue(delayed, None);
                }
            }

            for (source, binding) in bindings {
                if self.remove_binding(vhost_name, source.clone(), binding) {
                    to_remove.push(Destination::Exchange(source));
                }
            }
        }
    }
}

impl Exchange {
    pub(super) fn apply_policy<'a>(
        &mut self,
        resource: Resource,
        policies: impl IntoIterator<Item = (&'a Name, &'a Policy), IntoIter: DoubleEndedIterator>,
    ) {
        let policy = Policy::choose(policies, Target::Exchange, resource.name)
            .filter(|_| !resource.name.is_empty());
        if let Ok(settings) =
            ExchangeSettings::new(resource, &self.spec, policy.map(|(_, policy)| policy))
        {
            self.settings = settings;
            self.policy = policy.map(|(name, _)| name.clone());
        }
    }
}

fn check_not_default(name: &str) -> Result<(), Error> {
    if name.is_empty() {
        return Err(
            ErrorKind::AccessRefused.because("operation not permitted on the default exchange")
        );
    }
    Ok(())
}

fn resource_of<'a>(vhost: &'a str, destination: &'a Destination) -> Resource<'a> {
    match destination {
        Destination::Queue(name) => queue_named(vhost, name),
        Destination::Exchange(name) => exchange_named(vhost, name),
    }
}
