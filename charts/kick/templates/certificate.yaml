{{- if include "kick.usesCertManager" . }}
{{- if not (.Values.certManager).issuerRef }}
# The API server trusts this long-lived CA. So a renewal of the serving certificate concerns only the Pods,
# which load the new certificate while the old one is still valid.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ include "kick.selfSignedIssuerName" . }}
  namespace: {{ include "kick.namespace" . | quote }}
  labels:
    {{- include "kick.labels" . | nindent 4 }}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ include "kick.caName" . }}
  namespace: {{ include "kick.namespace" . | quote }}
  labels:
    {{- include "kick.labels" . | nindent 4 }}
spec:
  isCA: true
  secretName: {{ include "kick.caName" . }}
  issuerRef:
    group: cert-manager.io
    kind: Issuer
    name: {{ include "kick.selfSignedIssuerName" . }}
  commonName: {{ include "kick.caName" . }}
  duration: 87600h # ten years
  privateKey:
    algorithm: ECDSA
    size: 256
    # The CA keeps its key, so that its own renewal leaves what it has signed valid.
    rotationPolicy: Never
  usages:
  - cert sign
  - crl sign
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ include "kick.caName" . }}
  namespace: {{ include "kick.namespace" . | quote }}
  labels:
    {{- include "kick.labels" . | nindent 4 }}
spec:
  ca:
    secretName: {{ include "kick.caName" . }}
---
{{- end }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ include "kick.webhookCertificateName" . }}
  namespace: {{ include "kick.namespace" . | quote }}
  labels:
    {{- include "kick.labels" . | nindent 4 }}
spec:
  secretName: {{ include "kick.webhookSecretName" . }}
  issuerRef:
    {{- if (.Values.certManager).issuerRef }}
    {{- merge dict (.Values.certManager).issuerRef (dict "group" "cert-manager.io" "kind" "Issuer") | toYaml | nindent 4 }}
    {{- else }}
    group: cert-manager.io
    kind: Issuer
    name: {{ include "kick.caName" . }}
    {{- end }}
  duration: 2160h # 90 days, renewed after 60
  privateKey:
    algorithm: ECDSA
    size: 256
    rotationPolicy: Always
  usages:
  - digital signature
  - server auth
  {{- $service := printf "%s.%s" (include "kick.webhookServiceName" .) (include "kick.namespace" .) }}
  dnsNames:
  - {{ $service }}.svc
  - {{ $service }}.svc.cluster.local
{{- end }}
