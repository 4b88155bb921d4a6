//! Learns a cluster's brokers from the Metadata responses on somebody else's connection.
//! `npx tabmq pipe` needs this when it has no login of its own, because it lets pages reach only
//! the cluster's brokers.
//!
//! The client is not trusted. It chooses the correlation ids, and could store a record that looks
//! like metadata. So responses are matched to requests by their order, and the watch ends when that
//! order becomes uncertain.

use std::collections::VecDeque;

use bytes::{Buf, Bytes};

use tabmq_protocol::{ApiKey, decode_metadata_brokers};

/// The bytes of a request that are read: its API key and its version.
const REQUEST_BYTES: usize = 4;
/// The bytes of a response that are read. The brokers come first, and take about 100 bytes each.
const RESPONSE_BYTES: usize = 256 * 1024;

/// Follows one connection.
#[derive(Debug, Default)]
pub struct BrokerWatch {
    requests: FrameStarts,
    responses: FrameStarts,
    /// For each request without a response, its version if it is Metadata.
    pending_requests: VecDeque<Option<i16>>,
    has_ended: bool,
}

impl BrokerWatch {
    /// False if further bytes are ignored.
    pub fn is_watching(&self) -> bool {
        !self.has_ended
    }

    /// Takes bytes of the client, in pieces of any size.
    pub fn sent(&mut self, mut bytes: &[u8]) {
        while !self.has_ended
            && let Some(mut start) = self.requests.next(&mut bytes, REQUEST_BYTES)
        {
            let (Ok(key), Ok(version)) = (start.try_get_i16(), start.try_get_i16()) else {
                self.has_ended = true;
                return;
            };
            // The order becomes uncertain with Produce, which may get no response, and with version
            // 0 of SaslHandshake, after which frames have no headers. Fetch ends the watch only
            // because its responses are costly to follow.
            self.has_ended = key == ApiKey::Produce as i16
                || key == ApiKey::Fetch as i16
                || (key == ApiKey::SaslHandshake as i16 && version == 0);
            self.pending_requests
                .push_back((key == ApiKey::Metadata as i16 && version >= 0).then_some(version));
        }
    }

    /// Takes bytes of the broker. Returns the hosts and ports of the last Metadata response among
    /// them that names any.
    pub fn received(&mut self, mut bytes: &[u8]) -> Option<Vec<(String, i32)>> {
        let mut addresses = None;
        while !self.has_ended
            && let Some(start) = self.responses.next(&mut bytes, RESPONSE_BYTES)
        {
            let Some(version) = self.pending_requests.pop_front().flatten() else {
                continue;
            };
            let brokers = decode_metadata_brokers(version, start).unwrap_or_default();
            if !brokers.is_empty() {
                addresses = Some(
                    brokers
                        .iter()
                        .map(|broker| (broker.host.as_str().to_owned(), broker.port))
                        .collect(),
                );
            }
        }
        addresses
    }
}

/// Cuts a stream into frames, and keeps only the start of each.
#[derive(Default)]
struct FrameStarts {
    /// The bytes of the current frame so far, with its length prefix.
    start: Vec<u8>,
    /// What is left of a frame whose start is complete.
    to_skip: usize,
}

/// Leaves out the bytes, which may be a user's data.
impl std::fmt::Debug for FrameStarts {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("FrameStarts").finish_non_exhaustive()
    }
}

impl FrameStarts {
    /// Consumes `bytes` until it has a frame's first `start_bytes` bytes after the length prefix,
    /// or all of a shorter frame.
    fn next(&mut self, bytes: &mut &[u8], start_bytes: usize) -> Option<Bytes> {
        let skipped = self.to_skip.min(bytes.len());
        self.to_skip -= skipped;
        bytes.advance(skipped);

        let length = self.fill(bytes, 4)?.get_u32() as usize;
        self.fill(bytes, 4 + length.min(start_bytes))?;
        self.to_skip = length.saturating_sub(start_bytes);
        Some(Bytes::from(std::mem::take(&mut self.start)).slice(4..))
    }

