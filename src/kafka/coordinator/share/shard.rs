//! One partition of `__share_group_state`.

use bytes::Bytes;

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::Duration;
use tabmq_protocol::ErrorCode;

use super::schema::ShareRecord;
use super::{ShardTurn, ShareKey, ShareState, Shared, runtime};

/// One partition of `__share_group_state` that this broker leads.
#[derive(Debug, Clone, Default)]
pub struct Shard {
    pub(super) states: SortedMap<ShareKey, ShareState>,
}

impl runtime::Shard for Shard {
    type Shared = Shared;
    type Record = ShareRecord;
    type Undo = ShareRecord;
    type Timer = ();

    fn write_timeout(shared: &Shared) -> Duration {
        shared.write_timeout
    }

    fn decode(key: &Bytes, value: Option<&Bytes>) -> Option<ShareRecord> {
        ShareRecord::decode(key, value)
    }

    fn encode(record: &ShareRecord) -> (Bytes, Option<Bytes>) {
        record.encode()
    }

    fn replay(&mut self, ShareRecord { key, value, .. }: &ShareRecord) -> ShareRecord {
        let before = match value {
            Some(value) => self.states.insert(key.clone(), value.clone()),
            None => self.states.remove(key),
        };
        ShareRecord {
            key: key.clone(),
            value: before,
            written_at: 0,
        }
    }

    fn undo(&mut self, undo: ShareRecord) {
        self.replay(&undo);
    }

    fn loaded(&mut self, _: &mut ShardTurn<'_>) {}

    fn committed(&mut self, _: &mut ShardTurn<'_>, _: &ShareRecord) {}

    fn undone(&mut self, _: &mut ShardTurn<'_>, _: &ShareRecord, _: ErrorCode) {}

    fn resigned(&mut self, _: &mut ShardTurn<'_>) {}

    fn due(&mut self, _: &mut ShardTurn<'_>, (): ()) {}
}

impl Shard {
    /// The state for a partition's leader in `epoch`. From now on earlier leaders can't write.
    pub(super) fn read(
        &self,
        turn: &mut ShardTurn<'_>,
        key: &ShareKey,
        epoch: i32,
    ) -> Result<ShareState, ErrorCode> {
        check_epoch(epoch)?;
        let state = self.states.get(key).cloned().unwrap_or_default();
        if state.leader_epoch > epoch {
            return Err(ErrorCode::FencedLeaderEpoch);
        }
        if state.leader_epoch < epoch {
            self.put(
                turn,
                key,
                ShareState {
                    leader_epoch: epoch,
                    ..state.clone()
                },
            );
        }
        Ok(state)
    }

    /// Replaces the state. Only a leader that has read it can do so.
    pub(super) fn write(
        &self,
        turn: &mut ShardTurn<'_>,
        key: &ShareKey,
        state: ShareState,
    ) -> Result<(), ErrorCode> {
        check_epoch(state.epoch.min(state.leader_epoch))?;
        let before = self.states.get(key).ok_or(ErrorCode::InvalidRequest)?;
        if before.leader_epoch > state.leader_epoch {
            return Err(ErrorCode::FencedLeaderEpoch);
        }
        if before.epoch > state.epoch {
            return Err(ErrorCode::FencedStateEpoch);
        }
        self.put(turn, key, state);
        Ok(())
    }

    /// Resets the state, so that the group continues at `start`. -1 means where a new group would
    /// begin. `epoch` is the group epoch.
    pub(super) fn initialize(
        &self,
        turn: &mut ShardTurn<'_>,
        key: &ShareKey,
        epoch: i32,
        start: i64,
    ) -> Result<(), ErrorCode> {
        check_epoch(epoch)?;
        let before = self.states.get(key);
        if before.is_some_and(|before| before.epoch > epoch) {
            return Err(ErrorCode::FencedStateEpoch);
        }
        let leader_epoch = before.map_or(-1, |before| before.leader_epoch);
        self.put(
            turn,
            key,
            ShareState {
                epoch,
                leader_epoch,
                start,
                ..ShareState::default()
            },
        );
        Ok(())
    }

    fn put(&self, turn: &mut ShardTurn<'_>, key: &ShareKey, state: ShareState) {
        let written_at = turn.date().as_timestamp();
        turn.write(vec![ShareRecord {
            key: key.clone(),
            value: Some(state),
            written_at,
        }]);
    }

    /// Deletes the states whose keys `should_delete` selects.
    pub(super) fn delete(
        &self,
        turn: &mut ShardTurn<'_>,
        should_delete: impl Fn(&ShareKey) -> bool,
    ) {
        let written_at = turn.date().as_timestamp();
        let records = self.states.keys().filter(|key| should_delete(key));
        let records: Vec<ShareRecord> = records
            .map(|key| ShareRecord {
                key: key.clone(),
                value: None,
                written_at,
            })
            .collect();
        if !records.is_empty() {
            turn.write(records);
        }
    }
}

fn check_epoch(epoch: i32) -> Result<(), ErrorCode> {
    if epoch < 0 {
        Err(ErrorCode::InvalidRequest)
    } else {
        Ok(())
    }
}
