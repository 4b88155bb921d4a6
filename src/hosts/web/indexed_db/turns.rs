//! Fences old owners of a database. A worker may still run although it must no longer write: its
//! tab was frozen and another tab has taken over the cluster, or its page was closed or the worker
//! terminated a moment ago. So every write transaction takes a *turn*: a sequence number that only
//! one transaction can take, and which works as a fencing token.
//!
//! ```text
//! store   key                     value
//! meta    [epoch, life, turn]     null, or a Uint8Array: an entry of the write-ahead log (see `inline`)
//! ```
//!
//! `epoch` is the number of the cluster's owner (`beginOwnership`). A *life* lasts from one opening
//! of the database to the next, and `life` counts them. `turn` counts the write transactions since
//! the opening, which has turn 0.
//!
//! Each transaction adds its row together with its writes. If the row exists, the browser aborts
//! the whole transaction. Opening the database adds the row of the previous life's next turn, so
//! all later writes of that life fail. An owner with a lower epoch can't open the database.
//!
//! One row of each earlier life is kept, the one that ended it. Of the current life only the rows
//! since the last clean-up are kept.
//!
//! Calling `commit` right after the requests saves a round trip to the browser's storage. But
//! Firefox then completes the transaction even if a request fails. So each opening tests this with
//! a turn that is already taken. If the browser aborts the transaction, later ones call `commit` at
//! once; otherwise they call it when their turn is taken.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use js_sys::Array;
use rexie::KeyRange;
use wasm_bindgen::closure::Closure;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{Event, IdbObjectStore, IdbRequest, IdbTransaction};

use tabmq_log::io::IoError;

use super::connection::{Connection, Mode, io_error, store_in, thrown};
use super::inline::InheritedEntries;
use super::migrations::{JOURNAL, META};
use super::reading::text;

/// The rows of the current life are deleted when there are this many.
const TIDY_EVERY: f64 = 64.0;
/// Number of rows that an opening keeps. To write after its row was deleted, a worker would have to
/// be frozen during almost as many openings.
const ROWS_MAX: usize = 1000;

/// The turns of one opening of the database.
pub(crate) struct Turns {
    epoch: f64,
    life: f64,
    /// The turn that the next transaction takes.
    next: Cell<f64>,
    /// The first turn that still has its row.
    kept: Cell<f64>,
    /// True if a transaction has failed since the last clean-up. It may have left an entry that the
    /// journal does not know.
    has_failed: Cell<bool>,
    /// True if the result of the last transaction is unknown. It may have taken the turn `next`.
    unsure: Cell<bool>,
    /// True once another owner has taken over the database.
    lost: Cell<bool>,
    /// True if transactions may call `commit` at once.
    prompt: bool,
    on_answer: Closure<dyn FnMut(Event)>,
}

/// The key of the row that a write transaction adds.
#[derive(Debug, Clone, Copy, PartialEq)]
struct Turn {
    epoch: f64,
    life: f64,
    turn: f64,
}

impl Turns {
    /// Takes over the database from its previous owner. Fails if the database has an owner with a
    /// higher epoch.
    pub(crate) async fn begin(connection: &Connection, epoch: f64) -> Result<Turns, IoError> {
        let inherited: Rc<Cell<Option<InheritedEntries>>> = Rc::default();
        let asked = Rc::clone(&inherited);
        let ask = |store: &IdbObjectStore| {
            asked.set(Some(InheritedEntries::ask(store, &all_turns()?)?));
            turn_keys(store)
        };
        let answer = move |store: &IdbObjectStore, keys: JsValue| {
            if let Some(inherited) = inherited.take() {
                inherited
                    .put(&store.transaction())
                    .map_err(|error| thrown(&error))?;
            }
            begin(store, &turns_of(&keys), epoch)
        };
        let life = change(connection, ask, answer).await?;

        let first = Turn {
            epoch,
            life,
            turn: 0.0,
        };
        let own_rows = between(
            first,
            Turn {
                turn: f64::MAX,
                ..first
            },
        )
        .map_err(|error| thrown(&error))?;
        connection.own_rows.replace(Some(own_rows));

        let prompt = aborts_after_early_commit(connection, first).await;
        let unsure = Cell::new(false);
        let lost = Cell::new(false);
        Ok(Turns {
            epoch,
            life,
            next: Cell::new(1.0),
            kept: Cell::new(0.0),
            has_failed: Cell::new(false),
            unsure,
            lost,
            prompt,
            on_answer: Closure::new(answered),
        })
    }

    /// The mode of a transaction that takes a turn.
    pub(crate) fn mode(&self, strict: bool) -> Mode {
        if self.prompt {
            Mode::Write { strict }
        } else {
            Mode::Guarded { strict }
        }
    }

