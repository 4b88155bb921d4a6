//! At-least-once dead-lettering, after RabbitMQ's `rabbit_fifo_dlx_worker`.
//!
//! A letter leaves its queue when it has at least one target, and all its targets have taken it.
//! RabbitMQ retries on a timer. Here a letter is tried again when a full target has room or the
//! topology changes; only a stream's refusal needs a timer.

use std::sync::Arc;

use bytes::Bytes;
use tabmq_base::time::Duration;

use super::dispatch::{BYTES_PER_WORK_UNIT, WORK_PER_TICK_MAX};
use super::publish::Origin;
use crate::dead_letters::Letter;
use crate::death::{Death, dead_letter, is_cycle};
use crate::entry::QueueId;
use crate::queue::{LeavingEntry, Queue};
use crate::state::Timer;
use crate::store::Fetched;
use crate::vhost::Route;
use crate::{DropReason, Message, MessageId, Queues};

/// The most letters of a queue that are offered at a time: RabbitMQ's
/// `dead_letter_worker_consumer_prefetch`.
const WINDOW: usize = 32;
/// The pause after a stream's topic has refused a letter.
const STREAM_RETRY: Duration = Duration::from_secs(5);

/// The result of offering a letter to its targets.
enum Attempt {
    /// Its entry is deleted.
    Done,
    /// It waits for a target. Later letters may pass it.
    Held,
    /// It waits for the journal or for the queue's next turn, and so do the later letters.
    Paused,
}

impl Queues {
    /// The number of dead letters that a queue holds for their targets, and the bytes of their
    /// bodies.
    pub fn held_dead_letters(&self, vhost: &str, queue: &str) -> (u64, u64) {
        self.lookup(vhost, queue)
            .map_or((0, 0), |queue| (queue.dead.count(), queue.dead.bytes))
    }

    /// Takes over the entries that have died, and forwards as many letters as their targets take.
    pub(super) fn forward_dead_letters(&mut self, id: QueueId) {
        let Some(queue) = self.queues.get_mut(&id) else {
            return;
        };
        while let Some(&LeavingEntry {
            entry,
            reason: Some(reason),
            is_leased,
            has_waited,
        }) = queue.leaving.front()
        {
            queue.leaving.pop_front();
            queue.selection.causes.remove(&entry.message);
            queue.dead.push(entry, reason, self.skew.date(self.now));
            if is_leased {
                self.store.end_lease(entry.message);
            }
            if !has_waited {
                self.store.write_death(id, entry, Some(reason));
            }
        }
        let mut earlier = std::mem::take(&mut queue.dead.window).into_iter();
        let mut window = Vec::new();
        while window.len() < WINDOW
            && let Some(mut letter) = earlier
                .next()
                .or_else(|| self.queues.get_mut(&id)?.dead.pop_backlog())
        {
            match self.atomically(|queues| queues.attempt(id, &mut letter)) {
                Attempt::Done => {}
                Attempt::Held => window.push(letter),
                Attempt::Paused => {
                    window.push(letter);
                    break;
                }
            }
        }
        window.extend(earlier);
        if let Some(queue) = self.queues.get_mut(&id).filter(|_| !window.is_empty()) {
            if let Some(at) = window
                .iter()
                .map(|letter| letter.retry_at)
                .filter(|at| *at > self.now)
                .min()
            {
                self.work_list
                    .advance_timer(Timer::Queue(id), &mut queue.timer, at);
            }
            queue.dead.window = window;
            self.work_list.holding_dead_letters.insert(id);
        }
    }

    /// Has the held letters routed again, because a queue, an exchange, a binding or a policy has
    /// changed.
    pub(super) fn topology_changed(&mut self) {
        for id in std::mem::take(&mut self.work_list.holding_dead_letters) {
            if let Some(queue) = self.queues.get_mut(&id) {
                queue
                    .dead
                    .window
                    .iter_mut()
                    .for_each(|letter| letter.targets = None);
                self.work_list.touch(queue);
            }
        }
    }

    /// Wakes the queues whose letters this queue has room for now.
    pub(super) fn offer_room(&mut self, id: QueueId) {
        while let Some(target) = self.queues.get_mut(&id)
            && let Some(&(body_bytes, source)) = target.awaited_by.first()
            && !target.refuses(body_bytes as usize)
        {
            target.awaited_by.pop_first();
            if let Some(source) = self.queues.get_mut(&source) {
                self.work_list.touch(source);
            }
        }
    }

