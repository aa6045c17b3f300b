#!/bin/sh
# Runs each fuzz target, or the named ones, for some minutes. Continues after a failure, and lists the failed targets at the end.
set -eu
cd "$(dirname "$0")"
case "${1:-}" in '' | 0* | *[!0-9]*) echo "usage: tests/fuzz/run.sh MINUTES [TARGET...]" >&2 && exit 2 ;; esac
seconds=$(($1 * 60))
shift
[ $# -gt 0 ] || for seeds in seeds/*; do set -- "$@" "${seeds#seeds/}"; done
for target; do
    [ -f "targets/$target.rs" ] || { echo "no target $target; there are:" >&2 && ls seeds >&2 && exit 2; }
done
command -v cargo-fuzz >/dev/null || { echo "cargo-fuzz is missing; run: cargo install cargo-fuzz --locked" >&2 && exit 2; }

# The same versions of the libraries as in the program.
cp ../../Cargo.lock .
cd ../..
failed=
for target; do
    case $target in expression_*) set -- -dict=tests/fuzz/expression.dict -max_len=1024 ;; *) set -- ;; esac
    mkdir -p "tests/fuzz/corpus/$target"
    cargo fuzz run --fuzz-dir tests/fuzz --target-dir target/fuzz -s none "$target" "tests/fuzz/corpus/$target" "tests/fuzz/seeds/$target" \
        -- "$@" -max_total_time=$seconds -timeout=10 -rss_limit_mb=1024 || failed="$failed $target"
done
[ -z "$failed" ] || { echo "failed:$failed; their inputs are in tests/fuzz/artifacts" >&2 && exit 1; }
