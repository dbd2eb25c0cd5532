{{- /* Generated from config/ by "make chart"; DO NOT EDIT. */ -}}
{{- if .Values.webhook.enabled }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: {{ include "kick.fullname" . | quote }}
  labels:
    {{- include "kick.labels" . | nindent 4 }}
  {{- include "kick.webhookAnnotations" . | nindent 2 }}
webhooks:
- clientConfig:
    service:
      name: {{ include "kick.webhookServiceName" . }}
      namespace: {{ include "kick.namespace" . | quote }}
      path: /redirect-restarts
      port: 443
    {{- with include "kick.webhookCABundle" . }}{{ nindent 4 . }}{{ end }}
  admissionReviewVersions:
  - v1
  failurePolicy: Ignore
  matchConditions:
  - expression: request.userInfo.username != "system:serviceaccount:{{ include "kick.namespace" . }}:{{ include "kick.serviceAccountName" . }}"
    name: not-by-kick
  - expression: 'object.?kind.orValue("") == "Rollout" ? (object.?spec.?restartAt.hasValue()
      && (!oldObject.?spec.?restartAt.hasValue() || object.?spec.?restartAt != oldObject.?spec.?restartAt
      && int(timestamp(object.?spec.?restartAt.value())) != int(timestamp(oldObject.?spec.?restartAt.value()))))
      : (object.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"].hasValue()
      && object.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"]
      != oldObject.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"]
      || ["cattle.io/timestamp", "openshift.openshift.io/restartedAt", "aptakube.com/restartedAt"].exists(key,
      object.?spec.?template.?metadata.?annotations[?key].hasValue() && object.?spec.?template.?metadata.?annotations[?key]
      != oldObject.?spec.?template.?metadata.?annotations[?key]) && object.?spec.?template.?spec
      == oldObject.?spec.?template.?spec)'
    name: stamp-written
  matchPolicy: Equivalent
  name: redirect.kick.dev
  rules:
  {{- if (.Values.argoRollouts).enabled }}
  - apiGroups:
    - argoproj.io
    apiVersions:
    - v1alpha1
    operations:
    - UPDATE
    resources:
    - rollouts
  {{- end }}
  - apiGroups:
    - apps
    apiVersions:
    - v1
    operations:
    - UPDATE
    resources:
    - deployments
    - statefulsets
    - daemonsets
  sideEffects: None
  timeoutSeconds: 2
  namespaceSelector:
    matchExpressions:
    - key: kubernetes.io/metadata.name
      operator: NotIn
      values:
      - kube-system
      - kube-node-lease
      - {{ include "kick.namespace" . | quote }}
      {{- range .Values.webhook.guard.excludedNamespaces }}
      - {{ . | quote }}
      {{- end }}
    {{- with include "kick.watchedOnly" . }}{{ nindent 4 . }}{{ end }}
    {{- with include "kick.enforcedTerms" (list . "MutatingWebhookConfiguration" "redirect.kick.dev") }}{{ nindent 4 . }}{{ end }}
