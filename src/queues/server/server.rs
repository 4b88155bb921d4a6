//! The queue server's top level: its states, and the order of the work in a turn.
//!
//! It is `Loading` until the journal is read. Then it is `Running`, or `Blocked` while publishers
//! must wait. From any of these it ends as `Fenced`, `Failed` or, after `ShutDown`, `Stopped`; that
//! state is its last output.
//!
//! A server that shares its journal with other processes stays `Loading` while it is a standby
//! (`standby`). Such servers join a Kafka group that decides which of them is active, and each
//! leaves that group before it reports its final state.

use std::collections::VecDeque;

use bytes::Bytes;
use tabmq_base::time::{Duration, Instant, Skew, earliest};
use tabmq_client::ClientOptions;
use tabmq_client::net::Net;
use tabmq_queues::faults::{Hit, Rule};
use tabmq_queues::{ConnectionId, Limits, Name, PortUsers, Queues};

use crate::brokers::{Brokers, Owner, renumbered};
use crate::clock::Clock;
use crate::emptying::{self, Emptying};
use crate::handler::Block;
use crate::host::{Input, Options, Output, Sharing, SocketId, State};
use crate::journal::{Damage, FatalError, Journal, Stall, StorageFault};
use crate::progress;
use crate::protocol::Peer;
use crate::requests::{Requests, unavailable};
use crate::sockets::Sockets;
use crate::standby::Failover;
use crate::topics::Topics;

/// Above this many uncommitted bytes, publishers wait for the journal.
const UNCOMMITTED_BYTES_MAX: usize = 8 << 20;
/// Above this many bytes of messages that exist only in memory, publishers wait. Queues page their
/// messages out earlier, so only messages bound for streams reach this limit.
const TRANSIENT_BYTES_MAX: usize = 256 << 20;
/// If a turn is at least this late, the server assumes that the process was paused.
const PAUSE_MIN: Duration = Duration::from_secs(1);
/// How long `ShutDown` waits for the journal.
const SHUTDOWN_WAIT: Duration = Duration::from_secs(5);
/// `request.timeout.ms` for brokers.
const BROKER_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a server that has ended tries to leave the failover group.
const LEAVE_WAIT: Duration = Duration::from_secs(1);
/// How often the server checks whether another one has taken the journal, while its role in the
/// failover group is in doubt (`Failover::is_contested`).
const CONTESTED_CHECK: Duration = Duration::from_millis(400);
const STANDBY: &str = "The queue server is a standby.";
const LOW_ON_MEMORY: &str = "low on memory";
const ENDED: &str = "The queue server has ended.";

/// The queue server, as a state machine that a host drives in turns.
#[derive(Debug, Clone)]
pub struct Server {
    now: Instant,
    started_at: Instant,
    /// The deadline that the host was given.
    wake_at: Option<Instant>,
    state: State,
    /// After `ShutDown`, when the server ends at the latest.
    stop_at: Option<Instant>,
    brokers: Brokers,
    /// The connections of the journal.
    net: Net,
    journal: Journal,
    failover: Option<Box<Failover>>,
    /// The end of a pause in which a standby may have taken over. Outputs wait until a takeover is
    /// ruled out, for at most `BROKER_TIMEOUT`. Fencing is not enough, because it stops only
    /// journal writes, and transient messages are confirmed without any.
    resumed_at: Option<Instant>,
    /// Once the server has ended, the deadline for leaving the failover group.
    leaving_until: Option<Instant>,
    topics: Topics,
    queues: Option<Queues>,
    sockets: Sockets,
    requests: Requests,
    /// The host's pending requests to delete all messages, for a reset.
    emptying: Emptying,
    /// The alarm that all sockets have been told of, if one is in force.
    alarm: Option<Block>,
    /// Counts sockets and management requests. Sockets get odd connection ids, and requests even
    /// ones.
    connections: u64,
    limits: Limits,
    is_tracing: bool,
    is_recording: bool,
    is_separate_from_kafka: bool,
    allows_anonymous_jms: bool,
    /// The injected faults, which are kept here until the queues are loaded.
    fault_rules: Vec<Rule>,
    clock: Clock,
    outputs: VecDeque<Output>,
}

