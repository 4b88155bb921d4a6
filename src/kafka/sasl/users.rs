//! A broker's users. They have two sources: the passwords that its host configures, and the changes
//! of SCRAM credentials that the cluster has stored. A stored change takes precedence.

use tabmq_base::sorted::{SortedMap, SortedSet};

use crate::scram::{ITERATIONS_MIN, Keys};
use crate::{Mechanism, ScramMechanism, Secret};

const SALT_BYTES: usize = 24;

/// What a server knows of a SCRAM password.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Credential {
    /// The salt of PBKDF2.
    pub salt: Vec<u8>,
    /// The iterations of PBKDF2.
    pub iterations: u32,
    /// The keys derived from the salted password.
    pub keys: Keys,
}

/// What has happened to one credential of a user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Change {
    /// It was created or replaced.
    Set(Credential),
    /// It was deleted, although the user has a configured password.
    Deleted,
}

/// The stored changes, by user.
pub type Changes = SortedMap<String, SortedMap<ScramMechanism, Change>>;

/// The users whose passwords the host configures. They are not stored.
#[derive(Clone, Debug, Default)]
pub struct ConfiguredUsers {
    users: SortedMap<String, User>,
    salt_key: Secret,
}

/// The passwords of a configured user, and the keys derived from them.
#[derive(Clone, Debug, Default)]
struct User {
    plain: Option<Secret>,
    scram: SortedMap<ScramMechanism, Secret>,
    /// The keys are derived at the first login, because each takes milliseconds.
    keys: SortedMap<ScramMechanism, Keys>,
}

impl ConfiguredUsers {
    /// `salt_key` must be cryptographically random. Brokers with the same key name the same salts,
    /// so that a client needs to derive its keys only once.
    pub fn new(passwords: impl IntoIterator<Item = (String, Secret)>, salt_key: Secret) -> Self {
        let mut users = Self {
            users: SortedMap::new(),
            salt_key,
        };
        for (name, password) in passwords {
            for mechanism in Mechanism::ALL {
                users.set_password(&name, mechanism, password.clone());
            }
        }
        users
    }

    /// Sets a user's password for one mechanism.
    pub fn set_password(&mut self, name: &str, mechanism: Mechanism, password: Secret) {
        let mut user = self.users.remove(name).unwrap_or_default();
        match mechanism {
            Mechanism::Plain => user.plain = Some(password),
            Mechanism::Scram(mechanism) => {
                user.keys.remove(&mechanism);
                user.scram.insert(mechanism, password);
            }
        }
        self.users.insert(name.to_owned(), user);
    }

    /// Whether this user has a configured password.
    pub fn contains(&self, name: &str) -> bool {
        self.users.contains_key(name)
    }

    /// The iterations of a user's credential, if there is one after `changes`.
    pub fn iterations(
        &self,
        changes: &Changes,
        name: &str,
        mechanism: ScramMechanism,
    ) -> Option<u32> {
        match change_of(changes, name, mechanism) {
            Some(Change::Set(credential)) => Some(credential.iterations),
            Some(Change::Deleted) => None,
            None => self.has_scram(name, mechanism).then_some(ITERATIONS_MIN),
        }
    }

    /// Whether a user has any SCRAM credential after `changes`.
    pub fn has_credential(&self, changes: &Changes, name: &str) -> bool {
        let has = |mechanism| self.iterations(changes, name, mechanism).is_some();
        ScramMechanism::ALL.into_iter().any(has)
    }

    /// All users that have a SCRAM credential after `changes`.
    pub fn with_credentials<'a>(&'a self, changes: &'a Changes) -> SortedSet<&'a str> {
        let names = self.users.keys().chain(changes.keys()).map(String::as_str);
        names
            .filter(|name| self.has_credential(changes, name))
            .collect()
    }

    /// Derives a user's keys, which takes milliseconds. Returns false if there was nothing to do.
    pub fn derive_keys(&mut self, name: &str, mechanism: ScramMechanism) -> bool {
        let salt = self.salt(name, mechanism);
        let Some(user) = self
            .users
            .get_mut(name)
            .filter(|user| !user.keys.contains_key(&mechanism))
        else {
            return false;
        };
        let Some(password) = user.scram.get(&mechanism) else {
            return false;
        };
        let salted = mechanism.salted_password(password, &salt, ITERATIONS_MIN);
        user.keys.insert(mechanism, mechanism.keys(&salted));
        true
    }

    pub(crate) fn has_scram(&self, name: &str, mechanism: ScramMechanism) -> bool {
        self.users
            .get(name)
            .is_some_and(|user| user.scram.contains_key(&mechanism))
    }

    pub(crate) fn keys(&self, name: &str, mechanism: ScramMechanism) -> Option<&Keys> {
        self.users.get(name)?.keys.get(&mechanism)
    }

    pub(crate) fn salt(&self, name: &str, mechanism: ScramMechanism) -> Vec<u8> {
        let mut salt = mechanism.hmac(&self.salt_key, name.as_bytes());
        salt.truncate(SALT_BYTES);
        salt
    }

    pub(crate) fn has_password(&self, name: &str, password: &[u8]) -> bool {
        // Comparing hashes hides the password's length.
        let hash = |bytes| ScramMechanism::Sha256.hash(bytes);
        let configured = self.users.get(name).and_then(|user| user.plain.as_ref());
        configured.is_some_and(|configured| hash(configured.expose()) == hash(password))
    }
}

/// The stored change of one credential.
pub(crate) fn change_of<'a>(
    changes: &'a Changes,
    name: &str,
    mechanism: ScramMechanism,
) -> Option<&'a Change> {
    changes.get(name)?.get(&mechanism)
}
