# Two modules of test/testbed/components are not listed: kubernetes and argo-rollouts pin the release that KICK is tested with.
version: 2
updates:
  # These modules share compiled packages only if they use the same versions, so a pull request updates all of them.
  - package-ecosystem: gomod
    directories:
      - /
      - /test/chart
      - /test/pictures
      - /test/testbed/components/companions
    schedule:
      interval: weekly
    allow:
      - dependency-type: direct
      # go.mod marks the module of a tool as indirect.
      - dependency-name: helm.sh/helm/v4
      - dependency-name: sigs.k8s.io/kwok
    groups:
      kubernetes:
        patterns: ["k8s.io/*", "sigs.k8s.io/*", "helm.sh/*", "github.com/cert-manager/*", "go.etcd.io/*"]
      libraries:
        patterns: ["*"]
        exclude-patterns: ["k8s.io/*", "sigs.k8s.io/*", "helm.sh/*", "github.com/cert-manager/*", "go.etcd.io/*"]
    ignore:
      # controller-runtime decides the minor version of the Kubernetes libraries. Raise them in the pull request that updates it.
      - {dependency-name: "k8s.io/api*", update-types: ["version-update:semver-minor"]}
      - {dependency-name: "k8s.io/cli*", update-types: ["version-update:semver-minor"]}
      - {dependency-name: k8s.io/kube-aggregator, update-types: ["version-update:semver-minor"]}
      - {dependency-name: k8s.io/pod-security-admission, update-types: ["version-update:semver-minor"]}
      # Later versions have another module path than k8s.io/apiserver imports.
      - {dependency-name: github.com/google/cel-go, versions: [">= 0.32.0"]}

  - package-ecosystem: gomod
    directories:
      - /hack/tools
    schedule:
      interval: monthly
    allow:
      - dependency-name: github.com/CycloneDX/cyclonedx-gomod
      - dependency-name: github.com/go-gremlins/gremlins
      - dependency-name: github.com/golangci/golangci-lint/v2
      - dependency-name: sigs.k8s.io/controller-tools
    groups:
      tools:
        patterns: ["*"]

  - package-ecosystem: github-actions
    directories:
      - /
      - /.github/actions/run
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ["*"]
