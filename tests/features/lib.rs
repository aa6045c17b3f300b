//! This crate has no code. Its `Cargo.toml` enables the features of dependencies that only the tests use.
//!
//! It is a default member of the workspace, so `cargo run` and `cargo test --workspace` share one build of all dependencies. The program
//! does not depend on it, so `cargo install` and `cargo build -p spalla` leave these features out. `.ci/check-features` checks both.
