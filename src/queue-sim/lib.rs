//! The queue server and AMQP clients in the simulator's world.

// Unit tests run natively only.
#![cfg(not(all(test, target_arch = "wasm32")))]