- clientConfig:
    service:
      name: {{ include "kick.webhookServiceName" . }}
      namespace: {{ include "kick.namespace" . | quote }}
      path: /tell-sources
      port: 443
    {{- with include "kick.webhookCABundle" . }}{{ nindent 4 . }}{{ end }}
  admissionReviewVersions:
  - v1
  failurePolicy: Fail
  matchConditions:
  - expression: object.?metadata.?annotations[?"kick.dev/sources"].hasValue() && request.dryRun
    name: sources-asked
  matchPolicy: Equivalent
  name: sources.kick.dev
  rules:
  - apiGroups:
    - kick.dev
    apiVersions:
    - v1alpha1
    operations:
    - CREATE
    - UPDATE
    resources:
    - kickrequests
  sideEffects: None
  timeoutSeconds: 10
  {{- if .Values.watchNamespaces }}
  namespaceSelector:
    matchExpressions:
    {{- with include "kick.watchedOnly" . }}{{ nindent 4 . }}{{ end }}
    {{- with include "kick.enforcedTerms" (list . "MutatingWebhookConfiguration" "sources.kick.dev") }}{{ nindent 4 . }}{{ end }}
  {{- end }}
{{- end }}
{{- if .Values.webhook.enabled }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: {{ include "kick.fullname" . | quote }}
  labels:
    {{- include "kick.labels" . | nindent 4 }}
  {{- include "kick.webhookAnnotations" . | nindent 2 }}
webhooks:
- clientConfig:
    service:
      name: {{ include "kick.webhookServiceName" . }}
      namespace: {{ include "kick.namespace" . | quote }}
      path: /guard-restarts
      port: 443
    {{- with include "kick.webhookCABundle" . }}{{ nindent 4 . }}{{ end }}
  admissionReviewVersions:
  - v1
  matchConditions:
  - expression: request.userInfo.username != "system:serviceaccount:{{ include "kick.namespace" . }}:{{ include "kick.serviceAccountName" . }}"
    name: not-by-kick
  - expression: 'object.?kind.orValue("") == "Rollout" ? (object.?spec.?restartAt.hasValue()
      && (!oldObject.?spec.?restartAt.hasValue() || object.?spec.?restartAt != oldObject.?spec.?restartAt
      && int(timestamp(object.?spec.?restartAt.value())) != int(timestamp(oldObject.?spec.?restartAt.value()))))
      : (object.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"].hasValue()
      && object.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"]
      != oldObject.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"]
      || ["cattle.io/timestamp", "openshift.openshift.io/restartedAt", "aptakube.com/restartedAt"].exists(key,
      object.?spec.?template.?metadata.?annotations[?key].hasValue() && object.?spec.?template.?metadata.?annotations[?key]
      != oldObject.?spec.?template.?metadata.?annotations[?key]) && object.?spec.?template.?spec
      == oldObject.?spec.?template.?spec)'
    name: restart-written
  - expression: '!(object.?kind.orValue("") == "Rollout" ? (object.?spec.?restartAt.hasValue()
      && oldObject.?spec.?restartAt.hasValue() && object.?spec.?restartAt != oldObject.?spec.?restartAt
      && int(timestamp(object.?spec.?restartAt.value())) < int(timestamp(oldObject.?spec.?restartAt.value())))
      : (object.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"].orValue("").endsWith("Z")
      && oldObject.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"].orValue("").endsWith("Z")
      && object.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"].orValue("")
      < oldObject.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"].orValue("")
      || !(object.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"].hasValue()
      && object.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"]
      != oldObject.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"])
      && ["cattle.io/timestamp", "openshift.openshift.io/restartedAt", "aptakube.com/restartedAt"].exists(key,
      object.?spec.?template.?metadata.?annotations[?key].orValue("").endsWith("Z")
      && oldObject.?spec.?template.?metadata.?annotations[?key].orValue("").endsWith("Z")
      && object.?spec.?template.?metadata.?annotations[?key].orValue("") < oldObject.?spec.?template.?metadata.?annotations[?key].orValue(""))))'
    name: no-rollback
  matchPolicy: Equivalent
  name: guard.kick.dev
  rules:
  {{- if (.Values.argoRollouts).enabled }}
  - apiGroups:
    - argoproj.io
    apiVersions:
    - v1alpha1
    operations:
    - UPDATE
    resources:
    - rollouts
  {{- end }}
  - apiGroups:
    - apps
    apiVersions:
    - v1
    operations:
    - UPDATE
    resources:
    - deployments
    - statefulsets
    - daemonsets
  sideEffects: NoneOnDryRun
  timeoutSeconds: 2
  namespaceSelector:
    matchExpressions:
    - key: kubernetes.io/metadata.name
      operator: NotIn
      values:
      - kube-system
      - kube-node-lease
      - {{ include "kick.namespace" . | quote }}
      {{- range .Values.webhook.guard.excludedNamespaces }}
      - {{ . | quote }}
      {{- end }}
    {{- with include "kick.watchedOnly" . }}{{ nindent 4 . }}{{ end }}
    {{- with include "kick.enforcedTerms" (list . "ValidatingWebhookConfiguration" "guard.kick.dev") }}{{ nindent 4 . }}{{ end }}
  failurePolicy: {{ .Values.webhook.guard.failurePolicy }}
