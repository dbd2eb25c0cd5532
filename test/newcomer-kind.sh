#!/usr/bin/env bash
# Plays a newcomer on a new kind cluster: clones the last commit, and types the README's commands from the installation to the restart.
# Needs kind, Docker and kubectl.
set -euo pipefail
cd "$(dirname "$0")/.."
# The caller's settings must not reach the newcomer, least of all a cluster or a registry.
unset MAKEFLAGS MAKELEVEL MFLAGS IMAGE HELM_FLAGS KICK_NAMESPACE VERSION "${!HELM_KUBE@}"

work=$(mktemp -d "${TMPDIR:-/tmp}/kick-newcomer-XXXXXX")
readonly work checkout=$work/kick cluster=kick-newcomer-$$
export KUBECONFIG=$work/kubeconfig
# shellcheck source=test/pages.sh
. test/pages.sh

finish() {
  local status=$?
  trap - EXIT
  if [ "$status" -ne 0 ] && [ -s "$KUBECONFIG" ]; then
    kubectl get pods,events --all-namespaces >&2 || true
    kubectl logs -n kick-system -l app.kubernetes.io/instance=kick --tail=100 >&2 || true
  fi
  kind delete cluster --name "$cluster" || status=1
  rm -rf "$work"
  if [ "$status" -eq 0 ]; then
    echo "NEWCOMER SUCCEEDED in ${SECONDS}s: on kind, the README's commands print what the README shows."
  else
    echo "NEWCOMER FAILED" >&2
  fi
  exit "$status"
}
trap finish EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

git clone --quiet "file://$PWD" "$checkout"
cd "$checkout"
kind create cluster --name "$cluster" --wait 5m

enter "$(commands README.md Install | grep -v IMAGE=)"
manifests README.md 'Restart on a change' >policy.yaml
follow README.md 'Restart on a change'
see README.md 'Restart on a change'
