#!/usr/bin/env bash
# Checks that the packages in target/packages follow from the current commit: reproduce.sh [amd64] [arm64]
# Builds them again from nothing, in a clone in another folder, and compares the checksums. Use the same version of Rust as for build.sh.
set -euo pipefail
cd "$(dirname "$0")/../.."
[ -f target/packages/SHA256SUMS ] || { echo "target/packages has no packages to compare; run gateway/packaging/build.sh first" >&2; exit 2; }

clone=$(mktemp -d)
git clone --quiet . "$clone"
"$clone/gateway/packaging/build.sh" "$@"
if (cd target/packages && sha256sum --check "$clone/target/packages/SHA256SUMS"); then
  rm -rf "$clone"
else
  echo "the packages differ; compare them with those in $clone/target/packages, for example with diffoscope" >&2
  exit 1
fi
