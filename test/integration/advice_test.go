//go:build cluster

package integration

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/kubectl/explain"
	"github.com/kick-dev/kick/internal/kubectl/scan"
)

const (
	explainAsJSON = "kubectl kick explain deployment/web -o json"
	explainAsText = "kubectl kick explain deployment/web"
	scanAsJSON    = "kubectl kick scan -o json"
)

// questions are what each reader asks in a shop. The last one provokes the webhook, and changes nothing if that allows it.
var questions = []string{
	explainAsJSON, scanAsJSON, explainAsText, "kubectl kick explain secret/db", "kubectl kick scan -o wide", "kubectl kick status -o wide",
	"kubectl kick wait deployment/web", "kubectl kick wait secret/db", "kubectl kick doctor",
	"kubectl get kickrequest deployment-web -o jsonpath={.status.conditions[0].message}",
	`kubectl patch deployment/web --dry-run=server -p {"spec":{"template":{"metadata":{"annotations":{"` + v1alpha1.RestartedAtAnnotation + `":"now"}}}}}`,
}

// adviceCheck collects every fault of the answers in one shop, so that one run shows them all.
type adviceCheck struct {
	troubles []trouble
	// shop is as the readers have seen it, unless it is used.
	shop   *shop
	used   bool
	faults []string
}

func (a *adviceCheck) fault(format string, args ...any) {
	a.faults = append(a.faults, fmt.Sprintf(format, args...))
}

// ask returns the answers of each reader, by question.
func (a *adviceCheck) ask(ctx SpecContext) []map[string]typed {
	answers := make([]map[string]typed, len(readers))
	var asking sync.WaitGroup
	for i, r := range readers {
		answers[i] = map[string]typed{}
		asking.Go(func() {
			defer GinkgoRecover()
			for _, question := range questions {
				answers[i][question] = r.types(ctx, question+" -n "+a.shop.namespace)
			}
		})
	}
	asking.Wait()
	return answers
}

var doubts = regexp.MustCompile(`cannot be verified|as far as you can see|^is stale$`)

// compare checks that a reader is told less than the administrator, and nothing else.
func (a *adviceCheck) compare(r reader, own, admin map[string]typed) {
	var told, known explain.Report
	Expect(json.Unmarshal([]byte(own[explainAsJSON].stdout), &told)).To(Succeed(), own[explainAsJSON].text())
	Expect(json.Unmarshal([]byte(admin[explainAsJSON].stdout), &known)).To(Succeed())
	if strings.TrimSuffix(told.Answer.State, ", as its KickRequest shows") != known.Answer.State && !doubts.MatchString(told.Answer.State) {
		a.fault("%s is told that web %s, and the administrator that it %s", r.name, told.Answer.State, known.Answer.State)
	}
	if told.Result.Outcome != known.Result.Outcome && told.Result.Outcome != explain.Undecided && !doubts.MatchString(told.Answer.State) {
		a.fault("%s is told %s, and the administrator %s", r.name, told.Result.Outcome, known.Result.Outcome)
	}
	for _, check := range told.Gate {
		differs := func(other explain.GateCheck) bool { return other.Name == check.Name && other.Reason != check.Reason }
		if told.Decision.Action != explain.ActionUnknown && slices.ContainsFunc(known.Gate, differs) {
			a.fault("%s is told of the check %s: %q, and the administrator something else", r.name, check.Name, check.Detail)
		}
	}
	all := consumersIn(admin[scanAsJSON])
	for use, consumer := range consumersIn(own[scanAsJSON]) {
		if other, listed := all[use]; listed && consumer.State != scan.Unknown && consumer.State != scan.Assumed {
			restartDiffers := !consumer.Restart.Unknown && consumer.Restart.Automatic != other.Restart.Automatic
			if consumer.State != other.State || len(consumer.Affected()) != len(other.Affected()) || restartDiffers {
				a.fault("scan tells %s of %s: %s, and the administrator: %s", r.name, use, consumer.Message(), other.Message())
			}
		}
	}
	if upToDate := told.Answer.State == "is up to date"; upToDate {
		for use, consumer := range consumersIn(own[scanAsJSON]) {
			if consumer.Owner == "deployment/web" && consumer.State.Stale() {
				a.fault("explain tells %s that web is up to date, and scan of %s: %s", r.name, use, consumer.Message())
			}
		}
	}
	if toDo := regexp.MustCompile(`To do: +fix the cause.*`).FindString(own[explainAsText].stdout); toDo != "" {
		a.fault("%s gets no step: %s", r.name, toDo)
	}
}

