apiVersion: kick.dev/v1alpha1
kind: KickPolicy
metadata: {name: all, namespace: shop}
spec:
  discovery: {workloadSelector: {}, granularity: Key}
