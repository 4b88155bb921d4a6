//! Counts with their `_details`: the rate and, if the query asks for them, samples.

use std::cell::Cell;

use serde_json::{Map, Value as Json, json};
use tabmq_base::time::{Instant, Skew};
use tabmq_queues::stats::Stat::{self, *};
use tabmq_queues::stats::{SAMPLE_INTERVAL_MS, Stats, last_sample};

use crate::request::response::{Reply, Response, bad_request};
use crate::request::url::Url;

/// The most steps in the range of one count, as in RabbitMQ.
const RANGE_MAX: u64 = 500;
/// The most samples in one response.
const SAMPLES_MAX: u64 = 100_000;
/// The longest range, in seconds: a year.
const AGE_MAX: u64 = 366 * 24 * 3600;

/// A field: its name, the counts that it adds up, and the one that it subtracts.
type Figure = (&'static str, &'static [Stat], Option<Stat>);

/// A group of fields, with the prefix of the query parameters that ask for their samples.
pub(crate) struct Figures(&'static str, &'static [Figure]);

const MESSAGES: &[Figure] = &[
    ("confirm", &[Confirmed], None),
    ("return_unroutable", &[Returned], None),
    ("drop_unroutable", &[Unroutable], Some(Returned)),
    ("publish", &[Published], None),
    ("deliver", &[Delivered], None),
    ("deliver_no_ack", &[DeliveredNoAck], None),
    ("get", &[Got], None),
    ("get_no_ack", &[GotNoAck], None),
    ("get_empty", &[GotNothing], None),
    (
        "deliver_get",
        &[Delivered, DeliveredNoAck, Got, GotNoAck],
        None,
    ),
    ("redeliver", &[Redelivered], None),
    ("ack", &[Acked], None),
];
/// The `message_stats` of a channel, a virtual host or the server.
pub(crate) const OF_CLIENTS: Figures = Figures("msg_rates", MESSAGES);
/// The `message_stats` of a queue. The first three of `MESSAGES` don't apply to a single queue.
pub(crate) const OF_QUEUE: Figures = Figures("msg_rates", MESSAGES.split_at(3).1);
pub(crate) const OF_EXCHANGE: Figures = Figures(
    "msg_rates",
    &[
        ("publish_in", &[Published], None),
        ("publish_out", &[Published], Some(Unroutable)),
    ],
);
pub(crate) const LENGTHS: Figures = Figures(
    "lengths",
    &[
        ("messages", &[Ready, Unacked], None),
        ("messages_ready", &[Ready], None),
        ("messages_unacknowledged", &[Unacked], None),
    ],
);
pub(crate) const BYTES: Figures = Figures(
    "data_rates",
    &[
        ("recv_oct", &[ReceivedBytes], None),
        ("send_oct", &[SentBytes], None),
    ],
);
pub(crate) const CHURN: Figures = Figures(
    "churn_rates",
    &[
        ("connection_created", &[ConnectionCreated], None),
        ("connection_closed", &[ConnectionClosed], None),
        ("channel_created", &[SessionCreated], None),
        ("channel_closed", &[SessionClosed], None),
        ("queue_declared", &[QueueDeclared], None),
        ("queue_created", &[QueueCreated], None),
        ("queue_deleted", &[QueueDeleted], None),
    ],
);

/// The samples that a query asks for with `<prefix>_age` and `<prefix>_incr`.
struct SampleRange {
    prefix: &'static str,
    steps: u64,
    step_ms: u64,
}

/// Writes the figures of one response.
pub(crate) struct Rates {
    now: Instant,
    skew: Skew,
    ranges: Vec<SampleRange>,
    are_wanted: bool,
    samples: Cell<u64>,
}

