//! The answers to requests. They are sent in the order of the requests, each once its request's
//! writes are committed.

use std::collections::VecDeque;

use super::{Client, ConsumerNumber, Context, Event, control};
use crate::{Error, Exception};

/// The pending answer to one request.
#[derive(Debug, Clone, Default)]
struct Answer {
    /// The number of confirms and barriers that it still waits for.
    waits: u32,
    error: Option<Error>,
    /// The consumer to start once this answer is sent.
    starts: Option<ConsumerNumber>,
}

/// The pending answers of a client, in the order of its requests.
#[derive(Debug, Clone, Default)]
pub(super) struct Answers {
    waiting: VecDeque<Answer>,
    /// The number of the first answer in `waiting`. An answer's number is the ticket of its sends.
    first: u64,
    /// The numbers of the answers whose barrier has not come.
    barriers: VecDeque<u64>,
    /// The answer to the current request.
    next: Answer,
    is_wanted: bool,
    awaits_writes: bool,
}

impl Answers {
    /// Makes the current answer wait for all sends and acks so far, not only for definitions.
    pub(crate) fn defer_until_written(&mut self) {
        self.awaits_writes = true;
    }

    pub(crate) fn start_after(&mut self, consumer: ConsumerNumber) {
        self.next.starts = Some(consumer);
    }

    /// The confirm ticket for a send of the current request. `None` if no answer is wanted.
    pub(crate) fn ticket(&mut self) -> Option<u64> {
        self.next.waits += u32::from(self.is_wanted);
        self.is_wanted
            .then(|| self.first + self.waiting.len() as u64)
    }

    pub(crate) fn confirm(&mut self, ticket: u64, accepted: bool) {
        let Some(answer) = self
            .waiting
            .get_mut(ticket.wrapping_sub(self.first) as usize)
        else {
            return;
        };
        answer.waits -= 1;
        if !accepted {
            let text = "The message was refused: its queue is at its length limit, or its Kafka topic has not taken it";
            answer
                .error
                .get_or_insert(Exception::ResourceAllocation.because(text));
        }
    }

    pub(crate) fn barrier(&mut self) {
        if let Some(number) = self.barriers.pop_front() {
            self.confirm(number, true);
        }
    }
}

impl Client {
    /// Begins a request. All calls until `end_request` are part of it.
    pub fn begin_request(&mut self, wants_answer: bool) {
        self.answers.is_wanted = wants_answer;
        self.answers.awaits_writes = false;
    }

    /// Ends a request. True if an `Event::Answer` will follow: if one was wanted, or after an
    /// error.
    pub fn end_request(&mut self, result: Result<(), Error>, context: &mut Context) -> bool {
        let answers = &mut self.answers;
        let mut answer = Answer {
            error: result.err(),
            ..std::mem::take(&mut answers.next)
        };
        if !answers.is_wanted && answer.error.is_none() {
            answer
                .starts
                .inspect(|consumer| self.start(*consumer, context));
            return false;
        }

        if self.has_logged_in {
            answer.waits += 1;
            answers
                .barriers
                .push_back(answers.first + answers.waiting.len() as u64);
            context
                .queues
                .barrier(control(self.id), answers.awaits_writes);
        }

        answers.waiting.push_back(answer);
        self.give_answers(context);
        true
    }

    pub(crate) fn pending_answers(&self) -> usize {
        self.answers.waiting.len()
    }

    pub(super) fn give_answers(&mut self, context: &mut Context) {
        while let Some(answer) = self
            .answers
            .waiting
            .pop_front_if(|answer| answer.waits == 0)
        {
            self.answers.first += 1;
            self.events
                .push_back(Event::Answer(answer.error.map_or(Ok(()), Err)));
            answer
                .starts
                .inspect(|consumer| self.start(*consumer, context));
        }
    }
}
