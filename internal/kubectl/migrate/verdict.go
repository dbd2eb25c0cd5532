package migrate

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/foreign"
	"github.com/kick-dev/kick/internal/core/policy"
)

// verdict is the result of the migration for one workload.
type verdict struct {
	// covered is true if a policy takes the place of the other tool.
	covered bool
	terms   terms
	// by is the Reloader that restarts a covered workload, nil for Wave.
	by *Reloader
	// reads are the sources that its Pod template refers to.
	reads []deps.Source
	// left is true if Reloader ignores the workload regardless of its annotations.
	left bool
	gaps []string
}

func (v *verdict) gap(format string, args ...any) {
	v.gaps = append(v.gaps, fmt.Sprintf(format, args...))
}

// place is a namespace, as the other tools see it.
type place struct {
	name      string
	reloaders []Reloader
	labels    labels.Set
	// labelled is false if the labels may not be seen.
	labelled bool
	sources  map[deps.Source]Source
	policies []v1alpha1.KickPolicy
}

func (c Cluster) namespace(name string) place {
	here := place{name: name, reloaders: c.Reloaders, sources: map[deps.Source]Source{}}
	here.labels, here.labelled = c.Namespaces[name]
	for _, source := range c.Sources {
		if source.Namespace == name {
			here.sources[source.Source] = source
		}
	}
	for i := range c.Policies {
		if c.Policies[i].Namespace == name {
			here.policies = append(here.policies, c.Policies[i])
		}
	}
	return here
}

// judge finds out whether one of the other tools restarts the workload.
func (p place) judge(w Workload) verdict {
	reloaded := p.judgeReloader(w, &p.reloaders[0])
	for i := range p.reloaders[1:] {
		another := p.judgeReloader(w, &p.reloaders[i+1])
		if another.covered && !reloaded.covered || reloaded.left && !another.left {
			reloaded = another
		}
	}
	outcome := judgeWave(w)
	if !outcome.covered || reloaded.covered {
		reloaded.gaps = append(reloaded.gaps, outcome.gaps...)
		outcome = reloaded
	}
	outcome.reads = w.Consumes
	return outcome
}

// judgeReloader finds out whether one Reloader restarts the workload.
func (p place) judgeReloader(w Workload, r *Reloader) verdict {
	asks := r.triggers(w)
	if reason := r.whyIgnored(w, p.labels, p.labelled); reason != "" {
		left := verdict{left: true}
		if asks.Asked() {
			left.gap("it has annotations of Reloader, which %s: nothing restarts it, and no policy selects it", reason)
		}
		return left
	}
	v := verdict{gaps: r.Misread(w.annotated())}
	effect := p.effect(w, r, asks)
	if !w.restartable() {
		if asks.Asked() || len(effect.both)+len(effect.classes) > 0 {
			v.gap("%s", leftAlone(w))
		}
		return v
	}
	v.covered = len(effect.both) > 0 || len(effect.kick) == 0 && coversFutureSources(asks)
	if v.covered {
		v.by, v.terms = r, terms{pause: v.pause(w, r), sources: r.sourceSelector()}
		v.terms.rest = r.AutoReloadAll && v.terms.pause == 0
	}
	v.differences(effect, asks.Asked())
	if r.hasPaused(w) {
		v.gap("%s", pausedByReloader(w))
	}
	return v
}

func (r *Reloader) hasPaused(w Workload) bool { return w.Paused && has(w.Annotations, r.PausedAt) }

func pausedByReloader(w Workload) string {
	return fmt.Sprintf("Reloader has paused it, and KICK restarts no paused Deployment: before Reloader goes, wait until it is resumed, "+
		"or run kubectl rollout resume %s -n %s", w, w.Namespace)
}

