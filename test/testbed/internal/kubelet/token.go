package kubelet

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"github.com/kick-dev/kick/test/internal/kubeconfig"
)

// tokenMount is where Pods find the token of their service account.
const tokenMount = "/var/run/secrets/kubernetes.io/serviceaccount"

type tokenKey struct {
	audience string
	seconds  int64
}

type token struct {
	value string
	// renew is the time from which a new one is asked for.
	renew time.Time
}

// token returns the token of the Pod's service account, and renews it when four
// fifths of its life are over. An old token is better than none.
func (v *volumes) token(ctx context.Context, pod *corev1.Pod, projection *corev1.ServiceAccountTokenProjection) (payload, error) {
	key := tokenKey{audience: projection.Audience}
	if projection.ExpirationSeconds != nil {
		key.seconds = *projection.ExpirationSeconds
	}
	current := v.tokens[key]
	if current == nil || time.Now().After(current.renew) {
		fresh, err := v.kubelet.requestToken(ctx, pod, key)
		if err != nil && current == nil {
			return nil, err
		}
		if err == nil {
			v.tokens[key] = fresh
			current = fresh
		}
	}
	return payload{projection.Path: []byte(current.value)}, nil
}

func (k *Kubelet) requestToken(ctx context.Context, pod *corev1.Pod, key tokenKey) (*token, error) {
	request := &authenticationv1.TokenRequest{Spec: authenticationv1.TokenRequestSpec{
		BoundObjectRef: &authenticationv1.BoundObjectReference{
			APIVersion: "v1", Kind: "Pod", Name: pod.Name, UID: pod.UID,
		},
	}}
	if key.audience != "" {
		request.Spec.Audiences = []string{key.audience}
	}
	if key.seconds != 0 {
		request.Spec.ExpirationSeconds = &key.seconds
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	began := time.Now()
	answer, err := k.Client.CoreV1().ServiceAccounts(pod.Namespace).
		CreateToken(ctx, pod.Spec.ServiceAccountName, request, metav1.CreateOptions{})
	if err != nil {
		return nil, fmt.Errorf("request token: %w", err)
	}
	lifetime := answer.Status.ExpirationTimestamp.Sub(began)
	return &token{value: answer.Status.Token, renew: began.Add(lifetime * 4 / 5)}, nil
}

// kubeconfig writes the file that leads a container to the API server with the
// token that is mounted into it. A Pod without such a mount gets none.
func (p *placement) kubeconfig(server string) (path string, err error) {
	mount, ok := p.pathOf(tokenMount)
	if !ok {
		return "", nil
	}
	access := &rest.Config{Host: server, BearerTokenFile: filepath.Join(mount, "token")}
	access.CAFile = filepath.Join(mount, "ca.crt")
	path = filepath.Join(p.worker.dir, p.spec.Name+".kubeconfig")
	return path, kubeconfig.Write(path, p.worker.pod.Load().Namespace, access)
}
