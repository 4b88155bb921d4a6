//! Moves a shovel's messages. A shovel takes its sessions' outputs, publishes the deliveries once
//! the queues have no other output left, and acknowledges them.

use tabmq_base::time::{Duration, Instant};

use super::checks::{exchange_named, not_found, queue_named};
use super::dispatch::BYTES_PER_WORK_UNIT;
use crate::shovel::{AckMode, Hold, Phase, Shovel, ShovelId};
use crate::traffic::StepKind;
use crate::{DeliveryId, Error, Message, Outcome, Output, Queues, Value};

/// The most copies that all shovels together make at one instant. The rest waits until the clock
/// has advanced, so that a cycle of shovels can't starve other clients.
const WORK_MAX: usize = 1024;
/// The most messages that a shovel moves in one turn. Starting a shovel counts as a whole turn.
const TURN: usize = 64;
/// Shovels wait while this many bytes are not written. Clients wait only at a higher limit, so
/// shovels can't starve them.
const UNWRITTEN_BYTES_MAX: usize = 4 << 20;
/// A shovel takes no more deliveries while this many bytes of bodies wait in it.
const WAITING_BYTES_MAX: usize = 1 << 20;
/// How long a shovel waits before it offers a refused message again.
const RETRY: Duration = Duration::from_secs(1);
/// For the header `x-shovelled`, unless the global parameter `cluster_name` is set.
const CLUSTER_NAME: &str = "tabmq";

impl Queues {
    /// Takes an output of one of a shovel's connections.
    pub(super) fn shovel_output(&mut self, id: ShovelId, output: Output) {
        let now = self.now;
        let Some(transfer) = self.shovels.transfer(id) else {
            return;
        };
        match output {
            Output::Delivery(_, delivery) => {
                transfer.wait(delivery.id.map_or(0, |id| id.0), delivery);
                self.shovels.activate(id);
                self.throttle_shovel(id);
            }
            Output::Confirm {
                ticket, accepted, ..
            } => match transfer.unconfirmed.remove(&ticket) {
                Some(_) if accepted => self.acknowledge_shovelled(id, ticket),
                // Keep the refused message and offer it again later. Requeueing it would cause a
                // busy loop, and count towards a delivery limit.
                Some(delivery) => {
                    transfer.wait(ticket, delivery);
                    transfer.hold = Some(Hold {
                        until: now + RETRY,
                        full: None,
                    });
                    self.shovels.activate(id);
                }
                None => {}
            },
            Output::Cancelled(..) => {
                self.terminate_shovel(id, "its source queue was deleted".into())
            }
            Output::Failed(_, Error { text: reason, .. }) | Output::Evicted { reason, .. } => {
                self.terminate_shovel(id, reason);
            }
            Output::Barrier(_) => {}
        }
    }

    /// Settles a message that was still unconfirmed when its shovel stopped.
    pub(super) fn confirm_stopped_shovel(&mut self, ticket: u64, accepted: bool) {
        let Some(held) = self.shovels.unconfirmed.remove(&ticket) else {
            return;
        };
        if accepted {
            if let Some(queue) = self.queues.get(&held.queue) {
                let step = StepKind::Acked {
                    client: None,
                    is_kept: queue.topic().is_some(),
                };
                self.trace.record(queue, held.message, step);
            }
            self.acknowledge(&held);
        } else {
            self.requeue(held.queue, held.message, false);
        }
    }

    /// Gives each shovel that is due a turn. True if any of them did some work.
    pub(super) fn run_shovels(&mut self) -> bool {
        let work_before = self.shovels.work;
        for _ in 0..self.shovels.active.len() {
            let Some(id) = self
                .shovels
                .active
                .pop_front_if(|_| self.shovels.work < WORK_MAX)
            else {
                break;
            };

            if let Err(error) = self.run_shovel(id) {
                self.shovels.work += 1;
                self.terminate_shovel(id, error.text);
            }

            let Some(shovel) = self.shovels.all.get_mut(&id) else {
                continue;
            };
            shovel.is_active =
                !matches!(&shovel.phase, Phase::Running(transfer) if transfer.waiting.is_empty());
            self.shovels.active.extend(shovel.is_active.then_some(id));
        }
        self.shovels.work > work_before
    }

    /// When a shovel is due next.
    pub(super) fn shovel_deadline(&self) -> Option<Instant> {
        let due = self
            .shovels
            .active
            .iter()
            .filter_map(|id| self.due_at(self.shovels.all.get(id)?))
            .min()?;
        // If this instant's work is used up, wait for the next millisecond.
        Some(due.max(self.now + Duration::from_millis((self.shovels.work >= WORK_MAX).into())))
    }

    pub(super) fn are_publishers_blocked(&self) -> bool {
        self.jms.are_repetitions_blocked || self.store.is_disk_full()
    }

