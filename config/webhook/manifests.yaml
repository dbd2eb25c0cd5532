---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: mutating-webhook-configuration
webhooks:
- admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: webhook-service
      namespace: system
      path: /redirect-restarts
  failurePolicy: Ignore
  matchPolicy: Equivalent
  name: redirect.kick.dev
  rules:
  - apiGroups:
    - apps
    apiVersions:
    - v1
    operations:
    - UPDATE
    resources:
    - deployments
    - statefulsets
    - daemonsets
  sideEffects: None
  timeoutSeconds: 2
- admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: webhook-service
      namespace: system
      path: /tell-sources
  failurePolicy: Fail
  matchPolicy: Equivalent
  name: sources.kick.dev
  rules:
  - apiGroups:
    - kick.dev
    apiVersions:
    - v1alpha1
    operations:
    - CREATE
    - UPDATE
    resources:
    - kickrequests
  sideEffects: None
  timeoutSeconds: 10
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: validating-webhook-configuration
webhooks:
- admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: webhook-service
      namespace: system
      path: /guard-restarts
  failurePolicy: Ignore
  matchPolicy: Equivalent
  name: guard.kick.dev
  rules:
  - apiGroups:
    - apps
    apiVersions:
    - v1
    operations:
    - UPDATE
    resources:
    - deployments
    - statefulsets
    - daemonsets
  sideEffects: NoneOnDryRun
  timeoutSeconds: 2
- admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: webhook-service
      namespace: system
      path: /validate-kick-dev-v1alpha1-kickpolicy
  failurePolicy: Fail
  matchPolicy: Equivalent
  name: kickpolicy.kick.dev
  rules:
  - apiGroups:
    - kick.dev
    apiVersions:
    - v1alpha1
    operations:
    - CREATE
    - UPDATE
    resources:
    - kickpolicies
    - clusterkickpolicies
  sideEffects: None
  timeoutSeconds: 5
- admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: webhook-service
      namespace: system
      path: /validate-kick-dev-v1alpha1-kickrequest
  failurePolicy: Fail
  matchPolicy: Equivalent
  name: kickrequest.kick.dev
  rules:
  - apiGroups:
    - kick.dev
    apiVersions:
    - v1alpha1
    operations:
    - CREATE
    - UPDATE
    resources:
    - kickrequests
  sideEffects: None
  timeoutSeconds: 5
- admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: webhook-service
      namespace: system
      path: /guard-restarts
  failurePolicy: Ignore
  matchPolicy: Equivalent
  name: rollback.kick.dev
  rules:
  - apiGroups:
    - apps
    apiVersions:
    - v1
    operations:
    - UPDATE
    resources:
    - deployments
    - statefulsets
    - daemonsets
  sideEffects: NoneOnDryRun
  timeoutSeconds: 2
- admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: webhook-service
      namespace: system
      path: /validate-kick-dev-v1alpha1-kickpolicy
  failurePolicy: Ignore
  matchPolicy: Equivalent
  name: suspend.kick.dev
  rules:
  - apiGroups:
    - kick.dev
    apiVersions:
    - v1alpha1
    operations:
    - UPDATE
    resources:
    - kickpolicies
    - clusterkickpolicies
  sideEffects: None
  timeoutSeconds: 2
