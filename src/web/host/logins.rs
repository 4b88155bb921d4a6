//! A broker's users, and the randomness of their logins.

use wasm_bindgen::JsValue;
use wasm_bindgen::prelude::wasm_bindgen;

use tabmq_sasl::Secret;
use tabmq_sasl::server::Nonce;
use tabmq_sasl::users::ConfiguredUsers;

use super::BrokerHost;
use crate::args::FromJs;

#[wasm_bindgen]
extern "C" {
    #[wasm_bindgen(js_namespace = crypto, js_name = getRandomValues)]
    fn get_random_values(bytes: &mut [u8]);
}

/// From the host's cryptographic generator: the core's seeded one can be predicted.
pub(super) fn nonce() -> Nonce {
    let mut nonce = Nonce::default();
    get_random_values(&mut nonce);
    nonce
}

#[wasm_bindgen]
impl BrokerHost {
    /// Sets the users that have passwords: a list of `[name, password]`. `salt_key` is random, and the same at all brokers.
    #[wasm_bindgen(js_name = setUsers)]
    pub fn set_users(&self, users: &JsValue, salt_key: &[u8]) -> Result<(), JsValue> {
        let users: Vec<(String, String)> = FromJs::from_js(users)?;
        let users = users.into_iter().map(|(name, password)| (name, Secret::new(password)));
        self.inner.broker.borrow_mut().set_users(ConfiguredUsers::new(users, Secret::new(salt_key)));
        Ok(())
    }

    /// Undoes the stored changes of credentials. Call it on all brokers until each returns true.
    #[wasm_bindgen(js_name = resetCredentials)]
    pub fn reset_credentials(&self) -> bool {
        let mut is_reset = true;
        self.inner.turn(|broker, now| is_reset = broker.reset_credentials(now));
        is_reset
    }
}