impl Server {
    /// A server that begins to load in its first turn.
    pub fn new(now: Instant, options: Options) -> Self {
        let Options {
            bootstrap,
            seed,
            cache_bytes,
        } = options;
        let mut net = Net::new("tabmq-queues".to_owned(), bootstrap.clone(), BROKER_TIMEOUT);
        let streams = ClientOptions {
            client_id: "tabmq-streams".to_owned(),
            bootstrap,
            request_timeout: BROKER_TIMEOUT,
        };
        net.forbid_creation();

        Self {
            now,
            started_at: now,
            wake_at: Some(now),
            state: State::Loading,
            stop_at: None,
            journal: Journal::new(now, &mut net, tabmq_queues::Options { seed, cache_bytes }),
            net,
            failover: None,
            resumed_at: None,
            leaving_until: None,
            brokers: Brokers::default(),
            topics: Topics::new(streams, seed),
            queues: None,
            sockets: Sockets::default(),
            requests: Requests::default(),
            emptying: Emptying::default(),
            alarm: None,
            connections: 0,
            limits: Limits::default(),
            is_tracing: false,
            is_recording: false,
            is_separate_from_kafka: false,
            allows_anonymous_jms: false,
            fault_rules: Vec::new(),
            clock: Clock::default(),
            outputs: VecDeque::from([Output::State(State::Loading)]),
        }
    }

    /// A server whose journal other processes may use too. It runs its startup checks (`Preflight`)
    /// and waits for `admit`. Only then does it fence the previous server.
    pub fn sharing(now: Instant, options: Options, sharing: Sharing) -> Self {
        let mut server = Self::new(now, options.clone());
        server.failover = Some(Box::new(Failover::new(
            now,
            &mut server.net,
            &options,
            sharing,
        )));
        server
    }

    /// From now on, no topic is a stream, and a new stream's topic begins with `amq.stream.`.
    /// Call it before the first turn.
    pub fn separate_from_kafka(&mut self) {
        self.is_separate_from_kafka = true;
    }

    /// The topics that streams had created under their own names before the separation. The queues
    /// may keep using them.
    pub fn kept_topics(&self) -> Vec<Name> {
        self.queues
            .as_ref()
            .map(Queues::kept_topics)
            .unwrap_or_default()
    }

    /// Lets JMS clients in without a login; other clients still need one. JMS clients in other
    /// processes can then reach only JMS's own virtual host, and are refused if JMS has none.
    /// Call it before the first turn.
    pub fn open_jms(&mut self) {
        self.allows_anonymous_jms = true;
    }

    /// Replaces the injected faults.
    pub fn set_faults(&mut self, rules: Vec<Rule>) {
        *self
            .queues
            .as_mut()
            .map_or(&mut self.fault_rules, |queues| &mut queues.faults().rules) = rules;
    }

    /// Returns the calls that the faults have hit since this was last called.
    pub fn take_hits(&mut self) -> Vec<Hit> {
        self.queues
            .as_mut()
            .map(|queues| std::mem::take(&mut queues.faults().hits))
            .unwrap_or_default()
    }

    /// Moves the queues' clock until it is `ahead` of their clients' clock. Before the queues are
    /// loaded, it jumps there in one step.
    pub fn advance_to(&mut self, ahead: Duration) {
        self.clock.target = self.clock.target.max(ahead);
    }

    /// True until all timers that `advance_to` has made due have fired.
    pub fn is_advancing(&self) -> bool {
        self.clock.is_moving()
    }

    /// The last skew that was set. At first both clocks are the same.
    pub fn skew(&self) -> Skew {
        self.net.skew()
    }

