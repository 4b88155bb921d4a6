//! Users, and what each may do in a virtual host.

use md5::Md5;
use sha2::{Sha256, Sha512};
use tabmq_journal::record::password_hash;

use crate::pattern::Pattern;
use crate::{Error, ErrorKind, Queues};

const SALT_BYTES: usize = 4;
/// RabbitMQ's name of each hash function, and the bytes of a salt with its hash.
const MD5: (&str, usize) = ("rabbit_password_hashing_md5", SALT_BYTES + 16);
const SHA256: (&str, usize) = ("rabbit_password_hashing_sha256", SALT_BYTES + 32);
const SHA512: (&str, usize) = ("rabbit_password_hashing_sha512", SALT_BYTES + 64);

/// How a password is hashed.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Hashing {
    /// `rabbit_password_hashing_sha256`, or `rabbit_password_hashing_md5` if the hash has the
    /// length of MD5.
    #[default]
    Sha256,
    /// `rabbit_password_hashing_sha512`.
    Sha512,
}

/// A user.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct User {
    /// Four bytes of salt, then the hash of salt and password, as in a file of definitions. Empty:
    /// the user can't log in.
    pub password_hash: Vec<u8>,
    /// The hash function.
    pub hashing: Hashing,
    /// The user's roles in the management API, such as `administrator`.
    pub tags: Vec<String>,
}

impl User {
    /// A user with this password.
    pub fn new(password: &[u8], salt: [u8; 4], tags: Vec<String>) -> Self {
        Self {
            password_hash: Hashing::Sha256.hash(&salt, password),
            hashing: Hashing::Sha256,
            tags,
        }
    }

    /// A user with a password hash from RabbitMQ. If no algorithm is given, it is inferred from the
    /// hash's length. If the hash can't be used, the user can't log in, and the second value says
    /// why.
    pub fn with_hash(
        algorithm: Option<&str>,
        hash: Vec<u8>,
        tags: Vec<String>,
    ) -> (Self, Option<String>) {
        let is_match = |(name, bytes): &(&str, usize)| {
            algorithm.map_or(*bytes == hash.len(), |given| given == *name)
        };
        let known_algorithm = [MD5, SHA256, SHA512]
            .into_iter()
            .find(is_match)
            .or(algorithm.is_none().then_some(SHA256));
        let hashing = if known_algorithm == Some(SHA512) {
            Hashing::Sha512
        } else {
            Hashing::Sha256
        };

        let fault = match known_algorithm {
            _ if hash.is_empty() => None,
            None => Some(format!(
                "tabmq does not know the hashing algorithm '{:.255}'",
                algorithm.unwrap_or("")
            )),
            Some((name, bytes)) => (hash.len() != bytes).then(|| {
                format!(
                    "the password hash has {} bytes, but {name} makes {bytes}",
                    hash.len()
                )
            }),
        };

        let mut user = Self {
            password_hash: hash,
            hashing,
            tags,
        };
        // An unusable hash is kept for exports, unless it would be mistaken for a hash of another
        // algorithm.
        if known_algorithm.is_none_or(|(name, _)| name != user.algorithm()) {
            user.password_hash.clear();
        }
        (user, fault)
    }

    /// RabbitMQ's name of the hash function, such as `rabbit_password_hashing_sha256`.
    pub fn algorithm(&self) -> &'static str {
        match self.hashing {
            Hashing::Sha512 => SHA512.0,
            Hashing::Sha256 if self.password_hash.len() == MD5.1 => MD5.0,
            Hashing::Sha256 => SHA256.0,
        }
    }

    /// True if this is the user's password.
    pub(crate) fn has_password(&self, password: &[u8]) -> bool {
        let Some(salt) = self.password_hash.get(..SALT_BYTES) else {
            return false;
        };
        if self.algorithm() == MD5.0 {
            return password_hash::<Md5>(salt, password) == self.password_hash;
        }
        self.hashing.hash(salt, password) == self.password_hash
    }
}

/// The users that a host has given to one of its ports. They have all rights, and are not in the
/// journal.
#[derive(Clone, Default)]
pub struct PortUsers(Vec<(String, String)>);

impl PortUsers {
    /// Users with these names and passwords.
    pub fn new(passwords: Vec<(String, String)>) -> Self {
        Self(passwords)
    }

    /// `None` if there is no such user; otherwise whether this is the user's password.
    pub fn check(&self, user: &str, password: &[u8]) -> Option<bool> {
        let (_, expected) = self.0.iter().find(|(name, _)| name == user)?;
        // Compare hashes, so that the time taken reveals nothing about the password.
        Some(Hashing::Sha256.hash(&[], expected.as_bytes()) == Hashing::Sha256.hash(&[], password))
    }
}

/// True if this is the login of an administrator, on a port whose list of users is empty. It is for
/// protocols that check no permissions, since administrators could grant themselves any. As on all
/// ports with users, guest/guest is refused.
pub fn admits_administrator(
    port: &PortUsers,
    queues: &Queues,
    user: &str,
    password: &[u8],
) -> bool {
    let is_administrator =
        |it: &User| it.has_password(password) && it.tags.iter().any(|tag| tag == "administrator");
    port.0.is_empty()
        && !password.is_empty()
        && (user != "guest" || password != b"guest")
        && queues.user(user).is_some_and(is_administrator)
}

