#!/usr/bin/env bash
# Tests the mutants of one package of internal/core with Gremlins, and prints those that no unit test notices.
# Usage: hack/mutate.sh GREMLINS PACKAGE [FLAG…]
set -euo pipefail

# Gremlins calls go test for the package, and go test calls this script with the test binary.
run_tests() {
  "$@" -test.short # The quick tests notice most mutants.
  "$@"
  # Go's coverage leaves out the conditions of case clauses, and Gremlins skips code without coverage. So all code counts as covered.
  for argument in "$@"; do
    if [[ $argument == -test.coverprofile=* ]]; then
      go list -f '{{range .GoFiles}}{{$.ImportPath}}/{{.}}:1.1,99999.1 1 1{{"\n"}}{{end}}' . >>"${argument#*=}"
    fi
  done
  # The tests of request also cover the packages that it calls.
  case $(basename "$PWD") in
    assess | freshness | gate)
      go test -failfast -exec= -short ../request
      go test -failfast -exec= ../request
      ;;
  esac
}

if [[ $1 == --run-tests ]]; then
  shift
  run_tests "$@"
  exit
fi

gremlins=$1
package=$2
shift 2
if [[ $package == sourcerecord ]]; then # Only its detection of changes decides on restarts.
  set -- --exclude-files '(certificates|csi_sync|read|rotation|writes)\.go$' "$@"
fi
echo "--- internal/core/$package"
# Most arithmetic mutants subtract strings. They do not compile, and would count as killed.
GOFLAGS="${GOFLAGS:-} '-exec=$PWD/hack/mutate.sh --run-tests'" "$gremlins" unleash "./internal/core/$package" \
  --arithmetic-base=false --invert-logical --timeout-coefficient 30 --output-statuses lt "$@"
