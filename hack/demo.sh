#!/usr/bin/env bash
# Plays the README's example on a real control plane of its own, and counts the restarts.
# Leaves nothing running, however it ends; after a failure the logs stay.
set -euo pipefail
cd "$(dirname "$0")/.."

readonly began=$SECONDS
readonly timeout=120s

mkdir -p .testbed-demo
dir=$(mktemp -d .testbed-demo/run-XXXXXX)
readonly dir

doing="starting"
step() {
  doing=$*
  printf '\n[%3ds] %s\n' $((SECONDS - began)) "$doing"
}

reason="" summary=""
fail() {
  reason=$*
  exit 1
}

kubectl() {
  if [ "$1" = kick ]; then
    bin/kubectl-kick --kubeconfig "$dir/kubeconfig" "${@:2}"
  else
    bin/testbed kubectl --dir "$dir" -- "$@"
  fi
}
helm() { bin/testbed helm --dir "$dir" -- "$@"; }

finish() {
  local status=$?
  trap - EXIT
  trap '' INT TERM
  if [ "$status" -ne 0 ]; then
    printf '\nThe state at the end:\n' >&2
    kubectl get kickpolicies,kickrequests,pods --all-namespaces >&2 || true
  fi
  if [ -x bin/testbed ]; then
    bin/testbed down --dir "$dir" >/dev/null || status=1
  fi
  if [ "$status" -eq 0 ]; then
    rm -rf "$dir"
    rmdir .testbed-demo 2>/dev/null || true
    printf '\nDEMO SUCCEEDED in %ds: each change restarted the workloads that use it once, and no others.\n%s' \
      $((SECONDS - began)) "$summary"
  else
    printf '\nDEMO FAILED after %ds: %s\nLogs are in %s\n' \
      $((SECONDS - began)) "${reason:-exit code $status at the step \"$doing\"}" "$dir/logs" >&2
  fi
  exit "$status"
}
trap finish EXIT
trap 'reason=interrupted; exit 130' INT
trap 'reason=interrupted; exit 143' TERM

# run prints a command as you would type it, and runs it.
run() {
  local word line='$'
  for word in "$@"; do
    if [[ $word == *[{\"]* ]]; then line+=" '$word'"; else line+=" $word"; fi
  done
  echo "$line"
  "$@"
}

revisions() { kubectl get replicasets -n shop --selector "app=$1" --output name | wc -l; }

# change patches a source, and waits for KICK. The other arguments are the restarts to expect of api and of web.
change() {
  local source=$1 patch=$2 want="api $3, web $4" api web got
  api=$(revisions api)
  web=$(revisions web)
  run kubectl patch "$source" -n shop --type merge -p "$patch"
  run kubectl kick wait deployment/api deployment/web -n shop --timeout "$timeout"
  run kubectl get kickrequests -n shop
  got="api $(($(revisions api) - api)), web $(($(revisions web) - web))"
  [ "$got" = "$want" ] || fail "restarts after the change of $source: $got; expected $want"
  summary+=$(printf '  %-20s restarts: %s' "$source" "$got")$'\n'
}

step "Building KICK (the first build takes a few minutes)"
make build bin/testbed

step "Starting Kubernetes with simulated nodes (the first run downloads and builds it)"
# The advice to export KUBECONFIG is of no use for a cluster that ends with the demo.
bin/testbed up --dir "$dir" --cert-manager --image "ghcr.io/kick-dev/kick=$PWD/bin/manager" | sed '/^export KUBECONFIG=/d'

step "Installing KICK"
install=(helm install kick charts/kick -n kick-system --create-namespace --wait --timeout 3m)
echo "\$ ${install[*]}"
"${install[@]}" >/dev/null
run kubectl get pods -n kick-system

step "Creating two Deployments: both use the Secret db, web also the ConfigMap settings"
run kubectl apply -f docs/examples/shop.yaml
run kubectl rollout status deployment -n shop --timeout "$timeout"

step "Creating a policy. The Pods are up to date, so KICK restarts nothing"
run cat docs/examples/policy.yaml
run kubectl apply -f docs/examples/policy.yaml
kubectl wait --for create kickrequest/deployment-api kickrequest/deployment-web -n shop --timeout "$timeout" >/dev/null
kubectl wait --for 'jsonpath={.status.phase}=NoLongerRequired' kickrequests --all -n shop --timeout "$timeout" >/dev/null
run kubectl get kickrequests -n shop

step "Changing the ConfigMap. KICK restarts web"
change configmap/settings '{"data":{"greeting":"Welcome"}}' 0 1

step "Changing the Secret. KICK restarts one workload as the canary, and the other when that has stayed ready for 15s"
change secret/db '{"stringData":{"password":"second"}}' 1 1

step "kubectl rollout restart would bypass the policy, so KICK refuses it"
if refusal=$(run kubectl rollout restart deployment/web -n shop 2>&1) || [[ $refusal != *"kubectl kick restart"* ]]; then
  fail "expected KICK's refusal: $refusal"
fi
echo "$refusal"