    /// Sets how dates differ from `now`. A host calls it before each input.
    pub fn set_skew(&mut self, skew: Skew) {
        self.net.set_skew(skew);
        self.topics.set_skew(skew);
        self.queues
            .iter_mut()
            .for_each(|queues| queues.set_skew(skew));
    }

    /// Call it before the first turn.
    pub fn set_limits(&mut self, limits: Limits) {
        self.limits = limits;
    }

    /// True while a sharing server is ready to take the journal, and waits for the host to call
    /// `admit` or `decline`.
    pub fn is_asking(&self) -> bool {
        self.is_open()
            && self
                .failover
                .as_ref()
                .is_some_and(|it| it.awaits_admission())
    }

    /// Lets the server take the journal. Standbys show `label` as the location of the active
    /// server.
    pub fn admit(&mut self, now: Instant, label: String) {
        self.set_time(now);
        self.failover
            .iter_mut()
            .for_each(|it| it.admit(now, label.clone()));
    }

    /// Keeps a standby waiting, for this reason. It asks again unless another server takes over.
    pub fn decline(&mut self, now: Instant, reason: String) {
        self.set_time(now);
        self.failover
            .iter_mut()
            .for_each(|it| it.decline(now, reason.clone()));
    }

    /// Tells the server whether the host's thread for client I/O is stalled. During a stall, a
    /// sharing server sends no heartbeats.
    pub fn set_host_stalled(&mut self, now: Instant, is_stalled: bool) {
        self.set_time(now);
        self.failover
            .iter_mut()
            .for_each(|it| it.set_suspended(is_stalled));
        if !is_stalled {
            self.hold_outputs_after_pause();
        }
    }

    /// Why a standby waits, while it does.
    pub fn standby_reason(&self) -> Option<&str> {
        self.failover
            .as_ref()
            .filter(|_| !self.has_ended())?
            .reason()
    }

    /// The next warning that does not concern the queues.
    pub fn pop_warning(&mut self) -> Option<String> {
        let before_start = self.failover.as_mut().and_then(|it| it.pop_warning());
        before_start
            .or_else(|| self.journal.pop_warning())
            .or_else(|| self.topics.pop_warning())
    }

    /// Takes one input.
    pub fn take(&mut self, now: Instant, input: Input) {
        self.set_time(now);
        let is_open = self.is_open();

        match input {
            Input::Kafka(input) => match self.brokers.route(&input) {
                Some((Owner::Journal, conn)) => {
                    self.net.take::<()>(now, renumbered(input, conn));
                }
                Some((Owner::Topics, conn)) => self.topics.take(now, renumbered(input, conn)),
                Some((Owner::Producer, conn)) => {
                    self.topics.take_for_producer(now, renumbered(input, conn))
                }
                Some((Owner::Group, conn)) => {
                    if let Some(failover) = &mut self.failover {
                        failover.take(now, renumbered(input, conn));
                    }
                }
                None => {}
            },
            Input::Accepted(id, name, peer) => self.accept(id, name, peer),
            Input::Bytes(id, bytes) => self.receive(id, bytes),
            Input::Written(id, bytes) => {
                if let Some(queues) = &mut self.queues {
                    self.sockets.written(id, bytes, queues);
                }
            }
            Input::Closed(id) => self.sockets.remove(now, id, self.queues.as_mut()),
            Input::Request(call, _) if !is_open => self.outputs.push_back(unavailable(call, ENDED)),
            Input::Request(call, _) if self.refuses_clients() => {
                self.outputs.push_back(unavailable(call, STANDBY))
            }
            Input::Request(call, request) if progress::is_asked_by(&request) => {
                // The SDK's `drained()` waits until the acks are stored, so write them now.
                self.journal.hurry();
                let Self {
                    queues,
                    topics,
                    state,
                    started_at,
                    ..
                } = self;
                let response =
                    progress::answer(&request.body, queues.as_ref(), topics, state, *started_at);
                self.outputs.push_back(Output::Response(call, response));
            }
            Input::Request(call, request) if emptying::is_asked_by(&request) => {
                self.emptying.accept(call, &request.body, &mut self.outputs);
            }
            Input::Request(call, request) => {
                self.connections += 1;
                if !self
                    .requests
                    .accept(now, call, ConnectionId(2 * self.connections), request)
                {
                    self.outputs
                        .push_back(unavailable(call, "Too many requests are under way."));
                }
                self.serve_pending();
            }
            Input::Trace(is_on) => {
                self.is_tracing = is_on;
                if let Some(queues) = &mut self.queues {
                    queues.set_tracing(is_on);
                }
            }
            Input::ShutDown => {
                self.stop_at.get_or_insert(now + SHUTDOWN_WAIT);
                self.queues.iter_mut().for_each(Queues::pause_shovels);
                self.close_sockets();
            }
        }
    }

