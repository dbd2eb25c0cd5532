# Restarts the workloads labelled app=web of namespace "default" when the content of a Secret or
# ConfigMap they consume changes, as long as that Secret or ConfigMap is labelled tier=db.
apiVersion: kick.dev/v1alpha1
kind: KickPolicy
metadata:
  name: web
  namespace: default
spec:
  # true holds back every restart; changes are still seen, and the requests wait.
  suspend: false
  discovery:
    # Required. The empty selector {} stands for every Deployment, StatefulSet and DaemonSet here.
    workloadSelector:
      matchLabels:
        app: web
    # Only the keys that a workload reads count. With the default, Source, every key does.
    granularity: Key
    # Optional. Without it every Secret and ConfigMap that a selected workload consumes counts.
    dependencySelector:
      matchLabels:
        tier: db
