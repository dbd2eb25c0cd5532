package main

// foreignKey describes related labels or annotations that another tool defines. Many of them have no constant, or several.
type foreignKey struct {
	keys          []string
	kind, on, use string
}

var foreignKeys = []foreignKey{
	{
		[]string{"meta.helm.sh/release-name", "meta.helm.sh/release-namespace"}, annotation, "Workload, Secret, ConfigMap",
		"Finds the [Helm release](helm.md) that a restart waits for.",
	},
	{
		[]string{"argocd.argoproj.io/tracking-id", "argocd.argoproj.io/installation-id"}, annotation, "Workload",
		"Verifies which Application [owns the workload](gitops.md).",
	},
	{
		[]string{"argocd.argoproj.io/instance"}, label, "Workload",
		"Recognizes a workload that Argo CD deploys, for warnings.",
	},
	{
		[]string{"argocd.argoproj.io/refresh", "argocd.argoproj.io/skip-reconcile"}, annotation, "Application",
		"Waits while a refresh is pending, or while Argo CD skips the Application.",
	},
	{
		[]string{
			"kustomize.toolkit.fluxcd.io/name", "kustomize.toolkit.fluxcd.io/namespace",
			"helm.toolkit.fluxcd.io/name", "helm.toolkit.fluxcd.io/namespace",
		}, label, "Workload",
		"Finds the Kustomization or HelmRelease that owns the workload.",
	},
	{
		[]string{"kustomize.toolkit.fluxcd.io/ssa"}, annotation, "KickPolicy, ClusterKickPolicy",
		"With `Merge`, Flux keeps the fields that kubectl sets, so KICK does not warn about a suspension.",
	},
	{
		[]string{"reconcile.fluxcd.io/requestedAt"}, annotation, "Kustomization, HelmRelease",
		"Waits until Flux has handled the reconcile request.",
	},
	{
		[]string{"app.kubernetes.io/managed-by", "resourceset.fluxcd.controlplane.io/name"}, label, "Workload",
		"Explains why a workload has no GitOps owner.",
	},
	{
		[]string{
			"deployment.kubernetes.io/revision", "deployment.kubernetes.io/revision-history",
			"rollout.argoproj.io/revision", "rollout.argoproj.io/revision-history",
		},
		annotation, "Deployment, ReplicaSet",
		"Orders the revisions of a workload, and shows a rollback.",
	},
	{
		[]string{"rollouts-pod-template-hash"}, label, "ReplicaSet, Pod",
		"Finds the Pods of a release of an [Argo Rollout](rollouts.md).",
	},
	{
		[]string{"scale-down-deadline"}, annotation, "ReplicaSet",
		"Determines when a Rollout was rolled back.",
	},
	{
		[]string{"secrets-store.csi.k8s.io/managed"}, label, "Secret",
		"Recognizes a [Secret that the driver syncs](secrets-store-csi.md).",
	},
	{
		[]string{"reconcile.external-secrets.io/managed"}, label, "Secret",
		"`scan` warns that External Secrets can undo an edit.",
	},
	{
		[]string{"velero.io/exclude-from-backup"}, label, "KickRequest",
		"Sets it to keep requests out of Velero backups, because a restored workload has a new UID.",
	},
	{
		[]string{"velero.io/restore-name"}, label, "KickRequest",
		"Lets Velero restore a request for an earlier workload, which KICK then discards.",
	},
	{
		[]string{"app.kubernetes.io/name", "app.kubernetes.io/instance", "app.kubernetes.io/component", "helm.sh/chart"},
		label, "Workload",
		"The plugin finds KICK's own installation, and builds selectors in `kubectl kick migrate`.",
	},
	{
		[]string{"reloader.stakater.com", "wave.pusher.com/"}, "Annotations with this domain", "Workload, Secret, ConfigMap",
		"With `discovery.honor`, selects workloads and sources as [Reloader or Wave](migration.md) would.",
	},
}
