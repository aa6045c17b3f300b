#!/usr/bin/env bash
# Tests the web interface in Chromium, against real gateways. Installs what is missing.
#
#   tests/browser/run.sh                 all files; it ends with the time of each, and leaves their output in target/browser
#   tests/browser/run.sh --skip-longest  all but those in `longest` below, as .ci/run does
#   tests/browser/run.sh desk.test.mjs   only the named files. Options of `node --test` may precede them
#
# SPALLA names the program; without it, this script builds one. SCREENSHOTS=1 leaves pictures in target/screenshots, and WRITE_DOCS=1
# writes those of the manual and the README.
set -euo pipefail
[ -z "${SPALLA:-}" ] || SPALLA=$(realpath "$(command -v "$SPALLA" || echo "$SPALLA")")
cd "$(dirname "$0")"

# These mostly wait for the clock, so they run one after the other beside the rest.
waiting=(hospital-fridge food-plant-cold-store office bookings)
# These take more than half of the time. They begin first, so that none of them is left to run alone at the end.
longest=(links screens journeys stories builder enterprise-size builder-lorry two-countries-staff)
others=("${longest[@]}")
if [ "$*" = --skip-longest ]; then
  others=()
  shift
fi

root() { if [ "$(id -u)" = 0 ]; then "$@"; else sudo "$@"; fi; }
command -v npm >/dev/null || { echo "install Node.js 26 first: https://nodejs.org" >&2 && exit 1; }
# The headless shell needs less CPU than the whole browser. CHROMIUM names another program.
if [ -z "${CHROMIUM:-}" ] && ! command -v chromium-headless-shell >/dev/null; then
  root apt-get update -qq
  root env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends chromium-headless-shell >/dev/null
fi
[ -n "${SPALLA:-}" ] || cargo build --locked --manifest-path ../../Cargo.toml
npm ci --engine-strict --loglevel=error --no-audit --no-fund

logs=$(realpath -m ../../target/browser)
# Each file loads Playwright anew.
export NODE_COMPILE_CACHE=$logs/compiled
[ $# = 0 ] || exec npm test --silent -- "$@"

run_file() {
  local file=$1.test.mjs result=passed
  SECONDS=0
  npm test --silent -- "$file" >"$logs/$1.log" 2>&1 || result=FAILED
  printf '%4d s  %s  %s\n' "$SECONDS" "$result" "$file" | tee -a "$logs/times"
}
export -f run_file
export logs

for file in *.test.mjs; do
  [[ " ${waiting[*]} ${longest[*]} " == *" ${file%.test.mjs} "* ]] || others+=("${file%.test.mjs}")
done
mkdir -p "$logs"
rm -f "$logs"/*.log "$logs/times"
SECONDS=0
# shellcheck disable=SC2016
each=(-n 1 bash -c 'run_file "$0"')
xargs "${each[@]}" <<<"${waiting[*]}" &
lane=$!
trap 'kill "$lane"; exit 130' INT TERM
xargs -P 3 "${each[@]}" <<<"${others[*]}"
wait "$lane"

mapfile -t failed < <(awk '$3 == "FAILED" { print $4 }' "$logs/times")
for file in "${failed[@]}"; do
  printf '\n== %s\n' "$file"
  cat "$logs/${file%.test.mjs}.log"
done
printf '\n== the time of each file, of %d s in all\n' "$SECONDS"
sort -n "$logs/times"
for file in "${failed[@]}"; do echo "failed; to run it alone: tests/browser/run.sh $file"; done
[ "${#failed[@]}" = 0 ]
