//! The key with which FindCoordinator asks for a share coordinator: `group:topic id:partition`.

use tabmq_base::types::{LogId, PartitionIndex, TopicId, Uuid};
use tabmq_coordinator::ShareKey;
use tabmq_protocol::ErrorCode;

/// The first version of FindCoordinator that knows share coordinators.
const SHARE_VERSION: i16 = 6;
const BASE64_URL: &[u8] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

/// Reads a key. The group's name may have colons.
pub fn share_key(version: i16, key: &str) -> Result<ShareKey, (ErrorCode, &'static str)> {
    if version < SHARE_VERSION {
        return Err((
            ErrorCode::InvalidRequest,
            "Share coordinators need version 6 of FindCoordinator.",
        ));
    }

    let parse = || {
        let (rest, partition) = key.rsplit_once(':')?;
        let (group, topic) = rest
            .rsplit_once(':')
            .filter(|(group, _)| !group.trim().is_empty())?;
        let log = LogId {
            topic_id: topic_id(topic)?,
            partition: PartitionIndex(partition.parse().ok()?),
        };
        Some(ShareKey {
            group: group.to_owned(),
            log,
        })
    };
    parse().ok_or((
        ErrorCode::InvalidRequest,
        "The key of a share coordinator is group:topic id:partition.",
    ))
}

/// A topic id in base64, as Kafka writes it, or in hex, as tabmq's events have it.
fn topic_id(text: &str) -> Option<TopicId> {
    let digit = |letter: &u8| {
        BASE64_URL
            .iter()
            .position(|one| one == letter)
            .map(|value| value as u128)
    };
    let id = match text.strip_suffix("==").unwrap_or(text).as_bytes() {
        // 21 digits of six bits, and the last two bits.
        [digits @ .., last] if digits.len() == 21 => {
            let bits = digits
                .iter()
                .try_fold(0, |bits, letter| Some(bits << 6 | digit(letter)?))?;
            Uuid::from_u128(bits << 2 | digit(last)? >> 4)
        }
        _ => Uuid::try_parse(text).ok()?,
    };
    Some(TopicId(id))
}