    fn accept(&mut self, socket: SocketId, name: String, peer: Peer) {
        self.connections += 1;

        if !(self.is_open()
            && !self.refuses_clients()
            && self
                .sockets
                .accept(socket, ConnectionId(2 * self.connections - 1), name, peer))
        {
            self.outputs.push_back(Output::Close(socket));
        }

        self.serve_pending();
    }

    /// Sets the users of the port that this client connected to. Call it after `Input::Accepted`
    /// and before the client's bytes. ActiveMQ's protocols then let only these users log in.
    /// RabbitMQ's protocols also let in the users of the journal, but not guest with the password
    /// guest.
    pub fn set_port_users(&mut self, socket: SocketId, users: PortUsers) {
        self.sockets.set_port_users(socket, users);
    }

    /// Switches the recording of recent traffic on or off. The management API reads it.
    pub fn set_recording(&mut self, now: Instant, is_on: bool) {
        self.set_time(now);
        self.is_recording = is_on;
        if let Some(queues) = &mut self.queues {
            queues.set_recording(is_on);
        }
    }

    /// Ends a turn: the records of all inputs since the last one share batches. Then the host polls
    /// until `Wait`.
    pub fn turn(&mut self, now: Instant) {
        self.set_time(now);
        if self.has_ended() {
            return self.leave();
        }

        match self.work() {
            Err(FatalError::Fenced) => self.end(State::Fenced),
            Err(FatalError::Failed(reason)) => self.end(State::Failed(reason)),
            Ok(()) if self.may_stop() => self.end(State::Stopped),
            Ok(()) => self.wake_at = self.deadline(),
        }
    }

    /// The next output.
    pub fn poll_output(&mut self) -> Output {
        let kafka = self.brokers.pop().map(Output::Kafka);
        let outputs = self.resumed_at.is_none().then_some(&mut self.outputs);
        kafka
            .or_else(|| outputs?.pop_front())
            .unwrap_or(Output::Wait(self.wake_at))
    }

    /// The queues, once they are loaded, and until the server ends.
    pub fn queues(&self) -> Option<&Queues> {
        self.queues.as_ref()
    }

    /// The reason why the server is still `Loading`, if a broker has given one.
    pub fn obstacle(&self) -> Option<String> {
        let before_start = self
            .failover
            .as_ref()
            .and_then(|it| it.pending_reason(self.now));
        before_start
            .or_else(|| self.journal.pending_reason(self.now))
            .filter(|_| !self.has_ended())
    }

    /// What was found wrong with the journal since the last call.
    pub fn take_damage(&mut self) -> Vec<Damage> {
        self.journal.take_damage()
    }

    fn is_open(&self) -> bool {
        self.stop_at.is_none() && !self.has_ended()
    }

    fn refuses_clients(&self) -> bool {
        self.failover
            .as_ref()
            .is_some_and(|it| it.refuses_clients())
    }

    /// Holds the outputs back after a pause, because a standby may have taken over meanwhile.
    fn hold_outputs_after_pause(&mut self) {
        if self.failover.is_some() && self.queues.is_some() {
            self.resumed_at = Some(self.now);
        }
    }

