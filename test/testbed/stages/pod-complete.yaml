# The Pod of a Job succeeds as soon as it runs.
apiVersion: kwok.x-k8s.io/v1alpha1
kind: Stage
metadata:
  name: pod-complete
spec:
  resourceRef: {apiGroup: v1, kind: Pod}
  selector:
    matchExpressions:
    - {key: .metadata.deletionTimestamp, operator: DoesNotExist}
    - {key: '@played@', operator: NotIn, values: ['true']}
    - {key: .status.phase, operator: In, values: [Running]}
    - {key: '.metadata.ownerReferences[]?.kind', operator: In, values: [Job]}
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
          phase: Succeeded
          conditions:
          - {type: ContainersReady, status: "False", reason: PodCompleted, lastTransitionTime: {{ $now | Quote }}}
          - {type: Ready, status: "False", reason: PodCompleted, lastTransitionTime: {{ $now | Quote }}}
          containerStatuses:
          {{ range .status.containerStatuses }}
          - image: {{ .image | Quote }}
            imageID: ""
            name: {{ .name | Quote }}
            ready: false
            started: false
            restartCount: {{ .restartCount }}
            state:
              terminated:
                exitCode: 0
                reason: Completed
                startedAt: {{ .state.running.startedAt | Quote }}
                finishedAt: {{ $now | Quote }}
          {{ end }}