// leftAlone says what to do for a workload of a kind that the policies do not select.
func leftAlone(w Workload) string {
	if w.Kind == string(v1alpha1.ArgoRollout) {
		return "a policy restarts a Rollout only with Rollout in discovery.kinds: add that, or use `kubectl kick migrate --honor`"
	}
	return fmt.Sprintf("KICK restarts Deployments, StatefulSets and DaemonSets; a %s it leaves alone: %s", w.Kind, instead[w.Kind])
}

// instead gives advice for the kinds that KICK does not restart.
var instead = map[string]string{
	"CronJob": "its next run reads what is new then, and `kubectl create job --from=cronjob/NAME` starts one at once, " +
		"as Reloader does",
	"Job":              "to have it run again with what is new, delete it and create it anew, as Reloader does",
	"DeploymentConfig": "make it a Deployment, or run `oc rollout latest dc/NAME` after a change",
}

// effect lists the sources for which Reloader and KICK restart one workload.
type effect struct {
	// both, kick and reloader group the sources by the tool that reacts to them. Only Reloader reacts to a source that an
	// annotation names and the Pod template does not consume.
	both, kick, reloader []string
	// classes are the SecretProviderClasses that Reloader reacts to.
	classes []string
}

func (p place) effect(w Workload, r *Reloader, asks foreign.Triggers) effect {
	var e effect
	for _, source := range w.Consumes {
		seen, known := p.sources[source]
		fires := asks.Fires(source, !known || seen.Annotations[r.Match] == "true")
		switch {
		case source.Kind == v1alpha1.SecretProviderClass:
			if fires {
				e.classes = append(e.classes, source.Name)
			}
		case r.skips(source.Kind, seen, known):
		case fires:
			e.both = append(e.both, source.String())
		default:
			e.kick = append(e.kick, source.String())
		}
	}
	for kind, one := range asks {
		for _, named := range one.Named() {
			beyond := p.unconsumed(w, r, kind, named)
			if kind == v1alpha1.SecretProviderClass {
				e.classes = append(e.classes, beyond...)
				continue
			}
			for _, name := range beyond {
				if !slices.Contains(one.Excluded, name) {
					e.reloader = append(e.reloader, fmt.Sprintf("the %s %s", kind, name))
				}
			}
		}
	}
	slices.Sort(e.reloader)
	e.reloader = slices.Compact(e.reloader)
	return e
}

// differences says where Reloader and KICK do not restart the workload for the same sources.
func (v *verdict) differences(e effect, asked bool) {
	for _, named := range e.reloader {
		v.gap("%s is named, and the Pod template does not refer to it: declare it in the annotation %s, or use --honor",
			named, deps.ExtraSources)
	}
	if len(e.classes) > 0 {
		v.gap("with --enable-csi-integration Reloader restarts it for the SecretProviderClass %s; KICK does "+
			"with discovery.secretsStoreCSI: Follow",
			strings.Join(e.classes, ", "))
	}
	switch {
	case v.covered && len(e.kick) > 0:
		v.gap("it reads %s, too, for which Reloader does not restart it: KICK does, where neither the label %s=true nor a "+
			"dependencySelector leaves that out", strings.Join(e.kick, ", "), policy.IgnoreLabel)
	case !v.covered && asked:
		v.gap("its annotations name nothing that KICK would restart it for, so no policy selects it")
	}
}

// pause is how long Reloader collects changes before the workload is rolled out.
func (v *verdict) pause(w Workload, r *Reloader) time.Duration {
	value, paused := w.Annotations[r.PausePeriod]
	if !paused && !has(w.TemplateAnnotations, r.PausePeriod) {
		return 0
	}
	if !paused || w.Kind != "Deployment" {
		v.gap("%s works only on a Deployment's own metadata, so neither Reloader nor the policy pauses", r.PausePeriod)
		return 0
	}
	period, err := time.ParseDuration(value)
	if err != nil || period <= 0 {
		v.gap("%s: %q is not a duration such as 5m, so the policy does not pause", r.PausePeriod, value)
		return 0
	}
	return max(period, time.Second) // A policy takes no units below the second.
}