- clientConfig:
    service:
      name: {{ include "kick.webhookServiceName" . }}
      namespace: {{ include "kick.namespace" . | quote }}
      path: /validate-kick-dev-v1alpha1-kickpolicy
      port: 443
    {{- with include "kick.webhookCABundle" . }}{{ nindent 4 . }}{{ end }}
  admissionReviewVersions:
  - v1
  failurePolicy: Fail
  matchConditions:
  - expression: request.operation == "CREATE" || object.?spec != oldObject.?spec
    name: spec-written
  - expression: request.operation == "CREATE" || object.?spec.?suspend != optional.of(true)
      || !(object.?spec.orValue({}).all(field, field == "suspend" || object.?spec[?field]
      == oldObject.?spec[?field]) && oldObject.?spec.orValue({}).all(field, field ==
      "suspend" || object.?spec[?field] == oldObject.?spec[?field]))
    name: not-only-suspended
  matchPolicy: Equivalent
  name: kickpolicy.kick.dev
  rules:
  - apiGroups:
    - kick.dev
    apiVersions:
    - v1alpha1
    operations:
    - CREATE
    - UPDATE
    resources:
    - kickpolicies
    - clusterkickpolicies
  sideEffects: None
  timeoutSeconds: 5
  {{- if .Values.watchNamespaces }}
  namespaceSelector:
    matchExpressions:
    {{- with include "kick.watchedOnly" . }}{{ nindent 4 . }}{{ end }}
    {{- with include "kick.enforcedTerms" (list . "ValidatingWebhookConfiguration" "kickpolicy.kick.dev") }}{{ nindent 4 . }}{{ end }}
  {{- end }}
- clientConfig:
    service:
      name: {{ include "kick.webhookServiceName" . }}
      namespace: {{ include "kick.namespace" . | quote }}
      path: /validate-kick-dev-v1alpha1-kickrequest
      port: 443
    {{- with include "kick.webhookCABundle" . }}{{ nindent 4 . }}{{ end }}
  admissionReviewVersions:
  - v1
  failurePolicy: Fail
  matchConditions:
  - expression: request.userInfo.username != "system:serviceaccount:{{ include "kick.namespace" . }}:{{ include "kick.serviceAccountName" . }}"
    name: not-by-kick
  - expression: request.operation == "CREATE" || object.?spec != oldObject.?spec ||
      object.?metadata.?ownerReferences != oldObject.?metadata.?ownerReferences && !authorizer.group("kick.dev").resource("kickrequests").namespace(request.namespace).name(request.name).check("delete").allowed()
      || (object.?metadata.?labels != oldObject.?metadata.?labels || object.?metadata.?annotations
      != oldObject.?metadata.?annotations || object.?metadata.?finalizers != oldObject.?metadata.?finalizers)
      && !authorizer.group("kick.dev").resource("kickrequests").namespace(request.namespace).name(request.name).check("update").allowed()
    name: spec-or-metadata-written
  matchPolicy: Equivalent
  name: kickrequest.kick.dev
  rules:
  - apiGroups:
    - kick.dev
    apiVersions:
    - v1alpha1
    operations:
    - CREATE
    - UPDATE
    resources:
    - kickrequests
  sideEffects: None
  timeoutSeconds: 5
  {{- if .Values.watchNamespaces }}
  namespaceSelector:
    matchExpressions:
    {{- with include "kick.watchedOnly" . }}{{ nindent 4 . }}{{ end }}
    {{- with include "kick.enforcedTerms" (list . "ValidatingWebhookConfiguration" "kickrequest.kick.dev") }}{{ nindent 4 . }}{{ end }}
  {{- end }}
