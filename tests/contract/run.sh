#!/usr/bin/env bash
# Checks the OpenAPI documents against a gateway and a control plane, with public tools. See gateway/docs/testing.md.
#   run.sh [PROGRAM]    builds the program if none is given
# CONTRACT_VENV: a Python environment that has requirements.txt already. CONTRACT_PORT: the first of five ports (18300).
# CONTRACT_SEED (1) and CONTRACT_EXAMPLES (10): the random requests to each operation. CONTRACT_OUTPUT: folder for logs (target/contract).
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
target=${CARGO_TARGET_DIR:-$here/../../target}

if [ "$#" = 0 ]; then
  cargo build --locked --manifest-path "$here/../../Cargo.toml"
fi
program=$(realpath "${1:-$target/debug/spalla}")

venv=${CONTRACT_VENV:-$target/contract-python}
if [ -z "${CONTRACT_VENV:-}" ] && ! cmp -s "$here/requirements.txt" "$venv/installed"; then
  python3 -m venv --clear "$venv"
  "$venv/bin/pip" install --quiet --disable-pip-version-check --requirement "$here/requirements.txt"
  cp "$here/requirements.txt" "$venv/installed"
fi
PATH=$(realpath "$venv")/bin:$PATH
unset http_proxy https_proxy all_proxy HTTP_PROXY HTTPS_PROXY ALL_PROXY
check=(nice python3 -B "$here/check.py" "$program" "${CONTRACT_OUTPUT:-$target/contract}")

isolate=(unshare --net)
[ "$(id -u)" = 0 ] || isolate+=(--map-root-user)
if "${isolate[@]}" ip link set lo up 2>/dev/null; then
  exec "${isolate[@]}" sh -c 'ip link set lo up && exec "$@"' sh "${check[@]}"
fi
echo "warning: cannot create a network namespace, which needs unshare and ip; the check runs in the network of this machine" >&2
exec "${check[@]}"
