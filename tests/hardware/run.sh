#!/usr/bin/env bash
# Tests a real gateway against other people's implementations of readers, relays, cameras, alarm panels, printers, calendars and
# metrics, which it installs in target/hardware. Missing Debian packages are installed with apt-get.
# Uses only pseudo-terminals and loopback.
#
#   tests/hardware/run.sh                 all test_*.py, against $SPALLA, or else a debug build that it makes
#   tests/hardware/run.sh test_osdp -v    with arguments for unittest
#   tests/hardware/run.sh bench           card to relay, and the CPU of idle drivers
#   tests/hardware/run.sh install         only installs
set -euo pipefail

here=$(cd "$(dirname "$0")" && pwd)
root=${here%/tests/hardware}
[ -n "${SPALLA:-}" ] || [ "${1:-}" = install ] || (cd "$root" && cargo build --locked)
SPALLA=$(realpath -m "${SPALLA:-$root/target/debug/spalla}")
export SPALLA COUNTERPARTS=$root/target/hardware PYTHONDONTWRITEBYTECODE=1
python=$COUNTERPARTS/venv/bin/python
cd "$here"
# For ippeveprinter.
PATH=$PATH:/usr/sbin

as_root() { if [ "$(id -u)" = 0 ]; then "$@"; else sudo "$@"; fi; }

mkdir -p "$COUNTERPARTS"
(
  # Several browser tests may need the counterparts at once.
  flock 9
  missing=()
  python3 -c 'import ensurepip' 2>/dev/null || missing+=(python3-venv)
  command -v npm >/dev/null || { echo "install Node.js 26 first: https://nodejs.org" >&2 && exit 1; }
  command -v ippeveprinter >/dev/null || missing+=(cups-ipp-utils)
  command -v dbus-daemon >/dev/null || missing+=(dbus-daemon)
  command -v zbarimg >/dev/null || missing+=(zbar-tools)
  if [ "${#missing[@]}" -gt 0 ]; then
    as_root apt-get update -qq
    as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${missing[@]}" >/dev/null
  fi
  if [ ! -x "$COUNTERPARTS/promtool" ]; then
    # Installing the package would start a server.
    (cd "$COUNTERPARTS" && { apt-get download -qq prometheus 2>/dev/null || { as_root apt-get update -qq && apt-get download -qq prometheus; }; })
    dpkg-deb --fsys-tarfile "$COUNTERPARTS"/prometheus_*.deb | tar -x -C "$COUNTERPARTS" --strip-components 3 ./usr/bin/promtool
    rm "$COUNTERPARTS"/prometheus_*.deb
  fi
  wanted=$({ pwd && python3 --version && cat requirements.txt package.json; } | cksum)
  if [ "$(cat "$COUNTERPARTS/installed" 2>/dev/null)" != "$wanted" ]; then
    python3 -m venv --clear "$COUNTERPARTS/venv"
    "$python" -m pip install --quiet --disable-pip-version-check --requirement requirements.txt
    cp package.json "$COUNTERPARTS"
    npm install --prefix "$COUNTERPARTS" --ignore-scripts --no-audit --no-fund --no-package-lock --loglevel error >/dev/null
    echo "$wanted" >"$COUNTERPARTS/installed"
  fi
) 9>"$COUNTERPARTS/lock"

[ "${1:-}" != install ] || exit 0
[ -x "$SPALLA" ] || { echo "there is no program at $SPALLA; correct SPALLA" >&2 && exit 1; }
[ "${1:-}" != bench ] || exec "$python" bench.py
[ $# = 0 ] || exec "$python" -m unittest "$@"

# The tests mostly wait for timeouts of the protocols, so the files run side by side.
declare -A running
for file in test_*.py; do
  "$python" -m unittest "$file" >"$COUNTERPARTS/$file.log" 2>&1 &
  running[$file]=$!
done
status=0
for file in test_*.py; do
  echo "== $file"
  if wait "${running[$file]}"; then
    tail -n 3 "$COUNTERPARTS/$file.log"
  else
    status=1
    cat "$COUNTERPARTS/$file.log"
  fi
done
exit "$status"
