//! Runs producers, consumers and admin clients against the brokers of a `World`, in its virtual
//! time. The same calls in the same order give the same trace.

use std::cell::{Cell, Ref, RefCell};
use std::collections::BTreeSet;
use std::rc::Rc;

use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_client::{CallId, Client, ClientError, ClientInput};

use super::connected::{ClientNotification, ConnectedClient};
use super::event::ToClient;
use super::world::World;

/// A client, with its results and events.
pub struct ClientDriver<C: Client> {
    connected: ConnectedClient<C>,
    wake_at: Rc<Cell<Option<Instant>>>,
    next_call: u64,
    unanswered: BTreeSet<CallId>,
    /// The results of calls, in order, each with its time.
    pub replies: Vec<(Instant, CallId, Result<C::Reply, ClientError>)>,
    /// The client's events.
    pub events: Vec<(Instant, C::Event)>,
    /// The number of inputs that the client has received.
    pub turns: u64,
    /// Shared by all clients: see `Clients::take_news`.
    has_news: Rc<Cell<bool>>,
}

impl<C: Client> ClientDriver<C> {
    /// Calls without a result yet.
    pub fn unanswered(&self) -> &BTreeSet<CallId> {
        &self.unanswered
    }

    /// The client's state machine.
    pub fn machine(&self) -> &C {
        self.connected.machine()
    }

    fn give(&mut self, world: &mut World, input: ClientInput<C::Call>) {
        self.turns += 1;
        let now = world.now();
        let wake_at = self.connected.give(world, input, |notification| {
            self.has_news.set(true);
            match notification {
                ClientNotification::Reply(call, result) => {
                    assert!(
                        self.unanswered.remove(&call),
                        "{call:?} was answered twice, or never called"
                    );
                    self.replies.push((now, call, result));
                }
                ClientNotification::Event(event) => self.events.push((now, event)),
            }
        });
        self.wake_at.set(wake_at);
    }
}

/// A client of any type, so that `Clients` can keep them all in one list.
trait AnyClient {
    fn wake(&mut self, world: &mut World);
    /// Passes an input to this client. Returns false if the input is for another client.
    fn take(&mut self, world: &mut World, what: &ToClient) -> bool;
    fn hang_up(&mut self, world: &mut World);
}

impl<C: Client> AnyClient for ClientDriver<C> {
    fn wake(&mut self, world: &mut World) {
        self.give(world, ClientInput::Tick);
    }

    fn take(&mut self, world: &mut World, what: &ToClient) -> bool {
        let Some(input) = self.connected.input_for(what) else {
            return false;
        };
        self.give(world, input);
        true
    }

    fn hang_up(&mut self, world: &mut World) {
        self.connected.hang_up(world);
    }
}

/// A client that runs in `Clients`.
pub struct Handle<C: Client> {
    id: usize,
    driver: Rc<RefCell<ClientDriver<C>>>,
}

impl<C: Client> Handle<C> {
    /// Makes a call. Its result will be among the replies.
    pub fn call(&self, world: &mut World, call: C::Call) -> CallId {
        let mut driver = self.driver.borrow_mut();
        driver.next_call += 1;
        let id = CallId(driver.next_call);
        driver.unanswered.insert(id);
        driver.give(world, ClientInput::Call(id, call));
        id
    }

    /// The client, for reading.
    pub fn look(&self) -> Ref<'_, ClientDriver<C>> {
        self.driver.borrow()
    }

    /// Takes the events since the last call of this function.
    pub fn take_events(&self) -> Vec<(Instant, C::Event)> {
        std::mem::take(&mut self.driver.borrow_mut().events)
    }

    /// Takes the results since the last call of this function.
    pub fn take_replies(&self) -> Vec<(Instant, CallId, Result<C::Reply, ClientError>)> {
        std::mem::take(&mut self.driver.borrow_mut().replies)
    }
}

/// A client in the list of `Clients`.
struct RunningClient {
    id: usize,
    client: Rc<RefCell<dyn AnyClient>>,
    /// The time at which the client needs a tick. It is shared with the client, because
    /// `Clients::step` reads it for every client before every step.
    wake_at: Rc<Cell<Option<Instant>>>,
}

/// All clients of a world.
#[derive(Default)]
pub struct Clients {
    /// In the order in which they started.
    running: Vec<RunningClient>,
    last_id: usize,
    has_news: Rc<Cell<bool>>,
}

impl Clients {
    /// Starts a client.
    pub fn add<C: Client + 'static>(&mut self, machine: C) -> Handle<C> {
        let wake_at = Rc::<Cell<Option<Instant>>>::default();
        let driver = Rc::new(RefCell::new(ClientDriver {
            connected: ConnectedClient::new(machine),
            wake_at: wake_at.clone(),
            next_call: 0,
            unanswered: BTreeSet::new(),
            replies: Vec::new(),
            events: Vec::new(),
            turns: 0,
            has_news: self.has_news.clone(),
        }));

        self.last_id += 1;
        self.running.push(RunningClient {
            id: self.last_id,
            client: driver.clone(),
            wake_at,
        });
        Handle {
            id: self.last_id,
            driver,
        }
    }

    /// True if any client has a new result or event since the last call.
    pub(crate) fn take_news(&self) -> bool {
        self.has_news.take()
    }

    /// Ends a client's process. Its connections close.
    pub fn kill<C: Client>(&mut self, world: &mut World, client: &Handle<C>) {
        if let Some(at) = self
            .running
            .iter()
            .position(|running| running.id == client.id)
        {
            self.running.remove(at).client.borrow_mut().hang_up(world);
        }
    }

    /// Stops a client without closing its connections.
    pub fn silence<C: Client>(&mut self, client: &Handle<C>) {
        self.running.retain(|running| running.id != client.id);
    }

    /// Runs the next event of the world or of a client. If that event is later than `until`, this
    /// only moves the time to `until` and returns false.
    pub(crate) fn step(&mut self, world: &mut World, until: Instant) -> bool {
        let wake_at = self
            .running
            .iter()
            .map(|running| running.wake_at.get())
            .fold(None, earliest);
        let limit = wake_at.map_or(until, |at| at.min(until));
        let stepped = world.step(limit.max(world.now()));

        while let Some(what) = world.pop_inbox() {
            for running in &self.running {
                if running.client.borrow_mut().take(world, &what) {
                    break;
                }
            }
        }
        if stepped {
            return true;
        }

        let mut woken = false;
        for running in &self.running {
            if running.wake_at.get().is_some_and(|at| at <= world.now()) {
                running.client.borrow_mut().wake(world);
                woken = true;
            }
        }
        woken
    }

    /// Runs for `duration` of virtual time.
    pub fn run_for(&mut self, world: &mut World, duration: Duration) {
        let until = world.now() + duration;
        while self.step(world, until) {}
    }

    /// Runs until `condition` holds; false if it does not within `limit`.
    pub fn run_until(
        &mut self,
        world: &mut World,
        limit: Duration,
        mut condition: impl FnMut(&World) -> bool,
    ) -> bool {
        let until = world.now() + limit;
        while !condition(world) {
            if !self.step(world, until) {
                return condition(world);
            }
        }
        true
    }
}
