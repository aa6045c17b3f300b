#!/bin/sh
# Runs one target that run.sh has built: run-target.sh SECONDS TARGET
set -eu
cd "$(dirname "$0")"
seconds=$1 target=$2
program=../../target/fuzz/$(rustc --print host-tuple)/release/$target
log=artifacts/$target/log
case $target in expression_*) set -- -dict=expression.dict -max_len=1024 ;; *) set -- ;; esac
mkdir -p "corpus/$target" "artifacts/$target"
if "$program" "corpus/$target" "seeds/$target" "$@" -artifact_prefix="artifacts/$target/" -max_total_time="$seconds" -timeout=10 \
    -rss_limit_mb=1024 >"$log" 2>&1; then
    echo "$target: $(tail -n 1 "$log")"
else
    echo "$target: FAILED; the input and the log are in tests/fuzz/artifacts/$target"
    exit 1
fi
