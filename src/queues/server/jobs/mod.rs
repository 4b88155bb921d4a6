//! A connection of `tabmq/jobs`. No port speaks this protocol, so it has no login.
//!
//! It offers what AMQP lacks: finding a message by its id, moving it without sending it again, and
//! refusing it when the disk is full. The rules for attempts and backoff are in the client.

mod frame;
mod pause;
mod roster;
mod watch;

use std::collections::VecDeque;

use bytes::{Bytes, BytesMut};
use tabmq_base::time::Instant;
use tabmq_queues::jms::{VHOST, fields};
use tabmq_queues::{
    Client, Commit, ConnectionId, Delivery, DeliveryId, Error, ErrorKind, JobPause, JobQueue,
    Message, NewJob, Outcome, Output, Queues, SessionId, Table, Value,
};

use crate::host::WINDOW_BYTES;
use crate::journal::StorageFault;
use frame::{Op, Request, Response};
pub(crate) use roster::Roster;
use watch::{Notice, Watch};

const FAILURE: &str = "x-job-failure";
/// The client keeps its unanswered requests far below this.
const INPUT_BYTES_MAX: usize = 64 << 20;

/// What a reply confirms.
#[derive(Debug, Clone)]
enum Write {
    /// A new job. Its id is kept to remove it again if the storage refuses it.
    Added(String),
    /// No new job, because one with the same id exists.
    Found,
    /// A move to another state. False if there was nothing to move.
    Moved(bool),
}

/// A reply that is sent once `commit` is stored.
#[derive(Debug, Clone)]
struct PendingReply<T> {
    commit: Commit,
    call: u64,
    outcome: T,
}

impl<T> PendingReply<T> {
    fn new(commit: Commit, call: u64, outcome: T) -> Self {
        Self {
            commit,
            call,
            outcome,
        }
    }
}

/// The server's side of one connection of `tabmq/jobs`.
#[derive(Debug, Clone, Default)]
pub(crate) struct Connection {
    id: u64,
    name: String,
    jobs_name: String,
    jobs: Option<JobQueue>,
    input: BytesMut,
    pub read: usize,
    pub output: Vec<u8>,
    /// A request that waits for the journal to catch up. Later ones wait behind it.
    next: Option<Request>,
    /// A request whose messages are being read, and its result so far. Only one request reads at a
    /// time, which bounds the memory.
    reading: Option<(Request, Result<bool, Error>)>,
    /// Replies that wait for a commit.
    writes: VecDeque<PendingReply<Write>>,
    /// Replies that wait until a removal is stored.
    removals: VecDeque<PendingReply<bool>>,
    /// Set by a removal that a program awaits, and cleared by the server. `Done` doesn't set it,
    /// because its removal may be written late, like an ack.
    pub awaits_removal: bool,
    watch: Watch,
    /// The pause that the client was last told about.
    told_pause: Option<JobPause>,
    /// Notices to pass on to all connections of the same job queue.
    notices: Vec<Notice>,
    pub is_closed: bool,
}

impl Connection {
    pub(crate) fn new(id: ConnectionId, name: String) -> Self {
        Self {
            id: id.0,
            name,
            ..Self::default()
        }
    }

    pub(crate) fn receive(&mut self, bytes: &[u8]) {
        self.input.extend_from_slice(bytes);
        self.read += bytes.len();
        self.watch.has_heard = true;
        self.is_closed |= self.input.len() > INPUT_BYTES_MAX;
    }

    /// The name of its job queue, once it has opened one.
    pub(crate) fn jobs_name(&self) -> Option<&str> {
        self.jobs.as_ref().map(|_| self.jobs_name.as_str())
    }

    /// True while a request or a reply waits for the journal, or for the client to read its output.
    pub(crate) fn is_waiting(&self) -> bool {
        self.next.is_some() || !self.writes.is_empty() || !self.removals.is_empty()
    }

