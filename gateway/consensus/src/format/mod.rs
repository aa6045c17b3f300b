//! The format of everything that Raft stores or sends, in types of our own, with the conversions from and to openraft's types. Openraft is
//! built without serde, so an update of it cannot change a byte.
//!
//! The names and the order of fields and variants are the format: stored data opens in every later release, and a mesh is upgraded one
//! gateway at a time. `release-0.3.0.txt` has the bytes of each record and message.

pub mod messages;
pub mod records;
#[cfg(test)]
pub mod tests;