    fn has_ended(&self) -> bool {
        matches!(
            self.state,
            State::Fenced | State::Failed(_) | State::Stopped
        )
    }

    /// Sets the clock. After a pause of the process, the deadlines of clients are postponed, so
    /// that they don't all expire at once. Messages still age by the full time.
    fn set_time(&mut self, now: Instant) {
        let before = std::mem::replace(&mut self.now, now);
        let late = self
            .wake_at
            .map_or(Duration::ZERO, |at| now.since(at.max(before)));

        if late >= PAUSE_MIN {
            self.sockets.postpone(late);
            self.requests.postpone(late);
            self.journal.postpone(late);
            self.stop_at = self.stop_at.map(|at| at + late);
        }
        if late >= PAUSE_MIN
            || self
                .failover
                .as_ref()
                .is_some_and(|it| it.is_long_pause(late))
        {
            self.hold_outputs_after_pause();
        }

        if let Some(queues) = &mut self.queues {
            if late >= PAUSE_MIN {
                queues.postpone(late);
            }
            queues.tick(now);
        }
    }

    fn receive(&mut self, id: SocketId, bytes: Bytes) {
        let Some(queues) = &mut self.queues else {
            return self.sockets.keep(id, bytes);
        };
        let block = current_block(&self.journal, queues, self.alarm);
        self.sockets.receive(self.now, id, bytes, block, queues);
    }

    /// Serves the sockets and requests that wait, if the queues are loaded.
    fn serve_pending(&mut self) {
        let Some(queues) = &mut self.queues else {
            return;
        };
        self.requests.start(self.now, queues, &self.sockets);

        let refuses_jms = self.allows_anonymous_jms && !queues.is_jms_separate();
        while let Some(queues) = &mut self.queues
            && let Some((id, received)) = self.sockets.start(self.now, refuses_jms, queues)
        {
            received
                .into_iter()
                .for_each(|bytes| self.receive(id, bytes));
        }
    }

    /// Does the work of one turn: takes the brokers' responses, loads the queues if they are not
    /// loaded yet, and serves them.
    fn work(&mut self) -> Result<(), FatalError> {
        let now = self.now;
        loop {
            self.net.tick(now);
            while let Some((tag, answer)) = self.net.pop_result(now) {
                match &mut self.failover {
                    Some(failover) if !failover.is_active() => {
                        failover.handle_response(now, &mut self.net, tag, answer)?
                    }
                    _ => self.journal.handle_response(
                        now,
                        &mut self.net,
                        tag,
                        answer,
                        self.queues.as_mut(),
                    )?,
                }
            }

            if self.advance_failover()?
                && self.queues.is_none()
                && let Some(queues) = self.journal.load(now, &mut self.net)?
            {
                let queues = self.queues.insert(queues);
                queues.set_limits(self.limits);
                queues.jump_to(self.clock.target);
                queues.faults().rules = std::mem::take(&mut self.fault_rules);
                queues.set_tracing(self.is_tracing);
                queues.set_recording(self.is_recording);
                if self.is_separate_from_kafka {
                    queues.separate_from_kafka();
                }
                if self.allows_anonymous_jms {
                    queues.separate_jms();
                }
                self.serve_pending();
            }

            self.serve()?;
            self.requests.flush(now, &mut self.outputs);
            while let Some(output) = self.net.pop_output() {
                self.brokers.push(Owner::Journal, output);
            }
            // A request that can't be sent fails at once, and this turn must handle that result
            // too.
            if !self.net.has_results() {
                return Ok(());
            }
        }
    }

    /// Advances the failover, if the journal is shared. True if this server may use the journal.
    fn advance_failover(&mut self) -> Result<bool, FatalError> {
        let now = self.now;
        let Some(failover) = &mut self.failover else {
            return Ok(true);
        };
        failover.advance(now, &mut self.net, &mut self.brokers, &mut self.journal)?;
        if failover.is_contested() {
            self.journal.check_within(now, CONTESTED_CHECK);
        }
        self.resumed_at
            .take_if(|at| now.since(*at) >= BROKER_TIMEOUT || self.journal.was_unfenced_at(*at));
        Ok(failover.is_active())
    }

