//! Tells the transaction coordinator in which tab or worker a producer runs, and which of these
//! have ended.

use tabmq_base::time::Instant;
use tabmq_effects::{ReplyToken, Turn};

use super::Broker;

/// The prefix of the host name of each tab and worker, as in `www/sdk/tabs/client-hosts.js`.
const TAB_PREFIX: &str = "/tab-";

impl Broker {
    /// The tab or worker of the producer that has this transactional id, if this broker is its
    /// coordinator.
    pub fn producer_host(&self, transactional_id: &str) -> Option<&str> {
        self.coordinators.transactions.host_of(transactional_id)
    }

    /// Aborts the open transactions of these tabs and workers. `hosts` replaces the earlier list,
    /// so it must name every one that has ended for good.
    pub fn set_ended_hosts(&mut self, now: Instant, hosts: Vec<String>) {
        self.wake(now);
        let turn = &mut Turn {
            now,
            fx: &mut self.fx,
        };
        self.coordinators
            .transactions
            .set_ended_hosts(turn, hosts.into_iter().collect());
        self.settle(now);
    }

    /// The tab or worker in which a request's sender runs, if the sender can't outlive it. Only
    /// tabmq's own clients are bound to one: any other library may be given a connection from
    /// elsewhere, and go on with its transaction.
    pub(super) fn bound_host(&self, token: ReplyToken) -> Option<String> {
        let conn = self.conn_of(token)?;
        let host = self.connections.host(conn);
        (self.connections.is_own_client(conn) && host.starts_with(TAB_PREFIX))
            .then(|| host.to_owned())
    }
}