impl Rates {
    pub(crate) fn asked_by(url: &Url, now: Instant, skew: Skew) -> Reply<Self> {
        let mut ranges = Vec::new();
        for Figures(prefix, _) in [LENGTHS, OF_CLIENTS, BYTES, CHURN] {
            let seconds = |name| url.natural(&format!("{prefix}_{name}"), AGE_MAX);
            let (Some(age), Some(step @ 1..)) = (seconds("age")?, seconds("incr")?) else {
                continue;
            };
            if age / step > RANGE_MAX {
                let reason = format!(
                    "'{prefix}_age' and '{prefix}_incr' can ask for {RANGE_MAX} samples at most"
                );
                return Err(Response::error(400, "invalid_range_parameters", reason));
            }
            ranges.push(SampleRange {
                prefix,
                steps: age / step,
                step_ms: step * 1000,
            });
        }

        let mentions_rates = |list: &str| list.contains("_stats") || list.contains("_details");
        let are_shown = url.get("columns").is_none_or(mentions_rates)
            || url.get("sort").is_some_and(mentions_rates);
        Ok(Self {
            now,
            skew,
            ranges,
            are_wanted: are_shown && !url.is_true("disable_stats"),
            samples: Cell::new(0),
        })
    }

    /// False if the response will show no rates, so that a long list need not compute them.
    pub(crate) fn are_wanted(&self) -> bool {
        self.are_wanted
    }

    /// Refuses a response for which too many samples were asked.
    pub(crate) fn check(&self) -> Reply<()> {
        if self.samples.get() <= SAMPLES_MAX {
            return Ok(());
        }
        Err(bad_request(format!(
            "a response can have {SAMPLES_MAX} samples at most. Ask for a shorter range"
        )))
    }

    /// The fields for the sum of these objects.
    pub(crate) fn json(&self, Figures(prefix, figures): &Figures, objects: &[Stats]) -> Json {
        let range = self.ranges.iter().find(|range| range.prefix == *prefix);
        let mut fields = Map::new();
        for &(name, added, subtracted) in *figures {
            let sum = |value: &dyn Fn(&Stats, Stat) -> Option<f64>| {
                let terms = added
                    .iter()
                    .map(|stat| (*stat, 1.0))
                    .chain(subtracted.map(|stat| (stat, -1.0)));
                let mut terms =
                    terms.flat_map(|term| objects.iter().map(move |stats| (stats, term)));
                terms.try_fold(0.0, |sum, (stats, (stat, sign))| {
                    Some(sum + sign * value(stats, stat)?)
                })
            };

            let count = sum(&|stats, stat| Some(stats.get(stat) as f64)).unwrap_or_default();
            let rate = sum(&|stats, stat| Some(stats.rate(stat))).unwrap_or_default();
            let mut details = json!({ "rate": rate });
            if let Some(range) = range {
                self.add_samples(&mut details, range, &|at| {
                    sum(&|it, stat| Some(it.at(stat, at)? as f64))
                });
            }
            fields.insert(name.into(), (count as u64).into());
            fields.insert(format!("{name}_details"), details);
        }
        Json::Object(fields)
    }

    /// Adds the samples, newest first, as far back as they are remembered.
    fn add_samples(
        &self,
        details: &mut Json,
        &SampleRange { steps, step_ms, .. }: &SampleRange,
        value: &dyn Fn(Instant) -> Option<f64>,
    ) {
        self.samples.set(self.samples.get() + steps + 1);
        if self.samples.get() > SAMPLES_MAX {
            return;
        }

        let times =
            (0..=steps).map_while(|back| last_sample(self.now).0.checked_sub(back * step_ms));
        let samples = Vec::from_iter(times.map_while(|at| Some((at, value(Instant(at))?))));
        let (Some((end, last)), Some((start, first))) = (samples.first(), samples.last()) else {
            return;
        };

        details["avg_rate"] =
            ((last - first) * 1000.0 / (end - start).max(SAMPLE_INTERVAL_MS) as f64).into();
        details["avg"] =
            (samples.iter().map(|(_, value)| value).sum::<f64>() / samples.len() as f64).into();
        let date = |at: u64| self.skew.date(Instant(at)).0;
        details["samples"] = samples
            .iter()
            .map(|(at, value)| json!({ "timestamp": date(*at), "sample": *value as u64 }))
            .collect();
    }
}
