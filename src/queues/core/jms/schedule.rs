//! Scheduled messages. All state of a schedule is in the headers of the message that waits.

use tabmq_base::time::{Duration, Instant};

use super::cron::Cron;
use super::fields::{self, DUE, EXPIRATION, JOB_ID, TIMESTAMP};
use crate::{Error, ErrorKind, Message, Value};

const DELAY: &str = "AMQ_SCHEDULED_DELAY";
const PERIOD: &str = "AMQ_SCHEDULED_PERIOD";
const REPEAT: &str = "AMQ_SCHEDULED_REPEAT";
const CRON: &str = "AMQ_SCHEDULED_CRON";
/// The most repetitions, as in ActiveMQ. A negative number repeats for ever.
const REPEAT_MAX: i64 = 1000;

/// When and how often a scheduled message is sent.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Schedule {
    delay: Duration,
    period: Duration,
    repeat: i64,
    cron: Option<Cron>,
}

/// The result of a scheduled message becoming due.
pub(crate) struct Firing {
    pub delivery: Option<Message>,
    /// The messages to schedule for later deliveries.
    pub jobs: Vec<Message>,
}

impl Schedule {
    /// The schedule in a client's message, if any. A message that a schedule has delivered is not
    /// scheduled again.
    pub(crate) fn asked_by(now: Instant, message: &Message) -> Result<Option<Self>, Error> {
        let has = |name: &str| message.header(name).is_some();
        if ![DELAY, PERIOD, CRON].into_iter().any(has) || has(JOB_ID) {
            return Ok(None);
        }
        let schedule = Self::of(message)?;
        match schedule.first(now) {
            Some(_) => Ok(Some(schedule)),
            None => Err(refusal(format!("{CRON} names no day that exists"))),
        }
    }

    fn of(message: &Message) -> Result<Self, Error> {
        let number = |name| match message.header(name) {
            None => Ok(0),
            Some(value) => fields::integer(message, name)
                .ok_or_else(|| refusal(format!("{name} must be a whole number, not '{value}'"))),
        };
        let time = |name| match u64::try_from(number(name)?) {
            Ok(ms) => Ok(Duration::from_millis(ms)),
            Err(_) => Err(refusal(format!("{name} must not be negative"))),
        };
        let cron = message
            .header(CRON)
            .map(Value::to_string)
            .filter(|text| !text.is_empty())
            .map(|text| {
                Cron::parse(&text).ok_or_else(|| {
                    refusal(format!(
                        "{CRON} is no cron entry of five fields (0-59 0-23 1-31 1-12 0-6): '{text}'"
                    ))
                })
            });

        let schedule = Self {
            delay: time(DELAY)?,
            period: time(PERIOD)?,
            repeat: number(REPEAT)?,
            cron: cron.transpose()?,
        };

        if schedule.repeat > REPEAT_MAX {
            return Err(refusal("The scheduled repeat value is too large".into()));
        }
        if schedule.repeat < 0 && (schedule.period.is_zero() || schedule.cron.is_some()) {
            return Err(refusal(format!(
                "a negative {REPEAT} needs {PERIOD}, and no {CRON}"
            )));
        }
        Ok(schedule)
    }

    fn first(&self, now: Instant) -> Option<Instant> {
        self.cron
            .map_or(Some(now + self.wait()), |cron| cron.next(now))
    }

    /// The time from the send, or from each match of the cron entry, to the first delivery.
    fn wait(&self) -> Duration {
        if self.delay.is_zero() {
            self.period
        } else {
            self.delay
        }
    }

    /// The message that waits in the scheduler, with its job id and due time.
    pub(crate) fn job(&self, now: Instant, mut message: Message, id: &str) -> Message {
        message
            .properties
            .headers
            .get_or_insert_default()
            .set(JOB_ID, Value::text(id));
        due_at(message, self.first(now).unwrap_or(now))
    }

    /// Fires a job that is due. `id` generates a new message id. The clients' clock shows
    /// `now - ahead`.
    pub(crate) fn fire(
        now: Instant,
        ahead: Duration,
        job: &Message,
        id: impl FnOnce() -> String,
    ) -> Firing {
        let Ok(schedule) = Self::of(job) else {
            return Firing {
                delivery: Some(job.clone()),
                jobs: Vec::new(),
            };
        };

        let next_time = schedule.cron.and_then(|cron| cron.next(now));
        let mut jobs = Vec::from_iter(next_time.map(|at| due_at(job.clone(), at)));
        let mut copy = job.clone();
        let headers = copy.properties.headers.get_or_insert_default();
        // Each match of a cron entry starts a separate series, with the delay and the repeats.
        if schedule.cron.is_some() && (schedule.repeat != 0 || !schedule.delay.is_zero()) {
            headers.set(CRON, Value::text(""));
            jobs.push(due_at(copy, now + schedule.wait()));
            return Firing {
                delivery: None,
                jobs,
            };
        }

        if schedule.repeat != 0 {
            headers.set(REPEAT, Value::I32((schedule.repeat - 1).max(-1) as i32));
            jobs.push(due_at(copy, now + schedule.period));
        }

        let mut delivery = job.clone();
        // Each delivery of a series gets a new id, even the last one, so that no two share an id.
        if [REPEAT, CRON].iter().any(|name| job.header(name).is_some()) {
            delivery.properties.message_id = Some(id().into());
        }

        let sent_at = fields::timestamp(job);
        let expiration = fields::expiration(job);
        let headers = delivery.properties.headers.get_or_insert_default();
        for name in [DELAY, PERIOD, REPEAT, CRON, DUE] {
            headers.remove(name);
        }
        // The time to live starts at the delivery, not at the send.
        if sent_at > 0 && expiration > sent_at {
            let stamp = (now - ahead).as_timestamp();
            headers.set(TIMESTAMP, Value::I64(stamp));
            headers.set(
                EXPIRATION,
                Value::I64(stamp.saturating_add(expiration - sent_at)),
            );
        }
        Firing {
            delivery: Some(delivery),
            jobs,
        }
    }
}

fn due_at(mut job: Message, at: Instant) -> Message {
    job.properties
        .headers
        .get_or_insert_default()
        .set(DUE, Value::I64(at.0.min(i64::MAX as u64) as i64));
    job
}

fn refusal(text: String) -> Error {
    ErrorKind::PreconditionFailed.because(text)
}
