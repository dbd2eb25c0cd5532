package main

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"runtime/debug"
	"strings"
	"sync"
	"time"

	admissionv1 "k8s.io/api/admission/v1"
	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	authenticationv1 "k8s.io/api/authentication/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/uuid"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/registration"
)

const (
	// callsPerSecond is the rate of calls to the guard webhook.
	callsPerSecond = 200
	// connections limits the number of concurrent calls.
	connections = 16
	// webhookPort is the port of the manager's webhook server.
	webhookPort = 9443
	// instrumentGarbage is the benchmark's own GOGC while it calls the webhooks.
	instrumentGarbage = 1000
)

// admission sends manual restarts to the guard webhook during a fan-out, as the API server would. The webhook has to deny each restart. A
// bare webhook is measured at the same time, because on a busy machine both webhooks mostly wait for a core.
func admission(ctx context.Context, b *bench) error {
	kick, err := b.kick.process()
	if err != nil {
		return err
	}
	path, err := guardPath(ctx, b)
	if err != nil {
		return err
	}
	workload := &appsv1.Deployment{}
	if err := b.k8s.Get(ctx, b.shape.apps(0, 1)[0], workload); err != nil {
		return fmt.Errorf("read a workload: %w", err)
	}
	bare, end, err := startBareWebhook(ctx)
	if err != nil {
		return err
	}
	defer end()
	guard := newReviewSender(fmt.Sprintf("https://127.0.0.1:%d%s", kick.Ports[webhookPort], path), workload)
	reference := newReviewSender(bare, workload)
	// This process caches the whole cluster. Its garbage collection must not count as time of the webhooks.
	defer debug.SetGCPercent(debug.SetGCPercent(instrumentGarbage))
	// Open the connections first: the API server reuses its connections, too.
	for _, a := range []*reviewSender{guard, reference} {
		if err := parallel(ctx, connections, func(int) error { return a.send(ctx) }); err != nil {
			return err
		}
	}
	calls, stop := context.WithCancel(ctx)
	defer stop()
	var caller sync.WaitGroup
	caller.Go(func() { guard.sendAtFixedRate(calls, callsPerSecond) })
	caller.Go(func() { reference.sendAtFixedRate(calls, callsPerSecond/4) })
	_, err = b.restartSharedConsumers(ctx)
	stop()
	caller.Wait()
	if err := errors.Join(err, guard.failed, reference.failed); err != nil {
		return err
	}
	name := fmt.Sprintf("%d calls of the guard, %d a second, during a fan-out", len(guard.latencies), callsPerSecond)
	guarded := latenciesOf(guard.latencies)
	least := latenciesOf(reference.latencies)
	b.report.add(name, "p50", milliseconds(guarded.P50), "ms")
	b.report.add(bareWebhook, "p50", milliseconds(least.P50), "ms")
	b.report.add(bareWebhook, "p99", milliseconds(least.P99), "ms")
	b.report.add(name, "p99", milliseconds(guarded.P99), "ms")
	b.report.add(name, "p99 against the bare webhook", float64(guarded.P99)/float64(least.P99), "times")
	b.report.add(name, "slowest", milliseconds(guarded.Max), "ms").atMost(slowestGuardMilliseconds)
	return nil
}

// bareWebhook names the bare webhook in the report.
const bareWebhook = "a webhook that only decodes and denies, at the same time"

// bareWebhookVariable is the environment variable that turns this program into the bare webhook.
const bareWebhookVariable = "KICK_BENCH_BARE_WEBHOOK"

// startBareWebhook starts this program again as the bare webhook. It returns the URL and a function that stops the process.
func startBareWebhook(ctx context.Context) (url string, end func(), err error) {
	program, err := os.Executable()
	if err != nil {
		return "", nil, fmt.Errorf("find this program: %w", err)
	}
	process := exec.CommandContext(ctx, program)
	process.Env = append(os.Environ(), bareWebhookVariable+"=1", "GOMAXPROCS=2")
	input, err := process.StdinPipe()
	if err != nil {
		return "", nil, fmt.Errorf("start the bare webhook: %w", err)
	}
	output, err := process.StdoutPipe()
	if err != nil {
		return "", nil, fmt.Errorf("start the bare webhook: %w", err)
	}
	if err := process.Start(); err != nil {
		return "", nil, fmt.Errorf("start the bare webhook: %w", err)
	}
	end = func() {
		_ = input.Close()
		_ = process.Wait()
	}
	if url, err = bufio.NewReader(output).ReadString('\n'); err != nil {
		end()
		return "", nil, fmt.Errorf("read the URL of the bare webhook: %w", err)
	}
	return strings.TrimSpace(url), end, nil
}

