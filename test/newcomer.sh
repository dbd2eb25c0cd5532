#!/usr/bin/env bash
# Plays a newcomer on a real node (test/testbed/README.md): clones the last commit, and types the commands of the pages.
#
# The first round follows the README and the quickstart in the checkout, without cert-manager. The second round has a new
# cluster with cert-manager. It installs the packaged chart and follows the quickstart outside the checkout.
# The script supplies what the pages leave to the reader: a cluster, kubectl, Helm, and a registry in place of registry.example.com.
set -euo pipefail
cd "$(dirname "$0")/.."
# The caller's settings must not reach the newcomer, least of all a cluster or a registry.
unset MAKEFLAGS MAKELEVEL MFLAGS IMAGE HELM_FLAGS KICK_NAMESPACE VERSION NODE "${!HELM_KUBE@}"
make check-node || { echo "NEWCOMER FAILED: this machine cannot have a real node" >&2; exit 1; }

readonly origin=$PWD path=$PATH
work=$(mktemp -d "${TMPDIR:-/tmp}/kick-newcomer-XXXXXX")
readonly work checkout=$work/kick
export KUBECONFIG=$work/no-cluster DOCKER_CONFIG=$work/docker
mkdir "$DOCKER_CONFIG" && echo '{}' >"$DOCKER_CONFIG/config.json"

finish() {
  local status=$?
  trap - EXIT
  if [ -x "$checkout/bin/testbed" ]; then
    make -s -C "$checkout" down || status=1
  fi
  if [ "$status" -eq 0 ]; then
    chmod -R u+w "$work" && rm -rf "$work"
    echo "NEWCOMER SUCCEEDED in ${SECONDS}s: from the checkout and from the packaged chart, a real container has read the new value."
    echo "It skipped \`make test\`, which CI runs."
  else
    echo "NEWCOMER FAILED; the files are in $work" >&2
  fi
  exit "$status"
}
trap finish EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

# shellcheck source=test/pages.sh
. test/pages.sh

# new_cluster takes the value of CERT_MANAGER. The node and its registry have never seen KICK.
new_cluster() {
  cd "$checkout"
  make -s down && rm -rf .testbed
  make up NODE=real KICK=0 CERT_MANAGER="$1"
  set -a
  # shellcheck source=/dev/null
  . .testbed/testbed.env
  set +a
  mkdir -p "$work/tools" && ln -sf "$KUBECTL" "$work/tools/kubectl"
  PATH=$work/tools:$path
}

# yours fills in the reader's registry.
yours() { sed "s/registry\.example\.com/$NODE_REGISTRY/"; }

# name_image types the quickstart's way to set IMAGE.
name_image() { enter "$(section docs/quickstart.md '1. Install' | grep -o 'export IMAGE=[^`]*' | yours)"; }

manager_image() { kubectl get deployment kick -n kick-system -o 'jsonpath={.spec.template.spec.containers[0].image}'; }

# pulled fails unless the kubelet has pulled the manager's image from the reader's repository.
pulled() {
  local image
  image=$(manager_image)
  [[ $image == "$IMAGE"[:@]* ]] || fail "the manager runs $image, which is not from $IMAGE"
  kubectl get events -n kick-system --field-selector reason=Pulled -o 'custom-columns=:.message' |
    grep -F "Successfully pulled image \"$image\"" || fail "the kubelet has not pulled $image"
}

# first_restart follows the quickstart from the workload to the new value.
first_restart() {
  local page=docs/quickstart.md revisions
  follow $page '2. Something to restart'
  see $page '2. Something to restart'
  manifests $page '3. A policy' >policy.yaml
  follow $page '3. A policy'
  see $page '3. A policy'
  follow $page '4. A change'
  see $page '4. A change'
  revisions=$(kubectl get replicasets -n shop -l app=web -o name | wc -l)
  [ "$revisions" -eq 2 ] || fail "$revisions revisions of web, want 2: one restart"
}

# clean_up ends the quickstart, and checks what goes and what stays.
clean_up() {
  cd "$checkout"
  follow docs/quickstart.md '6. Clean up'
  [ -z "$(kubectl get deployments,validatingwebhookconfigurations -A -l app.kubernetes.io/instance=kick -o name)" ] ||
    fail "KICK is still there"
  kubectl get secret kick-fingerprint-key -n kick-system
}

# update edits the manager and installs again. The tree is dirty both times, so the version is the same.
update() {
  local before
  echo '// An edit.' >>cmd/manager/main.go
  enter "make install HELM_FLAGS='--set replicas=1'"
  before=$(manager_image)
  echo 'func init() { println("the code has changed") }' >>cmd/manager/main.go
  enter 'make install'
  [ "$(manager_image)" != "$before" ] || fail "changed code has kept the image $before"
  kubectl logs -n kick-system -l app.kubernetes.io/instance=kick --tail=-1 | grep 'the code has changed' || fail "old code runs"
  [ "$(kubectl get deployment kick -n kick-system -o 'jsonpath={.spec.replicas}')" = 1 ] || fail "the earlier value of replicas is lost"
  git checkout --quiet cmd/manager/main.go
}

git clone --quiet "file://$origin" "$checkout"
cd "$checkout"

printf '\n=== README.md\n'
enter "$(commands README.md 'Try it' | grep -vE '^make test( |$)')"
new_cluster 0
# This cluster is not kind, k3d or minikube, so the command without IMAGE has to say what to set.
if refusal=$(enter "$(commands README.md Install | grep -v IMAGE=)" 2>&1) || [[ $refusal != *"make install IMAGE="* ]]; then
  fail "$refusal"$'\n'"want a refusal that asks for IMAGE"
fi
echo "$refusal"
enter "$(commands README.md Install | grep IMAGE= | yours)"

printf '\n=== docs/quickstart.md in the checkout, without cert-manager\n'
name_image
follow docs/quickstart.md '1. Install'
pulled
kubectl get secret kick-webhook-tls -n kick-system
first_restart
update
# KICK drops the ledger of a deleted namespace, so this comes before the quickstart's own end.
enter 'make uninstall'
[ -n "$(kubectl get kickledgers -n kick-system -o name)" ] || fail "the ledgers are gone"
clean_up

printf '\n=== The packaged chart outside the checkout, with cert-manager\n'
new_cluster 1
name_image
PLATFORMS=linux/$(go env GOARCH) follow docs/installation.md 'Package the chart'
cp -R dist "$work/elsewhere"
cd "$work/elsewhere"
mkdir docs && cp -R "$checkout/docs/examples" docs
ln -s "$HELM" "$work/tools/helm"
tar -xzf kubectl-kick_*_linux_*.tar.gz -C "$work/tools"
follow docs/installation.md 'Install the package'
pulled
kubectl get secret kick-webhook-cert -n kick-system
first_restart
clean_up
