//! A broker's users and their rights, and the randomness of their logins.

use wasm_bindgen::JsValue;
use wasm_bindgen::prelude::wasm_bindgen;

use tabmq_protocol::acl::{Operation, ResourceType};
use tabmq_sasl::server::Nonce;
use tabmq_sasl::users::ConfiguredUsers;
use tabmq_sasl::{Mechanism, Secret};

use super::BrokerHost;
use crate::args::FromJs;

#[wasm_bindgen]
extern "C" {
    #[wasm_bindgen(js_namespace = crypto, js_name = getRandomValues)]
    fn get_random_values(bytes: &mut [u8]);
}

/// A nonce from the host's cryptographic generator, because the core's seeded one can be predicted.
pub(super) fn nonce() -> Nonce {
    let mut nonce = Nonce::default();
    get_random_values(&mut nonce);
    nonce
}

#[cfg_attr(feature = "app", wasm_bindgen(js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen)]
impl BrokerHost {
    /// Hides the queue server's topics, and the topics of `streams`, from clients that use TCP.
    #[wasm_bindgen(js_name = hideQueueTopics)]
    pub fn hide_queue_topics(&self, streams: Vec<String>) {
        self.inner.broker.borrow_mut().hide_queue_topics(streams);
    }

    /// Asks the authorizer about a user of another port. The operation and the type have Kafka's
    /// numbers. Returns nothing while the broker does not know the current ACLs.
    #[wasm_bindgen(js_name = isAllowed)]
    pub fn is_allowed(
        &self,
        user: &str,
        address: &str,
        operation: i8,
        resource_type: i8,
        name: &str,
    ) -> Option<bool> {
        let mut is_allowed = None;
        if let Some(action) =
            Operation::from_code(operation).zip(ResourceType::from_code(resource_type))
        {
            self.inner.turn(|broker, now| {
                is_allowed = broker.is_allowed(now, user, address, action, name)
            });
        }
        is_allowed
    }

    /// Sets the users that have passwords: a list of `[name, password]`, or of
    /// `[name, password, mechanism]` for one mechanism. `salt_key` is random, and the same at all
    /// brokers.
    #[wasm_bindgen(js_name = setUsers)]
    pub fn set_users(&self, users: &JsValue, salt_key: &[u8]) -> Result<(), JsValue> {
        let passwords: Vec<(String, String, Option<String>)> = FromJs::from_js(users)?;
        let mut users = ConfiguredUsers::new([], Secret::new(salt_key));
        for (name, password, only) in passwords {
            for mechanism in Mechanism::ALL {
                if only.as_deref().is_none_or(|only| only == mechanism.name()) {
                    users.set_password(&name, mechanism, Secret::new(password.clone()));
                }
            }
        }
        self.inner.broker.borrow_mut().set_users(users);
        Ok(())
    }

    /// Undoes the stored changes of credentials. Call it on all brokers until each returns true.
    #[wasm_bindgen(js_name = resetCredentials)]
    pub fn reset_credentials(&self) -> bool {
        let mut is_reset = true;
        self.inner
            .turn(|broker, now| is_reset = broker.reset_credentials(now));
        is_reset
    }
}
