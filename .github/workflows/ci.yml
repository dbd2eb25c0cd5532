name: CI

on:
  pull_request:
  push:
    branches: [main]
  workflow_call:

permissions:
  contents: read

# A new commit ends the run for an older one of the same pull request.
concurrency:
  group: ci-${{ github.event.pull_request.number || github.run_id }}
  cancel-in-progress: true

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    # The real node has yet to run on GitHub, and with cgroup v2.
    continue-on-error: ${{ matrix.part == 'node' }}
    strategy:
      fail-fast: false
      matrix:
        part: [lint, test, race, histories, table, specs-1, specs-2, clusters, node, newest]
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/run
        with:
          name: ${{ matrix.part }}
          command: .ci/run ${{ matrix.part }}
          root: ${{ matrix.part == 'node' }}