    /// When a shovel can next run. `None` while it waits for something other than time.
    fn due_at(&self, shovel: &Shovel) -> Option<Instant> {
        match &shovel.phase {
            // Until the topics are listed, a shovel could declare a queue that hides one.
            _ if self.shovels.are_paused || self.topics.is_listing => None,
            Phase::Starting => Some(self.now),
            Phase::Terminated(_) => Some(shovel.since + shovel.spec.reconnect_delay?),
            Phase::Running(transfer) => {
                let unwritten =
                    self.store.journal.uncommitted_bytes() + self.topics.appending_bytes;
                transfer.next().filter(|_| {
                    unwritten <= UNWRITTEN_BYTES_MAX && !self.are_publishers_blocked()
                })?;

                let is_full = |(queue, bytes)| {
                    self.queues
                        .get(&queue)
                        .is_some_and(|queue| queue.refuses(bytes))
                };
                Some(
                    transfer
                        .hold
                        .filter(|hold| hold.full.is_none_or(is_full))
                        .map_or(self.now, |hold| hold.until),
                )
            }
        }
    }

    fn run_shovel(&mut self, id: ShovelId) -> Result<(), Error> {
        let work_limit = self.shovels.work + TURN;
        while self.shovels.work < work_limit
            && let Some(shovel) = self.shovels.all.get(&id)
            && self.due_at(shovel).is_some_and(|at| at <= self.now)
        {
            let Phase::Running(transfer) = &shovel.phase else {
                self.shovels.work += TURN;
                return self.start_shovel(id);
            };
            let Some(delivery) = transfer.next() else {
                break;
            };

            let spec = &shovel.spec;
            // Stop if the destination queue is gone: the default exchange would drop the message.
            if let Some(name) = spec
                .queue
                .as_ref()
                .filter(|name| self.lookup(&spec.to.uri().vhost, name).is_none())
            {
                return Err(not_found(queue_named(&spec.to.uri().vhost, name)));
            }

            let cluster = spec
                .adds_forward_headers
                .then(|| self.parameter("", "", "cluster_name"))
                .flatten();
            let cluster = cluster
                .and_then(Value::as_str)
                .map_or(CLUSTER_NAME, |json| json.trim_matches('"'));
            self.forward(
                id,
                shovel.outgoing(delivery, self.skew.date(self.now), cluster),
                spec.ack_mode,
            )?;
        }

        self.throttle_shovel(id);
        Ok(())
    }

    /// Publishes the next message. With confirms, it first waits until all queues on the route have
    /// room, because each refused attempt would leave copies in the other queues.
    fn forward(&mut self, id: ShovelId, message: Message, mode: AckMode) -> Result<(), Error> {
        let [_, session] = id.sessions();
        let bytes = message.body.len();
        let route = self
            .scope(session)?
            .1
            .route(&message.exchange, &message, false, false)
            .queues;
        self.shovels.work += route.len().max(1) + bytes / BYTES_PER_WORK_UNIT;

        let full_queue = route.into_iter().find(|queue| {
            mode == AckMode::OnConfirm
                && self
                    .queues
                    .get(queue)
                    .is_some_and(|queue| queue.topic().is_none() && queue.refuses(bytes))
        });
        let Some(transfer) = self.shovels.transfer(id) else {
            return Ok(());
        };
        transfer.hold = full_queue.map(|queue| Hold {
            until: self.now + RETRY,
            full: Some((queue, bytes)),
        });

        let Some((ticket, delivery)) = full_queue.is_none().then(|| transfer.take_next()).flatten()
        else {
            return Ok(());
        };
        if let Some(unrouted) = self.publish(
            session,
            message,
            (mode == AckMode::OnConfirm).then_some(ticket),
        )? {
            self.warn_unrouted(id, &unrouted);
        }

        if mode == AckMode::OnPublish {
            self.acknowledge_shovelled(id, ticket);
        } else if let Some(transfer) = self.shovels.transfer(id) {
            // Record it only after `publish` has succeeded, because a failed one gets no confirm.
            transfer.unconfirmed.insert(ticket, delivery);
        }
        Ok(())
    }

    fn warn_unrouted(&mut self, id: ShovelId, message: &Message) {
        let Some(Shovel {
            vhost, name, spec, ..
        }) = self.shovels.all.get(&id)
        else {
            return;
        };
        let exchange = exchange_named(&spec.to.uri().vhost, &message.exchange);
        let key = String::from_utf8_lossy(&message.routing_key);
        let text = format_args!(
            "shovel '{name}' in vhost '{vhost}' drops messages, because {exchange} has no route for the key '{key}'."
        );
        self.warnings
            .add("shovels without a route", id.0.to_string(), text);
    }

    fn acknowledge_shovelled(&mut self, id: ShovelId, ticket: u64) {
        self.settle(id.sessions()[0], &[DeliveryId(ticket)], Outcome::Ack);
        let Some(transfer) = self.shovels.transfer(id) else {
            return;
        };
        transfer.forwarded += 1;
        transfer.remaining = transfer
            .remaining
            .map(|remaining| remaining.saturating_sub(1));
        if transfer.remaining == Some(0) {
            self.finish_shovel(id);
        }
    }

    pub(super) fn throttle_shovel(&mut self, id: ShovelId) {
        if let Some(has_room) = self
            .shovels
            .transfer(id)
            .map(|it| it.waiting_bytes < WAITING_BYTES_MAX)
        {
            self.set_writable(id.sessions()[0].connection, has_room);
        }
    }
}