    /// True once another owner has taken over the database.
    pub(crate) fn are_lost(&self) -> bool {
        self.lost.get()
    }

    /// Prepares a transaction: finds the next turn if it is unknown, and fails if this owner is
    /// fenced.
    pub(crate) async fn prepare(&self, connection: &Connection) -> Result<(), IoError> {
        if self.unsure.get() {
            self.next.set(self.last(connection).await? + 1.0);
            self.unsure.set(false);
        }
        if self.lost.get() { Err(lost()) } else { Ok(()) }
    }

    /// True if the next transaction must delete the rows of the earlier turns.
    pub(crate) fn need_tidying(&self) -> bool {
        self.has_failed.get() || self.next.get() - self.kept.get() >= TIDY_EVERY
    }

    /// Takes the next turn as part of a transaction, by adding its row with `value`.
    pub(crate) fn take(
        &self,
        transaction: &IdbTransaction,
        value: &JsValue,
        tidies: bool,
    ) -> Result<(), JsValue> {
        let store = store_in(transaction, META)?;
        let turn = self.at(self.next.get());
        let added = store.add_with_key(value, &turn.key())?;
        if !self.prompt {
            added.set_onsuccess(Some(self.on_answer.as_ref().unchecked_ref()));
        }
        added.set_onerror(Some(self.on_answer.as_ref().unchecked_ref()));

        if tidies {
            // The range does not begin at turn 0, because LevelDB would walk over all deleted rows.
            store.delete(&between(self.at(self.kept.get()), turn)?)?;
        }
        Ok(())
    }

    /// Call this after a transaction with its result. Returns the actual result, which may be a
    /// success after an error.
    pub(crate) async fn taken(
        &self,
        connection: &Connection,
        outcome: Result<(), IoError>,
        tidies: bool,
    ) -> Result<(), IoError> {
        if let Err(error) = outcome {
            self.has_failed.set(true);
            self.unsure.set(true);
            let last = self.last(connection).await;
            if self.lost.get() {
                return Err(lost());
            }
            // If the row exists, an earlier attempt was committed although the browser reported an
            // error.
            if last != Ok(self.next.get()) {
                self.unsure.set(last.is_err());
                return Err(error);
            }
            self.unsure.set(false);
        }

        if tidies {
            self.kept.set(self.next.get());
            self.has_failed.set(false);
        }
        self.next.set(self.next.get() + 1.0);
        Ok(())
    }

    /// The last turn taken since this opening.
    async fn last(&self, connection: &Connection) -> Result<f64, IoError> {
        let keys = |transaction: &IdbTransaction| turn_keys(&transaction.object_store(META)?);
        let keys = connection.transact(&[META], Mode::Read, keys).await?;
        let keys = keys.result().map_err(|error| thrown(&error))?;
        match turns_of(&keys).last() {
            Some(last) if last.epoch == self.epoch && last.life == self.life => Ok(last.turn),
            _ => {
                self.lost.set(true);
                Err(lost())
            }
        }
    }

    fn at(&self, turn: f64) -> Turn {
        Turn {
            epoch: self.epoch,
            life: self.life,
            turn,
        }
    }
}

impl Turn {
    fn key(self) -> JsValue {
        Array::of3(&self.epoch.into(), &self.life.into(), &self.turn.into()).into()
    }
}

/// Commits the transaction if its turn was taken, else aborts it. This happens here and not
/// earlier, because Firefox completes a transaction after `commit` even if a request fails.
/// `prevent_default` keeps the error from ending the worker in Firefox.
#[expect(deprecated, reason = "`commit` is by web-sys, and by no browser")]
fn answered(event: Event) {
    let request = event.target().map(JsCast::unchecked_into::<IdbRequest>);
    let Some(transaction) = request.and_then(|request| request.transaction()) else {
        return;
    };
    if event.type_() == "success" {
        let _ = transaction.commit();
    } else {
        event.prevent_default();
        // Fails if the browser has already aborted the transaction.
        let _ = transaction.abort();
    }
}

/// Tests whether the browser aborts a transaction if a request fails after `commit`. To make one
/// fail, adds a row that exists.
async fn aborts_after_early_commit(connection: &Connection, taken: Turn) -> bool {
    let refused = Rc::new(Cell::new(false));
    let requests = |transaction: &IdbTransaction| {
        let store = transaction.object_store(META)?;
        let added = store.add_with_key(&JsValue::NULL, &taken.key())?;
        // Firefox completes the transaction only if another request follows the failed one. This
        // one changes nothing.
        store.put_with_key(&JsValue::NULL, &taken.key())?;
        let refused_in_callback = Rc::clone(&refused);
        let on_error = Closure::once_into_js(move |event: Event| {
            event.prevent_default();
            refused_in_callback.set(true);
        });
        added.set_onerror(Some(on_error.unchecked_ref()));
        Ok(())
    };

    let outcome = connection
        .transact(&[META], Mode::Write { strict: false }, requests)
        .await;
    // Other failures prove nothing.
    outcome.is_err() && refused.get()
}

