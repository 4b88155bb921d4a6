//! The client's messages of SCRAM (RFC 5802, section 5). Each step has a type, which yields the
//! next one.

use crate::scram::{ITERATIONS_MIN, escape_name, from_base64, to_base64};
use crate::{ScramMechanism, Secret};

/// This many iterations take about a second. Kafka itself stores at most 16,384.
const ITERATIONS_MAX: u32 = 1_000_000;
/// No channel binding, and no authorization identity.
const GS2_HEADER: &str = "n,,";

/// The client has sent its first message.
pub(super) struct FirstMessageSent {
    mechanism: ScramMechanism,
    nonce: String,
    first_bare: String,
}

/// The broker's challenge is valid, and the client needs the salted password.
pub(super) struct ChallengeReceived {
    pub salt: Vec<u8>,
    pub iterations: u32,
    mechanism: ScramMechanism,
    final_without_proof: String,
    auth_message: String,
}

/// The client has sent its proof.
pub(super) struct ProofSent {
    signature: Secret,
}

impl FirstMessageSent {
    /// Starts an exchange, and returns it with the client's first message.
    pub(crate) fn new(mechanism: ScramMechanism, username: &str, nonce: String) -> (Self, String) {
        let first_bare = format!("n={},r={nonce}", escape_name(username));
        let first = format!("{GS2_HEADER}{first_bare}");
        (
            Self {
                mechanism,
                nonce,
                first_bare,
            },
            first,
        )
    }

    /// Checks the broker's first message.
    pub(crate) fn challenged(self, message: &[u8]) -> Result<ChallengeReceived, String> {
        let not_for_this_login = "the broker's challenge is not one for this login";
        let message = str::from_utf8(message).map_err(|_| not_for_this_login)?;
        let (nonces, salt, count) = attributes(message).ok_or(not_for_this_login)?;
        if !nonces.starts_with(&self.nonce) {
            return Err(not_for_this_login.into());
        }

        // With fewer iterations, an impostor would get a proof that is cheap to crack.
        let iterations = u32::try_from(count)
            .ok()
            .filter(|n| (ITERATIONS_MIN..=ITERATIONS_MAX).contains(n));
        let iterations = iterations.ok_or_else(|| {
            format!("the broker wants {count} iterations, not {ITERATIONS_MIN} to {ITERATIONS_MAX}")
        })?;

        let final_without_proof = format!("c={},r={nonces}", to_base64(GS2_HEADER.as_bytes()));
        let auth_message = format!("{},{message},{final_without_proof}", self.first_bare);
        Ok(ChallengeReceived {
            salt,
            iterations,
            mechanism: self.mechanism,
            final_without_proof,
            auth_message,
        })
    }
}

/// Parses the nonce, salt and iteration count of a challenge. Optional extensions may follow them.
/// A mandatory extension would come before the nonce, so such a challenge is refused.
fn attributes(message: &str) -> Option<(&str, Vec<u8>, u64)> {
    let mut parts = message.split(',');
    let mut value = |name| {
        parts
            .next()?
            .strip_prefix(name)
            .filter(|value| !value.is_empty())
    };
    let nonces = value("r=")?;
    let salt = from_base64(value("s=")?)?;
    let count = value("i=")?;
    count
        .bytes()
        .all(|byte| byte.is_ascii_digit())
        .then(|| (nonces, salt, count.parse().unwrap_or(u64::MAX)))
}

impl ChallengeReceived {
    /// Computes the proof, and returns the next state with the client's last message.
    pub(crate) fn prove(self, salted_password: &Secret) -> (ProofSent, String) {
        let mechanism = self.mechanism;
        let signed = self.auth_message.as_bytes();
        let proof = to_base64(&mechanism.client_proof(salted_password, signed));
        let signature = mechanism.server_signature(&mechanism.keys(salted_password), signed);
        (
            ProofSent { signature },
            format!("{},p={proof}", self.final_without_proof),
        )
    }
}

impl ProofSent {
    /// Checks that the author of the broker's last message knows the password.
    pub(crate) fn verify(self, message: &[u8]) -> Result<(), String> {
        let message = String::from_utf8_lossy(message);
        if let Some(error) = message.strip_prefix("e=") {
            return Err(error.into());
        }
        let signature = message
            .split(',')
            .next()
            .and_then(|first| from_base64(first.strip_prefix("v=")?));
        if signature.map(Secret::new) == Some(self.signature) {
            Ok(())
        } else {
            Err("the broker's signature is wrong".into())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NONCE: &str = "rOprNGfwEbeRWgbNEkqO";
    const NONCES: &str = "rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
    const SALT: &str = "W22ZaJ0SNY7soEsUEjb6gQ==";

    fn started() -> (FirstMessageSent, String) {
        FirstMessageSent::new(ScramMechanism::Sha256, "user", NONCE.into())
    }

    #[test]
    fn the_client_says_what_the_example_of_rfc_7677_says() {
        let (started, first) = started();
        assert_eq!(first, "n,,n=user,r=rOprNGfwEbeRWgbNEkqO");
        let challenged = started
            .challenged(format!("r={NONCES},s={SALT},i=4096").as_bytes())
            .unwrap();
        let ChallengeReceived {
            mechanism,
            salt,
            iterations,
            ..
        } = &challenged;
        let salted = mechanism.salted_password(&Secret::new("pencil"), salt, *iterations);
        let (proven, last) = challenged.prove(&salted);
        assert_eq!(
            last,
            format!("c=biws,r={NONCES},p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=")
        );
        assert_eq!(
            proven.verify(b"v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="),
            Ok(())
        );
    }

    #[test]
    fn a_challenge_needs_the_nonce_a_salt_and_iterations_within_the_limits() {
        let result = |message: String| {
            started()
                .0
                .challenged(message.as_bytes())
                .map(|one| one.iterations)
        };
        assert_eq!(
            result(format!("r={NONCES},s={SALT},i=1000000,x=extension")),
            Ok(1_000_000)
        );
        for foreign in [
            String::new(),
            format!("r=other{NONCES},s={SALT},i=4096"),
            format!("r={},s={SALT},i=4096", &NONCE[..19]),
            format!("m=extension,r={NONCES},s={SALT},i=4096"),
            format!("r={NONCES},s=,i=4096"),
            format!("r={NONCES},s=?,i=4096"),
            format!("r={NONCES},s={SALT},i=+4096"),
            format!("r={NONCES},s={SALT}"),
        ] {
            assert_eq!(
                result(foreign),
                Err("the broker's challenge is not one for this login".into())
            );
        }
        for count in [0, 4095, 1_000_001, (1 << 32) + 4096, u64::MAX] {
            let error = format!("the broker wants {count} iterations, not 4096 to 1000000");
            assert_eq!(result(format!("r={NONCES},s={SALT},i={count}")), Err(error));
        }
    }
}
