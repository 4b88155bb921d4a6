//! What a connection sends unasked: counts, the news of other connections, and pings.

use bytes::Bytes;
use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_queues::Queues;

use super::Connection;
use super::frame::{self, Request, Response};
use crate::host::WINDOW_BYTES;

/// A worker that has jobs is pinged, because a hidden tab's timers are slow. It loses them after
/// `PINGS_MAX` without an answer.
const PING_EVERY: Duration = Duration::from_secs(5);
const PINGS_MAX: u32 = 6;
/// A worker that was silent for so long must answer a ping before it gets a job, because its tab
/// may be paused.
const SILENT_AFTER: Duration = Duration::from_millis(100);
const COUNTS_EVERY: Duration = Duration::from_millis(50);
/// A frozen tab reads nothing, so it misses the results beyond this.
const UNREAD_BYTES_MAX: usize = 32 << 20;

/// What the other connections with the same jobs learn.
#[derive(Debug, Clone)]
pub enum Notice {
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
    /// The counts that the client has, once it has asked for them, and the revision if it listens.
    told: Option<([u64; 4], u64)>,
    counts_at: Option<Instant>,
    ping_at: Option<Instant>,
    pings: u32,
    silent_at: Option<Instant>,
    /// While it is silent: the revision when that began, and whether it was pinged since.
    silence: Option<(u64, bool)>,
}

impl Connection {
    pub fn deadline(&self) -> Option<Instant> {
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

    /// The notices since the last call, with the name of their jobs.
    pub fn take_notices(&mut self) -> Option<(String, Vec<Notice>)> {
        (!self.notices.is_empty())
            .then(|| (self.jobs_name.clone(), std::mem::take(&mut self.notices)))
    }

    pub fn tell(&mut self, notices: &[Notice], queues: &mut Queues) {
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
        let has_news = self.watch.told.is_some()
            && self.watch.told != self.facts(queues)
            && self.output.len() < WINDOW_BYTES;
        let watch = &mut self.watch;
        watch.counts_at = has_news.then(|| watch.counts_at.unwrap_or(now + COUNTS_EVERY));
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
        let mut pings = false;
        // Also if another worker has taken the new job, so that the two share the next ones.
        if let Some((revision, is_pinged @ false)) = &mut watch.silence
            && jobs.has_room(queues)
            && (*revision != jobs.revision(queues)
                || jobs.counts(queues).is_some_and(|it| it[0] > 0))
        {
            *is_pinged = true;
            pings = true;
        }
        if watch.ping_at.is_some_and(|at| at <= now) {
            self.is_closed |= watch.pings == PINGS_MAX;
            watch.ping_at = Some(now + PING_EVERY);
            watch.pings += 1;
            pings = true;
        }
        if watch.counts_at.take_if(|at| *at <= now).is_some() {
            self.send_counts(queues);
        }
        if pings {
            self.send(&Response::Ping);
        }
        is_back
    }

    pub(super) fn send_counts(&mut self, queues: &Queues) {
        self.watch.told = self.facts(queues);
        self.watch
            .told
            .into_iter()
            .for_each(|(counts, _)| self.send(&Response::Counts { counts }));
    }

    fn facts(&self, queues: &Queues) -> Option<([u64; 4], u64)> {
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
