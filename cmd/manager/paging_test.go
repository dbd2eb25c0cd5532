package main

import (
	"context"
	"errors"
	"strconv"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/tools/cache"
)

// nonStreamingServer is an API server that cannot stream a list. Only the goroutines of one reflector use it, one at a time.
type nonStreamingServer struct {
	objects int
	// expires is the continue token that has expired.
	expires string
	// untransformed counts the objects that were served and not yet transformed, and maxUntransformed is its peak.
	untransformed, maxUntransformed int
}

func (s *nonStreamingServer) list(_ context.Context, options metav1.ListOptions) (runtime.Object, error) {
	if options.Continue != "" && options.Continue == s.expires {
		return nil, apierrors.NewResourceExpired("the token is too old")
	}
	from, _ := strconv.Atoi(options.Continue)
	list := &corev1.ConfigMapList{ResourceVersion: "7"}
	until := s.objects
	limited := options.Limit > 0 && options.ResourceVersion != "0"
	if end := from + int(options.Limit); limited && end < until {
		list.Continue = strconv.Itoa(end)
		until = end
	}
	for i := from; i < until; i++ {
		list.Items = append(list.Items, corev1.ConfigMap{Name: strconv.Itoa(i)})
	}
	s.untransformed += len(list.Items)
	s.maxUntransformed = max(s.maxUntransformed, s.untransformed)
	return list, nil
}

func (s *nonStreamingServer) transform(object any) (any, error) {
	if delegate, is := object.(*corev1.ConfigMap); is {
		s.untransformed--
		return &metav1.PartialObjectMetadata{ObjectMeta: delegate.ObjectMeta}, nil
	}
	return object, nil
}

func TestAnInformerKeepsOnlyOneUntransformedPage(t *testing.T) {
	for name, tc := range map[string]struct {
		server nonStreamingServer
		// lostWatches is how many watches find their version expired.
		lostWatches, wantWhole int
	}{
		"a first list":                  {nonStreamingServer{objects: 1200}, 0, 500},
		"a list after a lost watch":     {nonStreamingServer{objects: 1200}, 1, 500},
		"an empty list":                 {nonStreamingServer{}, 0, 0},
		"a list that expires meanwhile": {nonStreamingServer{objects: 1200, expires: "1000"}, 0, 1200},
	} {
		t.Run(name, func(t *testing.T) {
			watchedFrom := make(chan string, 1)
			follow := func(_ context.Context, options metav1.ListOptions) (watch.Interface, error) {
				if options.SendInitialEvents != nil {
					return nil, errors.New("sendInitialEvents is forbidden")
				}
				if tc.lostWatches--; tc.lostWatches >= 0 {
					return nil, apierrors.NewResourceExpired("the version is too old")
				}
				watchedFrom <- options.ResourceVersion
				return watch.NewFake(), nil
			}
			server := &cache.ListWatch{ListWithContextFunc: tc.server.list, WatchFuncWithContext: follow}
			informer := withPagination(cache.NewSharedIndexInformer)(server, &corev1.ConfigMap{}, 0, nil)
			if err := informer.SetTransform(tc.server.transform); err != nil {
				t.Fatal(err)
			}
			go informer.RunWithContext(t.Context())
			if version := <-watchedFrom; version != "7" {
				t.Errorf("the watch begins at version %q, want that of the list", version)
			}
			cache.WaitForCacheSync(t.Context().Done(), informer.HasSynced)
			if got := len(informer.GetStore().List()); got != tc.server.objects {
				t.Errorf("the cache has %d objects, want %d", got, tc.server.objects)
			}
			if tc.server.maxUntransformed != tc.wantWhole {
				t.Errorf("%d whole objects at a time, want %d", tc.server.maxUntransformed, tc.wantWhole)
			}
		})
	}
}
