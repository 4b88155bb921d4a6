//! Kafka's SASL logins (KIP-43, KIP-152) with PLAIN and SCRAM, for brokers and clients.