func consumersIn(answer typed) map[string]scan.Consumer {
	GinkgoHelper()
	var report scan.Report
	Expect(json.Unmarshal([]byte(answer.stdout), &report)).To(Succeed(), answer.text())
	consumers := map[string]scan.Consumer{}
	for _, source := range report.Sources {
		for _, consumer := range source.Consumers {
			consumers[source.Entry()+" in "+consumer.Owner] = consumer
		}
	}
	return consumers
}

// checkPrice checks that advice to override, or the override itself, names what the other troubles hide. KICK itself reads no canary for a
// request that waits for something else, so its message and its webhook can only warn of any canary.
func (a *adviceCheck) checkPrice(what, output string, fromKICK bool) {
	for _, t := range a.troubles[1:] {
		warnsOfAny := fromKICK && strings.Contains(output, "bypasses the canary")
		if !strings.Contains(output, t.hidden) && !warnsOfAny {
			a.fault("%s does not name %s:\n%s", what, t.hidden, output)
		}
	}
}

var changesShop = regexp.MustCompile(`kick (restart|proceed)|rollout (resume|restart|undo)|scale|delete`)

// follow runs a command as each reader for whom it was printed. A command that changes the shop runs once, as the reader with the
// fewest permissions.
func (a *adviceCheck) follow(ctx SpecContext, printed []printedCommand) {
	askedIn := a.shop.namespace
	printed = slices.DeleteFunc(printed, func(c printedCommand) bool { return !c.isForReader() })
	slices.SortStableFunc(printed, func(a, b printedCommand) int { // The commands that only read come first.
		return len(changesShop.FindString(a.line)) - len(changesShop.FindString(b.line))
	})
	done := map[string]bool{}
	for _, command := range printed {
		key := command.line + " as " + command.reader.name
		if changesShop.MatchString(command.line) || strings.HasSuffix(command.line, "--help") {
			key = command.line
		}
		if done[key] {
			continue
		}
		done[key] = true
		if a.used {
			a.shop = openShop(ctx, a.troubles...)
			bindReaders(ctx, a.shop.namespace)
			a.used = false
		}
		command.line = strings.ReplaceAll(command.line, askedIn, a.shop.namespace)
		a.run(ctx, command)
	}
}

func (a *adviceCheck) run(ctx SpecContext, command printedCommand) {
	what := fmt.Sprintf("%q after %q, as %q,", command.line, command.sentence, command.reader.name)
	GinkgoWriter.Println("running", what)
	for line := range strings.SplitSeq(command.line, " && ") {
		result := command.reader.types(ctx, line)
		reportsProblems := strings.Contains(line, "kick doctor") && !strings.Contains(result.stderr, "error:")
		if result.failed && !reportsProblems {
			a.fault("%s fails: %s", what, result.text())
			a.used = a.used || strings.Contains(line, "kick restart") // It may have restarted some workloads.
			return
		}
		if strings.Contains(line, "restart") && strings.Contains(line, "--override") {
			a.checkPrice(what, result.stderr, false)
		}
	}
	if a.used = changesShop.MatchString(command.line); a.used {
		if err := InterceptGomegaFailure(func() { Eventually(a.tookEffect).WithArguments(ctx, command.line).Should(BeTrue()) }); err != nil {
			a.fault("%s does nothing for web, whose request shows %s", what, existingRequest(ctx, a.shop.web).Status.Ready().Message)
		}
	}
}

// tookEffect reports whether a command has done for web what its advice promises.
func (a *adviceCheck) tookEffect(ctx SpecContext, line string) bool {
	web := a.shop.web
	restarted := stampOf(ctx, web) != ""
	request := existingRequest(ctx, web)
	switch {
	case strings.Contains(line, "--override"): // No override bypasses these two.
		return restarted || slices.Contains([]string{v1alpha1.ReasonMissingSource, v1alpha1.ReasonPaused}, request.Status.Ready().Reason)
	case strings.Contains(line, "kick restart"):
		return request.Spec.Manual != nil
	case strings.Contains(line, "rollout undo"):
		return app(&web.Spec.Template).Image != "typo"
	case strings.Contains(line, "rollout resume"):
		return !web.Spec.Paused
	default:
		return restarted
	}
}

