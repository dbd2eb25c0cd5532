apiVersion: v2
name: kick
description: Restarts workloads exactly once when a Secret or ConfigMap they consume changes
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