    /// Does what is due. `Roster` says when to call it. True if the queues may have new outputs.
    pub(crate) fn serve(
        &mut self,
        now: Instant,
        is_blocked: bool,
        fault: Option<StorageFault>,
        queues: &mut Queues,
    ) -> bool {
        // If a queue was deleted, the client connects again, which declares it.
        self.is_closed |= self
            .jobs
            .as_ref()
            .is_some_and(|jobs| jobs.counts(queues).is_none());

        let mut has_worked = false;
        while let Some(request) = self.next_request() {
            // `Unused` waits too. If it overtook the last `Add` of a closed tab, it would report
            // that job's files as unused.
            let waits_for_journal =
                matches!(request.op, Op::Add | Op::Fail | Op::Retry | Op::Unused);
            let call = request.call;
            let returns_jobs = matches!(request.op, Op::Failed | Op::List);
            if waits_for_journal && is_blocked && fault.is_none()
                || returns_jobs && self.output.len() > WINDOW_BYTES
            {
                self.next = Some(request);
                break;
            }

            has_worked = true;
            if let Err(error) = self.carry_out(now, request, fault, queues) {
                self.send(&Response::Refusal {
                    call,
                    reason: &error.text,
                });
            }
        }

        self.reply(fault, queues);
        has_worked |= self.follow_pause(now, queues);
        self.watch(now, queues) || has_worked
    }

    pub(crate) fn take_output(&mut self, output: Output, queues: &mut Queues) {
        match output {
            Output::Delivery(_, delivery) => match (delivery.id, &self.reading) {
                (Some(id), _) => match &self.jobs {
                    Some(jobs) if jobs.held(queues, id).is_none() => jobs.release(queues, id),
                    _ => self.send_job(0, id.0, &delivery),
                },
                (
                    None,
                    Some((
                        Request {
                            call,
                            op: Op::Failed | Op::List,
                            ..
                        },
                        _,
                    )),
                ) => self.send_job(*call, delivery.message_id.0, &delivery),
                (None, Some((request, _))) => {
                    let request = request.clone();
                    let result = self.move_job(&request, &delivery, queues);
                    self.reading = Some((request, result));
                }
                (None, None) => {}
            },
            Output::Barrier(_) => match self.reading.take() {
                Some((
                    Request {
                        call,
                        op: Op::Failed | Op::List,
                        ..
                    },
                    _,
                )) => self.send(&Response::Reply { call, ok: true }),
                Some((
                    Request {
                        op,
                        call,
                        id,
                        note,
                        delay,
                        ..
                    },
                    Ok(ok),
                )) => {
                    self.writes.push_back(PendingReply::new(
                        Commit::latest(queues),
                        call,
                        Write::Moved(ok),
                    ));
                    if ok && op == Op::Fail && delay.is_none() {
                        self.notices.push(Notice::Failed { id, note });
                    }
                }
                Some((Request { call, .. }, Err(error))) => self.send(&Response::Refusal {
                    call,
                    reason: &error.text,
                }),
                None => {}
            },
            Output::Confirm { .. } => {}
            Output::Cancelled(..) | Output::Failed(..) | Output::Evicted { .. } => {
                self.is_closed = true
            }
        }
    }

    /// Tells the worker to stop the running jobs, which a reset has deleted.
    pub(crate) fn cancel_deleted(&mut self) {
        self.send(&Response::Reset);
        self.notices.push(Notice::Cancelled);
    }

    /// The worker's session, and a second one for reading jobs, so that no delivery delays a read.
    fn sessions(&self) -> [SessionId; 2] {
        [1, 2].map(|number| SessionId {
            connection: ConnectionId(self.id),
            number,
        })
    }

    fn next_request(&mut self) -> Option<Request> {
        if self.is_closed || self.reading.is_some() {
            return None;
        }
        self.next.take().or_else(|| {
            frame::read(&mut self.input)?
                .inspect_err(|_| self.is_closed = true)
                .ok()
        })
    }

    fn open(&mut self, now: Instant, request: &Request, queues: &mut Queues) -> Result<(), Error> {
        if request.op != Op::Open {
            return Err(ErrorKind::NotImplemented.because("the first request must be 'open'"));
        }

        let [session, reader] = self.sessions();
        let properties = Table::from_iter([("connection_name", Value::text(&request.note))]);
        let vhost = VHOST.into();
        let name = self.name.clone();
        let client = Client {
            vhost,
            name,
            protocol: Some(JobQueue::PROTOCOL),
            properties,
            ..Client::default()
        };

        queues.connect(session.connection, client)?;
        queues.open_session(reader);
        self.jobs = Some(JobQueue::open(queues, session, &request.name)?);
        self.jobs_name = request.name.clone();
        self.watch.listens = request.listens;

        self.adopt_pause(now, request.pause, queues);
        self.follow_pause(now, queues);
        self.send(&Response::Reply {
            call: request.call,
            ok: true,
        });
        Ok(())
    }

