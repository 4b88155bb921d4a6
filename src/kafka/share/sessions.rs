//! Share sessions (KIP-932): the partitions that a member of a share group fetches from this
//! broker, so that its requests have only the changes. A session ends with its member's connection.
//!
//! A fetch looks only at its session's *candidates*: the partitions that may have records or an
//! error for it. Each of the others has neither until it changes.

use std::rc::Rc;

use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::types::LogId;
use tabmq_effects::ReplyToken;
use tabmq_protocol::ErrorCode;
use tabmq_protocol::fetch_session::next_epoch;

use super::Conn;
use super::schedule::{Schedule, SessionKey};

/// The epoch that opens a session.
pub(super) const OPENS: i32 = 0;
/// The epoch that closes it.
pub(super) const CLOSES: i32 = -1;
/// The default of Kafka's `group.share.max.share.sessions`.
const SESSIONS_MAX: usize = 2000;

/// One member's share session with this broker.
#[derive(Debug, Clone, Default)]
pub(super) struct Session {
    /// The epoch of the next request.
    epoch: i32,
    pub(super) partitions: SortedSet<LogId>,
    pub(super) candidates: SortedSet<LogId>,
    /// Its fetches that are not answered yet.
    pub(super) waiting: Vec<ReplyToken>,
    /// The number of its fetches so far.
    fetches: usize,
    conn: Option<Conn>,
    /// True if its end costs the member's records no delivery.
    pub(super) is_end_uncounted: bool,
}

/// A member whose session has ended, and which may still have records.
#[derive(Debug, Clone)]
pub(super) struct Gone {
    pub(super) key: SessionKey,
    /// True if its records lose no delivery.
    pub(super) is_uncounted: bool,
}

/// The sessions of this broker. They report each change of their partitions to the `Schedule`.
#[derive(Debug, Clone, Default)]
pub(super) struct Sessions {
    open: SortedMap<SessionKey, Session>,
}

impl Sessions {
    /// Opens or continues a session. Returns the partition with which the fetch begins. It rotates,
    /// so that no partition starves.
    pub(super) fn fetch(
        &mut self,
        schedule: &mut Schedule,
        key: &SessionKey,
        epoch: i32,
        conn: Option<Conn>,
        added: Vec<LogId>,
        forgotten: &[LogId],
    ) -> Result<Option<LogId>, ErrorCode> {
        if epoch == OPENS {
            self.close(schedule, key);
            if self.open.len() >= SESSIONS_MAX {
                return Err(ErrorCode::ShareSessionLimitReached);
            }
            self.open.insert(
                key.clone(),
                Session {
                    epoch,
                    conn,
                    ..Session::default()
                },
            );
        }

        let session = self.advance_epoch(key, epoch)?;
        let member = Rc::new(key.clone());
        for log in added {
            if session.partitions.insert(log) {
                session.candidates.insert(log);
                schedule.set_fetched(&member, log, true);
            }
        }
        for log in forgotten {
            if session.partitions.remove(log) {
                session.candidates.remove(log);
                schedule.set_fetched(&member, *log, false);
            }
        }

        let first_index = session.fetches % session.partitions.len().max(1);
        session.fetches = session.fetches.wrapping_add(1);
        Ok(session.partitions.iter().nth(first_index).copied())
    }

    pub(super) fn get(&self, key: &SessionKey) -> Option<&Session> {
        self.open.get(key)
    }

    pub(super) fn get_mut(&mut self, key: &SessionKey) -> Option<&mut Session> {
        self.open.get_mut(key)
    }

    /// Checks a request that only acknowledges.
    pub(super) fn acknowledge(&mut self, key: &SessionKey, epoch: i32) -> Result<(), ErrorCode> {
        match epoch {
            OPENS => Err(ErrorCode::InvalidShareSessionEpoch),
            CLOSES if self.open.contains_key(key) => Ok(()),
            _ => self.advance_epoch(key, epoch).map(|_| ()),
        }
    }

    /// Checks a request's epoch against its session's, and moves the session to the next epoch.
    fn advance_epoch(&mut self, key: &SessionKey, epoch: i32) -> Result<&mut Session, ErrorCode> {
        let session = self
            .open
            .get_mut(key)
            .ok_or(ErrorCode::ShareSessionNotFound)?;
        if session.epoch != epoch {
            return Err(ErrorCode::InvalidShareSessionEpoch);
        }
        session.epoch = next_epoch(epoch);
        Ok(session)
    }

    /// Closes a session, if there is one.
    pub(super) fn close(&mut self, schedule: &mut Schedule, key: &SessionKey) -> Option<Gone> {
        let session = self.open.remove(key)?;
        let member = Rc::new(key.clone());
        session
            .partitions
            .iter()
            .for_each(|log| schedule.set_fetched(&member, *log, false));
        Some(Gone {
            key: key.clone(),
            is_uncounted: session.is_end_uncounted,
        })
    }

    /// Closes the sessions of a connection.
    pub(super) fn disconnected(&mut self, schedule: &mut Schedule, conn: Conn) -> Vec<Gone> {
        let of_conn = self
            .open
            .iter()
            .filter(|(_, session)| session.conn == Some(conn));
        let keys: Vec<SessionKey> = of_conn.map(|(key, _)| key.clone()).collect();
        keys.iter()
            .filter_map(|key| self.close(schedule, key))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tabmq_base::types::{PartitionIndex, TopicId};

    fn log(index: i32) -> LogId {
        LogId {
            topic_id: TopicId(tabmq_base::types::Uuid::from_u128(1)),
            partition: PartitionIndex(index),
        }
    }

    #[test]
    fn a_session_keeps_its_partitions_and_counts_its_requests() {
        let key = ("g".to_owned(), "m".to_owned());
        let conn = Some(Conn(1));
        let mut sessions = Sessions::default();
        let schedule = &mut Schedule::default();
        assert_eq!(
            sessions.fetch(schedule, &key, 1, conn, vec![], &[]),
            Err(ErrorCode::ShareSessionNotFound)
        );
        assert_eq!(
            sessions.fetch(schedule, &key, 0, conn, vec![log(0), log(1)], &[]),
            Ok(Some(log(0)))
        );
        assert_eq!(
            sessions.fetch(schedule, &key, 1, conn, vec![log(2)], &[log(0)]),
            Ok(Some(log(2)))
        );
        assert_eq!(
            sessions.acknowledge(&key, 1),
            Err(ErrorCode::InvalidShareSessionEpoch)
        );
        assert_eq!(sessions.acknowledge(&key, 2), Ok(()));
        assert_eq!(
            sessions.fetch(schedule, &key, 3, conn, vec![], &[]),
            Ok(Some(log(1)))
        );
        assert!(
            sessions
                .get_mut(&key)
                .unwrap()
                .candidates
                .iter()
                .eq(&[log(1), log(2)])
        );
        assert!(schedule.is_fetched("g", log(2)) && !schedule.is_fetched("g", log(0)));
        assert_eq!(sessions.disconnected(schedule, Conn(1)).len(), 1);
        assert!(sessions.close(schedule, &key).is_none() && !schedule.is_fetched("g", log(2)));
    }
}
