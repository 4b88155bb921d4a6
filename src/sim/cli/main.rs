//! The simulator's command. It runs seeds on several threads, and prints the violations.
//!
//! ```text
//! sim --first 1 --seeds 100000     runs these seeds; the exit status is 1 at the first violation
//! sim ... --trace 1000             prints more of what led to it
//! sim ... --violations 5           stops at the fifth violation
//! sim ... --threads 2              uses two threads; the default is one per core (--jobs is the same)
//! sim --seed 17                    runs one
//! sim --seed 17 --trace 1000       runs one and prints what happened, violation or not (`make sim SEED=17`)
//! sim --seed 17 --faults 0,3       runs one with only these of its faults (`none`: without faults)
//! sim --queues ...                 the same with the queue server and AMQP clients
//! ```
//!
//! The last line but one has a digest of everything that happened. The same seeds give the same
//! digest in every build. `scripts/unix/hunt.sh` makes the fastest build.

#[cfg(feature = "hunt")]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

#[cfg(not(target_arch = "wasm32"))]
mod native {
    use std::collections::BTreeMap;
    use std::process::ExitCode;
    use std::sync::Mutex;
    use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
    use std::time::{Duration, Instant};

    use tabmq_queue_sim::simulation as queues;
    use tabmq_sim::{Failure, Plan, run_and_trace, shrink};

    /// The result of one seed, of either simulator.
    struct SeedResult {
        events: u64,
        digest: u64,
        duration: Duration,
        reached: BTreeMap<&'static str, u64>,
        trace: Vec<String>,
        /// The shrunk failure, as it is printed.
        failure: Option<String>,
    }

    /// In how many seeds a situation of interest was reached, and how often in all.
    #[derive(Default)]
    struct Coverage {
        seeds: u64,
        times: u64,
    }

    /// The options of the command line.
    struct Arguments {
        queues: bool,
        first: u64,
        seeds: u64,
        /// `None` for all faults of the seed.
        faults: Option<Vec<usize>>,
        threads: usize,
        violations: u64,
        trace_lines: Option<usize>,
    }

    fn arguments() -> Result<Arguments, String> {
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        let mut parsed = Arguments {
            queues: false,
            first: 1,
            seeds: 1,
            faults: None,
            threads: cores,
            violations: 1,
            trace_lines: None,
        };

        let mut words = std::env::args().skip(1);
        while let Some(name) = words.next() {
            if name == "--queues" {
                parsed.queues = true;
                continue;
            }
            let value = words.next().ok_or(format!("{name} needs a value"))?;
            let number = || {
                value
                    .parse::<u64>()
                    .map_err(|_| format!("{name}: {value} is not a number"))
            };
            match name.as_str() {
                "--first" => parsed.first = number()?,
                "--seeds" => parsed.seeds = number()?,
                "--seed" => {
                    parsed.first = number()?;
                    parsed.seeds = 1;
                }
                "--violations" => parsed.violations = number()?,
                "--trace" => parsed.trace_lines = Some(number()? as usize),
                "--threads" | "--jobs" => parsed.threads = number()?.max(1) as usize,
                "--faults" if value == "none" => parsed.faults = Some(Vec::new()),
                "--faults" => {
                    let numbers = value.split(',').map(str::parse).collect::<Result<_, _>>();
                    parsed.faults =
                        Some(numbers.map_err(|_| format!("{name}: {value} is not a list"))?);
                }
                _ => return Err(format!("unknown argument {name}")),
            }
        }
        Ok(parsed)
    }

