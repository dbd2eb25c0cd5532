# KICK may restart every workload of the shop, whatever Secret or ConfigMap of theirs changes.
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
