//! The channels of a connection. Their pending replies and held bytes are added up here, because
//! the limits apply to all channels together.

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant};
use tabmq_queues::{ConnectionId, SessionId};

use crate::channel::{self, Channel, Context};
use crate::exception::{Code, Exception};
use crate::frame::Frame;
use crate::limits::{BODY_BYTES_MAX, DRAIN_TIMEOUT, HELD_BYTES_MAX};

/// The channels of one connection.
#[derive(Debug, Clone)]
pub(crate) struct Channels {
    connection: ConnectionId,
    /// The negotiated `channel_max`. As in RabbitMQ it limits how many are open, not their numbers.
    pub count_max: u16,
    by_number: SortedMap<u16, Box<Channel>>,
    /// When each draining channel stops waiting.
    drains: SortedMap<u16, Instant>,
    pending_replies: usize,
    held_bytes: usize,
}

impl Channels {
    pub(crate) fn new(connection: ConnectionId) -> Self {
        Self {
            connection,
            count_max: 0,
            by_number: SortedMap::new(),
            drains: SortedMap::new(),
            pending_replies: 0,
            held_bytes: 0,
        }
    }

    pub(crate) fn get(&self, number: u16) -> Option<&Channel> {
        self.by_number.get(&number).map(|channel| &**channel)
    }

    pub(crate) fn pending_replies(&self) -> usize {
        self.pending_replies
    }

    pub(crate) fn is_draining(&self) -> bool {
        !self.drains.is_empty()
    }

    pub(crate) fn deadline(&self) -> Option<Instant> {
        self.drains.values().min().copied()
    }

    pub(crate) fn postpone(&mut self, by: Duration) {
        self.drains
            .values_mut()
            .for_each(|deadline| *deadline = *deadline + by);
    }

    /// Takes a method, header or body frame. An exception closes the connection.
    pub(crate) fn receive(
        &mut self,
        now: Instant,
        frame: Frame,
        context: &mut Context,
    ) -> Result<(), Exception> {
        if !self.by_number.contains_key(&frame.channel) {
            return self.open(&frame, context);
        }
        self.update(now, frame.channel, |channel| {
            channel.receive(frame, context)
        })
        .transpose()?;

        let held_bytes_max = HELD_BYTES_MAX
            + context
                .queues
                .message_bytes_max()
                .saturating_sub(BODY_BYTES_MAX as usize);
        if self.held_bytes > held_bytes_max {
            return Err(Code::RESOURCE_ERROR.because(format!(
                "open transactions and incomplete messages hold more than {held_bytes_max} bytes; commit more often"
            )));
        }
        Ok(())
    }

    /// Changes a channel, if it exists, and keeps the totals and the deadlines up to date.
    pub(crate) fn update<T>(
        &mut self,
        now: Instant,
        number: u16,
        change: impl FnOnce(&mut Channel) -> T,
    ) -> Option<T> {
        let channel = self.by_number.get_mut(&number)?;

        let was_draining = channel.is_draining();
        self.pending_replies -= channel.pending_replies();
        self.held_bytes -= channel.held_bytes();
        let result = change(channel);
        self.pending_replies += channel.pending_replies();
        self.held_bytes += channel.held_bytes();

        match (was_draining, channel.is_draining()) {
            (false, true) => drop(self.drains.insert(number, now + DRAIN_TIMEOUT)),
            (true, false) => drop(self.drains.remove(&number)),
            _ => {}
        }
        if channel.is_closed() {
            self.by_number.remove(&number);
        }
        Some(result)
    }

    /// Begins to close all channels, for the end of the connection.
    pub(crate) fn drain(&mut self, now: Instant, context: &mut Context) {
        for number in self.by_number.keys().copied().collect::<Vec<_>>() {
            self.update(now, number, |channel| channel.drain(None, context));
        }
    }

    /// Ends the channels that have drained for too long.
    pub(crate) fn tick(&mut self, now: Instant, context: &mut Context) {
        let due: Vec<_> = self
            .drains
            .iter()
            .filter(|(_, at)| **at <= now)
            .map(|(number, _)| *number)
            .collect();
        for number in due {
            self.update(now, number, |channel| channel.end(context));
        }
    }

    fn open(&mut self, frame: &Frame, context: &mut Context) -> Result<(), Exception> {
        let count = self.by_number.len();
        let max = self.count_max;
        if count >= max.into() {
            return Err(Code::NOT_ALLOWED.because(format!(
                "number of channels opened ({count}) has reached the negotiated channel_max ({max})"
            )));
        }

        let id = channel::decode(frame)?.id();
        if id != channel::OPEN {
            return Err(Code::CHANNEL_ERROR
                .because("expected 'channel.open'")
                .in_method(id));
        }

        let session = SessionId {
            connection: self.connection,
            number: frame.channel.into(),
        };
        self.by_number
            .insert(frame.channel, Box::new(Channel::open(session, context)));
        Ok(())
    }
}