    pub fn main() -> ExitCode {
        let arguments = match arguments() {
            Ok(arguments) => arguments,
            Err(error) => {
                eprintln!("{error}");
                return ExitCode::from(2);
            }
        };

        let is_traced = arguments.seeds == 1 && arguments.trace_lines.is_some();
        if arguments.faults.is_some() || is_traced {
            return replay(&arguments);
        }

        let started_at = Instant::now();
        let next_seed = AtomicU64::new(arguments.first);
        let stop = AtomicBool::new(false);
        let done = AtomicU64::new(0);
        let events = AtomicU64::new(0);
        let millis = AtomicU64::new(0);
        let digest = AtomicU64::new(0);
        let failures: Mutex<Vec<String>> = Mutex::new(Vec::new());
        let reached: Mutex<BTreeMap<&str, Coverage>> = Mutex::default();

        let end = arguments.first.saturating_add(arguments.seeds);
        std::thread::scope(|scope| {
            for _ in 0..arguments.threads {
                scope.spawn(|| {
                    while !stop.load(Ordering::Relaxed) {
                        let seed = next_seed.fetch_add(1, Ordering::Relaxed);
                        if seed >= end {
                            return;
                        }

                        let outcome = run(seed, &arguments, false);
                        done.fetch_add(1, Ordering::Relaxed);
                        events.fetch_add(outcome.events, Ordering::Relaxed);
                        // Threads finish their seeds in any order, and XOR does not depend on it.
                        digest.fetch_xor(outcome.digest, Ordering::Relaxed);
                        millis.fetch_add(outcome.duration.as_millis() as u64, Ordering::Relaxed);

                        if let Ok(mut reached) = reached.lock() {
                            for (what, times) in outcome.reached {
                                let coverage = reached.entry(what).or_default();
                                coverage.seeds += 1;
                                coverage.times += times;
                            }
                        }
                        if let Some(failure) = outcome.failure
                            && let Ok(mut failures) = failures.lock()
                        {
                            failures.push(failure);
                            let enough = failures.len() as u64 >= arguments.violations;
                            stop.fetch_or(enough, Ordering::Relaxed);
                        }
                    }
                });
            }
        });

        let failures = failures.into_inner().unwrap_or_default();
        failures.iter().for_each(|failure| println!("{failure}\n"));
        for (what, Coverage { seeds, times }) in reached.into_inner().unwrap_or_default() {
            println!("{seeds:>7} seeds, {times:>9} times: {what}");
        }

        let done = done.into_inner();
        let events = events.into_inner();
        let minutes = started_at.elapsed().as_secs_f64() / 60.0;
        println!(
            "{:.0} events/s, {:.1} cluster-hours simulated per minute, {:.1} s, digest {:016x}",
            events as f64 / (minutes * 60.0),
            millis.into_inner() as f64 / 3_600_000.0 / minutes,
            minutes * 60.0,
            digest.into_inner()
        );
        println!(
            "{done} seeds, {events} events, {} violations",
            failures.len()
        );

        if failures.is_empty() {
            ExitCode::SUCCESS
        } else {
            ExitCode::FAILURE
        }
    }

    fn run(seed: u64, arguments: &Arguments, is_traced: bool) -> SeedResult {
        if arguments.queues {
            run_queues(seed, arguments, is_traced)
        } else {
            run_kafka(seed, arguments, is_traced)
        }
    }

    fn run_kafka(seed: u64, arguments: &Arguments, is_traced: bool) -> SeedResult {
        let drawn = Plan::draw(seed);
        let numbers = arguments.faults.clone().unwrap_or_else(|| drawn.numbers());
        let outcome = run_and_trace(&drawn.with_faults(&numbers), is_traced);

        let failure = outcome.violation.is_some().then(|| {
            let failure = shrink(&drawn, numbers, outcome.clone());
            let trace_lines = arguments.trace_lines.unwrap_or(failure.trace_lines);
            Failure {
                trace_lines,
                ..failure
            }
            .to_string()
        });

        let tabmq_sim::Outcome {
            events,
            digest,
            duration,
            reached,
            trace,
            ..
        } = outcome;
        SeedResult {
            events,
            digest,
            duration,
            reached,
            trace,
            failure,
        }
    }

    fn run_queues(seed: u64, arguments: &Arguments, is_traced: bool) -> SeedResult {
        let drawn = queues::Plan::draw(seed);
        let numbers = arguments
            .faults
            .clone()
            .unwrap_or_else(|| (0..drawn.faults().len()).collect());
        let plan = drawn.with_faults(&numbers);
        let outcome = if is_traced {
            queues::run_and_trace(&plan, true)
        } else {
            queues::run(&plan)
        };

        let failure = outcome.violation.is_some().then(|| {
            let failure = queues::shrink(&drawn, numbers, outcome.clone());
            let trace_lines = arguments.trace_lines.unwrap_or(failure.trace_lines);
            queues::Failure {
                trace_lines,
                ..failure
            }
            .to_string()
        });

        let queues::Outcome {
            events,
            digest,
            duration,
            reached,
            trace,
            ..
        } = outcome;
        SeedResult {
            events,
            digest,
            duration,
            reached,
            trace,
            failure,
        }
    }

    /// Runs one seed, and prints more about it than a run of many seeds does.
    fn replay(arguments: &Arguments) -> ExitCode {
        let outcome = run(arguments.first, arguments, arguments.trace_lines.is_some());
        let events = outcome.events;
        let failed = outcome.failure.is_some();
        if let Some(failure) = outcome.failure {
            println!("{failure}\n");
        } else {
            let lines = arguments.trace_lines.unwrap_or_default();
            let trace = outcome
                .trace
                .iter()
                .skip(outcome.trace.len().saturating_sub(lines));
            trace.for_each(|line| println!("{line}"));
        }
        println!("1 seeds, {events} events, {} violations", u8::from(failed));
        if failed {
            ExitCode::FAILURE
        } else {
            ExitCode::SUCCESS
        }
    }
}

#[cfg(not(target_arch = "wasm32"))]
fn main() -> std::process::ExitCode {
    native::main()
}

/// There is no command line in a browser.
#[cfg(target_arch = "wasm32")]
fn main() {}