    fn carry_out(
        &mut self,
        now: Instant,
        mut request: Request,
        fault: Option<StorageFault>,
        queues: &mut Queues,
    ) -> Result<(), Error> {
        let call = request.call;
        let delivery = DeliveryId(request.tag);
        let [_, reader] = self.sessions();
        let Some(jobs) = &mut self.jobs else {
            return self.open(now, &request, queues);
        };

        if (request.op == Op::Probe || request.op == Op::Add && request.is_repeat)
            && let Some((_, commit)) = jobs.look_up(queues, &request.id)
        {
            if jobs.has_failed(queues, &request.id) {
                self.send(&Response::Kept { id: &request.id });
            }
            self.writes
                .push_back(PendingReply::new(commit, call, Write::Found));
            return Ok(());
        }

        // A retry needs no room: the job runs from memory, and is stored as a failed one until it
        // is done.
        let fault = fault.filter(|_| match request.op {
            Op::Add | Op::Fail => true,
            Op::Retry => !JobQueue::may_move(queues),
            _ => false,
        });
        if let Some(fault) = fault {
            return Err(ErrorKind::Exhausted.because(reason_of(fault)));
        }
        self.awaits_removal |=
            matches!(request.op, Op::Remove | Op::Cancel | Op::Clear | Op::Unused);

        match request.op {
            Op::Add => {
                let Request {
                    id,
                    body,
                    content_type,
                    note: options,
                    files,
                    has_pieces,
                    delay,
                    ..
                } = request;
                let job = NewJob {
                    body,
                    content_type,
                    options,
                    files,
                    has_pieces,
                };
                jobs.add(queues, &id, job, delay.unwrap_or(0))?;
                self.writes.push_back(PendingReply::new(
                    Commit::latest(queues),
                    call,
                    Write::Added(id),
                ));
            }
            Op::Claim => {
                let claimed = jobs.claim(queues, &request.id, request.added);
                if let Some(DeliveryId(tag)) = claimed {
                    self.send(&Response::Claimed {
                        added: request.added,
                        tag,
                    });
                }
                self.send(&Response::Reply {
                    call,
                    ok: claimed.is_some(),
                });
            }
            Op::Done => {
                let is_done = jobs.finish(queues, delivery, &request.id, request.added);
                self.removals
                    .push_back(PendingReply::new(Commit::latest(queues), call, is_done));
                jobs.end_backoff(queues);
                // Another worker may have got the job meanwhile.
                self.notices
                    .extend((is_done && request.tag == 0).then_some(Notice::Cancelled));
                self.notices.extend(is_done.then(|| Notice::done(request)));
            }
            Op::Pause | Op::Resume => {
                self.change_pause(now, &request, queues);
                self.follow_pause(now, queues);
                self.send(&Response::Reply { call, ok: true });
            }
            Op::Remove | Op::Cancel => {
                let is_removed = jobs.remove(queues, &request.id, request.op == Op::Cancel);
                self.removals.push_back(PendingReply::new(
                    Commit::latest(queues),
                    call,
                    is_removed,
                ));
                self.notices
                    .extend((is_removed && request.op == Op::Cancel).then_some(Notice::Cancelled));
            }
            Op::Clear => {
                jobs.clear(queues);
                self.removals
                    .push_back(PendingReply::new(Commit::latest(queues), call, true));
                self.notices.push(Notice::Cancelled);
            }
            Op::Unused => {
                request.ids.retain(|id| jobs.look_up(queues, id).is_none());
                let commit = if request.ids.is_empty() {
                    Commit::latest(queues)
                } else {
                    Commit::new_write(queues)
                };
                self.removals
                    .push_back(PendingReply::new(commit, call, true));
                self.send(&Response::Unused {
                    call,
                    ids: &request.ids,
                });
            }
            Op::Fail | Op::Retry | Op::Failed => {
                let messages = match request.op {
                    Op::Fail => Vec::from_iter(jobs.held(queues, delivery)),
                    Op::Retry => Vec::from_iter(jobs.look_up(queues, &request.id).map(|it| it.0)),
                    _ => jobs.failed_after(queues, request.tag, request.count as usize),
                };
                queues.read_entries(reader, jobs.queue(request.op != Op::Fail), &messages)?;
                queues.barrier(reader, false);
                self.reading = Some((request, Ok(false)));
            }
            Op::List => {
                let page = (request.state, request.added, request.count as usize);
                let rows = jobs.list(queues, reader, page, &request.known);
                let total = jobs.counts(queues).into_iter().flatten().sum();
                self.send(&Response::Rows {
                    call,
                    rows: &rows,
                    total,
                });
                queues.barrier(reader, false);
                self.reading = Some((request, Ok(false)));
            }
            Op::Release => {
                jobs.release(queues, delivery);
                self.send(&Response::Reply { call, ok: true });
            }
            Op::Progress => {
                if jobs.set_progress(queues, delivery, &request.note) {
                    self.notices.push(Notice::Progress {
                        id: request.id,
                        note: request.note,
                    });
                }
            }
            Op::Limit => jobs.set_limit(queues, request.count)?,
            Op::Listen => self.watch.listens = request.listens,
            Op::Counts => {
                self.follow_pause(now, queues);
                self.send_counts(queues);
                self.send(&Response::Reply { call, ok: true });
            }
            Op::Probe => self.send(&Response::Reply { call, ok: true }),
            Op::Open | Op::Pong => {}
        }
        Ok(())
    }

