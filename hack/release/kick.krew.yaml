{{- /* The template of the manifest by which krew installs the plugin. */ -}}
apiVersion: krew.googlecontainertools.github.com/v1alpha2
kind: Plugin
metadata:
  name: kick
spec:
  version: {{.version}}
  homepage: {{$.home}}
  shortDescription: Show, explain and request restarts by KICK
  description: |
    KICK restarts workloads when a Secret or ConfigMap that they use changes: once per change, when policies allow it.
    This plugin shows which restarts are waiting and until when, explains each decision, requests restarts
    and waits for them, previews policies, draws calendars and timelines, and diagnoses problems of an
    installation. It shows no values of Secrets and ConfigMaps, and sends them nowhere. It reads them to verify
    a rotation, to check for required keys, and for the settings of Reloader.
  caveats: |
    Most commands need KICK in the cluster: {{$.home}}
    `kubectl kick doctor` checks the installation.
    For shell completion, see `kubectl kick completion --help`.
  platforms:
{{- range .archives}}
  - selector: {matchLabels: {os: {{.os}}, arch: {{.arch}}}}
    uri: {{$.home}}/releases/download/{{$.tag}}/{{.file}}
    sha256: "{{.sum}}"
    bin: {{.bin}}
{{- end}}
