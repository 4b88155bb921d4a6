//! Conversions, with fe2o3-amqp-types as the client.
