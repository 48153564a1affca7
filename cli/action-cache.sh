#!/usr/bin/env bash
# Moves files between ftest's folders and the folders that the GitHub action caches: `action-cache.sh plan|install|collect`.
# Only what this script copies is cached. ftest's own cache folder also has harvests, logs, and the data of other projects.
# `action-cache.sh artifact` outputs the name and the folder of the artifact.
set -euo pipefail
shopt -s nullglob

read -r -d '' -a words <<< "$FTEST_RUN" || true
store=store
for i in "${!words[@]}"; do
  case ${words[i]} in
    --) break ;;
    --store) store=${words[i + 1]:-store} ;;
    --store=*) store=${words[i]#*=} ;;
  esac
done

output() { echo "$1=$2" >> "$GITHUB_OUTPUT"; }

if [ "$1" = artifact ]; then
  # Two jobs cannot upload the same name. A name that the user has chosen stays, because later jobs may download it.
  name=$FTEST_ARTIFACT
  [[ $name != ftest || ${FTEST_JOB_TOTAL:-1} -le 1 ]] || name=ftest-$GITHUB_JOB-$FTEST_JOB_INDEX
  output name "$name"
  # The upload refuses a path with "..", and on Windows it needs the drive's letter.
  [ ! -d "$store" ] || output path "$(cd -- "$store" && { pwd -W 2> /dev/null || pwd; })/"
  exit 0
fi

# The folder of the store whose files set the order of the next search.
case "${words[*]:-} " in
  'races '*) states=race-order ;;
  explore*' --continue '*) states=explore-corpus ;;
  *) exit 0 ;;
esac

order=$store/$states
data=${XDG_CACHE_HOME:-$HOME/.cache}/ftest/initial-data
staged=$RUNNER_TEMP/ftest-cache

# A target has one entry for each database, and another for a harvest. Older entries are kept only up to this total.
entries_max=4

digest() { printf '%s\n' "$@" | cksum | cut -d ' ' -f 1; }

# An entry of GitHub's cache cannot be replaced, so each key is new, and a prefix finds the latest.
plan() {
  rm -rf "$staged"
  mkdir -p "$staged/order" "$staged/data"
  local project job
  project=$RUNNER_OS-$RUNNER_ARCH-$(digest "${PWD#"$GITHUB_WORKSPACE"}" "${words[@]:0:2}")-
  job=$project$(digest "$GITHUB_JOB" "$FTEST_RUN" "$FTEST_VARIANT")-
  output project "$project"
  output job "$job"
  output key "$job$GITHUB_RUN_ID-$GITHUB_RUN_ATTEMPT-$RANDOM"
}

# A file that already exists comes from an earlier step, or from a runner that keeps its files.
copy_missing() {
  local file
  for file in "$1"/*; do
    mkdir -p "$2"
    [ -e "$2/${file##*/}" ] || cp -p "$file" "$2/"
  done
}

install() {
  touch "$staged/started"
  copy_missing "$staged/order" "$order"
  umask 077
  copy_missing "$staged/data" "$data"
}

collect() {
  [ -e "$staged/started" ] || return 0
  local file written=0
  for file in "$order"/*.state; do
    [ "$file" -nt "$staged/started" ] || continue
    cp -p "$file" "$staged/order/"
    output order true
  done
  for file in "$data"/*; do
    [[ ${file##*/} =~ ^[0-9a-f]{64}$ && $file -nt $staged/started ]] || continue
    cp -p "$file" "$staged/data/"
    written=$((written + 1))
  done
  [ "$written" -gt 0 ] || return 0
  ls -t "$staged/data" | tail -n "+$((1 + (written > entries_max ? written : entries_max)))" | while read -r file; do
    rm "$staged/data/$file"
  done
  output data true
}

"$1"
