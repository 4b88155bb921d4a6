//! The simulator: its seeds, and the known bugs that it must find.

mod computer;
mod known_bugs_are_found;
mod seeds;
mod simulation;
