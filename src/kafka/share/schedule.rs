//! Decides which share partitions and waiting requests the broker visits. A turn visits those that
//! have changed, those whose log has changed and those whose timer is due. The others cost nothing.

use std::rc::Rc;

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Instant, Timers};
use tabmq_base::types::LogId;
use tabmq_coordinator::ShareKey;
use tabmq_effects::ReplyToken;

/// Something to visit. A pass visits tasks in the order of this type, so requests see their
/// partitions up to date, and the oldest request gets records first.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Task {
    Partition(ShareKey),
    Request(ReplyToken),
}

/// A group's id and a member's id.
pub(super) type SessionKey = (String, String);

/// The ways in which a group uses a partition on this broker.
#[derive(Debug, Clone, Default)]
struct Interest {
    /// True if `Shares` has loaded the share partition.
    is_loaded: bool,
    /// The sessions that fetch it.
    sessions: Vec<Rc<SessionKey>>,
    /// The waiting requests that acknowledge its records.
    watchers: Vec<ReplyToken>,
}

/// The share partitions and waiting requests that are due, and the timers of the others.
#[derive(Debug, Clone, Default)]
pub(super) struct Schedule {
    /// The interests by partition and group. One request may name very many partitions, so they
    /// share the group's name.
    interests: SortedMap<LogId, SortedMap<Rc<str>, Interest>>,
    /// The name that the next interest of the same group shares.
    last_group: Rc<str>,
    due: SortedMap<Task, ()>,
    timers: Timers<Task>,
}

impl Schedule {
    /// Marks a task to be visited: in this pass if the pass has not reached it yet, otherwise in
    /// the next. False if it was marked already.
    pub(super) fn mark(&mut self, task: Task) -> bool {
        self.due.insert(task, ()).is_none()
    }

    /// Marks a partition in each group that has loaded it, fetches it or waits for it.
    pub(super) fn mark_log(&mut self, log: LogId) {
        for (group, _) in self.interests.get(&log).into_iter().flatten() {
            self.due.insert(
                Task::Partition(ShareKey {
                    group: group.as_ref().to_owned(),
                    log,
                }),
                (),
            );
        }
    }

    /// Marks the tasks whose timers are due.
    pub(super) fn expire(&mut self, now: Instant) {
        while let Some(task) = self.timers.pop_due(now) {
            self.mark(task);
        }
    }

    /// Removes and returns the first marked task after `last`.
    pub(super) fn take_after(&mut self, last: Option<&Task>) -> Option<Task> {
        let mut later = last.map_or(self.due.iter(), |last| self.due.range(last.clone()..));
        let task = later.find(|(task, ())| Some(*task) != last)?.0.clone();
        self.due.remove(&task);
        Some(task)
    }

    /// Sets or cancels the time at which a task is visited without a change.
    pub(super) fn set_timer(&mut self, task: &Task, at: Option<Instant>) {
        match at {
            Some(at) => self.timers.set(task.clone(), at),
            None => self.timers.cancel(task),
        }
    }

    /// The earliest timer.
    pub(super) fn next_deadline(&self) -> Option<Instant> {
        self.timers.next()
    }

    pub(super) fn set_loaded(&mut self, key: &ShareKey, is_loaded: bool) {
        self.change(&key.group, key.log, &mut |interest| {
            interest.is_loaded = is_loaded
        });
    }

    /// Records that a session begins or ceases to fetch a partition.
    pub(super) fn set_fetched(&mut self, member: &Rc<SessionKey>, log: LogId, is_fetched: bool) {
        let group = member.0.as_str();
        let mut is_loaded = false;
        self.change(group, log, &mut |interest| {
            match is_fetched {
                true => interest.sessions.push(member.clone()),
                false => interest.sessions.retain(|other| other != member),
            }
            is_loaded = interest.is_loaded;
        });

        // The visit unloads the share partition if it has no sessions left.
        if is_loaded {
            self.mark(Task::Partition(ShareKey {
                group: group.to_owned(),
                log,
            }));
        }
    }

