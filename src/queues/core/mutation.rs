//! Known bugs of the queue server that can be switched on, one at a time, to test that the
//! simulator finds them. Without the feature `mutations`, `mutated` is the constant `false`.

/// A known bug: what the code does wrong while it is switched on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mutation {
    /// A publish is confirmed before its records are committed.
    ConfirmBeforeCommit,
    /// A message is delivered before its records are committed.
    DeliverBeforeCommit,
    /// An ack writes no tombstone.
    AckNotStored,
    /// A closed session's messages are not requeued.
    NoRequeueOnClose,
    /// A requeued message goes to the end of its queue.
    RequeueAtTail,
    /// A consumer gets one message more than its prefetch, and a link one more than its credit.
    PrefetchOffByOne,
    /// A dead letter's tombstone is committed in a batch before its new entry.
    DeadLetterInTwoBatches,
    /// The first ack of a message deletes the content that other queues share.
    SharedContentDeleted,
    /// The journal is trimmed one record beyond the oldest live one.
    TrimLiveRecord,
    /// The journal is written with acks=1.
    JournalAcksOne,
    /// The journal is loaded without the write that fences the previous server.
    LoadBeforeFence,
    /// A write that has timed out counts as committed.
    TimeoutMeansCommitted,
    /// A consumer takes messages of another one's group.
    GroupsIgnored,
    /// A selector matches each message that is not in memory.
    UnreadMessageSelected,
    /// A scheduled message that is due stays in the journal.
    ScheduleKeptAfterFiring,
}

/// True while this bug is switched on.
#[cfg(not(feature = "mutations"))]
#[inline(always)]
pub const fn mutated(_: Mutation) -> bool {
    false
}

#[cfg(feature = "mutations")]
thread_local! {
    // Per thread, since each test thread runs one simulation at a time.
    static ON: std::cell::Cell<Option<Mutation>> = const { std::cell::Cell::new(None) };
}

/// True while this bug is switched on.
#[cfg(feature = "mutations")]
pub fn mutated(mutation: Mutation) -> bool {
    ON.get() == Some(mutation)
}

/// Switches a bug on, for this thread, and any other off.
#[cfg(feature = "mutations")]
pub fn switch_on(mutation: Option<Mutation>) {
    ON.set(mutation);
}
