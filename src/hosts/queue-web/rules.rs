//! The server's rules for policies and routing keys, with which a migration predicts what its
//! target will do.

use wasm_bindgen::prelude::*;

use tabmq_queues::policy::Target;
use tabmq_queues::routing::{Bindings, ExchangeKind};
use tabmq_queues::{Binding, Destination, Name, Policy, Table, Value};

/// The policies of one virtual host.
#[wasm_bindgen]
#[derive(Default)]
pub struct PolicyChooser(Vec<(Name, Policy)>);

#[wasm_bindgen]
impl PolicyChooser {
    /// Starts without policies.
    #[wasm_bindgen(constructor)]
    pub fn new() -> Self {
        Self::default()
    }

    /// Adds a policy with these keys. False if its pattern or `apply_to` is not understood.
    pub fn add(
        &mut self,
        name: &str,
        pattern: &str,
        apply_to: &str,
        priority: f64,
        keys: Vec<String>,
    ) -> bool {
        // The keys bypass the validation, because another broker may know more of them.
        let valid = Table(vec![("max-length".into(), Value::I64(0))]);
        let Ok(mut policy) = Policy::new(pattern, apply_to, priority as i64, valid) else {
            return false;
        };
        policy.definition = Table(
            keys.into_iter()
                .map(|key| (key.into(), Value::I64(0)))
                .collect(),
        );
        self.0.push((name.into(), policy));
        true
    }

    /// The name of the policy that a queue gets. Of two with the same priority, the later one wins.
    pub fn choose(&self, queue: &str, queue_type: &str) -> Option<String> {
        let target = match queue_type {
            "quorum" => Target::Quorum,
            "stream" => Target::Stream,
            _ => Target::Classic,
        };
        let policies = self.0.iter().map(|(name, policy)| (name, policy));
        Policy::choose(policies, target, queue).map(|(name, _)| name.to_string())
    }
}

/// The keys of one exchange's bindings.
#[wasm_bindgen]
pub struct BindingKeys(Bindings);

#[wasm_bindgen]
impl BindingKeys {
    /// `None` unless this type of exchange routes by the key alone.
    pub fn of(exchange_type: &str, keys: Vec<String>) -> Option<BindingKeys> {
        let kind = ExchangeKind::parse(exchange_type).filter(|kind| {
            matches!(
                kind,
                ExchangeKind::Direct | ExchangeKind::Fanout | ExchangeKind::Topic
            )
        })?;
        let mut bindings = Bindings::new(kind);
        for key in keys {
            let destination = Destination::Queue("".into());
            bindings.insert(Binding {
                destination,
                key: key.into(),
                arguments: Table::default(),
            });
        }
        Some(Self(bindings))
    }

    /// The binding keys that a routing key matches.
    pub fn matching(&self, key: &[u8]) -> Vec<String> {
        let mut found = Vec::new();
        self.0.matches(key, std::iter::empty(), None, |binding| {
            found.push(String::from_utf8_lossy(&binding.key).into_owned());
        });
        found
    }
}
