#!/usr/bin/env bash
# Plays a newcomer: clones the last commit and runs the commands of the README and of docs/quickstart.md. Needs Go, git and make.
#
# The script reads the commands from the pages, with two exceptions: it clones the local repository, and skips `make test`.
# It follows the quickstart twice, without and with cert-manager. `make up` provides the control plane, helm and kubectl.
set -euo pipefail
cd "$(dirname "$0")/.."
readonly origin=$PWD
work=$(mktemp -d "${TMPDIR:-/tmp}/kick-newcomer-XXXXXX")
readonly work

finish() {
  local status=$?
  trap - EXIT
  if [ -x "$work/kick/bin/testbed" ]; then
    (cd "$work/kick" && make down) || status=1
  fi
  if [ "$status" -eq 0 ]; then
    chmod -R u+w "$work" && rm -rf "$work"
    echo "NEWCOMER SUCCEEDED"
  else
    echo "NEWCOMER FAILED; the files are in $work" >&2
  fi
  exit "$status"
}
trap finish EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

# commands prints the indented lines of a section of a page, without sample output.
commands() {
  awk -v section="$2" '/^## / { inside = (index($0, section) > 0) } /^```/ { block = !block }
    /^    \$ / { sample = 1 } /^$/ { sample = 0 }
    inside && !block && sub(sample ? "^    [$] " : "^    ", "")' "$1"
}

# manifests prints the blocks of YAML of a section of a page.
manifests() {
  awk -v section="$2" '/^## / { inside = (index($0, section) > 0) }
    /^```$/ { block = 0 } inside && block { print } inside && /^```yaml$/ { block = 1; print "---" }' "$1"
}

# run runs the commands of a page, one per line.
run() {
  local command
  [ -n "$1" ] || { echo "there is no command in $2" >&2; exit 1; }
  while IFS= read -r command; do
    printf '\n$ %s\n' "$command"
    eval "$command" </dev/null
  done <<<"$1"
}

kubectl() { bin/testbed kubectl --dir .testbed -- "$@"; }
helm() { bin/testbed helm --dir .testbed -- "$@"; }

git clone --quiet "$origin" "$work/kick"
cd "$work/kick"

run "$(commands README.md 'Try it' | sed -e 's|^git clone [^&]*&& cd kick$|true|' -e '/^make test$/d')" "README.md, Try it"

# follow runs the commands of a section of the quickstart.
follow() { run "$(commands docs/quickstart.md "$1")" "docs/quickstart.md, $1"; }

# phase waits for a phase of the request of the quickstart.
phase() {
  local deadline=$((SECONDS + 180)) now=""
  until [ "$now" = "$1" ]; do
    [ "$SECONDS" -lt "$deadline" ] || { echo "the request is ${now:-not there}, want $1" >&2; exit 1; }
    sleep 1
    now=$(kubectl get kickrequest deployment-web -n shop -o 'jsonpath={.status.phase}' 2>/dev/null || true)
  done
}

# quickstart takes the value of CERT_MANAGER, and the Secret that has to hold the certificate.
quickstart() {
  printf '\n=== The quickstart with CERT_MANAGER=%s\n' "$1"
  make up KICK=0 CERT_MANAGER="$1"
  follow '1. Install'
  kubectl get secret "$2" -n kick-system
  manifests docs/quickstart.md '2. Something to restart' >shop.yaml
  follow '2. Something to restart'
  manifests docs/quickstart.md '3. A policy' >policy.yaml
  follow '3. A policy'
  phase NoLongerRequired
  follow '4. A change'
  phase Succeeded
  local revisions
  revisions=$(kubectl get replicasets -n shop -l app=web -o name | wc -l)
  [ "$revisions" -eq 2 ] || { echo "$revisions revisions of web, want 2: one restart" >&2; exit 1; }
  kubectl describe deployment web -n shop | grep 'because of Secret db'
  make down
  rm -rf .testbed
}

quickstart 0 kick-webhook-tls
quickstart 1 kick-webhook-cert
