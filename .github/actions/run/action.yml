name: Run a check
description: Runs a command with Go, and with the caches of the last run of the same check.
inputs:
  name:
    description: The name of the check, for its caches.
    required: true
  command:
    description: The command.
    required: true
  root:
    description: Whether the command needs root, as a real node does.
    default: "false"

runs:
  using: composite
  steps:
    - id: go
      uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
      with:
        go-version: "1.27"
        check-latest: true
        cache: false # Its one cache would hold only what the quickest job has built.
    # ~/.cache/kick has the tools and the control planes.
    - uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: |
          ~/.cache/kick
          ~/.cache/go-build
          ~/.cache/golangci-lint
        key: ${{ inputs.name }}-${{ steps.go.outputs.go-version }}-${{ hashFiles('**/go.sum', 'test/testbed/**', '.ci/run') }}
        restore-keys: ${{ inputs.name }}-${{ steps.go.outputs.go-version }}-
    - name: Allow the user namespaces that isolate tests from the network
      shell: bash
      run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
    - if: inputs.root != 'true'
      shell: bash
      run: ${{ inputs.command }}
      env:
        KICK_CI: "true"
    - if: inputs.root == 'true'
      shell: bash
      run: |
        git config --global safe.directory '*'
        sudo env "PATH=$PATH" "HOME=$HOME" KICK_CI=true ${{ inputs.command }}
        sudo chown -R "$USER" ~/.cache .
