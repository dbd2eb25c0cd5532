# KICK restarts any workload in this namespace when a Secret or ConfigMap that it uses changes.
apiVersion: kick.dev/v1alpha1
kind: KickPolicy
metadata:
  name: everything
  namespace: shop
spec:
  discovery:
    workloadSelector: {}
  restart:
    minInterval: 0s # The demo changes the Secret twice within seconds.
