//! Frames, batches and codecs, beside those of real clients.

mod compressed_batches_match_real_clients;
mod compression_is_bounded;
mod frames_match_kafkajs;
mod record_batches_match_real_clients;
mod record_batches_round_trip;