    /// Takes a stream's answer to a letter. False if the queue does not hold that letter any more.
    pub(super) fn letter_appended(
        &mut self,
        (id, message): (QueueId, MessageId),
        stream: QueueId,
        refusal: Option<&String>,
    ) -> bool {
        let Some(queue) = self.queues.get_mut(&id) else {
            return false;
        };
        let mut window = queue.dead.window.iter_mut();
        let Some(letter) = window.find(|it| it.entry.message == message && it.appending > 0) else {
            return false;
        };
        letter.appending -= 1;
        if refusal.is_some() {
            letter.taken_by.remove(&stream);
            letter.retry_at = self.now + STREAM_RETRY;
        }
        self.work_list.touch(queue);
        if let Some(why) = refusal {
            self.warn_of_held(id, &format!("a stream's topic refuses them: {why}"));
        }
        true
    }

    /// After a policy has ended `at-least-once`, each letter that no target has gets one last try.
    /// RabbitMQ deletes them all.
    pub(super) fn release_dead_letters(&mut self, id: QueueId) {
        let Some(queue) = self
            .queues
            .get_mut(&id)
            .filter(|queue| queue.dead.count() > 0)
        else {
            return;
        };
        let mut dead = std::mem::take(&mut queue.dead);
        let resource = queue.resource();
        let count = dead.count();
        let text = format_args!(
            "{resource} no longer has at-least-once dead-lettering. Its held dead letters ({count}) are dropped unless a target takes them now."
        );
        self.warnings.add(
            "queues that released dead letters",
            resource.to_string(),
            text,
        );
        for letter in std::mem::take(&mut dead.window)
            .into_iter()
            .chain(std::iter::from_fn(|| dead.pop_backlog()))
        {
            if letter.is_leased {
                self.store.end_lease(letter.entry.message);
            }
            if letter.taken_by.is_empty() {
                self.leave(id, letter.entry, Some(letter.reason));
            } else {
                self.atomically(|queues| queues.store.remove_entry(id, &letter.entry));
            }
        }
    }

    fn attempt(&mut self, id: QueueId, letter: &mut Letter) -> Attempt {
        let mut message = None;
        if letter.envelope.is_none() || letter.is_leased {
            match self.read_letter(id, letter) {
                Ok(read) => message = Some(read),
                Err(attempt) => return attempt,
            }
        }
        if letter.targets.is_none() {
            letter.targets = letter
                .envelope
                .as_ref()
                .and_then(|it| self.route_letter(id, letter, it))
                .map(|(_, route)| route.queues);
        }
        let (open, is_awaiting_others) = self.open_targets(id, letter);
        if !open.is_empty() {
            match message.map_or_else(|| self.read_letter(id, letter), Ok) {
                Ok(message) => self.place_letter(id, letter, &message, open),
                Err(attempt) => return attempt,
            }
        }
        if is_awaiting_others || letter.appending > 0 {
            return Attempt::Held;
        }
        if letter.taken_by.is_empty() {
            self.warn_of_held(
                id,
                "its dead-letter exchange is missing, or routes them nowhere or only in a cycle",
            );
            return Attempt::Held;
        }
        self.store.remove_entry(id, &letter.entry);
        self.forget_letter(id, letter)
    }

    fn forget_letter(&mut self, id: QueueId, letter: &Letter) -> Attempt {
        if let Some(queue) = self.queues.get_mut(&id) {
            queue.dead.remove(&letter.entry);
        }
        Attempt::Done
    }

    /// A letter's message, or how the attempt ends without it.
    fn read_letter(&mut self, id: QueueId, letter: &mut Letter) -> Result<Arc<Message>, Attempt> {
        if let Some(queue) = self
            .queues
            .get_mut(&id)
            .filter(|_| self.work_list.work_done >= WORK_PER_TICK_MAX)
        {
            self.work_list.defer(queue);
            return Err(Attempt::Paused);
        }
        let fetched = if self.may_republish() {
            if !std::mem::replace(&mut letter.is_leased, true) {
                self.store.lease(letter.entry.message);
            }
            self.store.redeem(letter.entry.message)
        } else {
            None
        };
        let Some(fetched) = fetched else {
            self.work_list.waiting_queues.insert(id);
            return Err(Attempt::Paused);
        };
        letter.is_leased = false;
        self.work_list.work_done += 1 + letter.entry.body_bytes as usize / BYTES_PER_WORK_UNIT;
        let Fetched::Message(message) = fetched else {
            self.discard(id, &letter.entry, DropReason::Lost);
            return Err(self.forget_letter(id, letter));
        };
        let message = self
            .store
            .amendments
            .apply(id, letter.entry.message, message);
        letter.envelope.get_or_insert_with(|| {
            self.store
                .detach(&Message {
                    body: Bytes::new(),
                    ..(*message).clone()
                })
                .0
        });
        Ok(message)
    }

