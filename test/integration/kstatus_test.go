package integration

import (
	"go/ast"
	"go/parser"
	"go/token"
	"strconv"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

// state is a phase of a request with a reason for being in it.
type state struct {
	phase  v1alpha1.Phase
	reason string
}

// requestStates maps every state of a request to its kstatus. Current needs no attention, InProgress goes on by itself, and Failed needs a
// user's action.
var requestStates = map[state]status.Status{
	{v1alpha1.PhasePending, v1alpha1.ReasonProgressing}: status.InProgressStatus,

	{v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonPolicySuspended}:   status.InProgressStatus,
	{v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonDryRun}:            status.InProgressStatus,
	{v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonOutsideSchedule}:   status.InProgressStatus,
	{v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonQuietPeriod}:       status.InProgressStatus,
	{v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonMinInterval}:       status.InProgressStatus,
	{v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonConcurrencyLimit}:  status.InProgressStatus,
	{v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonHelmInProgress}:    status.InProgressStatus,
	{v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonReleaseInProgress}: status.InProgressStatus,
	{v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonPodSecurity}:       status.FailedStatus,
	{v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonDisruptionBudget}:  status.InProgressStatus,
	{v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonCanarySuperseded}:  status.FailedStatus,
	{v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonAwaitingCopy}:      status.InProgressStatus,
	{v1alpha1.PhaseExecuting, v1alpha1.ReasonSoaking}:                status.InProgressStatus,
	{v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonAwaitingCanary}:    status.InProgressStatus,
	{v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonCanaryFailed}:      status.FailedStatus,
	{v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonReleaseFailed}:     status.FailedStatus,

	{v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonVersionsKeepChanging}: status.FailedStatus,
	{v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonRestartLoop}:          status.FailedStatus,
	{v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonPodsDisagree}:         status.FailedStatus,
	{v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonDowntime}:             status.FailedStatus,
	{v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonEvictionBlocked}:      status.FailedStatus,
	{v1alpha1.PhaseWaitingForRollout, v1alpha1.ReasonOwnPodsStale}:      status.FailedStatus,
	{v1alpha1.PhaseNoLongerRequired, v1alpha1.ReasonTemplateOnly}:       status.CurrentStatus,

	{v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonMissingSource}:   status.FailedStatus,
	{v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonScheduleInvalid}: status.FailedStatus,
	{v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonNeverOpens}:      status.FailedStatus,

	{v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonConfigurationError}: status.FailedStatus,

	{v1alpha1.PhaseWaitingForOwner, v1alpha1.ReasonOwnerUnknown}:        status.FailedStatus,
	{v1alpha1.PhaseWaitingForOwner, v1alpha1.ReasonMultipleOwners}:      status.FailedStatus,
	{v1alpha1.PhaseWaitingForOwner, v1alpha1.ReasonProviderUnavailable}: status.FailedStatus,
	{v1alpha1.PhaseWaitingForOwner, v1alpha1.ReasonProjectUnknown}:      status.FailedStatus,

	{v1alpha1.PhaseWaitingForApplicationSync, v1alpha1.ReasonOwnerDeleting}:  status.InProgressStatus,
	{v1alpha1.PhaseWaitingForApplicationSync, v1alpha1.ReasonOwnerSuspended}: status.InProgressStatus,
	{v1alpha1.PhaseWaitingForApplicationSync, v1alpha1.ReasonSyncInProgress}: status.InProgressStatus,
	{v1alpha1.PhaseWaitingForApplicationSync, v1alpha1.ReasonOutOfSync}:      status.InProgressStatus,

	{v1alpha1.PhaseWaitingForRollout, v1alpha1.ReasonRolloutInProgress}: status.InProgressStatus,
	{v1alpha1.PhaseWaitingForRollout, v1alpha1.ReasonPaused}:            status.InProgressStatus,

	{v1alpha1.PhaseExecuting, v1alpha1.ReasonStamping}:                  status.InProgressStatus,
	{v1alpha1.PhaseExecuting, v1alpha1.ReasonRollingOut}:                status.InProgressStatus,
	{v1alpha1.PhaseExecuting, v1alpha1.ReasonPaused}:                    status.InProgressStatus,
	{v1alpha1.PhaseExecuting, v1alpha1.ReasonAwaitingManualReplacement}: status.InProgressStatus,
	{v1alpha1.PhaseExecuting, v1alpha1.ReasonRestartDenied}:             status.FailedStatus,

	{v1alpha1.PhaseSucceeded, v1alpha1.ReasonSucceeded}: status.CurrentStatus,

	{v1alpha1.PhaseNoLongerRequired, v1alpha1.ReasonAlreadyFresh}:       status.CurrentStatus,
	{v1alpha1.PhaseNoLongerRequired, v1alpha1.ReasonSecretsNotFollowed}: status.CurrentStatus,
	{v1alpha1.PhaseNoLongerRequired, v1alpha1.ReasonWithdrawn}:          status.CurrentStatus,
	{v1alpha1.PhaseNoLongerRequired, v1alpha1.ReasonNotManaged}:         status.CurrentStatus,

	{v1alpha1.PhaseWaitingForRollout, v1alpha1.ReasonRolloutBlocked}: status.FailedStatus,
	{v1alpha1.PhaseExecuting, v1alpha1.ReasonRolloutBlocked}:         status.FailedStatus,
	{v1alpha1.PhaseExecuting, v1alpha1.ReasonPodsCrashing}:           status.FailedStatus,
	{v1alpha1.PhaseFailed, v1alpha1.ReasonRolloutFailed}:             status.FailedStatus,
	{v1alpha1.PhaseFailed, v1alpha1.ReasonRolloutDeadlineExceeded}:   status.FailedStatus,
	{v1alpha1.PhaseFailed, v1alpha1.ReasonStampRemoved}:              status.FailedStatus,
	{v1alpha1.PhaseFailed, v1alpha1.ReasonWithdrawn}:                 status.FailedStatus,
	{v1alpha1.PhaseFailed, v1alpha1.ReasonRolledBack}:                status.FailedStatus,
}

// otherReasons belong to policies, to notifications, and to conditions that kstatus ignores.
var otherReasons = []string{
	v1alpha1.ReasonMatched, v1alpha1.ReasonNoWorkloads, v1alpha1.ReasonNothingSelected, v1alpha1.ReasonPodLabelsOnly,
	v1alpha1.ReasonNoWindowOver, v1alpha1.ReasonWindowOver,
	v1alpha1.ReasonSuspended, v1alpha1.ReasonSelectorInvalid, v1alpha1.ReasonReservedNamespace, v1alpha1.ReasonSharedSourcesInvalid,
	v1alpha1.ReasonSharedWorkloads, v1alpha1.ReasonNoOverlap,
	v1alpha1.ReasonSecretMissing, v1alpha1.ReasonSecretNotPermitted, v1alpha1.ReasonSecretInvalid,
	v1alpha1.ReasonHostNotPermitted, v1alpha1.ReasonDeliveryFailing, v1alpha1.ReasonReceiverGone,
}

func TestKstatusReadsEveryStateOfARequest(t *testing.T) {
	for state, want := range requestStates {
		t.Run(string(state.phase)+" "+state.reason, func(t *testing.T) {
			object := &v1alpha1.KickRequest{
				Name: "deployment-web", Namespace: "shop", Generation: 1,
				Status: v1alpha1.KickRequestStatus{
					ObservedGeneration: 1,
					Phase:              state.phase,
					Conditions:         requeststatus.Conditions(state.phase, state.reason, 0),
				},
			}
			if got := kstatus(t, object); got != want {
				t.Errorf("%s, want %s", got, want)
			}
			conditions := object.Status.Conditions
			for _, condition := range []string{v1alpha1.ConditionReady, v1alpha1.ConditionReconciling, v1alpha1.ConditionStalled} {
				if found := meta.FindStatusCondition(conditions, condition); found == nil || found.Status == metav1.ConditionUnknown {
					t.Errorf("condition %s is not reported: %+v", condition, found)
				}
			}
			if ready := meta.IsStatusConditionTrue(conditions, v1alpha1.ConditionReady); ready != (want == status.CurrentStatus) {
				t.Errorf("Ready %v, and kstatus says %s", ready, want)
			}
		})
	}
}

func TestTheTableOfStatesIsComplete(t *testing.T) {
	phases := map[string]bool{}
	reasons := map[string]bool{}
	for state := range requestStates {
		phases[string(state.phase)] = true
		reasons[state.reason] = true
	}
	for _, reason := range otherReasons {
		reasons[reason] = true
	}
	for _, file := range []string{"conditions.go", "request_reasons.go"} {
		for name, value := range constants(t, "../../api/v1alpha1/"+file, "Reason") {
			if !reasons[value] {
				t.Errorf("%s is missing: say what kstatus makes of it", name)
			}
		}
	}
	for name, value := range constants(t, "../../api/v1alpha1/kickrequest_types.go", "Phase") {
		if !phases[value] {
			t.Errorf("%s is missing: say what kstatus makes of it", name)
		}
	}
}

// constants reads the string constants of a Go file whose names begin with the prefix.
func constants(t *testing.T, path, prefix string) map[string]string {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	found := map[string]string{}
	ast.Inspect(file, func(node ast.Node) bool {
		spec, ok := node.(*ast.ValueSpec)
		if !ok || len(spec.Names) != 1 || len(spec.Values) != 1 || !strings.HasPrefix(spec.Names[0].Name, prefix) {
			return true
		}
		if literal, ok := spec.Values[0].(*ast.BasicLit); ok && literal.Kind == token.STRING {
			found[spec.Names[0].Name], _ = strconv.Unquote(literal.Value)
		}
		return true
	})
	if len(found) == 0 {
		t.Fatalf("%s declares no constant %s…", path, prefix)
	}
	return found
}

// kstatus computes the status that deployment tools wait for.
func kstatus(t interface {
	Helper()
	Fatalf(format string, arguments ...any)
}, object client.Object,
) status.Status {
	t.Helper()
	content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(object)
	if err != nil {
		t.Fatalf("convert %s: %v", object.GetName(), err)
	}
	result, err := status.Compute(&unstructured.Unstructured{Object: content})
	if err != nil {
		t.Fatalf("compute the status of %s: %v", object.GetName(), err)
	}
	return result.Status
}
