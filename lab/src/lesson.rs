//! A lesson is a list of steps with commands. It is played once for each value of one setting, and
//! each such run shows which answer to the lesson's question is right. `docs/dev/lessons.md` has
//! the format.

use std::collections::BTreeMap;
use std::rc::Rc;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::command::{Feature, TIME_MAX, Timed};
use crate::fact::FramePurpose;
use crate::figures::{Check, Count, Figure};
use crate::input::{InputError, InputResult, Whole, parse, read, read_versioned, require};
use crate::run::Run;
use crate::script::Script;

/// The newest version of the lesson format. Version 1 has no `layers`, and the page shows such a
/// lesson with all layers. A `comparison` needs version 4, and its `settings` and a run's `advice`
/// need version 5. `Feature` says which version each kind of command needs.
const VERSION: u64 = 6;

/// A text in one or more languages, by language code.
#[derive(Debug, Deserialize)]
#[serde(try_from = "BTreeMap<String, String>")]
struct Text(BTreeMap<String, String>);

impl TryFrom<BTreeMap<String, String>> for Text {
    type Error = &'static str;

    fn try_from(texts: BTreeMap<String, String>) -> Result<Self, Self::Error> {
        let is_written = texts.values().any(|text| !text.trim().is_empty());
        if is_written {
            Ok(Self(texts))
        } else {
            Err("needs a text in at least one language")
        }
    }
}

/// A lesson's file. The page shows the fields that begin with `_`; here they are only checked.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Lesson {
    #[serde(rename = "title")]
    _title: Text,
    #[serde(rename = "summary")]
    _summary: Text,
    #[serde(rename = "question")]
    _question: Text,
    #[serde(rename = "reason")]
    _reason: Text,
    #[serde(default)]
    seed: u32,
    cluster: Option<Value>,
    layers: Option<Vec<Layer>>,
    steps: Vec<Step>,
    answers: Vec<Answer>,
    runs: Vec<Setting>,
    #[serde(default)]
    goals: Vec<Goal>,
    /// The figures by which the runs are compared.
    #[serde(default)]
    figures: Vec<String>,
    /// The rows of a table with a column for each run.
    #[serde(default)]
    comparison: Vec<Aspect>,
    #[serde(skip)]
    version: u64,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Step {
    #[serde(rename = "text")]
    _text: Text,
    #[serde(rename = "action")]
    _action: Option<Text>,
    #[serde(rename = "show")]
    _show: Option<Panel>,
    #[serde(rename = "about")]
    _about: Option<Vec<FramePurpose>>,
    layers: Option<Vec<Layer>>,
    ms: Whole<1, 60_000>,
    #[serde(default)]
    commands: Vec<Value>,
}