/// Prints neither names nor passwords.
impl std::fmt::Debug for PortUsers {
    fn fmt(&self, to: &mut std::fmt::Formatter) -> std::fmt::Result {
        to.write_str("PortUsers")
    }
}

impl Hashing {
    fn hash(self, salt: &[u8], password: &[u8]) -> Vec<u8> {
        match self {
            Self::Sha256 => password_hash::<Sha256>(salt, password),
            Self::Sha512 => password_hash::<Sha512>(salt, password),
        }
    }
}

/// A right on a queue or an exchange.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Access {
    /// To declare and delete it.
    Configure,
    /// To publish to it, or to make it the destination of a binding.
    Write,
    /// To consume or purge it, or to make it the source of a binding.
    Read,
}

/// The names on which a user has each right, in one virtual host. The empty expression matches no
/// name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Permission([Pattern; 3]);

impl Permission {
    /// Compiles the three expressions.
    pub fn new(configure: &str, write: &str, read: &str) -> Result<Self, Error> {
        let compile =
            |text| Pattern::new(text).map_err(|why| ErrorKind::PreconditionFailed.because(why));
        Ok(Self([compile(configure)?, compile(write)?, compile(read)?]))
    }

    /// Compiles the expressions of a stored permission. An invalid one gives its right on no name.
    pub(crate) fn stored(configure: &str, write: &str, read: &str) -> Self {
        Self([configure, write, read].map(Pattern::stored))
    }

    /// What is wrong with the expressions of a stored permission.
    pub(crate) fn pattern_errors(&self) -> impl Iterator<Item = (Access, String)> {
        let rights = [Access::Configure, Access::Write, Access::Read].into_iter();
        rights.filter_map(|access| Some((access, self.0[access as usize].error()?)))
    }

    /// The expression for one right.
    pub fn pattern(&self, access: Access) -> &str {
        self.0[access as usize].as_str()
    }

    /// True if the user has this right on this name. The default exchange counts as `amq.default`.
    /// False if the expression reaches its step limit.
    pub fn allows(&self, access: Access, name: &str) -> bool {
        match self.pattern(access) {
            // A fast path for the usual pattern, because each publish is checked.
            ".*" => true,
            "" => false,
            _ => {
                self.0[access as usize].matches(if name.is_empty() { "amq.default" } else { name })
            }
        }
    }
}

impl Access {
    pub(crate) fn as_str(self) -> &'static str {
        ["configure", "write", "read"][self as usize]
    }

    /// The refusal of this right. `what`: `queue` or `exchange`.
    pub fn refused(self, what: &str, name: &str, vhost: &str, user: &str) -> Error {
        let right = self.as_str();
        let name = if name.is_empty() { "amq.default" } else { name };
        ErrorKind::AccessRefused.because(format!(
            "{right} access to {what} '{name}' in vhost '{vhost}' refused for user '{user}'"
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_password_is_hashed_as_in_rabbitmqs_manual() {
        let user = User::new(b"test12", [0x90, 0x8d, 0xc6, 0x0a], Vec::new());
        assert_eq!(
            user.password_hash[..8],
            [0x90, 0x8d, 0xc6, 0x0a, 0xa5, 0xb9, 0x24, 0xb3]
        );
        assert!(user.has_password(b"test12") && !user.has_password(b"test13"));
        assert!(!User::default().has_password(b""));
    }

    #[test]
    fn a_hash_logs_in_only_with_its_own_algorithm() {
        let md5 = [&b"salt"[..], &<Md5 as sha2::Digest>::digest(b"saltsecret")].concat();
        let [sha256, sha512] =
            [Hashing::Sha256, Hashing::Sha512].map(|it| it.hash(b"salt", b"secret"));
        for (own, hash) in [(MD5.0, md5), (SHA256.0, sha256), (SHA512.0, sha512)] {
            for algorithm in [
                None,
                Some(MD5.0),
                Some(SHA256.0),
                Some(SHA512.0),
                Some("bcrypt"),
            ] {
                let (user, fault) = User::with_hash(algorithm, hash.clone(), Vec::new());
                let is_usable = algorithm.is_none_or(|name| name == own);
                assert_eq!(
                    (user.has_password(b"secret"), fault.is_none()),
                    (is_usable, is_usable)
                );
                assert!(!user.has_password(b"other") && (!is_usable || user.algorithm() == own));
            }
        }
    }

    #[test]
    fn a_permission_denies_at_the_step_limit() {
        let permission = Permission::new("", "", r"^(?!(a|a)*\1b)").unwrap();
        assert!(
            permission.allows(Access::Read, "aaaa")
                && !permission.allows(Access::Read, &"a".repeat(40))
        );
    }

    #[test]
    fn each_right_has_its_own_names() {
        let permission = Permission::new("", r"^amq\.default$", ".*").unwrap();
        let rights = |name| {
            [Access::Configure, Access::Write, Access::Read].map(|it| permission.allows(it, name))
        };
        assert_eq!(rights(""), [false, true, true]);
        assert_eq!(rights("orders"), [false, false, true]);
    }
}
