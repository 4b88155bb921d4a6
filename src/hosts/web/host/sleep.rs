//! Lets the broker sleep while all brokers are idle. Each tells its peers when that changes; faults
//! of a link do not apply to this message. A broker with such a fault is never idle.

use tabmq_base::time::Instant;

use super::Inner;

impl Inner {
    /// Call it before the outputs of a turn are carried out, so that the peers wake before they get
    /// them.
    pub(super) fn agree_on_sleep(&self, now: Instant) {
        let mut broker = self.broker.borrow_mut();
        let peers = self.peers.borrow();
        let is_idle = broker.is_idle(now) && peers.values().all(|link| link.is_sound());
        peers.values().for_each(|link| link.tell_idle(is_idle));
        broker.set_asleep(
            now,
            is_idle && peers.values().all(|link| link.is_peer_idle()),
        );
    }
}
