//! tabmq's addition to the values of `__transaction_state`.

use super::StrBytes;
use super::codec::{Codec, Message, Record};
use super::messages::TransactionLogValue;

/// Far above the tags that Kafka assigns, which count from 0.
const HOST_TAG: u32 = 10_000;

/// Kafka's value with one more tagged field, which Kafka's tools and earlier releases skip.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct ValueWithHost {
    /// The fields of Kafka's schema.
    pub value: TransactionLogValue,
    /// The host in which the producer runs. Empty if it is unknown.
    pub host: StrBytes,
}

impl Record for ValueWithHost {
    fn fields(&mut self, codec: &mut Codec) {
        self.value.fields(codec);
    }

    fn tagged(&mut self, codec: &mut Codec) {
        self.value.tagged(codec);
        codec.tagged_field(
            HOST_TAG,
            Self::FLEXIBLE,
            self.host.is_empty(),
            &mut self.host,
        );
    }
}

impl Message for ValueWithHost {
    const FLEXIBLE: i16 = TransactionLogValue::FLEXIBLE;
}
