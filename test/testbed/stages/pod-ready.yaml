# Starts an ordinary Pod, and makes it Ready at once.
apiVersion: kwok.x-k8s.io/v1alpha1
kind: Stage
metadata:
  name: pod-ready
spec:
  resourceRef: {apiGroup: v1, kind: Pod}
  selector:
    matchExpressions:
    - {key: .metadata.deletionTimestamp, operator: DoesNotExist}
    - {key: '@played@', operator: NotIn, values: ['true']}
    - {key: .status.phase, operator: In, values: [Pending]}
    - {key: '@ready@', operator: NotIn, values: ['True']}
    - key: '@wishes@ | [.["@prefix@hold", "@prefix@never-ready", "@prefix@fails"]] | index("true") != null'
      operator: NotIn
      values: ['true']
    # A Pod that starts late shows first that it is being created.
    - key: '(@wishes@ | has("@prefix@start-delay") | not) or ([@ready@] | length > 0)'
      operator: In
      values: ['true']
  delay:
    durationMilliseconds: 0
    durationFrom:
      jq: {expression: '@wishes@ | .["@prefix@start-delay"]'}
  steps:
  - patch:
      subresource: status
      template: |
        metadata: {resourceVersion: {{ .metadata.resourceVersion | Quote }}}
        status:
          {{ $now := Now }}
          phase: Running
          startTime: {{ or .status.startTime $now | Quote }}
          conditions:
          - {type: PodReadyToStartContainers, status: "True", lastTransitionTime: {{ $now | Quote }}}
          - {type: Initialized, status: "True", lastTransitionTime: {{ $now | Quote }}}
          - {type: ContainersReady, status: "True", lastTransitionTime: {{ $now | Quote }}}
          - {type: Ready, status: "True", lastTransitionTime: {{ $now | Quote }}}
          {{ range .spec.readinessGates }}
          - {type: {{ .conditionType | Quote }}, status: "True", lastTransitionTime: {{ $now | Quote }}}
          {{ end }}
          containerStatuses:
          {{ range .spec.containers }}
          - image: {{ .image | Quote }}
            imageID: ""
            name: {{ .name | Quote }}
            ready: true
            started: true
            restartCount: 0
            state: {running: {startedAt: {{ $now | Quote }}}}
          {{ end }}
          initContainerStatuses:
          {{ range .spec.initContainers }}
          - image: {{ .image | Quote }}
            imageID: ""
            name: {{ .name | Quote }}
            ready: true
            restartCount: 0
            {{ if eq .restartPolicy "Always" }}
            started: true
            state: {running: {startedAt: {{ $now | Quote }}}}
            {{ else }}
            started: false
            state:
              terminated:
                exitCode: 0
                reason: Completed
                startedAt: {{ $now | Quote }}
                finishedAt: {{ $now | Quote }}
            {{ end }}
          {{ end }}
          {{ $hostIPs := NodeIPsWith .spec.nodeName }}
          {{ with $hostIPs }}
          hostIP: {{ index . 0 | Quote }}
          hostIPs:
          {{ range . }}
          - ip: {{ . | Quote }}
          {{ end }}
          {{ end }}
          {{ $podIPs := PodIPsWith .spec.nodeName ( or .spec.hostNetwork false ) ( or .metadata.uid "" ) ( or .metadata.name "" ) ( or .metadata.namespace "" ) }}
          {{ with $podIPs }}
          podIP: {{ index . 0 | Quote }}
          podIPs:
          {{ range . }}
          - ip: {{ . | Quote }}
          {{ end }}
          {{ end }}
