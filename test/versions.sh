#!/usr/bin/env bash
# Runs the specs labelled every-version, one for each way into KICK, on several versions of Kubernetes. VERSIONS lists the
# versions. "packaged" stands for the oldest and a middle one of those on conda-forge, and "newest" for the one that has to be compiled.
set -euo pipefail
cd "$(dirname "$0")/integration"

# spread prints the last and a middle one of some lines.
spread() {
  awk '{ line[NR] = $0 } END { if (NR) print line[NR]; if (NR > 2) print line[int((NR + 1) / 2)] }'
}

known=$(../../bin/testbed versions)
packaged=$(awk 'NR > 1 && $2 != "sources" { print $1 }' <<<"$known" | spread)
versions=${VERSIONS:-packaged newest}
if [[ $versions == *packaged* && $(wc -w <<<"$packaged") -lt 2 ]]; then
  echo "WARNING: OLDER VERSIONS OF KUBERNETES ARE NOT TESTED. They need Linux on x86-64, with micromamba, mamba or conda." >&2
  [ -z "${CI:-}" ] || exit 1
fi
versions=${versions/packaged/$packaged}
versions=${versions/newest/$(awk 'NR == 1 { print $1 }' <<<"$known")}
go test -tags=cluster,grpcnotrace -c -o ../../bin/integration.test .

failed=""
for version in $versions; do
  printf '\n--- Kubernetes %s\n' "$version"
  KUBERNETES=$version ../../bin/testbed build
  KUBERNETES=$version ../../bin/integration.test -test.run="^TestIntegration$" --ginkgo.label-filter=every-version --ginkgo.no-color --ginkgo.timeout=15m ||
    failed+=" $version"
done
if [ -n "$failed" ]; then
  echo "KICK failed on Kubernetes$failed" >&2
  exit 1
fi
