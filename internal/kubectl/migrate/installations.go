package migrate

import (
	"context"
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strconv"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// MetaInfoConfigMap is the ConfigMap in which each Reloader publishes its settings. An uninstall leaves it behind.
const MetaInfoConfigMap = "reloader-meta-info"

// redacted replaces a value that cannot be read or must not be shown. It looks like a reference that Kubernetes has not resolved.
const redacted = "$(?)"

var (
	reloaderImage       = regexp.MustCompile(`(^|/)(stakater-)?reloader([:@][^/]*)?$`)
	v1TagPattern        = regexp.MustCompile(`:([a-zA-Z]+-)?v?[01]\.[^/]*$`)
	envReferencePattern = regexp.MustCompile(`\$\([^)]+\)`)
)

func containerOf(deployment *appsv1.Deployment, image *regexp.Regexp) int {
	return slices.IndexFunc(deployment.Spec.Template.Spec.Containers, func(c corev1.Container) bool { return image.MatchString(c.Image) })
}

// Find returns the installations of Reloader. A MetaInfoConfigMap without a Deployment counts only if no Deployment was found, or if
// deployments is not complete. The reader gets the Secrets and ConfigMaps of a Reloader's environment.
func Find(ctx context.Context, reader client.Reader, infos []corev1.ConfigMap, deployments []*appsv1.Deployment, complete bool) []Reloader {
	var found []Reloader
	for _, deployment := range deployments {
		index := containerOf(deployment, reloaderImage)
		r := newReloader(deployment.Namespace)
		info := slices.IndexFunc(infos, func(info corev1.ConfigMap) bool {
			var named struct{ Name string }
			_ = json.Unmarshal([]byte(info.Data["deploymentInfo"]), &named) // The ConfigMap may lack the Deployment's name.
			if named.Name == "" && index >= 0 {
				named.Name = deployment.Name
			}
			return info.Namespace == deployment.Namespace && named.Name == deployment.Name
		})
		if index < 0 && info < 0 {
			continue
		}
		container := &deployment.Spec.Template.Spec.Containers[max(index, 0)]
		r.Deployment = deployment
		r.isV1 = v1TagPattern.MatchString(container.Image)
		if ptr.Deref(deployment.Spec.Replicas, 1) == 0 {
			r.addNote("is scaled to zero. The policies restart the workloads that Reloader would restart if it were running.")
		}
		if info >= 0 {
			r.readMetaInfo(infos[info].Data)
		}
		r.readContainer(container, r.environment(ctx, reader, container))
		found = append(found, r.complete())
	}
	if complete && len(found) > 0 {
		return found
	}
	for i := range infos {
		if r := newReloader(infos[i].Namespace); !slices.ContainsFunc(found, func(o Reloader) bool { return o.Namespace == r.Namespace }) {
			if complete {
				r.addNote("is uninstalled. These policies are based on its leftover ConfigMap %s, which may be outdated.",
					MetaInfoConfigMap)
			} else {
				r.addNote("only its ConfigMap %s was found, because you do not have permission to list its Deployment. "+
					"Reloader may be uninstalled, or may watch fewer namespaces.", MetaInfoConfigMap)
			}
			r.readMetaInfo(infos[i].Data)
			found = append(found, r.complete())
		}
	}
	return found
}

// environment resolves the variables of a container as the kubelet does.
func (r *Reloader) environment(ctx context.Context, reader client.Reader, container *corev1.Container) map[string]string {
	read := func(kind, name string, optional *bool) map[string]string {
		data, err := readSource(ctx, reader, kind, client.ObjectKey{Namespace: r.Namespace, Name: name})
		if ptr.Deref(optional, false) {
			err = client.IgnoreNotFound(err)
		}
		if err != nil {
			r.addNote("takes environment variables from the %s %s, which could not be read. Check that object for settings and for "+
				"ALERT_ON_RELOAD.", kind, name)
			return nil
		}
		return data
	}
	env := map[string]string{}
	for _, from := range container.EnvFrom {
		var data map[string]string
		if ref := from.SecretRef; ref != nil {
			data = read("Secret", ref.Name, ref.Optional)
		} else if ref := from.ConfigMapRef; ref != nil {
			data = read("ConfigMap", ref.Name, ref.Optional)
		}
		for key, value := range data {
			env[from.Prefix+key] = value
		}
	}
	for _, variable := range container.Env {
		data := map[string]string(nil)
		key := ""
		switch from := variable.ValueFrom; {
		case from == nil:
			data = map[string]string{key: expand(variable.Value, env)}
		case from.SecretKeyRef != nil:
			data = read("Secret", from.SecretKeyRef.Name, from.SecretKeyRef.Optional)
			key = from.SecretKeyRef.Key
		case from.ConfigMapKeyRef != nil:
			data = read("ConfigMap", from.ConfigMapKeyRef.Name, from.ConfigMapKeyRef.Optional)
			key = from.ConfigMapKeyRef.Key
		case from.FieldRef != nil:
			data = map[string]string{from.FieldRef.FieldPath: redacted, "metadata.namespace": r.Namespace}
			key = from.FieldRef.FieldPath
		}
		if value, set := data[key]; set {
			env[variable.Name] = value
		} else if data == nil {
			env[variable.Name] = redacted
		}
	}
	return env
}

// readSource returns the data of a source. For a Secret it keeps only boolean and empty values, and redacts the others.
func readSource(ctx context.Context, reader client.Reader, kind string, key client.ObjectKey) (map[string]string, error) {
	data := map[string]string{}
	configMap := &corev1.ConfigMap{}
	secret := &corev1.Secret{}
	err := reader.Get(ctx, key, map[string]client.Object{"ConfigMap": configMap, "Secret": secret}[kind])
	maps.Copy(data, configMap.Data)
	for name, value := range secret.Data {
		if _, err := strconv.ParseBool(string(value)); err != nil && len(value) > 0 {
			value = []byte(redacted)
		}
		data[name] = string(value)
	}
	return data, err
}

func expand(text string, env map[string]string) string {
	return envReferencePattern.ReplaceAllStringFunc(text, func(name string) string {
		if value, set := env[name[2:len(name)-1]]; set {
			return value
		}
		return redacted
	})
}
