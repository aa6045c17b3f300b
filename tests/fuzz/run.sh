#!/bin/sh
# Runs each fuzz target, or the named ones, for some minutes, one on each core. Continues after a failure. Prints a line for each target.
set -eu
cd "$(dirname "$0")"
case "${1:-}" in '' | 0* | *[!0-9]*) echo "usage: [JOBS=N] tests/fuzz/run.sh MINUTES [TARGET...]" >&2 && exit 2 ;; esac
seconds=$(($1 * 60))
shift
[ $# -gt 0 ] || for seeds in seeds/*; do set -- "$@" "${seeds#seeds/}"; done
for target; do
    [ -f "targets/$target.rs" ] || { echo "no target $target; there are:" >&2 && ls seeds >&2 && exit 2; }
done

# The same versions of the libraries as in the program.
cp ../../Cargo.lock .
cd ../..
PATH=$PWD/target/fuzz/bin:$PATH
command -v cargo-fuzz >/dev/null || cargo install cargo-fuzz --locked --debug --root target/fuzz
cargo fuzz build --fuzz-dir tests/fuzz --target-dir target/fuzz --sanitizer none --codegen-units 16
printf '%s\n' "$@" | xargs -n 1 -P "${JOBS:-$(nproc)}" tests/fuzz/run-target.sh "$seconds"
