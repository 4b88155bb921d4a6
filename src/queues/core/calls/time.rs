//! The queues' clock and timers.

use tabmq_base::time::{Duration, Instant, Skew, earliest};

use crate::entry::NEVER;
use crate::shovel::ShovelId;
use crate::state::Timer;
use crate::{ErrorKind, Queues, SessionId};

impl Queues {
    #[expect(
        clippy::misnamed_getters,
        reason = "hosts and protocols go by the clients' clock"
    )]
    /// The last skew that was set. At first both clocks are the same.
    pub fn skew(&self) -> Skew {
        self.clients_skew
    }

    /// Sets how dates differ from `now`. A host calls it before each input.
    pub fn set_skew(&mut self, skew: Skew) {
        let own = Skew::between(self.now, skew.date(self.now) + self.ahead);
        self.clients_skew = skew;
        if std::mem::replace(&mut self.skew, own) != own {
            // The deadlines of messages are dates, so the timers must be set again.
            self.queues
                .values_mut()
                .for_each(|queue| self.work_list.touch(queue));
            self.trace
                .recording
                .iter_mut()
                .for_each(|recording| recording.set_time(self.now, skew));
        }
    }

    /// The current time by the wall clock.
    pub fn date(&self) -> Instant {
        self.clients_skew.date(self.now)
    }

    /// Sets the time, and handles the timers that are due. That is cheap if none is, so the server
    /// calls it before each input.
    pub fn tick(&mut self, now: Instant) {
        if now > self.now {
            self.sample(now);
            self.now = now;
            self.work_list.work_done = 0;
            self.shovels.work = 0;
            self.trace
                .recording
                .iter_mut()
                .for_each(|recording| recording.set_time(now, self.clients_skew));
        }

        while let Some(&(at, timer)) = self.work_list.timers.first()
            && at <= self.now
        {
            self.work_list.timers.pop_first();
            match timer {
                Timer::Session(id) => self.check_acks(id),
                Timer::Queue(id) => {
                    if let Some(queue) = self.queues.get_mut(&id) {
                        queue.timer = NEVER;
                        self.work_list.touch(queue);
                    }
                }
            }
        }

        self.settle_late_acks();
        self.run_deferred();
        self.run();
    }

    /// When `tick` is due. That is the next ms while long work goes on in steps.
    pub fn deadline(&self) -> Option<Instant> {
        let timer = earliest(
            self.work_list.timers.first().map(|(at, _)| *at),
            self.next_late_ack(),
        );
        let step = self
            .work_list
            .deferred
            .front()
            .map(|_| self.now + Duration::from_millis(1));
        if self.work_list.dirty.is_empty() {
            earliest(earliest(timer, step), self.shovel_deadline())
        } else {
            Some(self.now)
        }
    }

    /// The time of the last `tick`.
    pub fn now(&self) -> Instant {
        self.now
    }

    /// After the process was paused, extends the clients' deadlines by the length of the pause: for
    /// their acks, and for using a queue with `x-expires`. The expiry and the due time of a message
    /// are points in time, as they are through a restart.
    pub fn postpone(&mut self, by: Duration) {
        for queue in self.queues.values_mut() {
            queue.used_at = queue.used_at + by;
        }
        for held in self
            .sessions
            .values_mut()
            .flat_map(|session| session.held.iter_mut())
        {
            held.deadline = held.deadline + by;
        }
    }

    /// Fails a session whose oldest delivery has exceeded the consumer timeout, or sets its timer
    /// again.
    fn check_acks(&mut self, id: SessionId) {
        let Some(session) = self.sessions.get_mut(&id) else {
            return;
        };
        session.timer = NEVER;
        // A shovel holds messages for as long as its destination is full. RabbitMQ 4.2 has no
        // time-out for links.
        if ShovelId::of(id.connection).is_some() || session.link.is_some() {
            return;
        }

        let Some(first) = session.held.iter().min_by_key(|held| held.deadline) else {
            return;
        };
        if first.deadline > self.now {
            return self.work_list.advance_timer(
                Timer::Session(id),
                &mut session.timer,
                first.deadline,
            );
        }

        let timeout = self
            .queues
            .get(&first.queue)
            .and_then(|queue| queue.settings.consumer_timeout);
        let text = format!(
            "delivery acknowledgement on channel {} timed out. Timeout value used: {} ms. This timeout value can be \
             configured, see consumers doc guide to learn more",
            id.number,
            timeout.unwrap_or(self.limits.consumer_timeout).as_millis() as u64
        );
        self.fail(id, ErrorKind::PreconditionFailed.because(text));
    }
}