    /// Passes the queues' outputs to clients and their records to brokers, until none are left.
    fn serve(&mut self) -> Result<(), FatalError> {
        let now = self.now;
        let Some(queues) = &mut self.queues else {
            return Ok(());
        };
        self.journal.commit(now, &mut self.net, queues)?;

        // The state is reported first, so that the host learns of a change before any client does.
        report_state(
            &mut self.state,
            self.journal.stall(),
            self.alarm,
            &mut self.requests,
            &mut self.outputs,
        );

        if self
            .emptying
            .start(now, queues, &mut self.topics, &mut self.sockets)
        {
            // A reset also undoes `advanceTime`.
            self.clock = Clock::default();
            queues.jump_to(Duration::ZERO);
        }

        self.sockets.tick(now, queues);
        loop {
            self.topics.advance(now, queues, &mut self.brokers);
            while let Some(output) = queues.pop_output() {
                match output.connection() {
                    connection if connection.0 % 2 == 1 => {
                        self.sockets.output(now, connection, output, queues)
                    }
                    _ => self.requests.output(output, queues),
                }
            }

            queues.maintain();
            let alarm =
                current_block(&self.journal, queues, self.alarm).filter(|block| block.is_alarm);
            // Repeating JMS schedules publish too, so an alarm pauses them.
            queues.block_repetitions(alarm.is_some());
            if std::mem::replace(&mut self.alarm, alarm) != alarm
                && let Some(alarm) = alarm
            {
                self.sockets.block_all(now, alarm, queues);
            }

            let is_blocked = current_block(&self.journal, queues, self.alarm).is_some();
            let fault = self.journal.storage_fault();
            if self.topics.serve(now, queues)
                || self.sockets.serve_notices(queues)
                || self.sockets.serve_jobs(now, is_blocked, fault, queues)
                || self.clock.step(queues)
            {
                continue;
            }

            // Each blocked socket may have a whole window of publishes waiting, so they are
            // unblocked one at a time.
            let has_unblocked = current_block(&self.journal, queues, self.alarm).is_none()
                && self.sockets.unblock_next(now, queues);
            if !has_unblocked && !self.sockets.flush(now, queues, &mut self.outputs) {
                break;
            }
        }

        report_state(
            &mut self.state,
            self.journal.stall(),
            self.alarm,
            &mut self.requests,
            &mut self.outputs,
        );

        if self.sockets.take_awaited_removal()
            || self.clock.is_moving()
            || self.emptying.is_storing()
        {
            self.journal.hurry();
        }
        self.journal.send(now, &mut self.net, queues);

        self.emptying.flush(queues, &self.topics, &mut self.outputs);
        self.outputs
            .extend(std::iter::from_fn(|| queues.pop_event()).map(Output::Event));
        Ok(())
    }

    /// True after `ShutDown`, once the journal has stored what it can, or the time is up.
    fn may_stop(&self) -> bool {
        let Some(stop_at) = self.stop_at else {
            return false;
        };
        let is_committed = |queues: &Queues| {
            queues.uncommitted_bytes() == 0 && self.journal.is_idle() && self.topics.is_idle()
        };
        let is_done = |queues: &Queues| match self.journal.stall() {
            None => is_committed(queues),
            Some(Stall::Storage(_)) => !queues.has_removals(),
            Some(Stall::Unavailable) => true,
        };

        stop_at <= self.now || self.queues.as_ref().is_none_or(is_done)
    }

    fn close_sockets(&mut self) {
        let reason = "broker forced connection closure with reason 'shutdown'";
        self.sockets
            .close_all(self.now, reason, self.queues.as_mut(), &mut self.outputs);
    }

