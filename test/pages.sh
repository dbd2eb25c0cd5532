# shellcheck shell=bash
# Functions that type the commands of the manual and compare their output. They read the pages from the folder in $checkout.
: "${checkout:?}"

fail() {
  echo "$*" >&2
  exit 1
}

# section prints the lines under a heading of a page.
section() {
  awk -v heading="$2" '/^```/ { block = !block } !block && sub(/^#+ /, "") { inside = ($0 == heading); next } inside' "$checkout/$1"
}

# commands prints the indented lines of a section, without samples. A sample begins with "$ " and ends at an empty line.
commands() {
  section "$@" | awk '/^```/ { block = !block } /^    \$ / { sample = 1 } /^$/ { sample = 0 } !block && !sample && sub(/^    /, "")'
}

# sample prints the sample of a section: a command and its output.
sample() { section "$@" | awk 'sub(/^    \$ /, "    ") { sample = 1 } /^$/ { sample = 0 } sample && sub(/^    /, "")'; }

# manifests prints the blocks of YAML of a section.
manifests() { section "$@" | awk '/^```$/ { block = 0 } block { print } /^```yaml$/ { block = 1; print "---" }'; }

# enter types commands, one per line.
enter() {
  local command
  [ -n "$1" ] || fail "a page has no command where this script expects one"
  while IFS= read -r command; do
    printf '\n$ %s\n' "$command"
    eval "$command" </dev/null
  done <<<"$1"
}

follow() { enter "$(commands "$@")"; }

# masked hides what differs between two runs: timestamps, durations, the endings of Pod names, and the widths of columns.
masked() {
  sed -E 's/[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9:.]+(Z|[+-][0-9:]+)/TIME/g; s/\b([0-9]+[hms])+\b/AGE/g
    s/(-[b-df-hj-np-tv-z0-9]{8,10})?-[b-df-hj-np-tv-z0-9]{5}\b/-POD/g; s/ +/ /g; s/^ //; s/ $//'
}

# lacking prints the first line of a sample that an output does not have. "…" stands for any text.
lacking() {
  local want got pattern
  while IFS= read -r want; do
    pattern=$(sed -E 's/[][*?\\()]/\\&/g; s/ ?… ?/*/g' <<<"$want")
    while IFS= read -r got; do
      # shellcheck disable=SC2053
      [[ $got != $pattern ]] || continue 2
    done < <(masked <<<"$2")
    echo "$want"
    return
  done < <(masked <<<"$1")
}

# shows repeats the command of a sample until the command succeeds and prints every line of the sample.
shows() {
  local command=${1%%$'\n'*} want=${1#*$'\n'} got deadline=$((SECONDS + 180))
  [ "$command" != "$1" ] || fail "a page has no sample where this script expects one"
  printf '\n$ %s\n' "$command"
  until got=$(eval "$command" 2>&1 </dev/null) && [ -z "$(lacking "$want" "$got")" ]; do
    [ "$SECONDS" -lt "$deadline" ] || fail "$got"$'\n'"the command has failed, or does not print: $(lacking "$want" "$got")"
    sleep 1
  done
  echo "$got"
}

see() { shows "$(sample "$@")"; }
