{{- /* The template of the manifest by which krew installs the plugin. */ -}}
apiVersion: krew.googlecontainertools.github.com/v1alpha2
kind: Plugin
metadata:
  name: kick
spec:
  version: {{.version}}
  homepage: {{$.home}}
  shortDescription: Show and ask for restarts by KICK
  description: |
    KICK restarts workloads when a Secret or ConfigMap they consume changes: once per change, when permitted.
    This plugin shows what waits and until when, explains each decision with its evidence, asks for restarts
    and waits for them, tries policies out, draws calendars and timelines, and finds what is wrong with an
    installation. It shows no values of Secrets and ConfigMaps, and reads none.
  caveats: |
    The cluster needs KICK: {{$.home}}
    `kubectl kick doctor` checks the installation.
    For completion in the shell, see `kubectl kick completion --help`.
  platforms:
{{- range .archives}}
  - selector: {matchLabels: {os: {{.os}}, arch: {{.arch}}}}
    uri: {{$.home}}/releases/download/{{$.tag}}/{{.file}}
    sha256: "{{.sum}}"
    bin: {{.bin}}
{{- end}}