    /// True if a member of the group fetches the partition.
    pub(super) fn is_fetched(&self, group: &str, log: LogId) -> bool {
        self.interest(group, log)
            .is_some_and(|interest| !interest.sessions.is_empty())
    }

    /// The sessions that fetch a share partition.
    pub(super) fn sessions(&self, key: &ShareKey) -> &[Rc<SessionKey>] {
        self.interest(&key.group, key.log)
            .map_or(&[], |interest| &interest.sessions)
    }

    /// Adds a watcher, unless the request has just named the partition.
    pub(super) fn watch(&mut self, group: &str, log: LogId, token: ReplyToken) {
        self.change(group, log, &mut |interest| {
            if interest.watchers.last().is_none_or(|last| *last != token) {
                interest.watchers.push(token);
            }
        });
    }

    pub(super) fn unwatch(&mut self, group: &str, log: LogId, token: ReplyToken) {
        self.change(group, log, &mut |interest| {
            interest.watchers.retain(|watcher| *watcher != token)
        });
    }

    /// The waiting requests that acknowledge records of a share partition.
    pub(super) fn watchers(&self, key: &ShareKey) -> &[ReplyToken] {
        self.interest(&key.group, key.log)
            .map_or(&[], |interest| &interest.watchers)
    }

    fn interest(&self, group: &str, log: LogId) -> Option<&Interest> {
        self.interests.get(&log)?.get(group)
    }

    /// Changes an interest, and removes it if nothing is left of it.
    fn change(&mut self, group: &str, log: LogId, change: &mut dyn FnMut(&mut Interest)) {
        if *self.last_group != *group {
            self.last_group = Rc::from(group);
        }
        let groups = self.interests.entry(log).or_default();
        let interest = groups.entry(self.last_group.clone()).or_default();
        change(interest);
        if !interest.is_loaded && interest.sessions.is_empty() && interest.watchers.is_empty() {
            groups.remove(group);
            if groups.is_empty() {
                self.interests.remove(&log);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use tabmq_base::types::{PartitionIndex, TopicId, Uuid};

    use super::*;

    fn key(group: &str, index: i32) -> ShareKey {
        let log = LogId {
            topic_id: TopicId(Uuid::from_u128(1)),
            partition: PartitionIndex(index),
        };
        ShareKey {
            group: group.to_owned(),
            log,
        }
    }

    #[test]
    fn a_pass_visits_partitions_before_requests_and_each_task_once() {
        let mut schedule = Schedule::default();
        let partition = Task::Partition(key("g", 0));
        let request = Task::Request(ReplyToken(1));
        schedule.set_timer(&request, Some(Instant(5)));
        schedule.expire(Instant(5));
        schedule.mark(partition.clone());
        assert_eq!(schedule.take_after(None), Some(partition.clone()));
        schedule.mark(partition.clone());
        assert_eq!(schedule.take_after(Some(&partition)), Some(request.clone()));
        assert_eq!(schedule.take_after(Some(&request)), None);
        assert_eq!(schedule.take_after(None), Some(partition));
    }

    #[test]
    fn a_log_marks_the_groups_that_use_it_and_nothing_is_kept_of_the_others() {
        let mut schedule = Schedule::default();
        let loaded = key("a", 0);
        let awaited = key("b", 0);
        let token = ReplyToken(1);
        schedule.set_loaded(&loaded, true);
        schedule.set_loaded(&key("a", 1), true);
        schedule.watch("b", awaited.log, token);
        let member = Rc::new(("c".to_owned(), "m".to_owned()));
        schedule.set_fetched(&member, loaded.log, true);
        schedule.mark_log(loaded.log);
        assert!(
            schedule
                .due
                .keys()
                .cloned()
                .eq([loaded.clone(), awaited.clone(), key("c", 0)].map(Task::Partition))
        );

        schedule.set_loaded(&loaded, false);
        schedule.set_loaded(&key("a", 1), false);
        schedule.unwatch("b", awaited.log, token);
        schedule.set_fetched(&member, loaded.log, false);
        assert!(schedule.interests.is_empty());
    }
}
