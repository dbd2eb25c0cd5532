apiVersion: v2
name: kick
description: Restarts workloads when a Secret or ConfigMap that they use changes, at the times that your policies allow
type: application
version: 0.1.0
# The git tag of the release, which is also the tag of its image.
appVersion: v0.1.0
# CEL in CRDs and admission matchConditions are stable from 1.30 on.
kubeVersion: ">=1.30.0-0"
home: https://github.com/kick-dev/kick
sources:
- https://github.com/kick-dev/kick
keywords:
- configmap
- operator
- restart
- rollout
- secret
annotations:
  artifacthub.io/license: Apache-2.0
  artifacthub.io/category: integration-delivery
  artifacthub.io/operator: "true"
  artifacthub.io/operatorCapabilities: Seamless Upgrades
  artifacthub.io/links: |
    - name: Documentation
      url: https://github.com/kick-dev/kick#documentation
    - name: support
      url: https://github.com/kick-dev/kick/issues
  artifacthub.io/crds: |
    - kind: KickPolicy
      version: v1alpha1
      name: kickpolicies.kick.dev
      displayName: KickPolicy
      description: Defines which workloads of a namespace KICK manages, and when it may restart them.
    - kind: KickRequest
      version: v1alpha1
      name: kickrequests.kick.dev
      displayName: KickRequest
      description: Shows the status and history of the restarts of one workload.
    - kind: ClusterKickPolicy
      version: v1alpha1
      name: clusterkickpolicies.kick.dev
      displayName: ClusterKickPolicy
      description: Manages workloads, or restricts their restarts, across many namespaces.
    - kind: KickNotification
      version: v1alpha1
      name: kicknotifications.kick.dev
      displayName: KickNotification
      description: Sends messages about restarts to a chat or an HTTP endpoint.
    - kind: KickLedger
      version: v1alpha1
      name: kickledgers.kick.dev
      displayName: KickLedger
      description: Stores KICK's internal records of changes to Secrets and ConfigMaps.
  artifacthub.io/crdsExamples: |
    - apiVersion: kick.dev/v1alpha1
      kind: KickPolicy
      metadata:
        name: web
      spec:
        discovery:
          granularity: Key
          workloadSelector:
            matchLabels:
              app: web
