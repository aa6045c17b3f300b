#!/usr/bin/env bash
# Runs the Rust tests again and again beside a busy loop on each core, to find those that depend on timing. Stops after the first run that
# fails. The output of each run is in target/repeat/runs.
#
#   tests/repeat.sh                   ten runs, with four tests at once for each core
#   tests/repeat.sh 50 failover::     more runs, with arguments for the tests
#
# PROFILE=dev uses the ordinary debug build. Then set RUST_TEST_THREADS to the number of cores.
set -euo pipefail
cd "$(dirname "$0")/.."
runs=${1:-10} logs=target/repeat/runs
[ "$#" = 0 ] || shift
export RUST_TEST_THREADS=${RUST_TEST_THREADS:-$((4 * $(nproc)))}
tests=(cargo test --workspace --locked --profile "${PROFILE:-repeat}" --no-fail-fast)
"${tests[@]}" --no-run
rm -rf "$logs"
mkdir -p "$logs"

loops=()
trap 'kill "${loops[@]}"' EXIT
for core in $(seq 0 $(($(nproc --all) - 1))); do
  # A container may not use all cores. The loop also ends if this script is killed.
  taskset --cpu-list "$core" true 2>/dev/null || continue
  taskset --cpu-list "$core" bash -c "while kill -0 $$; do :; done" 2>/dev/null &
  loops+=($!)
done

for run in $(seq "$runs"); do
  began=$SECONDS log=$logs/$run.log
  if ! "${tests[@]}" -- "$@" >"$log" 2>&1; then
    grep -a -A 6 "panicked at" "$log" | cut -c 1-500 || true
    echo "run $run failed; see $log"
    exit 1
  fi
  passed=$(awk '/^test result: ok/ { sum += $4 } END { print sum + 0 }' "$log")
  echo "run $run: $passed tests passed in $((SECONDS - began)) s"
  if [ "$passed" = 0 ]; then
    echo "no test matches: $*"
    exit 1
  fi
done
