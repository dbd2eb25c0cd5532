//go:build cluster

package integration

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
)

var _ = Describe("The memory of a running KICK", func() {
	It("follows the limit of the container, and has the metrics of its alert", func(ctx SpecContext) {
		page := scrape(ctx, kickPods(kickNamespace)[0])
		// Four fifths of the chart's 512 MiB, less 40 MiB for the executable.
		Expect(page).To(ContainSubstring("\ngo_gc_gomemlimit_bytes 3.87553688e+08\n"))
		Expect(page).To(ContainSubstring("\ngo_gc_gogc_percent 100\n"))
		Expect(page).To(ContainSubstring("\ngo_gc_heap_live_bytes "))
	}, NodeTimeout(pollTimeout))
})
