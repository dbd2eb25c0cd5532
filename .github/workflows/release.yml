# The logic is in hack/release/release.mk. Every name follows from the repository, so a fork needs no change and no secret.
name: Release

on:
  push:
    tags: ["v[0-9]*"]

permissions: {}

concurrency: release-${{ github.ref }}

jobs:
  # Git allows quotes and dollar signs in a tag, which make would hand to a shell.
  tag:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - name: Require a version
        run: |
          if [[ ! $GITHUB_REF_NAME =~ ^v[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.-]+)?$ ]]; then
            echo "::error::The tag is no version: write it like v1.2.3 or v1.2.3-rc.1."
            exit 1
          fi

  check:
    needs: tag
    permissions:
      contents: read
    uses: ./.github/workflows/ci.yml

  build:
    needs: tag
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version: "1.27"
          check-latest: true
          cache: false # Nothing that another run wrote may get into a release.
      - run: make release VERSION="$GITHUB_REF_NAME" REPOSITORY="$GITHUB_REPOSITORY"
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: dist
          path: dist
          if-no-files-found: error
          overwrite: true
          retention-days: 7

  # Only this job may write. It can run again after a failure.
  publish:
    needs: [check, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write # the files of the release
      packages: write # the image, the chart and their signatures
      id-token: write # the identity that signs
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version: "1.27"
          check-latest: true
          cache: false
      # Go checks a module's version against its checksum database, so a moved tag cannot change it.
      - run: go install github.com/sigstore/cosign/v3/cmd/cosign@v3.1.7
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: dist
          path: dist
      - run: docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
        env:
          TOKEN: ${{ github.token }}
      - run: make publish VERSION="$GITHUB_REF_NAME" REPOSITORY="$GITHUB_REPOSITORY"
      - run: make sign KEYLESS=1
      - run: make attach VERSION="$GITHUB_REF_NAME" REPOSITORY="$GITHUB_REPOSITORY"
        env:
          GH_TOKEN: ${{ github.token }}
