#!/usr/bin/env bash
# Tests the web interface in Chromium, against real gateways. Installs what is missing. Screenshots go to target/screenshots.
#
#   tests/browser/run.sh                   the quick files, as .ci/run does
#   tests/browser/run.sh --long            all others
#   tests/browser/run.sh desk.test.mjs     only the named files. With WRITE_DOCS=1, pictures.test.mjs writes the pictures of the manual
set -euo pipefail
cd "$(dirname "$0")"

root() { if [ "$(id -u)" = 0 ]; then "$@"; else sudo "$@"; fi; }
missing=()
# The headless shell needs less CPU than the whole browser. CHROMIUM names another program.
[ -n "${CHROMIUM:-}" ] || command -v chromium-headless-shell >/dev/null || missing+=(chromium-headless-shell)
command -v npm >/dev/null || { echo "install Node.js 26 first: https://nodejs.org" >&2 && exit 1; }
if [ "${#missing[@]}" -gt 0 ]; then
  root apt-get update -qq && root env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${missing[@]}" >/dev/null
fi
cargo build --locked --manifest-path ../../Cargo.toml
npm ci --engine-strict --loglevel=error --no-audit --no-fund
# The scripts of the pages, and one company each for a visit, a lorry and a fire. All other files are the long ones.
quick=(emergency-screens food-plant login keyboard live-pages roll-call desk registers setup drivers fields work-items getting-started search names)
if [ $# = 0 ]; then
  set -- "${quick[@]/%/.test.mjs}"
elif [ "$1" = --long ]; then
  shift
  for file in *.test.mjs; do
    [[ " ${quick[*]} " == *" ${file%.test.mjs} "* ]] || set -- "$@" "$file"
  done
fi
exec npm test --silent -- "$@"
