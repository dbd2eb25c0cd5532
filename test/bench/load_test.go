package main

import (
	"os"
	"path/filepath"
	"testing"
)

func TestAKeptClusterIsReusedOnlyForTheSameContents(t *testing.T) {
	chartWith := func(values string) string {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "values.yaml"), []byte(values), 0o644); err != nil {
			t.Fatal(err)
		}
		return dir
	}
	nameAfter := func(change func(*bench), defaults bool) string {
		b := &bench{shape: scaled(1), options: options{chart: chartWith("workers: 1")}}
		change(b)
		name, err := b.clusterName(defaults)
		if err != nil {
			t.Fatal(err)
		}
		return name
	}
	kept := nameAfter(func(*bench) {}, true)
	for name, tc := range map[string]struct {
		change func(*bench)
		reused bool
	}{
		"another manager":         {func(b *bench) { b.options.manager = "other" }, true},
		"another scale":           {func(b *bench) { b.shape = scaled(0.5) }, false},
		"other release records":   {func(b *bench) { b.shape.ReleaseBytes++ }, false},
		"ordinary workloads":      {func(b *bench) { b.shape.Ordinary = true }, false},
		"another Kubernetes":      {func(b *bench) { b.binaries.Kubernetes = "1.30.0" }, false},
		"another chart":           {func(b *bench) { b.options.chart = chartWith("workers: 2") }, false},
		"other arguments of Helm": {func(b *bench) { b.options.helm = []string{"--set=workers=2"} }, false},
	} {
		if reused := nameAfter(tc.change, true) == kept; reused != tc.reused {
			t.Errorf("%s: reused is %t", name, reused)
		}
	}
	if nameAfter(func(*bench) {}, false) == kept {
		t.Error("a cluster with the defaults is reused for a run without delays")
	}
}
