package main

import (
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// doubledBytes doubles the size of unconsumed Secrets and compares KICK's memory after a start.
func doubledBytes(ctx context.Context, b *bench) error {
	before, err := b.kick.restart(ctx)
	if err != nil {
		return err
	}
	var releases []client.Object
	for _, object := range b.shape.sourceObjects() {
		if held, ok := object.(*corev1.Secret); ok && held.Type != "" {
			releases = append(releases, held)
		}
	}
	more := base64.StdEncoding.EncodeToString(make([]byte, b.shape.ReleaseBytes))
	mark := b.bed.Audit().Mark()
	err = parallel(ctx, len(releases), func(i int) error { return b.k8s.patch(ctx, releases[i], `{"data":{"more":%q}}`, more) })
	if err != nil {
		return fmt.Errorf("double the release records: %w", err)
	}
	traffic, err := b.kick.waitForIdleTraffic(ctx, mark)
	if err != nil {
		return err
	}
	after, err := b.kick.restart(ctx)
	if err != nil {
		return err
	}
	b.report.Traffic["bytes"] = traffic
	name := fmt.Sprintf("%d release records doubled", len(releases))
	b.report.add(name, "requests", float64(traffic.Total()), "").atMost(0)
	b.report.add(name, growthAfterStart, growth(before.RSS, after.RSS), "%").atMost(5)
	b.report.add(name, "growth of peak RSS at a start", growth(before.PeakRSS, after.PeakRSS), "%").atMost(5)
	return nil
}

// growthAfterStart names the row that shows whether memory depends on the size of unconsumed sources.
const growthAfterStart = "growth of RSS after a start"

// growth returns the increase in percent.
func growth(from, to int64) float64 { return 100 * float64(to-from) / float64(from) }

// bigSecret changes a consumed Secret of 1 MiB every second.
func bigSecret(ctx context.Context, b *bench) error {
	const size = 1000 << 10 // Just under the size limit of a Secret.
	key := b.shape.apps(0, 1)[0]
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	var warm Usage
	rounds := max(int(b.options.idle/time.Second), 2)
	for round := range rounds {
		content := base64.StdEncoding.EncodeToString(bytes.Repeat([]byte{byte(round)}, size))
		if err := b.k8s.patch(ctx, secret(key.Namespace, key.Name, 0), `{"data":{"value":%q}}`, content); err != nil {
			return fmt.Errorf("change the big Secret: %w", err)
		}
		if round == rounds/2 {
			var err error
			if warm, err = b.kick.usage(); err != nil {
				return err
			}
		}
		<-ticker.C
	}
	after, err := b.kick.usage()
	if err != nil {
		return err
	}
	name := fmt.Sprintf("a Secret of 1 MiB changed %d times", rounds)
	b.report.add(name, "growth of RSS in the second half", growth(warm.RSS, after.RSS), "%").atMost(5)
	_, err = b.kick.waitForIdleTraffic(ctx, b.bed.Audit().Mark())
	return err
}
