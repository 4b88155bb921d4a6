//! The Lab: the simulator's world, driven by a script. Build, seed and commands determine
//! everything, so a run can go back and forth in time. `docs/dev/lessons.md` is the guide.
//!
//! ```text
//! script ─► stage ─► actors, world ─► recorder ─► facts ─► why, diagram
//!  (lesson)  (one ms a tick)       └► ledger ───► figures, scene
//! ```
//!
//! - `input`, `command`, `service`, `script`, `lesson`: what people write, and its checks. `fields`
//!   and `rules` describe it to the page.
//! - `stage`: everything that exists at one moment. `hosts`, `operator`, `actors` and `guests`
//!   carry out its commands.
//! - `observed`: the world with its observers. `recorder` turns the world's reports into `fact`s,
//!   with the help of `frames`. `ledger` and `logs` know what became of each record.
//! - `queues`: the queue server and its AMQP and STOMP clients, in a run that has commands about
//!   them.
//! - `run`: a stage with its past. `calls`: what the page asks of a run; `scene`, `figures` and
//!   `why` answer.

mod actors;
mod calls;
mod command;
mod fact;
mod fields;
mod figures;
mod frames;
mod guests;
mod hosts;
mod input;
mod ledger;
mod lesson;
mod logs;
mod observed;
mod operator;
mod queues;
mod recorder;
#[cfg_attr(not(target_arch = "wasm32"), allow(dead_code))]
mod rules;
mod run;
mod scene;
mod script;
mod service;
mod stage;
#[cfg(target_arch = "wasm32")]
mod web;
mod why;

pub use input::InputError;
pub use lesson::{Lesson, Outcome};
pub use run::Run;
