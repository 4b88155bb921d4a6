//! Plays a run that the page has exported, or a lesson, without a browser: `make sim RUN=run.json`.
//!
//! ```text
//! lab FILE              prints what happened, the ledger and the digest
//! lab FILE CALL…        prints the answers to calls instead, at the end of each run: lab run.json '{"trace":{"record":3}}'
//! ```

use std::process::ExitCode;
use std::time::Instant;

use serde_json::{Value, json};
use tabmq_lab::{Lesson, Run};

type MainResult<T = ()> = Result<T, Box<dyn std::error::Error>>;

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let Some((file, calls)) = arguments.split_first() else {
        eprintln!("Name the file of a run or of a lesson.");
        return ExitCode::from(2);
    };
    let Err(error) = play(file, calls) else {
        return ExitCode::SUCCESS;
    };
    eprintln!("{file}: {error}");
    ExitCode::FAILURE
}

fn play(file: &str, calls: &[String]) -> MainResult {
    let text = std::fs::read_to_string(file)?;
    let json: Value = serde_json::from_str(text.trim_start_matches('\u{feff}'))?;

    // A lesson has `steps`. Any other file is the script of a run.
    let Some(steps) = json["steps"].as_array() else {
        let digest = replay(&json, calls)?;
        return match json["digest"].as_str().filter(|saved| *saved != digest) {
            Some(saved) => Err(format!(
                "the saved digest is {saved}: the file was changed, or another build has made it"
            )
            .into()),
            None => Ok(()),
        };
    };

    let lesson = Lesson::read(&text)?;
    let outcomes = lesson.play()?;
    for (index, outcome) in outcomes.iter().enumerate() {
        println!(
            "run {index}: answers {:?}, goals by step {:?}, {}",
            outcome.answers,
            outcome.goals,
            json!(outcome.figures)
        );
        let mut script = outcome.script.clone();
        script["until"] = steps
            .iter()
            .filter_map(|step| step["ms"].as_u64())
            .sum::<u64>()
            .into();
        replay(&script, calls)?;
    }
    Ok(lesson.confirm(&outcomes)?)
}

/// Plays a script, prints the results, and returns the digest.
fn replay(script: &Value, calls: &[String]) -> MainResult<String> {
    let started_at = Instant::now();
    let mut run = Run::open(script)?;
    let digest = run.digest();
    let events = run.events();
    let seconds = started_at.elapsed().as_secs_f64();

    if calls.is_empty() {
        print_story_and_ledger(&mut run)?;
    }
    for call in calls {
        println!("{}", run.call(&serde_json::from_str(call)?)?);
    }
    println!(
        "{events} events, {:.0} events/s, digest {digest}",
        events as f64 / seconds
    );
    Ok(digest)
}

fn print_story_and_ledger(run: &mut Run) -> MainResult {
    for fact in items(&run.call(&json!({ "story": { "last": 400 } }))?) {
        let fields = fact.as_object().into_iter().flatten();
        let details = fields.filter(|(name, _)| {
            ![
                "id", "at", "node", "cause", "records", "numbers", "lane", "kind",
            ]
            .contains(&name.as_str())
        });
        let details: String = details
            .map(|(_, value)| format!(" {}", unquoted(value)))
            .collect();
        println!(
            "{:>7} ms  {:<8} {}{details}",
            unquoted(&fact["at"]),
            unquoted(&fact["node"]),
            unquoted(&fact["kind"])
        );
    }

    let ledger = run.call(&json!({ "ledger": {} }))?;
    for row in [
        "producers",
        "topics",
        "groups",
        "publishers",
        "queues",
        "workers",
    ]
    .into_iter()
    .flat_map(|part| items(&ledger[part]))
    {
        let nonzero = items(&row["figures"]).filter(|figure| figure[1]["value"] != 0);
        let figures: Vec<String> = nonzero
            .map(|figure| format!("{} {}", unquoted(&figure[0]), figure[1]["value"]))
            .collect();
        println!("{}: {}", unquoted(&row["name"]), figures.join(", "));
    }
    Ok(())
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn unquoted(json: &Value) -> String {
    json.to_string().replace('"', "")
}
