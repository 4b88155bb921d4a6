//! Runs the fuzz targets (`fuzz/`, `scripts/unix/fuzz.sh`) with their seeds, with inputs that
//! fuzzing has found, and with random changes.

use std::panic::catch_unwind;
use std::path::Path;

use tabmq_base::rng::Rng;

#[path = "../../fuzz/bodies/mod.rs"]
mod bodies;

/// Runs a target with its seeds, with each seed after some random changes, and with the inputs in
/// `fuzz/found/<name>`.
fn drive(name: &str, run: fn(&[u8]), seeds: Vec<Vec<u8>>, rounds: usize) {
    let mut inputs = seeds.clone();
    let found = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("fuzz/found")
        .join(name);
    for entry in std::fs::read_dir(&found).into_iter().flatten().flatten() {
        inputs.push(std::fs::read(entry.path()).expect("a found input can be read"));
    }
    let mut rng = Rng::new(1);
    for round in 0..rounds {
        let mut input = seeds[round % seeds.len()].clone();
        for _ in 0..1 + rng.below(6) {
            let at = rng.below(input.len() as u64) as usize;
            input[at] = rng.below(256) as u8;
        }
        if rng.below(4) == 0 {
            input.extend((0..rng.below(60)).map(|_| rng.below(256) as u8));
        }
        inputs.push(input);
    }
    for input in inputs {
        if catch_unwind(|| run(&input)).is_err() {
            let hex: String = input.iter().map(|byte| format!("{byte:02x}")).collect();
            panic!("{name}: this input breaks a promise: {hex}");
        }
    }
}

#[test]
fn batches_are_read_or_refused() {
    drive(
        "batches",
        bodies::batches::run,
        bodies::batches::seeds(),
        3000,
    );
}

#[test]
fn frames_are_read_or_refused() {
    drive("frames", bodies::frames::run, bodies::frames::seeds(), 3000);
}

#[test]
fn damaged_files_are_refused_with_file_and_byte() {
    drive("import", bodies::import::run, bodies::import::seeds(), 3000);
}

#[test]
fn a_damaged_log_opens_and_returns_only_stored_records() {
    drive(
        "recovery",
        bodies::recovery::run,
        bodies::recovery::seeds(),
        6000,
    );
}

#[test]
fn a_broker_survives_any_requests_about_transactions_and_groups() {
    for seed in bodies::requests::seeds() {
        assert_eq!(
            bodies::requests::refusals(&seed),
            [],
            "the fuzzer begins with valid requests"
        );
    }
    drive(
        "requests",
        bodies::requests::run,
        bodies::requests::seeds(),
        100,
    );
}

#[test]
fn a_broker_serves_nothing_without_a_valid_login() {
    let valid = bodies::logins::valid_seeds();
    for seed in bodies::logins::seeds() {
        assert_eq!(
            bodies::logins::is_served(&seed),
            valid.contains(&seed),
            "{seed:?}"
        );
    }
    drive("logins", bodies::logins::run, bodies::logins::seeds(), 1000);
}

#[test]
fn a_client_trusts_no_broker_without_the_right_signature() {
    for seed in bodies::client_login::seeds() {
        assert!(
            bodies::client_login::is_logged_in(&seed),
            "the fuzzer begins with valid conversations"
        );
    }
    drive(
        "client_login",
        bodies::client_login::run,
        bodies::client_login::seeds(),
        3000,
    );
}

#[test]
fn amqp_frames_and_tables_are_read_or_refused() {
    drive(
        "amqp_frames",
        bodies::amqp_frames::run,
        bodies::amqp_frames::seeds(),
        6000,
    );
}

#[test]
fn the_queues_survive_any_bytes_of_an_amqp_connection() {
    for seed in bodies::amqp_connection::seeds() {
        assert!(
            bodies::amqp_connection::deliveries(&seed) > 1,
            "the fuzzer begins with valid conversations"
        );
    }
    drive(
        "amqp_connection",
        bodies::amqp_connection::run,
        bodies::amqp_connection::seeds(),
        3000,
    );
}

#[test]
fn values_of_amqp_1_0_are_read_or_refused() {
    drive(
        "amqp1_values",
        bodies::amqp1_values::run,
        bodies::amqp1_values::seeds(),
        6000,
    );
}

#[test]
fn the_queues_survive_any_bytes_of_amqp_1_0() {
    for seed in bodies::amqp1_connection::seeds() {
        assert!(
            bodies::amqp1_connection::deliveries(&seed) > 1,
            "the fuzzer begins with valid conversations"
        );
    }
    drive(
        "amqp1_connection",
        bodies::amqp1_connection::run,
        bodies::amqp1_connection::seeds(),
        1000,
    );
}

#[test]
fn the_queues_survive_any_bytes_of_stomp() {
    for seed in bodies::stomp_connection::seeds() {
        assert!(
            bodies::stomp_connection::deliveries(&seed) > 1,
            "the fuzzer begins with valid conversations"
        );
    }
    drive(
        "stomp_connection",
        bodies::stomp_connection::run,
        bodies::stomp_connection::seeds(),
        3000,
    );
}

#[test]
fn the_queues_survive_any_bytes_of_openwire() {
    for seed in bodies::openwire_connection::seeds() {
        assert!(
            bodies::openwire_connection::deliveries(&seed) > 1,
            "the fuzzer begins with valid conversations"
        );
    }
    drive(
        "openwire_connection",
        bodies::openwire_connection::run,
        bodies::openwire_connection::seeds(),
        3000,
    );
}

#[test]
fn selectors_are_read_or_refused() {
    drive(
        "selectors",
        bodies::selectors::run,
        bodies::selectors::seeds(),
        6000,
    );
}

/// Writes the seeds for `scripts/unix/fuzz.sh`, which sets the folder.
#[test]
fn seeds_are_written() {
    let Ok(folder) = std::env::var("TABMQ_FUZZ_SEEDS") else {
        return;
    };
    for (name, seeds) in [
        ("amqp1_connection", bodies::amqp1_connection::seeds()),
        ("amqp1_values", bodies::amqp1_values::seeds()),
        ("amqp_connection", bodies::amqp_connection::seeds()),
        ("amqp_frames", bodies::amqp_frames::seeds()),
        ("batches", bodies::batches::seeds()),
        ("client_login", bodies::client_login::seeds()),
        ("frames", bodies::frames::seeds()),
        ("import", bodies::import::seeds()),
        ("logins", bodies::logins::seeds()),
        ("openwire_connection", bodies::openwire_connection::seeds()),
        ("selectors", bodies::selectors::seeds()),
        ("stomp_connection", bodies::stomp_connection::seeds()),
        ("recovery", bodies::recovery::seeds()),
        ("requests", bodies::requests::seeds()),
    ] {
        let folder = Path::new(&folder).join(name);
        std::fs::create_dir_all(&folder).expect("a folder for seeds");
        for (n, seed) in seeds.iter().enumerate() {
            std::fs::write(folder.join(n.to_string()), seed).expect("a seed can be written");
        }
    }
}
