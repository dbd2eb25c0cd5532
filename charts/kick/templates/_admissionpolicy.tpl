{{/*
What the API server does with a write that KICK never makes: Deny, Warn or None. An upgrade with --reuse-values may lack the value.
*/}}
{{- define "kick.admissionPolicy" -}}
{{- $hasClusterRole := or (not .Values.watchNamespaces) (eq (include "kick.selfSigns" .) "true") -}}
{{- default (ternary "Deny" "None" $hasClusterRole) .Values.admissionPolicy -}}
{{- end -}}

{{/*
CEL for the keys in which two maps differ. Takes the two maps and a list of the keys that may differ, all as CEL.
It names no other key, so it also covers the fields that a later Kubernetes adds.
*/}}
{{- define "kick.changedKeys" -}}
{{- $new := index . 0 }}{{ $old := index . 1 }}{{ $writable := index . 2 -}}
({{ $new }}.filter(key, !(key in {{ $writable }}) && {{ $new }}[?key] != {{ $old }}[?key]) +
{{ $old }}.filter(key, !(key in {{ $writable }}) && !(key in {{ $new }})))
{{- end -}}

{{/*
CEL for the paths of the changed fields in one part of the object. Takes the part's path and the keys that may change, as CEL.
*/}}
{{- define "kick.changedFields" -}}
{{- $path := first . -}}
{{- $part := ternary (printf ".?%s.orValue({})" (replace "." ".?" $path)) "" (ne $path "") -}}
{{ include "kick.changedKeys" (list (print "object" $part) (print "oldObject" $part) (last .)) -}}
.map(key, {{ print $path "." | trimPrefix "." | quote }} + string(key))
{{- end -}}

{{/*
The same for annotations, where a name that ends in a slash stands for all with that prefix. Only the changed annotations are compared with
the names, because a pass over thousands of annotations takes the API server seconds.
*/}}
{{- define "kick.changedAnnotations" -}}
{{- $named := printf "%q + name" (print (first .) ".") -}}
{{ include "kick.changedFields" (list (first .) "[]") }}
.filter(field, !{{ last . }}.exists(name, name.endsWith("/") ? field.startsWith({{ $named }}) : field == {{ $named }}))
{{- end -}}

{{/*
A policy's binding, and the policy up to its rules. Takes the context and the suffix of the name.
*/}}
{{- define "kick.admissionPolicyHead" -}}
{{- $name := printf "%s-%s" (include "kick.fullname" (first .)) (last .) -}}
{{- with first . -}}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels:
    {{- include "kick.labels" . | nindent 4 }}
spec:
  policyName: {{ $name }}
  validationActions: [{{ include "kick.admissionPolicy" . }}, Audit]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels:
    {{- include "kick.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConditions:
  - name: by-kick
    expression: request.userInfo.username == "system:serviceaccount:{{ include "kick.namespace" . }}:{{ include "kick.serviceAccountName" . }}"
  matchConstraints:
    matchPolicy: Equivalent
    objectSelector: {}
{{- end -}}
{{- end -}}