/// A detail that the picture can show.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
enum Layer {
    Offsets,
    Keys,
    Copies,
    Replicas,
    Watermark,
    Commits,
    Quorum,
    Acks,
    Segments,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
enum Panel {
    Story,
    Messages,
    Ledger,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Answer {
    #[serde(rename = "text")]
    _text: Text,
    check: Check,
}

/// One run of the lesson: its setting, and the answer that it is expected to give.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Setting {
    #[serde(rename = "label")]
    _label: Text,
    answer: usize,
    verdict: Text,
    /// When to choose this setting.
    advice: Option<Text>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Goal {
    #[serde(rename = "text")]
    _text: Text,
    #[serde(default)]
    run: usize,
    step: usize,
    check: Check,
}

/// A row of the comparison. A run's cell shows the one finding whose check holds at the run's end.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Aspect {
    #[serde(rename = "label")]
    _label: Text,
    /// For each run: the setting behind its finding.
    settings: Option<Vec<Text>>,
    findings: Vec<Finding>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Finding {
    text: Text,
    check: Check,
}

/// What one run of a lesson has shown.
#[derive(Debug, Serialize)]
pub struct Outcome {
    /// The run's script.
    pub script: Value,
    /// The run's digest at its end.
    pub digest: String,
    /// The answers whose checks hold at the end.
    pub answers: Vec<usize>,
    /// For each step: the goals whose checks hold at its end, also those of other runs and steps.
    pub goals: Vec<Vec<usize>>,
    /// For each row of the comparison: the findings whose checks hold at the end.
    pub findings: Vec<Vec<usize>>,
    /// At the end: the figures that the lesson names in `figures`, in its verdicts and in its
    /// findings.
    pub figures: BTreeMap<String, Count>,
}

impl Lesson {
    /// Reads a lesson's file.
    pub fn read(text: &str) -> InputResult<Self> {
        let json = parse(text)?;
        let lesson = Self {
            version: json["version"].as_u64().unwrap_or(0),
            ..read_versioned(&json, VERSION)?
        };

        let has_layers =
            lesson.layers.is_some() || lesson.steps.iter().any(|step| step.layers.is_some());
        require(
            json["version"] != 1 || !has_layers,
            "version",
            "must be 2 in a lesson with `layers`",
        )?;
        require(
            lesson.version >= 4 || json["comparison"].is_null(),
            "version",
            "must be 4 in a lesson with a `comparison`",
        )?;

        // serde would accept an array in place of an object, but the page does not.
        let are_objects =
            |list: &Value| list.as_array().into_iter().flatten().all(Value::is_object);
        for list in ["steps", "answers", "runs", "goals", "comparison"] {
            require(are_objects(&json[list]), list, "must be objects")?;
        }
        for (index, aspect) in lesson.comparison.iter().enumerate() {
            let has_valid_findings = are_objects(&json["comparison"][index]["findings"])
                && (1..=6).contains(&aspect.findings.len());
            require(
                has_valid_findings,
                &format!("comparison[{index}].findings"),
                "must be 1 to 6 objects",
            )?;
            let has_text_per_run = aspect
                .settings
                .as_ref()
                .is_none_or(|texts| texts.len() == lesson.runs.len());
            require(
                has_text_per_run,
                &format!("comparison[{index}].settings"),
                "needs one text for each run",
            )?;
        }

        let needs_version_5 = lesson.runs.iter().any(|run| run.advice.is_some())
            || lesson
                .comparison
                .iter()
                .any(|aspect| aspect.settings.is_some());
        require(
            lesson.version >= 5 || !needs_version_5,
            "version",
            "must be 5 in a lesson with `advice` or `settings`",
        )?;

        let steps = lesson.steps.len();
        let answers = lesson.answers.len();
        let runs = lesson.runs.len();
        for (json_path, count, min, max) in [
            ("steps", steps, 2, 12),
            ("answers", answers, 2, 5),
            ("runs", runs, 1, 4),
            ("goals", lesson.goals.len(), 0, 5),
            ("comparison", lesson.comparison.len(), 0, 6),
        ] {
            require(
                (min..=max).contains(&count),
                json_path,
                format!("must be {min} to {max}, not {count}"),
            )?;
        }

        let total_ms: i32 = lesson.steps.iter().map(|step| step.ms.0).sum();
        require(
            total_ms < TIME_MAX,
            "steps",
            format!("must take less than {TIME_MAX} ms together"),
        )?;

        let require_index = |json_path: String, index, count: usize| {
            require(
                index < count,
                &json_path,
                format!("must be 0 to {}", count - 1),
            )
        };
        for (index, run) in lesson.runs.iter().enumerate() {
            require_index(format!("runs[{index}].answer"), run.answer, answers)?;
        }
        for (index, goal) in lesson.goals.iter().enumerate() {
            require_index(format!("goals[{index}].run"), goal.run, runs)?;
            require_index(format!("goals[{index}].step"), goal.step, steps)?;
        }
        Ok(lesson)
    }

