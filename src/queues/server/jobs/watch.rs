//! What a connection sends without a request: counts, notices from other connections, and pings.

use bytes::Bytes;
use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_queues::Queues;

use super::Connection;
use super::frame::{self, Request, Response};
use crate::host::WINDOW_BYTES;

/// The server pings a worker that holds jobs, because a hidden tab's own timers are slow. The
/// worker loses its jobs after `PINGS_MAX` pings without an answer.
const PING_EVERY: Duration = Duration::from_secs(5);
const PINGS_MAX: u32 = 6;
/// A worker that was silent for this long must answer a ping before it gets a job, because its tab
/// may be paused.
const SILENT_AFTER: Duration = Duration::from_millis(100);
const COUNTS_EVERY: Duration = Duration::from_millis(50);
/// A frozen tab reads nothing. Once this much output waits for it, it gets no more notices.
const UNREAD_BYTES_MAX: usize = 32 << 20;

/// An event that is passed on to the connections of the same job queue.
#[derive(Debug, Clone)]
pub(crate) enum Notice {
    Done {
        id: String,
        note: String,
        status: Option<u16>,
        result: Bytes,
    },
    Failed {
        id: String,
        note: String,
    },
    Progress {
        id: String,
        note: String,
    },
    Cancelled,
}

impl Notice {
    pub(super) fn done(
        Request {
            id,
            note,
            status,
            body,
            ..
        }: Request,
    ) -> Self {
        Self::Done {
            id,
            note,
            status,
            result: body,
        }
    }
}

/// What a connection has been told, and when its next counts and ping are due.
#[derive(Debug, Clone, Default)]
pub(super) struct Watch {
    pub listens: bool,
    /// True if the client has sent something since the last turn.
    pub has_heard: bool,
    /// The counts that the client has, once it has asked for them. The second value is the job
    /// queue's revision if the client listens, and otherwise 0.
    told: Option<([u64; 4], u64)>,
    counts_at: Option<Instant>,
    ping_at: Option<Instant>,
    pings: u32,
    silent_at: Option<Instant>,
    /// While the worker is silent: the revision at which that began, and whether it has been
    /// pinged.
    silence: Option<(u64, bool)>,
}

impl Connection {
    pub(crate) fn deadline(&self) -> Option<Instant> {
        let pause_ends_at = self.told_pause.and_then(|pause| Some(pause.refusal?.1));
        let Watch {
            counts_at,
            ping_at,
            silent_at,
            ..
        } = self.watch;
        earliest(
            earliest(counts_at, ping_at),
            earliest(silent_at, pause_ends_at),
        )
    }

    /// The notices since the last call, with the name of their job queue.
    pub(crate) fn take_notices(&mut self) -> Option<(String, Vec<Notice>)> {
        (!self.notices.is_empty())
            .then(|| (self.jobs_name.clone(), std::mem::take(&mut self.notices)))
    }

    /// Sends the client the notices that concern it.
    pub(crate) fn tell(&mut self, notices: &[Notice], queues: &mut Queues) {
        let Some(jobs) = &self.jobs else { return };
        if notices
            .iter()
            .any(|notice| matches!(notice, Notice::Cancelled))
        {
            for delivery in jobs.cancelled(queues) {
                self.send(&Response::Cancelled { tag: delivery.0 });
            }
        }

        for notice in notices {
            match notice {
                _ if !self.watch.listens || self.output.len() > UNREAD_BYTES_MAX => return,
                Notice::Done {
                    id,
                    note,
                    status,
                    result,
                } => frame::write(
                    &mut self.output,
                    &Response::Done {
                        id,
                        note,
                        status: *status,
                    },
                    result,
                ),
                Notice::Failed { id, note } => self.send(&Response::Failed { id, note }),
                Notice::Progress { id, note } if self.output.len() < WINDOW_BYTES => {
                    self.send(&Response::Progress { id, note })
                }
                _ => {}
            }
        }
    }

    /// Sends changed counts and pings. True if the queues may have new outputs.
    pub(super) fn watch(&mut self, now: Instant, queues: &mut Queues) -> bool {
        let has_heard = std::mem::take(&mut self.watch.has_heard);
        let Some(jobs) = &self.jobs else { return false };

        let are_counts_stale = self.watch.told.is_some()
            && self.watch.told != self.counts_and_revision(queues)
            && self.output.len() < WINDOW_BYTES;
        let watch = &mut self.watch;
        watch.counts_at = are_counts_stale.then(|| watch.counts_at.unwrap_or(now + COUNTS_EVERY));
        watch.ping_at = jobs
            .is_working(queues)
            .then(|| watch.ping_at.unwrap_or(now + PING_EVERY));

        let is_back = has_heard && watch.silence.take().is_some();
        if has_heard {
            watch.pings = 0;
            watch.silent_at = Some(now + SILENT_AFTER);
        }
        if is_back {
            jobs.set_silent(queues, false);
        } else if watch.silent_at.take_if(|at| *at <= now).is_some() {
            watch.silence = Some((jobs.revision(queues), false));
            jobs.set_silent(queues, true);
        }

        let mut should_ping = false;
        // Ping a silent worker when a job is there for it. Do so even if another worker has taken
        // the new job, so that the two share the next ones.
        if let Some((revision, is_pinged @ false)) = &mut watch.silence
            && jobs.has_room(queues)
            && (*revision != jobs.revision(queues)
                || jobs.counts(queues).is_some_and(|it| it[0] > 0))
        {
            *is_pinged = true;
            should_ping = true;
        }

        if watch.ping_at.is_some_and(|at| at <= now) {
            self.is_closed |= watch.pings == PINGS_MAX;
            watch.ping_at = Some(now + PING_EVERY);
            watch.pings += 1;
            should_ping = true;
        }

        if watch.counts_at.take_if(|at| *at <= now).is_some() {
            self.send_counts(queues);
        }
        if should_ping {
            self.send(&Response::Ping);
        }
        is_back
    }

    pub(super) fn send_counts(&mut self, queues: &Queues) {
        self.watch.told = self.counts_and_revision(queues);
        self.watch
            .told
            .into_iter()
            .for_each(|(counts, _)| self.send(&Response::Counts { counts }));
    }

    fn counts_and_revision(&self, queues: &Queues) -> Option<([u64; 4], u64)> {
        let jobs = self.jobs.as_ref()?;
        Some((
            jobs.counts(queues)?,
            if self.watch.listens {
                jobs.revision(queues)
            } else {
                0
            },
        ))
    }
}
