#!/usr/bin/env bash
# Tests the web interface in Chromium, against three gateways of the demo. Installs what is missing. Screenshots of all pages go to
# target/screenshots. With WRITE_DOCS=1, pictures.test.mjs writes the pictures of the manual. `--journeys` leaves out the files that
# take screenshots, and those whose names follow it, without `.test.mjs`.
set -euo pipefail
cd "$(dirname "$0")"

root() { if [ "$(id -u)" = 0 ]; then "$@"; else sudo "$@"; fi; }
missing=()
# The headless shell needs less CPU than the whole browser. CHROMIUM names another program.
[ -n "${CHROMIUM:-}" ] || command -v chromium-headless-shell >/dev/null || missing+=(chromium-headless-shell)
command -v npm >/dev/null || missing+=(nodejs npm)
if [ "${#missing[@]}" -gt 0 ]; then
  root apt-get update -qq && root env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${missing[@]}" >/dev/null
fi
cargo build --locked -p spalla
npm ci --silent --no-audit --no-fund
if [ "${1:-}" = --journeys ]; then
  shift
  left_out=" screens pictures $* "
  set --
  for file in *.test.mjs; do
    case $left_out in *" ${file%.test.mjs} "*) ;; *) set -- "$@" "$file" ;; esac
  done
fi
exec npm test --silent -- "$@"