    /// Plays every run. Fails if a command is refused, or if a figure is about something that no
    /// run has.
    pub fn play(&self) -> InputResult<Vec<Outcome>> {
        let named = self.named_figures()?;
        let answers = self
            .answers
            .iter()
            .enumerate()
            .map(|(index, answer)| (format!("answers[{index}].check"), &answer.check));
        let goals = self
            .goals
            .iter()
            .enumerate()
            .map(|(index, goal)| (format!("goals[{index}].check"), &goal.check));
        let checked_figures = answers
            .chain(goals)
            .chain(
                self.findings()
                    .map(|(json_path, finding)| (json_path + ".check", &finding.check)),
            )
            .flat_map(|(json_path, check)| {
                check
                    .figures()
                    .map(move |figure| (json_path.clone(), figure))
            });

        // Each figure stays in this list until a run has its subject.
        let mut without_subject: Vec<_> = checked_figures
            .chain(
                named
                    .iter()
                    .map(|(json_path, _, figure)| (json_path.clone(), figure)),
            )
            .collect();
        without_subject.iter().try_for_each(|(json_path, figure)| {
            self.require_version_for(figure.feature(), json_path)
        })?;

        let mut outcomes = Vec::new();
        for index in 0..self.runs.len() {
            let (run, goals) = self.play_run(index)?;
            without_subject.retain(|(_, figure)| !figure.has_subject(&run.stage));
            outcomes.push(Outcome {
                script: run.script.json(),
                digest: run.digest(),
                answers: indexes_that_hold(&run, self.answers.iter().map(|answer| &answer.check)),
                goals,
                findings: self
                    .comparison
                    .iter()
                    .map(|aspect| {
                        indexes_that_hold(
                            &run,
                            aspect.findings.iter().map(|finding| &finding.check),
                        )
                    })
                    .collect(),
                figures: named
                    .iter()
                    .map(|(_, name, figure)| (name.to_string(), figure.of(&run.stage)))
                    .collect(),
            });
        }

        match without_subject.first() {
            Some((
                json_path,
                Figure {
                    subject: Some(subject),
                    ..
                },
            )) => Err(InputError::new(
                json_path,
                format!("no run has a `{subject}` that this figure could count"),
            )),
            _ => Ok(outcomes),
        }
    }

    /// Fails unless each run has given the answer that the file expects and exactly one finding for
    /// each row of the comparison, and each goal is met in the run and step that the file names.
    pub fn confirm(&self, outcomes: &[Outcome]) -> InputResult<()> {
        for (index, (run, outcome)) in self.runs.iter().zip(outcomes).enumerate() {
            let what = match &outcome.answers[..] {
                [] => "no answer's check holds at the end of this run".to_owned(),
                [other] => format!("the cluster gives another answer: that of `answers[{other}]`"),
                _ => "the checks of several answers hold at the end of this run".to_owned(),
            };
            require(
                outcome.answers == [run.answer],
                &format!("runs[{index}].answer"),
                what,
            )?;
            for (row, holding) in outcome.findings.iter().enumerate() {
                let what = format!(
                    "exactly one check must hold at the end of `runs[{index}]`, not {}",
                    holding.len()
                );
                require(
                    holding.len() == 1,
                    &format!("comparison[{row}].findings"),
                    what,
                )?;
            }
        }

        self.goals.iter().enumerate().try_for_each(|(index, goal)| {
            let is_met = outcomes[goal.run].goals[goal.step].contains(&index);
            require(
                is_met,
                &format!("goals[{index}].check"),
                "does not hold at the end of its step",
            )
        })
    }

    fn require_version_for(&self, feature: Feature, json_path: &str) -> InputResult<()> {
        let name = feature.name();
        let version = feature.lesson_version();
        require(
            self.version >= version,
            json_path,
            format!("is about {name}, so the lesson's `version` must be {version}"),
        )
    }

    /// All findings of the comparison, each with its path in the file.
    fn findings(&self) -> impl Iterator<Item = (String, &Finding)> {
        self.comparison
            .iter()
            .enumerate()
            .flat_map(|(row, aspect)| {
                let findings = aspect.findings.iter().enumerate();
                findings.map(move |(index, finding)| {
                    (format!("comparison[{row}].findings[{index}]"), finding)
                })
            })
    }

    /// Returns the run at its end, and `Outcome::goals`.
    fn play_run(&self, index: usize) -> InputResult<(Run, Vec<Vec<usize>>)> {
        let commands = self.commands(index)?;
        let cluster = self
            .cluster
            .as_ref()
            .map(|json| self.for_run(json, index))
            .transpose();
        let cluster = cluster.map_err(|error| error.within("cluster"))?;
        let timed = commands.iter().map(|(_, timed, _)| timed.clone()).collect();
        let mut run = Run::start(Script::new(self.seed, cluster, timed, 0)?)?;

        let mut goals = Vec::new();
        for (number, step) in self.steps.iter().enumerate() {
            run.seek(run.now() + step.ms.0);
            require(
                run.stage.limit().is_none(),
                &format!("steps[{number}]"),
                "has more records or messages than a run can keep",
            )?;
            goals.push(indexes_that_hold(
                &run,
                self.goals.iter().map(|goal| &goal.check),
            ));
        }

        let mut must_succeed = commands.iter().filter(|(_, _, may_fail)| !may_fail);
        must_succeed
            .find_map(|(json_path, timed, _)| {
                Some(InputError::refused(json_path, run.refusal(0, timed)?))
            })
            .map_or(Ok((run, goals)), Err)
    }

