//! The names of destinations: `/queue/orders`, `/topic/prices`, and for temporary ones a name that
//! only this connection knows.

use tabmq_base::sorted::SortedMap;
use tabmq_jms::limits::{NAME_BYTES_MAX, PARTS_MAX};
use tabmq_jms::{Address, AddressKind, Client, Context, Error};

use super::options;

/// By `AddressKind`.
const PREFIXES: [&str; 4] = [
    "/queue/",
    "/topic/",
    "/remote-temp-queue/",
    "/remote-temp-topic/",
];
const OWN_PREFIXES: [(&str, AddressKind); 2] = [
    ("/temp-queue/", AddressKind::TempQueue),
    ("/temp-topic/", AddressKind::TempTopic),
];

/// The temporary destinations of a connection.
#[derive(Debug, Clone, Default)]
pub(crate) struct Destinations {
    by_name: SortedMap<String, Address>,
    names: SortedMap<Address, String>,
}

impl Destinations {
    /// True if a name says what kind of destination it is.
    pub(crate) fn has_prefix(text: &str) -> bool {
        PREFIXES
            .into_iter()
            .chain(OWN_PREFIXES.map(|own| own.0))
            .any(|prefix| text.trim_ascii().starts_with(prefix))
    }

    /// The parts of a destination, without their options. A name without a prefix is a queue's. The
    /// first use makes a temporary destination.
    pub(crate) fn parse(
        &mut self,
        text: &str,
        client: &mut Client,
        context: &mut Context,
    ) -> Result<Vec<Address>, Error> {
        let parts = options::parts(text, Self::has_prefix).map(|(name, _)| name);
        // One more than the limit is enough for the refusal.
        parts
            .take(PARTS_MAX + 1)
            .map(|part| self.parse_part(part, client, context))
            .collect()
    }

    fn parse_part(
        &mut self,
        text: &str,
        client: &mut Client,
        context: &mut Context,
    ) -> Result<Address, Error> {
        let mut known = AddressKind::ALL.into_iter().zip(PREFIXES);
        if let Some(address) = known.find_map(|(kind, it)| {
            Some(Address {
                kind,
                name: text.strip_prefix(it)?.into(),
            })
        }) {
            return Ok(address);
        }
        let Some((_, kind)) = OWN_PREFIXES
            .into_iter()
            .find(|(prefix, _)| text.starts_with(prefix))
        else {
            return Ok(Address::parse(text, AddressKind::Queue));
        };
        if let Some(address) = self.by_name.get(text) {
            return Ok(address.clone());
        }
        if text.len() > NAME_BYTES_MAX {
            return Err(Error::new(format!(
                "A temporary destination's name has at most {NAME_BYTES_MAX} bytes"
            )));
        }
        let address = Address {
            kind,
            name: context.queues.new_jms_id().into(),
        };
        client.add_destination(&address, context)?;
        self.by_name.insert(text.to_owned(), address.clone());
        self.names.insert(address.clone(), text.to_owned());
        Ok(address)
    }

    /// The name that this connection has for a destination.
    pub(crate) fn name(&self, address: &Address) -> String {
        self.names
            .get(address)
            .cloned()
            .unwrap_or_else(|| [PREFIXES[address.kind as usize], &address.name].concat())
    }
}