var _ = DescribeTable("The advice works as printed, for each user", startsFirst, func(ctx SpecContext, troubles []trouble) {
	a := &adviceCheck{troubles: troubles, shop: openShop(ctx, troubles...)}
	bindReaders(ctx, a.shop.namespace)
	for _, r := range readers {
		if warning := troubles[0].warning; warning != "" {
			Eventually(func() string { return r.types(ctx, "kubectl kick status -n "+a.shop.namespace).stderr }).
				WithContext(ctx).WithPolling(time.Second).Should(ContainSubstring(warning))
		}
	}
	answers := a.ask(ctx)
	var printed []printedCommand
	for i, r := range readers {
		a.compare(r, answers[i], answers[len(readers)-1])
		for _, question := range slices.Sorted(maps.Keys(answers[i])) {
			output := answers[i][question].text()
			if strings.HasSuffix(question, "-o json") {
				continue
			}
			if !strings.HasPrefix(question, "kubectl kick") { // kubectl's error begins with its own command line.
				_, output, _ = strings.Cut(output, "denied the request")
				output += answers[i][question].stdout
			}
			commands := commandsIn(output, r)
			if slices.ContainsFunc(commands, func(c printedCommand) bool { return strings.Contains(c.line, "--override") }) {
				quotesKICK := !slices.Contains([]string{"explain", "scan"}, strings.Fields(question)[2]) || r.name == "viewer"
				a.checkPrice(fmt.Sprintf("the answer to %q for %q", question, r.name), output, quotesKICK)
			}
			printed = append(printed, commands...)
		}
	}
	Expect(printed).NotTo(BeEmpty())
	a.follow(ctx, printed)
	if len(a.faults) > 0 {
		Fail(strings.Join(a.faults, "\n\n"))
	}
},
	Entry("at a closed window", []trouble{closedWindow}, NodeTimeout(pollTimeout*3)),
	Entry("in a freeze", []trouble{inFreeze}, NodeTimeout(pollTimeout*3)),
	Entry("with windows that never open", []trouble{neverOpening}, NodeTimeout(pollTimeout*3)),
	Entry("in a suspension", []trouble{suspension}, NodeTimeout(pollTimeout*3)),
	Entry("in a dry run", []trouble{inDryRun}, NodeTimeout(pollTimeout*3)),
	Entry("behind a crashing canary", []trouble{crashingCanary}, NodeTimeout(pollTimeout*3)),
	Entry("behind a failed canary", []trouble{failedCanary}, NodeTimeout(pollTimeout*3)),
	Entry("under a stricter Pod Security level", []trouble{refusedPods}, NodeTimeout(pollTimeout*3)),
	Entry("with a bad image", []trouble{badImage}, NodeTimeout(pollTimeout*3)),
	Entry("with a missing Secret", []trouble{missingSecret}, NodeTimeout(pollTimeout*3)),
	Entry("after an optional Secret is deleted", []trouble{lostOptionalSecret}, NodeTimeout(pollTimeout*3)),
	Entry("after a change of an unused key", []trouble{unusedKeyChanged}, NodeTimeout(pollTimeout*3)),
	Entry("for a paused Deployment", []trouble{pausedDeployment}, NodeTimeout(pollTimeout*3)),
	Entry("while KICK is switched off", []trouble{switchedOff}, NodeTimeout(pollTimeout*4)),
	Entry("in a suspension after a canary has crashed", []trouble{afterTheChange(v1alpha1.ReasonPolicySuspended, suspend), crashingCanary}, NodeTimeout(pollTimeout*3)),
	Entry("in a freeze after a canary has crashed", []trouble{afterTheChange(v1alpha1.ReasonOutsideSchedule, duringFreeze), crashingCanary}, NodeTimeout(pollTimeout*3)),
	Entry("at a closed window, with a missing Secret", []trouble{closedWindow, missingSecret}, NodeTimeout(pollTimeout*3)),
	Entry("in a freeze, under a stricter Pod Security level", []trouble{inFreeze, refusedPods}, NodeTimeout(pollTimeout*3)),
	Entry("for a paused Deployment in a freeze", []trouble{inFreeze, pausedDeployment}, NodeTimeout(pollTimeout*3)),
)
