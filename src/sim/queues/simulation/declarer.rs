//! A client that declares the layout, and then declares, binds, purges and deletes a spare queue.
//! That queue shares the messages of the fanout exchange, and nobody reads it.

use tabmq_amqp::method::Method;
use tabmq_queues::Table;

use super::invariants::{QueueChecker, definitions_kept};
use super::layout::{FANOUT, one_in};
use super::link::{Context, Link, Phase, Role};
use crate::{Received, methods};

const SPARE: &str = "spare";

/// The client that declares the run's exchanges, queues and bindings.
#[derive(Default)]
pub(super) struct Declarer {
    has_declared: bool,
    /// Whether the spare queue exists; `None` if the last change has had no reply.
    exists: Option<bool>,
    /// True while a change that has had no reply may still be committed by an earlier server. A
    /// server that starts on a full disk has not fenced that one.
    may_change_late: bool,
    /// True while the reply to a passive declare is due.
    is_checking: bool,
}

impl Role for Declarer {
    fn is_active(&self, phase: Phase) -> bool {
        phase != Phase::Rest
    }

    fn begin(&mut self, link: &mut Link, context: &mut Context<'_>) {
        if context.phase == Phase::Setup {
            context
                .checker
                .ledger
                .layout
                .durable_declarations()
                .iter()
                .for_each(|method| link.call(method));
            self.has_declared = true;
        } else if self.exists.is_some() {
            // Check the spare queue in the next step, not now. A missing queue closes the channel,
            // so no other method may be in flight then.
            self.is_checking = true;
        }
    }

    fn hear(&mut self, link: &mut Link, received: Received, context: &mut Context<'_>) {
        let expected = self.exists.filter(|_| !self.may_change_late);
        let has_fenced = !context.checker.ledger.loaded_blocked.contains(&link.server);
        match received.method {
            Method::QueueDeclareOk { queue, .. } if queue == SPARE => {
                context
                    .checker
                    .note(definitions_kept::checked(SPARE, expected, true));
                self.exists = Some(true);
                self.may_change_late &= !has_fenced;
            }
            Method::QueueDeleteOk { .. } => {
                self.exists = Some(false);
                self.may_change_late &= !has_fenced;
            }
            Method::ChannelClose {
                reply_code: 404, ..
            } => {
                context
                    .checker
                    .note(definitions_kept::checked(SPARE, expected, false));
                self.exists = None;
                link.call(&Method::ChannelOpen);
            }
            _ => {}
        }
    }

    fn act(&mut self, link: &mut Link, context: &mut Context<'_>) -> u64 {
        if std::mem::take(&mut self.is_checking) {
            link.call(&methods::check_queue(SPARE));
        } else if context.phase == Phase::Work {
            if self.exists != Some(true) {
                self.exists = None;
                link.call(&methods::declare_queue(SPARE, Table::default()));
                link.call(&methods::bind(SPARE, FANOUT, ""));
            } else if one_in(context.rng, 2) {
                link.call(&methods::purge(SPARE));
            } else {
                self.exists = None;
                link.call(&methods::delete_queue(SPARE));
            }
        }
        1 + context.rng.below(2000)
    }

    fn end(&mut self, _: &mut QueueChecker) {
        self.is_checking = false;
        self.may_change_late |= self.exists.is_none();
    }

    fn waits_for(&self, phase: Phase) -> Option<&'static str> {
        (phase == Phase::Setup && !self.has_declared).then_some("the layout is not declared")
    }
}
