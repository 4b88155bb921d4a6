//! `tabmq_sasl::client::Login` for JavaScript. `www/sdk/sasl/login.js` moves its bytes. It is a
//! crate of its own because both the Kafka clients and the queue server log in, and each has its
//! own wasm file.

#![cfg(target_arch = "wasm32")]

use wasm_bindgen::prelude::wasm_bindgen;

use tabmq_base::time::Instant;
use tabmq_sasl::client::{Credentials, Event, Login};
use tabmq_sasl::{Mechanism, Secret};

/// The login of one connection. Each `now` is in ms, by a clock that never goes back.
#[cfg_attr(feature = "app", wasm_bindgen(js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen)]
pub struct SaslLoginHost(Login);

/// The actions that the host must take after bytes have arrived from the broker.
#[cfg_attr(feature = "app", wasm_bindgen(getter_with_clone, js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen(getter_with_clone))]
#[derive(Default)]
pub struct SaslLoginEvent {
    /// If set, derive the salted password and call `salted`. Otherwise close the connection.
    #[wasm_bindgen(readonly)]
    pub salt: Option<Vec<u8>>,
    /// The number of PBKDF2 iterations, if `salt` is set.
    #[wasm_bindgen(readonly)]
    pub iterations: u32,
    /// Why the login was refused, if it was.
    #[wasm_bindgen(readonly)]
    pub refusal: Option<String>,
    /// The broker's mechanisms, if it lacks the one that was asked for.
    #[wasm_bindgen(readonly)]
    pub offered: Option<Vec<String>>,
}

#[cfg_attr(feature = "app", wasm_bindgen(js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen)]
impl SaslLoginHost {
    /// `mechanism` is Kafka's name for a SASL mechanism; any other name only asks for the broker's
    /// mechanisms. SCRAM uses neither `password` nor `authorization_id`. `seed` has 32 new bytes
    /// from a cryptographic random source.
    #[wasm_bindgen(constructor)]
    pub fn new(
        mechanism: &str,
        username: String,
        password: String,
        authorization_id: String,
        seed: Vec<u8>,
    ) -> Self {
        let credentials = match Mechanism::from_name(mechanism) {
            Some(Mechanism::Plain) => Credentials::Plain {
                authorization_id,
                username,
                password: Secret::new(password),
            },
            Some(Mechanism::Scram(mechanism)) => Credentials::Scram {
                mechanism,
                username,
            },
            None => Credentials::Probe,
        };
        Self(Login::new(credentials, Secret::new(seed)))
    }

    /// Takes bytes of the client.
    pub fn sent(&mut self, now: f64, bytes: Vec<u8>) {
        self.0.sent(Instant(now as u64), bytes.into());
    }

    /// Takes bytes of the broker.
    pub fn received(&mut self, now: f64, bytes: Vec<u8>) {
        self.0.received(Instant(now as u64), bytes.into());
    }

    /// Takes the result of PBKDF2.
    pub fn salted(&mut self, salted_password: Vec<u8>) {
        self.0.salted(&Secret::new(salted_password));
    }

    /// The next bytes for the broker.
    #[wasm_bindgen(js_name = popForBroker)]
    pub fn pop_for_broker(&mut self) -> Option<Vec<u8>> {
        self.0.pop_for_broker().map(Vec::from)
    }

    /// The next bytes for the client.
    #[wasm_bindgen(js_name = popForClient)]
    pub fn pop_for_client(&mut self) -> Option<Vec<u8>> {
        self.0.pop_for_client().map(Vec::from)
    }

    /// The numbers of bytes that the login itself has sent and received since the last call.
    #[wasm_bindgen(js_name = takeOwnBytes)]
    pub fn take_own_bytes(&mut self) -> Vec<usize> {
        let own = self.0.take_own_bytes();
        vec![own.sent, own.received]
    }

    /// What has happened since the last call.
    #[wasm_bindgen(js_name = takeEvent)]
    pub fn take_event(&mut self) -> Option<SaslLoginEvent> {
        let nothing = SaslLoginEvent::default();
        Some(match self.0.take_event()? {
            Event::SaltPassword { salt, iterations } => SaslLoginEvent {
                salt: Some(salt),
                iterations,
                ..nothing
            },
            Event::Refused(why) => SaslLoginEvent {
                refusal: Some(why.reason),
                offered: why.offered,
                ..nothing
            },
            Event::Broken => nothing,
        })
    }

    /// True if the connection needs no further login, so that its bytes can bypass this object.
    #[wasm_bindgen(js_name = isFinished)]
    pub fn is_finished(&self) -> bool {
        self.0.is_finished()
    }
}