/// A transaction in two steps on the store of small values: `answer` gets the result of the request
/// that `ask` makes, and makes the requests that depend on it. An error of `answer` undoes
/// everything.
async fn change<T: 'static>(
    connection: &Connection,
    ask: impl Fn(&IdbObjectStore) -> Result<IdbRequest, JsValue>,
    answer: impl Fn(&IdbObjectStore, JsValue) -> Result<T, IoError> + 'static,
) -> Result<T, IoError> {
    let answer = Rc::new(answer);
    let result: Rc<RefCell<Option<Result<T, IoError>>>> = Rc::default();

    let requests = |transaction: &IdbTransaction| {
        let store = transaction.object_store(META)?;
        let request = ask(&store)?;
        let asked = request.clone();
        let transaction = transaction.clone();
        let answer = Rc::clone(&answer);
        let result = Rc::clone(&result);
        let on_success = Closure::once_into_js(move || {
            let found = asked.result().map_err(|error| thrown(&error));
            let made = found.and_then(|found| answer(&store, found));
            if made.is_err() {
                let _ = transaction.abort();
            }
            *result.borrow_mut() = Some(made);
        });
        request.set_onsuccess(Some(on_success.unchecked_ref()));
        Ok(())
    };

    let ended = connection
        .transact(&[META, JOURNAL], Mode::Change, requests)
        .await;
    match result.take() {
        Some(Err(error)) => Err(error),
        Some(Ok(made)) => ended.map(|()| made),
        None => Err(ended
            .err()
            .unwrap_or_else(|| IoError::Other("storage gave no answer".to_owned()))),
    }
}

/// Begins the next life. Returns its number.
fn begin(store: &IdbObjectStore, turns: &[Turn], epoch: f64) -> Result<f64, IoError> {
    let add = |turn: Turn| store.add_with_key(&JsValue::NULL, &turn.key());
    let delete = |range: Result<JsValue, JsValue>| range.and_then(|range| store.delete(&range));
    let life = match turns.last() {
        None => 1.0,
        Some(last) if last.epoch > epoch => return Err(lost()),
        Some(last) => {
            let next = Turn {
                turn: last.turn + 1.0,
                ..*last
            };
            add(next).map_err(|error| thrown(&error))?;
            delete(between(Turn { turn: 0.0, ..*last }, next)).map_err(|error| thrown(&error))?;
            last.life + 1.0
        }
    };

    add(Turn {
        epoch,
        life,
        turn: 0.0,
    })
    .map_err(|error| thrown(&error))?;

    if let Some(oldest) = turns
        .len()
        .checked_sub(ROWS_MAX)
        .and_then(|at| turns.get(at))
    {
        let first = Turn {
            epoch: 0.0,
            life: 0.0,
            turn: 0.0,
        };
        delete(between(first, *oldest)).map_err(|error| thrown(&error))?;
    }
    Ok(life)
}

/// The range of all turns. Other keys in the store are texts, which IndexedDB sorts before lists.
fn all_turns() -> Result<JsValue, JsValue> {
    KeyRange::lower_bound(&Array::new(), Some(false))
        .map(JsValue::from)
        .map_err(|error| text(&io_error(error)))
}

fn turn_keys(store: &IdbObjectStore) -> Result<IdbRequest, JsValue> {
    store.get_all_keys_with_key(&all_turns()?)
}

/// The keys from `from` (inclusive) to `to` (exclusive).
fn between(from: Turn, to: Turn) -> Result<JsValue, JsValue> {
    KeyRange::bound(&from.key(), &to.key(), Some(false), Some(true))
        .map(JsValue::from)
        .map_err(|error| text(&io_error(error)))
}

fn turns_of(keys: &JsValue) -> Vec<Turn> {
    let number = |key: &Array, at| key.get(at).as_f64();
    let turn = |key: JsValue| {
        let key: Array = key.dyn_into().ok()?;
        Some(Turn {
            epoch: number(&key, 0)?,
            life: number(&key, 1)?,
            turn: number(&key, 2)?,
        })
    };
    keys.dyn_ref::<Array>()
        .map(|keys| keys.iter().filter_map(turn).collect())
        .unwrap_or_default()
}

fn lost() -> IoError {
    IoError::Other(
        "another tab has taken the cluster over, or this broker was started again".to_owned(),
    )
}
