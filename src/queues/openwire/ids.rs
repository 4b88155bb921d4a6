//! Destinations, and the ids of consumers, producers, messages and transactions.

use bytes::Bytes;
use tabmq_jms::{Address, AddressKind, Error};

use crate::codec::{Broken, Reader, Writer};
use crate::types;

/// The most bytes of a connection's id, which each other id repeats.
const CONNECTION_BYTES_MAX: usize = 200;

/// A consumer or a producer.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Id {
    pub connection: Bytes,
    pub session: i64,
    pub value: i64,
}

impl Id {
    /// The fields of an object of this type. A session's id has no value, and a connection's no
    /// session.
    pub(crate) fn read_fields(from: &mut Reader, kind: u8) -> Result<Self, Broken> {
        let connection = from.string()?.filter(|id| id.len() <= CONNECTION_BYTES_MAX);
        let connection = connection.ok_or(Broken(
            "A connection's id is missing, or longer than 200 bytes",
        ))?;
        let (session, value) = match kind {
            types::CONNECTION_ID => (0, 0),
            types::SESSION_ID => (from.long()?, 0),
            types::CONSUMER_ID => (from.long()?, from.long()?),
            types::PRODUCER_ID => {
                let value = from.long()?;
                (from.long()?, value)
            }
            _ => return Err(Broken("A field has an object of another type")),
        };
        Ok(Self {
            connection,
            session,
            value,
        })
    }

    /// An `o` of this type, which must be present.
    pub(crate) fn read(from: &mut Reader, kind: u8) -> Result<Self, Broken> {
        if from.expect(kind)? {
            Self::read_fields(from, kind)
        } else {
            Err(Broken("An id is missing"))
        }
    }

    /// A copy that holds on to no frame.
    pub(crate) fn detached(&self) -> Self {
        Self {
            connection: Bytes::copy_from_slice(&self.connection),
            ..*self
        }
    }

    pub(crate) fn write_consumer(&self, to: &mut Writer) {
        to.object(types::CONSUMER_ID)
            .string(Some(&self.connection))
            .long(self.session)
            .long(self.value);
    }

    pub(crate) fn write_producer(&self, to: &mut Writer) {
        to.object(types::PRODUCER_ID)
            .string(Some(&self.connection))
            .long(self.value)
            .long(self.session);
    }

    /// The id as Java prints it.
    pub(crate) fn text(&self) -> String {
        format!(
            "{}:{}:{}",
            String::from_utf8_lossy(&self.connection),
            self.session,
            self.value
        )
    }
}

/// A message's id, as a client gives it.
#[derive(Debug, Clone)]
pub(crate) struct MessageId {
    /// The JMSMessageID.
    pub text: Bytes,
    /// The bytes of `text` that name its producer. 0 if it has another form.
    producer_bytes: usize,
    sequence: i64,
    /// The sequence number of its dispatch, if it comes back in an ack.
    pub dispatch: u64,
}

impl MessageId {
    pub(crate) fn read(from: &mut Reader) -> Result<Option<Self>, Broken> {
        if !from.expect(types::MESSAGE_ID)? {
            return Ok(None);
        }
        let given = from.string()?;
        let producer = Id::read(from, types::PRODUCER_ID)?.text();
        let sequence = from.long()?;
        let dispatch = from.long()? as u64;
        let producer_bytes = if given.is_some() { 0 } else { producer.len() };
        let text = given.unwrap_or_else(|| format!("{producer}:{sequence}").into());
        Ok(Some(Self {
            text,
            producer_bytes,
            sequence,
            dispatch,
        }))
    }

    /// Its producer, and its number there.
    pub(crate) fn origin(&self) -> Option<(Bytes, i64)> {
        (self.producer_bytes > 0).then(|| (self.text.slice(..self.producer_bytes), self.sequence))
    }
}

/// The producer and the number in a JMSMessageID of ActiveMQ's form, if printing them gives the
/// same text.
pub(crate) fn parse_message_id(id: &Bytes) -> Option<(Id, i64)> {
    let text = std::str::from_utf8(id)
        .ok()
        .filter(|text| text.starts_with("ID:") && text.len() <= CONNECTION_BYTES_MAX)?;
    let mut parts = text.rsplitn(4, ':');
    let mut number = || {
        let part = parts.next()?;
        part.parse::<i64>()
            .ok()
            .filter(|number| number.to_string() == part)
    };
    let sequence = number()?;
    let value = number()?;
    let session = number()?;
    let connection = id.slice_ref(parts.next()?.as_bytes());
    (sequence >= 0).then_some((
        Id {
            connection,
            session,
            value,
        },
        sequence,
    ))
}

/// A transaction's name; an error for one of XA.
pub(crate) fn read_transaction(from: &mut Reader) -> Result<Option<Result<String, Error>>, Broken> {
    match from.object()? {
        None => Ok(None),
        Some(types::LOCAL_TRANSACTION_ID) => {
            let value = from.long()?;
            let Id { connection, .. } = Id::read(from, types::CONNECTION_ID)?;
            Ok(Some(Ok(format!(
                "TX:{}:{value}",
                String::from_utf8_lossy(&connection)
            ))))
        }
        Some(types::XA_TRANSACTION_ID) => from.skip("ixx").map(|()| Some(Err(no_xa()))),
        Some(_) => Err(Broken("A field has an object of another type")),
    }
}

pub(crate) fn no_xa() -> Error {
    Error::new("XA transactions are not supported by tabmq; use a transacted session")
}

/// The parts of a destination; none if it is not present.
pub(crate) fn read_destination(from: &mut Reader) -> Result<Vec<Address>, Broken> {
    let Some(kind) = from.object()? else {
        return Ok(Vec::new());
    };
    let kind = AddressKind::ALL.get(usize::from(kind.wrapping_sub(types::QUEUE)));
    let kind = kind.ok_or(Broken("A field has an object of another type"))?;
    Ok(Address::parse_list(
        &from.text()?.unwrap_or_default(),
        *kind,
    ))
}

pub(crate) fn write_destination(to: &mut Writer, parts: &[Address]) {
    let (name, kind) = match parts {
        [] => {
            to.zeros("o");
            return;
        }
        [only] => (only.name.clone(), only.kind),
        [first, ..] => (Address::list(parts).into(), first.kind),
    };
    to.object(types::QUEUE + kind as u8)
        .string(Some(name.as_bytes()));
}