// isBareWebhook reports whether this process is the bare webhook. If so, it first serves until its standard input closes.
func isBareWebhook() bool {
	if os.Getenv(bareWebhookVariable) == "" {
		return false
	}
	server := httptest.NewTLSServer(http.HandlerFunc(deny))
	defer server.Close()
	fmt.Println(server.URL)
	_, _ = io.Copy(io.Discard, os.Stdin)
	return true
}

// deny denies every admission review.
func deny(w http.ResponseWriter, req *http.Request) {
	var review admissionv1.AdmissionReview
	if err := json.NewDecoder(req.Body).Decode(&review); err != nil || review.Request == nil {
		http.Error(w, "not an AdmissionReview", http.StatusBadRequest)
		return
	}
	review.Response = &admissionv1.AdmissionResponse{UID: review.Request.UID}
	review.Request = nil
	_ = json.NewEncoder(w).Encode(review) // The caller notices an incomplete answer.
}

// reviewSender sends restarts of a workload to one webhook and records the latencies.
type reviewSender struct {
	url        string
	workload   *appsv1.Deployment
	connection *http.Client

	mu        sync.Mutex
	latencies []time.Duration
	failed    error
}

func newReviewSender(url string, workload *appsv1.Deployment) *reviewSender {
	// Both webhooks are local processes with throwaway certificates.
	transport := &http.Transport{
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, MaxConnsPerHost: connections, MaxIdleConnsPerHost: connections,
	}
	return &reviewSender{url: url, workload: workload, connection: &http.Client{Transport: transport}}
}

// send sends one review and expects a denial.
func (s *reviewSender) send(ctx context.Context) error {
	body, err := rolloutRestartReview(s.workload)
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, s.url, bytes.NewReader(body))
	if err != nil {
		return fmt.Errorf("ask a webhook: %w", err)
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := s.connection.Do(request)
	if err != nil {
		return fmt.Errorf("ask a webhook: %w", err)
	}
	defer func() { _ = response.Body.Close() }()
	answer, err := io.ReadAll(response.Body)
	if err != nil {
		return fmt.Errorf("ask a webhook: %w", err)
	}
	var review admissionv1.AdmissionReview
	if err := json.Unmarshal(answer, &review); err != nil || review.Response == nil || review.Response.Allowed {
		return fmt.Errorf("the webhook at %s did not deny a manual restart: %s: %w", s.url, answer, err)
	}
	return nil
}

// guardPath returns the URL path of the guard webhook's registration.
func guardPath(ctx context.Context, b *bench) (string, error) {
	var installed admissionregistrationv1.ValidatingWebhookConfigurationList
	if err := b.k8s.List(ctx, &installed); err != nil {
		return "", fmt.Errorf("find the guard: %w", err)
	}
	for _, configuration := range installed.Items {
		for _, webhook := range configuration.Webhooks {
			if webhook.Name == registration.Guard {
				return *webhook.ClientConfig.Service.Path, nil
			}
		}
	}
	return "", fmt.Errorf("find the guard: no webhook is named %s", registration.Guard)
}

// rolloutRestartReview returns the admission review for `kubectl rollout restart` of a workload.
func rolloutRestartReview(old *appsv1.Deployment) ([]byte, error) {
	updated := old.DeepCopy()
	metav1.SetMetaDataAnnotation(&updated.Spec.Template.ObjectMeta, v1alpha1.RestartedAtAnnotation, time.Now().Format(time.RFC3339))
	body, err := json.Marshal(admissionv1.AdmissionReview{
		APIVersion: admissionv1.SchemeGroupVersion.String(), Kind: "AdmissionReview",
		Request: &admissionv1.AdmissionRequest{
			UID:       uuid.NewUUID(),
			Kind:      metav1.GroupVersionKind{Group: appsv1.GroupName, Version: "v1", Kind: "Deployment"},
			Resource:  metav1.GroupVersionResource{Group: appsv1.GroupName, Version: "v1", Resource: "deployments"},
			Namespace: old.Namespace, Name: old.Name,
			Operation: admissionv1.Update,
			UserInfo:  authenticationv1.UserInfo{Username: "bench"},
			Object:    runtime.RawExtension{Object: updated},
			OldObject: runtime.RawExtension{Object: old},
		},
	})
	if err != nil {
		return nil, fmt.Errorf("encode an admission review: %w", err)
	}
	return body, nil
}

// sendAtFixedRate sends reviews at a fixed rate until the context ends. Slow answers do not lower the rate.
func (s *reviewSender) sendAtFixedRate(ctx context.Context, perSecond int) {
	var inFlight sync.WaitGroup
	defer inFlight.Wait()
	ticker := time.NewTicker(time.Second / time.Duration(perSecond))
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		inFlight.Go(func() {
			began := time.Now()
			err := s.send(context.WithoutCancel(ctx))
			took := time.Since(began)
			s.mu.Lock()
			defer s.mu.Unlock()
			s.latencies = append(s.latencies, took)
			s.failed = errors.Join(s.failed, err)
		})
	}
}
