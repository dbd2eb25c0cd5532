# A Pod whose label never-ready or fails was removed. Only Pods that these labels
# made unready recover: a status that a test wrote by hand stays as it is.
apiVersion: kwok.x-k8s.io/v1alpha1
kind: Stage
metadata:
  name: pod-recovers
spec:
  resourceRef: {apiGroup: v1, kind: Pod}
  selector:
    matchExpressions:
    - {key: .metadata.deletionTimestamp, operator: DoesNotExist}
    - {key: '@played@', operator: NotIn, values: ['true']}
    - {key: .status.phase, operator: In, values: [Running]}
    - key: '.status.conditions[]? | select(.type == "Ready") | .message'
      operator: In
      values: ['@prefix@never-ready', '@prefix@fails']
    - key: '@wishes@ | [.["@prefix@hold", "@prefix@never-ready", "@prefix@fails"]] | index("true") != null'
      operator: NotIn
      values: ['true']
  steps:
  - patch:
      subresource: status
      template: |
        metadata: {resourceVersion: {{ .metadata.resourceVersion | Quote }}}
        status:
          {{ $now := Now }}
          conditions:
          - {type: ContainersReady, status: "True", reason: null, lastTransitionTime: {{ $now | Quote }}}
          - {type: Ready, status: "True", reason: null, message: null, lastTransitionTime: {{ $now | Quote }}}
          {{ range .spec.readinessGates }}
          - {type: {{ .conditionType | Quote }}, status: "True", lastTransitionTime: {{ $now | Quote }}}
          {{ end }}
          containerStatuses:
          {{ range .status.containerStatuses }}
          - image: {{ .image | Quote }}
            imageID: ""
            name: {{ .name | Quote }}
            ready: true
            started: true
            restartCount: {{ .restartCount }}
            {{ with .lastState.terminated }}
            lastState: {terminated: {{ toJson . }}}
            {{ end }}
            state: {running: {startedAt: {{ if .state.running }}{{ .state.running.startedAt | Quote }}{{ else }}{{ $now | Quote }}{{ end }}}}
          {{ end }}
