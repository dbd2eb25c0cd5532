# Removes a Pod that was deleted, at once or after the delay that it asks for.
apiVersion: kwok.x-k8s.io/v1alpha1
kind: Stage
metadata:
  name: pod-delete
spec:
  resourceRef: {apiGroup: v1, kind: Pod}
  selector:
    matchExpressions:
    - {key: .metadata.deletionTimestamp, operator: Exists}
    # KWOK deletes by name, and its own deletion shows the Pod once more, without a grace period. A second deletion
    # could hit the next Pod of a StatefulSet, whose deletion would then do the same.
    - {key: '.metadata.deletionGracePeriodSeconds > 0', operator: In, values: ['true']}
    - {key: '@played@', operator: NotIn, values: ['true']}
  delay:
    durationMilliseconds: 0
    durationFrom:
      jq: {expression: '@wishes@ | .["@prefix@stop-delay"]'}
  next:
    delete: true