    /// Replaces a job's message by one that has the request's failure. A retry removes the failure.
    fn move_job(
        &self,
        request: &Request,
        delivery: &Delivery,
        queues: &mut Queues,
    ) -> Result<bool, Error> {
        let Some(jobs) = &self.jobs else {
            return Ok(false);
        };
        let [session, _] = self.sessions();
        let old = delivery.message_id;
        let old_location = (jobs.queue(request.op == Op::Retry), old);
        let mut job = Message::clone(&delivery.message);
        let headers = job.properties.headers.get_or_insert_default();

        if request.op == Op::Retry {
            headers.remove(FAILURE);
            let mut result = Ok(false);
            queues.replace_message(session, jobs.queue(true), old, &mut |queues| {
                result = jobs
                    .put_again(queues, old_location, &request.id, job.clone(), Some(0))
                    .map(|()| true);
                result.is_ok()
            });
            return result;
        }

        // It may have been cancelled while it was read.
        if jobs.held(queues, DeliveryId(request.tag)).is_none() {
            return Ok(false);
        }
        headers.set(FAILURE, Value::text(&request.note));
        queues.atomically(|queues| {
            queues.moving(old, |queues| {
                jobs.put_again(queues, old_location, &request.id, job, request.delay)
            })?;
            queues.settle(session, &[DeliveryId(request.tag)], Outcome::Ack);
            Ok(true)
        })
    }

    /// Sends the replies whose writes are stored. While the storage refuses, a new job that isn't
    /// stored is removed and refused. A move succeeds anyway, because the job is still stored in
    /// its old queue.
    fn reply(&mut self, fault: Option<StorageFault>, queues: &mut Queues) {
        while let Some(PendingReply {
            commit,
            call,
            outcome: write,
        }) = self
            .writes
            .pop_front_if(|it| fault.is_some() || it.commit.is_stored(queues))
        {
            let ok = match (write, fault.filter(|_| !commit.is_stored(queues))) {
                (Write::Moved(ok), _) => ok,
                (write, None) => matches!(write, Write::Added(_)),
                (write, Some(fault)) => {
                    if let (Write::Added(id), Some(jobs)) = (write, &mut self.jobs) {
                        jobs.remove(queues, &id, true);
                    }
                    let reason = reason_of(fault);
                    self.send(&Response::Refusal { call, reason });
                    continue;
                }
            };
            self.send(&Response::Reply { call, ok });
        }

        while let Some(PendingReply {
            call, outcome: ok, ..
        }) = self
            .removals
            .pop_front_if(|it| it.commit.is_removed(queues))
        {
            self.send(&Response::Reply { call, ok });
        }
    }

    fn send_job(&mut self, call: u64, tag: u64, delivery: &Delivery) {
        fn text(bytes: Option<&Bytes>) -> Option<&str> {
            std::str::from_utf8(bytes?).ok()
        }
        let message = &delivery.message;
        let job = Response::Job {
            call,
            id: &JobQueue::id_of(delivery),
            tag,
            added: JobQueue::added_of(delivery),
            content_type: text(message.properties.content_type.as_ref()).unwrap_or_default(),
            files: text(fields::text(message, fields::JOB_FILES)),
            options: text(fields::text(message, fields::JOB_OPTIONS)),
            failure: text(fields::text(message, FAILURE)),
            interruptions: delivery
                .extra_headers
                .get(fields::RETURNS)
                .and_then(Value::as_integer)
                .unwrap_or(0),
        };
        frame::write(&mut self.output, &job, &message.body);
    }

    fn send(&mut self, response: &Response) {
        frame::write(&mut self.output, response, &[]);
    }
}

fn reason_of(fault: StorageFault) -> &'static str {
    match fault {
        StorageFault::Full => "the storage is full",
        StorageFault::Failing => "the storage fails",
    }
}
