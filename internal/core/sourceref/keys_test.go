package sourceref_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/internal/core/sourceref"
)

// keysOfDB is a template's use of the Secret db.
func keysOfDB(t *testing.T, spec corev1.PodSpec) sourceref.Reference {
	t.Helper()
	references := sourceref.Extract(&spec)
	if len(references) != 1 || references[0].Source != secret("db") {
		t.Fatalf("references %v", references)
	}
	references[0].Readers = nil
	return references[0]
}

func podWithEnv(variables ...corev1.EnvVar) corev1.PodSpec {
	return corev1.PodSpec{Containers: []corev1.Container{{Name: "app", Env: variables}}}
}

func optionalKey(name string) corev1.EnvVar {
	variable := secretKey(name)
	isTrue := true
	variable.ValueFrom.SecretKeyRef.Optional = &isTrue
	return variable
}

// secretVolume mounts the Secret db at each subPath, or not at all.
func secretVolume(volume corev1.SecretVolumeSource, subPaths ...string) corev1.PodSpec {
	volume.SecretName = "db"
	app := corev1.Container{Name: "app"}
	for _, subPath := range subPaths {
		app.VolumeMounts = append(app.VolumeMounts, corev1.VolumeMount{Name: "v", SubPath: subPath})
	}
	return corev1.PodSpec{
		Containers: []corev1.Container{app},
		Volumes:    []corev1.Volume{{Name: "v", Secret: &volume}},
	}
}

func TestExtractListsConsumedAndRequiredKeys(t *testing.T) {
	isTrue := true
	items := []corev1.KeyToPath{{Key: "cert", Path: "tls/cert.pem"}, {Key: "key", Path: "tls/key.pem"}, {Key: "ca", Path: "ca.pem"}}
	envFrom := corev1.PodSpec{Containers: []corev1.Container{{Name: "app", EnvFrom: []corev1.EnvFromSource{
		{SecretRef: &corev1.SecretEnvSource{LocalObjectReference: named("db")}},
	}}}}
	both := envFrom
	both.InitContainers = []corev1.Container{{Name: "init", Env: []corev1.EnvVar{secretKey("db")}}}
	for name, tc := range map[string]struct {
		spec corev1.PodSpec
		want sourceref.Reference
	}{
		"a variable": {
			podWithEnv(secretKey("db"), secretKey("db")),
			sourceref.Reference{Keys: []string{"k"}, Required: true, RequiredKeys: []string{"k"}},
		},
		"an optional variable": {
			podWithEnv(optionalKey("db")),
			sourceref.Reference{Optional: true, Keys: []string{"k"}},
		},
		"a key that is optional here and required there": {
			podWithEnv(optionalKey("db"), secretKey("db")),
			sourceref.Reference{Optional: true, Keys: []string{"k"}, Required: true, RequiredKeys: []string{"k"}},
		},
		"envFrom":                 {envFrom, sourceref.Reference{AllKeys: true, Required: true}},
		"envFrom beside one key":  {both, sourceref.Reference{AllKeys: true, Required: true, RequiredKeys: []string{"k"}}},
		"a whole volume":          {secretVolume(corev1.SecretVolumeSource{}, ""), sourceref.Reference{AllKeys: true, Required: true}},
		"a volume nobody mounts":  {secretVolume(corev1.SecretVolumeSource{}), sourceref.Reference{AllKeys: true}},
		"items nobody mounts":     {secretVolume(corev1.SecretVolumeSource{Items: items}), sourceref.Reference{Keys: []string{"ca", "cert", "key"}}},
		"an optional volume":      {secretVolume(corev1.SecretVolumeSource{Optional: &isTrue}, ""), sourceref.Reference{Optional: true, AllKeys: true}},
		"one file by its subPath": {secretVolume(corev1.SecretVolumeSource{}, "ca"), sourceref.Reference{Keys: []string{"ca"}, Required: true}},
		"one file, with a dot":    {secretVolume(corev1.SecretVolumeSource{}, "./ca"), sourceref.Reference{Keys: []string{"ca"}, Required: true}},
		"the whole, with a dot":   {secretVolume(corev1.SecretVolumeSource{}, "."), sourceref.Reference{AllKeys: true, Required: true}},
		"one file, by the link the kubelet makes": {
			secretVolume(corev1.SecretVolumeSource{}, "..data/ca"), sourceref.Reference{Keys: []string{"ca"}, Required: true},
		},
		"the whole, by the link the kubelet makes": {
			secretVolume(corev1.SecretVolumeSource{}, "..data"), sourceref.Reference{AllKeys: true, Required: true},
		},
		"one item, by the link the kubelet makes": {
			secretVolume(corev1.SecretVolumeSource{Items: items, Optional: &isTrue}, "./..data/tls/key.pem"),
			sourceref.Reference{Optional: true, Keys: []string{"key"}},
		},
		"one file and the whole": {
			secretVolume(corev1.SecretVolumeSource{}, "ca", ""), sourceref.Reference{AllKeys: true, Required: true},
		},
		"the items of a volume": {
			secretVolume(corev1.SecretVolumeSource{Items: items}, ""),
			sourceref.Reference{Keys: []string{"ca", "cert", "key"}, Required: true, RequiredKeys: []string{"ca", "cert", "key"}},
		},
		"the items of an optional volume": {
			secretVolume(corev1.SecretVolumeSource{Items: items, Optional: &isTrue}, ""),
			sourceref.Reference{Optional: true, Keys: []string{"ca", "cert", "key"}},
		},
		"one item by its path": {
			secretVolume(corev1.SecretVolumeSource{Items: items, Optional: &isTrue}, "tls/key.pem"),
			sourceref.Reference{Optional: true, Keys: []string{"key"}},
		},
		"a directory of items": {
			secretVolume(corev1.SecretVolumeSource{Items: items, Optional: &isTrue}, "tls/"),
			sourceref.Reference{Optional: true, Keys: []string{"cert", "key"}},
		},
		"a subPath that shows none of the items": {
			secretVolume(corev1.SecretVolumeSource{Items: items, Optional: &isTrue}, "other"),
			sourceref.Reference{Optional: true, Keys: []string{"ca", "cert", "key"}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			tc.want.Source = secret("db")
			if diff := cmp.Diff(tc.want, keysOfDB(t, tc.spec), cmpopts.EquateEmpty()); diff != "" {
				t.Errorf("reference (-want +got):\n%s", diff)
			}
		})
	}
}
