//! Creates, replaces and deletes SCRAM credentials: AlterUserScramCredentials 0 (KIP-554), with
//! Kafka's errors.

use tabmq_base::sorted::SortedMap;
use tabmq_protocol::messages::alter_user_scram_credentials_request::ScramCredentialUpsertion;
use tabmq_protocol::messages::alter_user_scram_credentials_response::AlterUserScramCredentialsResult;
use tabmq_protocol::messages::{
    AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse,
};
use tabmq_protocol::{ErrorCode, Serve, StrBytes};
use tabmq_sasl::scram::ITERATIONS_MIN;
use tabmq_sasl::users::{Change, ConfiguredUsers, Credential};
use tabmq_sasl::{ScramMechanism, Secret};

use super::credential_record::CredentialRecord;
use super::limits::Refusal;
use super::{Controller, ControllerRequestContext, Decision, MetadataRecord};

/// Kafka's maximum.
const ITERATIONS_MAX: u32 = 16_384;
/// These three limits are tabmq's own.
const USERS_MAX: usize = 10_000;
const NAME_BYTES_MAX: usize = 255;
const SALT_BYTES_MAX: usize = 1024;
/// The most records that one call of `reset_credentials` makes.
const RESET_RECORDS_MAX: usize = 2000;

impl Controller {
    /// Sets the users whose passwords the host configures.
    pub fn set_users(&mut self, users: ConfiguredUsers) {
        self.users = users;
    }

    fn alter_credentials(&mut self, request: &AlterUserScramCredentialsRequest) -> Decision {
        let deletions = request
            .deletions
            .iter()
            .map(|one| (&one.name, one.mechanism, None));
        let upsertions = request
            .upsertions
            .iter()
            .map(|one| (&one.name, one.mechanism, Some(one)));
        let mut planned: Vec<(&StrBytes, Result<CredentialRecord, Refusal>)> = Vec::new();
        let mut positions = SortedMap::new();
        for (name, mechanism, upsertion) in deletions.chain(upsertions) {
            let position = *positions.entry(name.as_str()).or_insert(planned.len());
            match planned.get_mut(position) {
                None => planned.push((name, self.plan_credential(name, mechanism, upsertion))),
                Some((_, earlier @ Ok(_))) => {
                    let message = "A user credential cannot be altered twice in the same request";
                    *earlier = Err((ErrorCode::DuplicateResource, message.to_owned()));
                }
                Some((_, Err(_))) => {}
            }
        }

        let mut user_count = self.users.with_credentials(self.image.credentials()).len();
        let mut records = Vec::new();
        let mut results = Vec::new();
        for (name, record) in planned {
            let mut result = AlterUserScramCredentialsResult::default().with_user(name.clone());
            match record.and_then(|record| self.apply_credential(record, &mut user_count)) {
                Ok(record) => records.push(MetadataRecord::Credential(record)),
                Err((error, message)) => {
                    (result.error_code, result.error_message) =
                        (error.code(), Some(message.into()));
                }
            }
            results.push(result);
        }
        let response = AlterUserScramCredentialsResponse::default().with_results(results);
        Decision {
            records,
            response: Some(response.into()),
            ..Decision::default()
        }
    }

    /// Undoes stored changes, so that only the configured users remain. Call it until its decision
    /// has no records.
    pub fn reset_credentials(&mut self) -> Decision {
        let stored = self.image.credential_records().take(RESET_RECORDS_MAX);
        let mut decision = Decision::default();
        for mut record in stored.collect::<Vec<_>>() {
            record.change = None;
            self.image.replay_credential(&record);
            decision.records.push(MetadataRecord::Credential(record));
        }
        decision
    }

    /// Validates a change and returns its record. Without `upsertion`, the change is a deletion.
    fn plan_credential(
        &self,
        name: &str,
        mechanism: i8,
        upsertion: Option<&ScramCredentialUpsertion>,
    ) -> Result<CredentialRecord, Refusal> {
        if name.is_empty() {
            return Err((
                ErrorCode::UnacceptableCredential,
                "Username must not be empty".to_owned(),
            ));
        }
        let Some(mechanism) = ScramMechanism::from_code(mechanism) else {
            return Err((
                ErrorCode::UnsupportedSaslMechanism,
                "Unknown SCRAM mechanism".to_owned(),
            ));
        };

        let change = match upsertion {
            Some(upsertion) => Some(Change::Set(
                credential_of(mechanism, upsertion)
                    .map_err(|why| (ErrorCode::UnacceptableCredential, why))?,
            )),
            None if self
                .users
                .iterations(self.image.credentials(), name, mechanism)
                .is_none() =>
            {
                let message = "Attempt to delete a user credential that does not exist";
                return Err((ErrorCode::ResourceNotFound, message.to_owned()));
            }
            None => self.users.contains(name).then_some(Change::Deleted),
        };
        Ok(CredentialRecord {
            user: name.to_owned(),
            mechanism,
            change,
        })
    }

