#!/bin/sh
# Runs the compiler for build.sh, with the paths of this machine replaced. RUSTFLAGS would not reach the procedural macros, whose hashes
# become part of every crate that uses them.
exec "$@" "--remap-path-prefix=${0%/gateway/packaging/rustc.sh}=/spalla" "--remap-path-prefix=${CARGO_HOME:-$HOME/.cargo}=/cargo"
