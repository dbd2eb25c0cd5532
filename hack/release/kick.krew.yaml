# The manifest by which krew installs the plugin. A release fills in ${VERSION}, such as v1.2.3, and one checksum for each
# archive; each archive holds kubectl-kick (kubectl-kick.exe on Windows) and LICENSE.
apiVersion: krew.googlecontainertools.github.com/v1alpha2
kind: Plugin
metadata:
  name: kick
spec:
  version: ${VERSION}
  homepage: https://github.com/kick-dev/kick
  shortDescription: Show and ask for restarts by KICK
  description: |
    KICK restarts workloads when a Secret or ConfigMap they consume changes: once per change, when permitted.
    This plugin shows what waits and until when, explains each decision with its evidence, asks for restarts
    and waits for them, tries policies out, draws calendars and timelines, and finds what is wrong with an
    installation. It shows no values of Secrets and ConfigMaps, and reads none.
  caveats: |
    The cluster needs KICK: https://github.com/kick-dev/kick
    `kubectl kick doctor` checks the installation.
  platforms:
  - selector: {matchLabels: {os: linux, arch: amd64}}
    uri: https://github.com/kick-dev/kick/releases/download/${VERSION}/kubectl-kick_${VERSION}_linux_amd64.tar.gz
    sha256: "${SHA256_LINUX_AMD64}"
    bin: kubectl-kick
  - selector: {matchLabels: {os: linux, arch: arm64}}
    uri: https://github.com/kick-dev/kick/releases/download/${VERSION}/kubectl-kick_${VERSION}_linux_arm64.tar.gz
    sha256: "${SHA256_LINUX_ARM64}"
    bin: kubectl-kick
  - selector: {matchLabels: {os: darwin, arch: amd64}}
    uri: https://github.com/kick-dev/kick/releases/download/${VERSION}/kubectl-kick_${VERSION}_darwin_amd64.tar.gz
    sha256: "${SHA256_DARWIN_AMD64}"
    bin: kubectl-kick
  - selector: {matchLabels: {os: darwin, arch: arm64}}
    uri: https://github.com/kick-dev/kick/releases/download/${VERSION}/kubectl-kick_${VERSION}_darwin_arm64.tar.gz
    sha256: "${SHA256_DARWIN_ARM64}"
    bin: kubectl-kick
  - selector: {matchLabels: {os: windows, arch: amd64}}
    uri: https://github.com/kick-dev/kick/releases/download/${VERSION}/kubectl-kick_${VERSION}_windows_amd64.tar.gz
    sha256: "${SHA256_WINDOWS_AMD64}"
    bin: kubectl-kick.exe
