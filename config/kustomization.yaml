# Installs KICK without Helm and without cert-manager. See docs/installation.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- crd/bases/kick.dev_clusterkickpolicies.yaml
- crd/bases/kick.dev_kickledgers.yaml
- crd/bases/kick.dev_kicknotifications.yaml
- crd/bases/kick.dev_kickpolicies.yaml
- crd/bases/kick.dev_kickrequests.yaml
- manager/namespace.yaml
- manager/kick.yaml
