package source

import (
	"context"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	toolscache "k8s.io/client-go/tools/cache"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func TestOnlyAnUpdateFromAWatchFollowsTheCachedVersion(t *testing.T) {
	at := func(version string) *metav1.PartialObjectMetadata {
		metadata := Metadata(v1alpha1.Secret)
		metadata.ObjectMeta = metav1.ObjectMeta{Namespace: "shop", Name: "db", ResourceVersion: version}
		return metadata
	}
	listed := make(chan string, 2)
	listed <- "1"
	listed <- "5"
	watches := make(chan *watch.RaceFreeFakeWatcher)
	lists := &toolscache.ListWatch{
		ListWithContextFunc: func(context.Context, metav1.ListOptions) (runtime.Object, error) {
			item := at(<-listed)
			list := &metav1.PartialObjectMetadataList{Items: []metav1.PartialObjectMetadata{*item}}
			list.ResourceVersion = item.ResourceVersion
			return list, nil
		},
		WatchFuncWithContext: func(_ context.Context, options metav1.ListOptions) (watch.Interface, error) {
			if options.SendInitialEvents != nil {
				return nil, apierrors.NewBadRequest("this server streams no lists")
			}
			events := watch.NewRaceFreeFake()
			watches <- events
			return events, nil
		},
	}
	informer := new(Cache).NewInformer(lists, Metadata(v1alpha1.Secret), 0, nil)
	updates := make(chan metav1.Object)
	handler := toolscache.ResourceEventHandlerFuncs{UpdateFunc: func(_, after any) { updates <- after.(metav1.Object) }}
	if _, err := informer.AddEventHandler(handler); err != nil {
		t.Fatal(err)
	}
	if err := informer.SetTransform(Slim); err != nil {
		t.Fatal(err)
	}
	go informer.RunWithContext(t.Context())
	expect := func(version string, watched bool) {
		t.Helper()
		if got := <-updates; got.GetResourceVersion() != version || IsWatchedUpdate(got) != watched {
			t.Errorf("version %s is a watched update: %t, want %s and %t", got.GetResourceVersion(), IsWatchedUpdate(got), version, watched)
		}
	}

	first := <-watches
	first.Modify(at("2"))
	expect("2", true)
	first.Error(&apierrors.NewResourceExpired("too old").ErrStatus)
	expect("5", false)
	(<-watches).Modify(at("6"))
	expect("6", true)
}
