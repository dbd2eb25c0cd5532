{{/*
Not empty if KICK follows Secrets. An upgrade with --reuse-values may lack the value, which then counts as true.
*/}}
{{- define "kick.followsSecrets" -}}
{{- if ne (toString .Values.followSecrets) "false" }}true{{ end -}}
{{- end }}
