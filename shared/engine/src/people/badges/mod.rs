//! The badges of people: cards, number plates and PINs.

pub mod changes;
pub(crate) mod checks;
pub mod lookup;