    /// The first `count` bytes of the frame, if they have arrived.
    fn fill(&mut self, bytes: &mut &[u8], count: usize) -> Option<&[u8]> {
        let taken = count.saturating_sub(self.start.len()).min(bytes.len());
        self.start.extend_from_slice(&bytes[..taken]);
        bytes.advance(taken);
        self.start.get(..count)
    }
}

#[cfg(test)]
mod tests {
    use tabmq_protocol::messages::MetadataResponse;
    use tabmq_protocol::messages::metadata_response::{
        MetadataResponseBroker, MetadataResponseTopic,
    };
    use tabmq_protocol::{StrBytes, encode_response, supported_versions};

    use super::*;

    const METADATA: i16 = ApiKey::Metadata as i16;

    fn request(key: i16, version: i16) -> Vec<u8> {
        [
            &12u32.to_be_bytes()[..],
            &key.to_be_bytes(),
            &version.to_be_bytes(),
            &[0; 8],
        ]
        .concat()
    }

    fn metadata(version: i16, host: &'static str, topics: usize) -> Vec<u8> {
        let broker = MetadataResponseBroker::default()
            .with_host(StrBytes::from_static_str(host))
            .with_port(9092);
        let body = MetadataResponse::default()
            .with_brokers(vec![broker])
            .with_topics(vec![MetadataResponseTopic::default(); topics]);
        encode_response(version, 0, body.into()).unwrap().into()
    }

    /// The hosts that the watch reports, when the bytes arrive in pieces of this size.
    fn hosts(requests: &[Vec<u8>], responses: &[Vec<u8>], piece: usize) -> Vec<String> {
        let mut watch = BrokerWatch::default();
        requests
            .concat()
            .chunks(piece)
            .for_each(|bytes| watch.sent(bytes));
        let named = responses
            .concat()
            .chunks(piece)
            .filter_map(|bytes| watch.received(bytes))
            .collect::<Vec<_>>();
        named
            .into_iter()
            .flatten()
            .map(|(host, port)| format!("{host}:{port}"))
            .collect()
    }

    #[test]
    fn brokers_are_read_in_every_version_and_from_pieces_of_any_size() {
        let (first, last) = supported_versions(ApiKey::Metadata);
        for version in first..=last {
            for piece in [1, 5, 1000] {
                assert_eq!(
                    hosts(
                        &[request(METADATA, version)],
                        &[metadata(version, "a", 1)],
                        piece
                    ),
                    ["a:9092"]
                );
            }
        }
    }

    #[test]
    fn a_response_may_be_longer_than_the_bytes_that_are_read() {
        let responses = [metadata(12, "a", 20_000), metadata(12, "b", 0)];
        assert!(responses[0].len() > RESPONSE_BYTES + 50_000);
        let requests = [request(METADATA, 12), request(METADATA, 12)];
        assert_eq!(hosts(&requests, &responses, 50_000), ["a:9092", "b:9092"]);
    }

    #[test]
    fn a_client_cannot_pass_another_response_off_as_metadata() {
        let forged = metadata(12, "forged", 0);
        let right = metadata(12, "a", 0);
        let requests = [
            request(ApiKey::OffsetFetch as i16, 8),
            request(METADATA, 12),
        ];
        assert_eq!(
            hosts(&requests, &[forged.clone(), right, forged.clone()], 1),
            ["a:9092"]
        );
        for uncertain in [
            request(0, 9),
            request(1, 12),
            request(17, 0),
            vec![0, 0, 0, 2, 0, 3],
        ] {
            let requests = [uncertain, request(METADATA, 12)];
            assert_eq!(
                hosts(&requests, &[forged.clone(), forged.clone()], 1000),
                [""; 0]
            );
        }
    }

    #[test]
    fn a_response_that_ends_among_the_brokers_names_none() {
        let whole = metadata(12, "a", 0);
        let cut = [&16u32.to_be_bytes()[..], &whole[4..20]].concat();
        assert_eq!(hosts(&[request(METADATA, 12)], &[cut], 1000), [""; 0]);
    }
}