    /// Replays a record if the limits allow it. `count` is the number of users with credentials.
    fn apply_credential(
        &mut self,
        record: CredentialRecord,
        user_count: &mut usize,
    ) -> Result<CredentialRecord, Refusal> {
        let existed = self
            .users
            .has_credential(self.image.credentials(), &record.user);
        if !existed && *user_count >= USERS_MAX {
            return Err((
                ErrorCode::PolicyViolation,
                format!("The limit of {USERS_MAX} users is reached"),
            ));
        }
        if self
            .users
            .iterations(self.image.credentials(), &record.user, record.mechanism)
            .is_none()
        {
            self.image.check_settings(0, record.stored_bytes())?;
        }

        self.image.replay_credential(&record);
        let exists = self
            .users
            .has_credential(self.image.credentials(), &record.user);
        *user_count = *user_count + usize::from(exists) - usize::from(existed);
        Ok(record)
    }
}

impl Serve<AlterUserScramCredentialsRequest, ControllerRequestContext, Decision> for Controller {
    fn serve(
        &mut self,
        request: AlterUserScramCredentialsRequest,
        _: ControllerRequestContext,
    ) -> Decision {
        self.alter_credentials(&request)
    }
}

fn credential_of(
    mechanism: ScramMechanism,
    upsertion: &ScramCredentialUpsertion,
) -> Result<Credential, String> {
    let iterations = u32::try_from(upsertion.iterations).unwrap_or(0);
    if iterations < ITERATIONS_MIN {
        Err("Too few iterations".to_owned())
    } else if iterations > ITERATIONS_MAX {
        Err("Too many iterations".to_owned())
    } else if upsertion.salted_password.is_empty() {
        Err("The salted password must not be empty".to_owned())
    } else if upsertion.name.len() > NAME_BYTES_MAX {
        Err(format!("A username has at most {NAME_BYTES_MAX} bytes"))
    } else if upsertion.salt.len() > SALT_BYTES_MAX {
        Err(format!("A salt has at most {SALT_BYTES_MAX} bytes"))
    } else {
        let keys = mechanism.keys(&Secret::new(&upsertion.salted_password[..]));
        Ok(Credential {
            salt: upsertion.salt.to_vec(),
            iterations,
            keys,
        })
    }
}

#[cfg(test)]
mod tests {
    use tabmq_base::config::{BrokerConfig, Profile};
    use tabmq_base::rng::Rng;
    use tabmq_base::types::BrokerId;
    use tabmq_protocol::Response;
    use tabmq_protocol::messages::alter_user_scram_credentials_request::ScramCredentialDeletion;

    use super::*;
    use crate::{Changes, MetadataImage};

    fn controller() -> Controller {
        let config = BrokerConfig::new(Profile::Lab, BrokerId(1), vec![BrokerId(1)]);
        let mut controller = Controller::new(&config, Rng::new(1));
        controller.set_users(users());
        controller
    }

    fn users() -> ConfiguredUsers {
        ConfiguredUsers::new(
            [("app".to_owned(), Secret::new("secret"))],
            Secret::default(),
        )
    }

    /// Changes credentials for SCRAM-SHA-256, and returns the error codes.
    fn alter(
        controller: &mut Controller,
        deleted: &[&'static str],
        set: &[&'static str],
    ) -> Vec<i16> {
        let deletion = |name: &&'static str| ScramCredentialDeletion {
            name: (*name).into(),
            mechanism: 1,
        };
        let upsertion = |name: &&'static str| ScramCredentialUpsertion {
            name: (*name).into(),
            mechanism: 1,
            iterations: 5000,
            salt: "salt".into(),
            salted_password: "salted".into(),
        };
        let request = AlterUserScramCredentialsRequest {
            deletions: deleted.iter().map(deletion).collect(),
            upsertions: set.iter().map(upsertion).collect(),
        };
        let Some(Response::AlterUserScramCredentials(response)) =
            controller.alter_credentials(&request).response
        else {
            panic!("no response")
        };
        response.results.iter().map(|one| one.error_code).collect()
    }

    fn iterations(controller: &Controller, name: &str) -> [Option<u32>; 2] {
        ScramMechanism::ALL
            .map(|mechanism| users().iterations(controller.image.credentials(), name, mechanism))
    }

    #[test]
    fn a_configured_user_is_altered_and_deleted_like_any_other_until_a_reset() {
        let controller = &mut controller();
        assert_eq!(alter(controller, &[], &["app", "ann"]), [0, 0]);
        assert_eq!(iterations(controller, "app"), [Some(5000), Some(4096)]);
        assert_eq!(alter(controller, &["app"], &[]), [0]);
        assert_eq!(iterations(controller, "app"), [None, Some(4096)]);
        assert_eq!(
            alter(controller, &["app"], &[]),
            [ErrorCode::ResourceNotFound.code()]
        );
        assert_eq!(controller.reset_credentials().records.len(), 2);
        assert_eq!(
            (iterations(controller, "app"), iterations(controller, "ann")),
            ([Some(4096); 2], [None; 2])
        );
        assert!(controller.image.is_empty());
    }

    #[test]
    fn a_snapshot_has_the_credentials_and_only_the_deletions_of_configured_users() {
        let controller = &mut controller();
        alter(controller, &[], &["ann", "bob"]);
        alter(controller, &["app", "bob"], &[]);
        let mut image = MetadataImage::default();
        for record in controller.image.records() {
            let decoded = MetadataRecord::decode(&record.encode()).unwrap();
            image.replay(&decoded, &mut Changes::default());
        }
        assert_eq!(image, controller.image);
        assert_eq!(
            image.credentials().keys().collect::<Vec<_>>(),
            ["ann", "app"]
        );
    }
}