    /// The dead letter that a message becomes, and its route without the queues that would never
    /// admit it.
    fn route_letter(
        &self,
        id: QueueId,
        letter: &Letter,
        old: &Message,
    ) -> Option<(Message, Route)> {
        let queue = self.queues.get(&id)?;
        let death = Death {
            queue: &queue.name,
            reason: letter.reason,
            time: letter.died_at,
            exchange: queue.settings.dead_letter_exchange.clone()?,
            key: queue.settings.dead_letter_key.clone(),
            has_died_before: letter.entry.has_died,
        };
        let message = dead_letter(self.limits.version, old, death);
        let vhost = self.vhosts.get(&queue.vhost)?;
        let mut route = vhost.route(
            &message.exchange,
            &message,
            ignores_cc(queue, letter),
            self.trace.is_watched(),
        );
        // Copies that would multiply without bound are a cycle too.
        let multiplies = self.multiplies(&message, letter.entry.body_bytes as usize, &route.queues);
        route.queues.retain(|target| {
            self.queues.get(target).is_some_and(|target| {
                let is_cycle = !target.is_delay() && is_cycle(&message, &target.name)
                    || multiplies && target.makes_dead_letters();
                !is_cycle
                    && target
                        .selection
                        .filter
                        .as_ref()
                        .is_none_or(|it| it.admits(&message, None, &mut 0))
            })
        });
        Some((message, route))
    }

    /// The targets that lack the letter and can take it now, and whether there are others that
    /// can't.
    fn open_targets(&mut self, id: QueueId, letter: &Letter) -> (Vec<QueueId>, bool) {
        let mut open = Vec::new();
        let mut has_others = false;
        for target in letter
            .targets
            .iter()
            .flatten()
            .filter(|target| !letter.taken_by.contains(target))
        {
            let Some(target) = self.queues.get_mut(target) else {
                continue;
            };
            // The letter already counts towards the limit of its own queue.
            let is_full = target.id != id && target.refuses(letter.entry.body_bytes as usize);
            if is_full {
                target.awaited_by.insert((letter.entry.body_bytes, id));
            }
            if is_full || target.topic().is_some() && letter.retry_at > self.now {
                has_others = true;
            } else {
                open.push(target.id);
            }
        }
        (open, has_others)
    }

    fn place_letter(
        &mut self,
        id: QueueId,
        letter: &mut Letter,
        old: &Message,
        targets: Vec<QueueId>,
    ) {
        let (Some(queue), Some((message, mut route))) =
            (self.queues.get(&id), self.route_letter(id, letter, old))
        else {
            return;
        };
        let cause = letter.entry.message;
        let reason = letter.reason;
        if letter.taken_by.is_empty() {
            self.trace.dead_lettered(queue, cause, reason);
        } else {
            route.histories.clear();
        }
        let origin = Origin {
            cause: Some(cause),
            has_died: true,
            ignores_cc: ignores_cc(queue, letter),
            has_room: true,
            is_jms: letter.entry.is_jms,
            failures: self.store.amendments.failures(id, cause),
            ..Origin::default()
        };
        let vhost = queue.vhost.clone();
        self.work_list.work_done += targets.len() - 1;
        letter.taken_by.extend(&targets);
        let placed = self.place(
            &vhost,
            &message,
            Route {
                queues: targets,
                ..route
            },
            origin,
        );
        if let Some(appending) = self.topics.appending.get_mut(&placed.id) {
            appending.held_letter = Some((id, cause));
            letter.appending += appending.left;
        }
    }

    fn warn_of_held(&mut self, id: QueueId, why: &str) {
        let Some(queue) = self
            .queues
            .get_mut(&id)
            .filter(|queue| !queue.dead.has_warned)
        else {
            return;
        };
        queue.dead.has_warned = true;
        let resource = queue.resource();
        let text = format_args!("{resource} holds dead letters, because {why}.");
        self.warnings
            .add("queues that hold dead letters", resource.to_string(), text);
    }
}

fn ignores_cc(queue: &Queue, letter: &Letter) -> bool {
    letter.entry.ignores_cc || queue.settings.dead_letter_key.is_some()
}