    /// The commands of a run, each with its path in the file, and whether the cluster may refuse
    /// it.
    fn commands(&self, run: usize) -> InputResult<Vec<(String, Rc<Timed>, bool)>> {
        let mut commands = Vec::new();
        let mut step_start = 1;
        for (number, step) in self.steps.iter().enumerate() {
            for (index, json) in step.commands.iter().enumerate() {
                let json_path = format!("steps[{number}].commands[{index}]");
                let parsed = self
                    .command(json, run, step_start, step.ms.0)
                    .map_err(|error| error.within(&json_path))?;
                commands
                    .extend(parsed.map(|(timed, may_fail)| (json_path, Rc::new(timed), may_fail)));
            }
            step_start += step.ms.0;
        }
        Ok(commands)
    }

    /// Reads a command, and whether it may fail. Returns `None` if the command is only for other
    /// runs.
    fn command(
        &self,
        json: &Value,
        run: usize,
        step_start: i32,
        step_ms: i32,
    ) -> InputResult<Option<(Timed, bool)>> {
        let mut json = self.for_run(json, run)?;
        let mut take = |name| {
            json.as_object_mut()
                .and_then(|fields| fields.remove(name))
                .unwrap_or_default()
        };
        let only: Option<Vec<usize>> = read(&take("only")).map_err(|error| error.within("only"))?;
        let may_fail: Option<bool> =
            read(&take("mayFail")).map_err(|error| error.within("mayFail"))?;
        require(
            only.iter().flatten().all(|run| *run < self.runs.len()),
            "only",
            "names a run that the lesson does not have",
        )?;

        let timed = Timed::read(&json, step_start)?;
        self.require_version_for(timed.command.feature(), "do")?;
        require(
            timed.at < step_start + step_ms,
            "at",
            format!("must be below the step's {step_ms} ms"),
        )?;
        Ok(only
            .is_none_or(|only| only.contains(&run))
            .then_some((timed, may_fail == Some(true))))
    }

    /// Replaces each `{ "byRun": [a, b] }` by the value of one run.
    fn for_run(&self, json: &Value, run: usize) -> InputResult<Value> {
        let Value::Object(fields) = json else {
            return Ok(json.clone());
        };
        if let Some(values) = fields.get("byRun") {
            let values = values
                .as_array()
                .filter(|values| values.len() == self.runs.len());
            return Ok(values
                .ok_or_else(|| InputError::new("byRun", "needs one value for each run"))?[run]
                .clone());
        }
        fields
            .iter()
            .map(|(name, json)| {
                Ok((
                    name,
                    self.for_run(json, run)
                        .map_err(|error| error.within(name))?,
                ))
            })
            .collect()
    }

    /// The figures that are listed in `figures`, or quoted as `{lost}`, `{#lost}` or `{@lost}` in
    /// verdicts and findings. Each comes with its path in the file and its name.
    fn named_figures(&self) -> InputResult<Vec<(String, &str, Figure)>> {
        let listed = self
            .figures
            .iter()
            .enumerate()
            .map(|(index, name)| (format!("figures[{index}]"), name.as_str()));
        let verdicts = self
            .runs
            .iter()
            .enumerate()
            .map(|(index, run)| (format!("runs[{index}].verdict"), &run.verdict));
        let findings = self
            .findings()
            .map(|(json_path, finding)| (json_path + ".text", &finding.text));
        let quoted = verdicts.chain(findings).flat_map(|(json_path, text)| {
            let names = text
                .0
                .values()
                .flat_map(|text| text.split('{').skip(1))
                .filter_map(|rest| rest.split_once('}'));
            names.map(move |(name, _)| (json_path.clone(), name.trim_start_matches(['@', '#'])))
        });

        let parsed = listed
            .chain(quoted)
            .map(|(json_path, name)| match Figure::parse(name) {
                Ok(figure) => Ok((json_path, name, figure)),
                Err(what) => Err(InputError::new(json_path, what)),
            });
        parsed.collect()
    }
}

fn indexes_that_hold<'a>(run: &Run, checks: impl Iterator<Item = &'a Check>) -> Vec<usize> {
    checks
        .enumerate()
        .filter(|(_, check)| check.holds(&run.stage))
        .map(|(index, _)| index)
        .collect()
}
