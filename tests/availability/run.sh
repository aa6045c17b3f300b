#!/usr/bin/env bash
# Runs run.py as root, which it needs for namespaces and keepalived. Missing Debian packages are installed with apt-get.
set -euo pipefail
PATH=$PATH:/usr/sbin

as_root() { if [ "$(id -u)" = 0 ]; then "$@"; else sudo "$@"; fi; }

missing=()
command -v keepalived >/dev/null || missing+=(keepalived)
command -v curl >/dev/null || missing+=(curl)
command -v ip >/dev/null || missing+=(iproute2)
if [ "${#missing[@]}" -gt 0 ]; then
  as_root apt-get update -qq
  as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${missing[@]}" >/dev/null
fi
as_root "$(command -v python3)" -B "$(dirname "$0")/run.py" "$@"