    /// Closes all clients, and begins to leave the group. `leave` then reports the final state.
    fn end(&mut self, state: State) {
        // Another server may have taken over during the pause, so the outputs that were held back
        // must not reach the clients.
        if self.resumed_at.take().is_some() && state != State::Stopped {
            self.outputs.retain_mut(|output| {
                if let Output::Response(call, _) = output {
                    *output = unavailable(*call, ENDED);
                }
                !matches!(output, Output::Send(..))
            });
        }

        self.close_sockets();
        self.requests.refuse_all(ENDED, &mut self.outputs);
        self.emptying.refuse_all(ENDED, &mut self.outputs);

        self.queues = None;
        self.state = state;
        self.leaving_until = Some(self.now + LEAVE_WAIT);
        self.failover.iter_mut().for_each(|it| it.begin_leaving());
        self.leave();
    }

    /// Reports the end once the server has left its group.
    fn leave(&mut self) {
        let Some(until) = self.leaving_until else {
            return;
        };

        self.wake_at = self
            .failover
            .as_mut()
            .and_then(|it| it.leave(self.now, &mut self.brokers, until));
        if self.wake_at.is_none() {
            self.leaving_until = None;
            self.brokers.close();
            self.outputs.push_back(Output::State(self.state.clone()));
        }
    }

    fn deadline(&self) -> Option<Instant> {
        let deadlines = [
            self.net.next_deadline(),
            self.journal.deadline(self.now),
            self.failover.as_ref().and_then(|it| it.deadline(self.now)),
            self.resumed_at.map(|at| at + BROKER_TIMEOUT),
            self.queues.as_ref().and_then(Queues::deadline),
            self.queues
                .as_ref()
                .and_then(|_| self.topics.deadline(self.now)),
            self.sockets.deadline(),
            self.requests.deadline(),
            self.clock.is_interrupted.then_some(self.now),
        ];

        deadlines
            .into_iter()
            .fold(self.stop_at, earliest)
            .map(|at| at.max(self.now))
    }
}

/// Tells the host and the health checks whether publishers are blocked, and why.
fn report_state(
    state: &mut State,
    stall: Option<Stall>,
    alarm: Option<Block>,
    requests: &mut Requests,
    outputs: &mut VecDeque<Output>,
) {
    let reason = match stall {
        Some(Stall::Storage(StorageFault::Full)) => Some("diskFull"),
        Some(Stall::Storage(StorageFault::Failing)) => Some("storageFailed"),
        _ if alarm.is_some_and(|alarm| alarm.reason == LOW_ON_MEMORY) => Some("lowMemory"),
        Some(Stall::Unavailable) => Some("unavailable"),
        None => None,
    };
    requests.set_blocked(reason);

    let new_state = reason.map_or(State::Running, State::Blocked);
    if *state != new_state {
        *state = new_state.clone();
        outputs.push_back(Output::State(new_state));
    }
}

/// Returns the reason why publishers must wait, if there is one. `alarm` is the alarm in force. A
/// memory alarm ends well below the bound that raises it, or each message would raise it again.
fn current_block(journal: &Journal, queues: &Queues, alarm: Option<Block>) -> Option<Block> {
    let is_low = alarm.is_some_and(|alarm| alarm.reason == LOW_ON_MEMORY);
    let transient_bytes_max = if is_low {
        TRANSIENT_BYTES_MAX / 8 * 7
    } else {
        TRANSIENT_BYTES_MAX
    };

    let is_behind = queues.uncommitted_bytes() > UNCOMMITTED_BYTES_MAX;
    let (reason, is_alarm) = match journal.stall() {
        Some(Stall::Storage(StorageFault::Full)) => ("low on disk", true),
        Some(Stall::Storage(StorageFault::Failing)) => ("storage failure", true),
        _ if queues.transient_bytes() > transient_bytes_max => (LOW_ON_MEMORY, true),
        Some(Stall::Unavailable) if is_behind => ("journal unavailable", true),
        _ if is_behind => ("flow", false),
        _ => return None,
    };
    Some(Block { reason, is_alarm })
}