- clientConfig:
    service:
      name: {{ include "kick.webhookServiceName" . }}
      namespace: {{ include "kick.namespace" . | quote }}
      path: /guard-restarts
      port: 443
    {{- with include "kick.webhookCABundle" . }}{{ nindent 4 . }}{{ end }}
  admissionReviewVersions:
  - v1
  failurePolicy: Ignore
  matchConditions:
  - expression: request.userInfo.username != "system:serviceaccount:{{ include "kick.namespace" . }}:{{ include "kick.serviceAccountName" . }}"
    name: not-by-kick
  - expression: 'object.?kind.orValue("") == "Rollout" ? (object.?spec.?restartAt.hasValue()
      && oldObject.?spec.?restartAt.hasValue() && object.?spec.?restartAt != oldObject.?spec.?restartAt
      && int(timestamp(object.?spec.?restartAt.value())) < int(timestamp(oldObject.?spec.?restartAt.value())))
      : (object.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"].orValue("").endsWith("Z")
      && oldObject.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"].orValue("").endsWith("Z")
      && object.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"].orValue("")
      < oldObject.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"].orValue("")
      || !(object.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"].hasValue()
      && object.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"]
      != oldObject.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"])
      && ["cattle.io/timestamp", "openshift.openshift.io/restartedAt", "aptakube.com/restartedAt"].exists(key,
      object.?spec.?template.?metadata.?annotations[?key].orValue("").endsWith("Z")
      && oldObject.?spec.?template.?metadata.?annotations[?key].orValue("").endsWith("Z")
      && object.?spec.?template.?metadata.?annotations[?key].orValue("") < oldObject.?spec.?template.?metadata.?annotations[?key].orValue("")))'
    name: rollback
  matchPolicy: Equivalent
  name: rollback.kick.dev
  rules:
  {{- if (.Values.argoRollouts).enabled }}
  - apiGroups:
    - argoproj.io
    apiVersions:
    - v1alpha1
    operations:
    - UPDATE
    resources:
    - rollouts
  {{- end }}
  - apiGroups:
    - apps
    apiVersions:
    - v1
    operations:
    - UPDATE
    resources:
    - deployments
    - statefulsets
    - daemonsets
  sideEffects: NoneOnDryRun
  timeoutSeconds: 2
  namespaceSelector:
    matchExpressions:
    - key: kubernetes.io/metadata.name
      operator: NotIn
      values:
      - kube-system
      - kube-node-lease
      - {{ include "kick.namespace" . | quote }}
      {{- range .Values.webhook.guard.excludedNamespaces }}
      - {{ . | quote }}
      {{- end }}
    {{- with include "kick.watchedOnly" . }}{{ nindent 4 . }}{{ end }}
    {{- with include "kick.enforcedTerms" (list . "ValidatingWebhookConfiguration" "rollback.kick.dev") }}{{ nindent 4 . }}{{ end }}
- clientConfig:
    service:
      name: {{ include "kick.webhookServiceName" . }}
      namespace: {{ include "kick.namespace" . | quote }}
      path: /validate-kick-dev-v1alpha1-kickpolicy
      port: 443
    {{- with include "kick.webhookCABundle" . }}{{ nindent 4 . }}{{ end }}
  admissionReviewVersions:
  - v1
  failurePolicy: Ignore
  matchConditions:
  - expression: request.operation == "CREATE" || object.?spec != oldObject.?spec
    name: spec-written
  - expression: '!(request.operation == "CREATE" || object.?spec.?suspend != optional.of(true)
      || !(object.?spec.orValue({}).all(field, field == "suspend" || object.?spec[?field]
      == oldObject.?spec[?field]) && oldObject.?spec.orValue({}).all(field, field ==
      "suspend" || object.?spec[?field] == oldObject.?spec[?field])))'
    name: only-suspended
  matchPolicy: Equivalent
  name: suspend.kick.dev
  rules:
  - apiGroups:
    - kick.dev
    apiVersions:
    - v1alpha1
    operations:
    - UPDATE
    resources:
    - kickpolicies
    - clusterkickpolicies
  sideEffects: None
  timeoutSeconds: 2
  {{- if .Values.watchNamespaces }}
  namespaceSelector:
    matchExpressions:
    {{- with include "kick.watchedOnly" . }}{{ nindent 4 . }}{{ end }}
    {{- with include "kick.enforcedTerms" (list . "ValidatingWebhookConfiguration" "suspend.kick.dev") }}{{ nindent 4 . }}{{ end }}
  {{- end }}
{{- end }}
