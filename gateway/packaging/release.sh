#!/usr/bin/env bash
# Makes the packages of the current commit ready to publish: release.sh [amd64] [arm64]. Without arguments, it does so for both.
# It checks the advisories, builds the packages, tests the Debian packages, and builds everything again to compare the checksums.
# Needs what build.sh and test.py need, and root or sudo for the test.
set -euo pipefail
cd "$(dirname "$0")/../.."
[ $# -gt 0 ] || set -- amd64 arm64

as_root() { if [ "$(id -u)" = 0 ]; then "$@"; else sudo "$@"; fi; }

if [ -n "$(git status --porcelain)" ]; then
  echo "the packages must follow from a commit, but the tree has changes; commit or remove them" >&2
  exit 2
fi
.ci/advisories
# Packages of an earlier commit can have the same version.
rm -rf target/packages
gateway/packaging/build.sh "$@"
for architecture in "$@"; do
  as_root python3 gateway/packaging/test.py target/packages/spalla_*_"$architecture".deb
done
gateway/packaging/reproduce.sh "$@"
echo "ready to publish from $(git rev-parse --short HEAD): target/packages/SHA256SUMS, and the files in it"
cat target/packages/SHA256SUMS
