//! Task kinds, one file each: how a task starts, and how it continues after a wait. `do`, `set` and `wait` are a few lines each in the
//! interpreter.

mod call;
mod emit;
mod for_each;
mod fork;
mod listen;
mod raise;
mod run;
mod switch;
mod try_catch;

pub use run::start_problem;
