//! Other people's clients, over TCP. They need Java or Python, so they are ignored unless
//! `make test-more` runs them.

mod kafka_clients;
mod kafka_python;
mod kafka_tools;
