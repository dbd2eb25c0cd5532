//go:build cluster

package integration

import (
	"maps"
	"net/http"
	"net/http/httptest"
	"sync"

	. "github.com/onsi/ginkgo/v2"
)

// recordingProxy stands between the plugin and the API server of the testbed. It refuses watches.
type recordingProxy struct {
	url      string
	upstream http.Handler

	mutex              sync.Mutex
	recorded, replayed recordedResponses
}

// recordedResponses has the latest response to each request.
type recordedResponses map[recordedRequest]*httptest.ResponseRecorder

type recordedRequest struct{ user, method, uri, accept string }

func startRecordingProxy() *recordingProxy {
	GinkgoHelper()
	proxy := &recordingProxy{upstream: forwarder(), recorded: recordedResponses{}}
	server := httptest.NewServer(proxy)
	DeferCleanup(server.Close)
	proxy.url = server.URL
	return proxy
}

func (p *recordingProxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if isWatch(r) {
		w.WriteHeader(http.StatusForbidden)
		return
	}
	p.mutex.Lock()
	defer p.mutex.Unlock()
	request := recordedRequest{r.Header.Get("Impersonate-User"), r.Method, r.RequestURI, r.Header.Get("Accept")}
	response, found := p.replayed[request]
	if !found {
		response = httptest.NewRecorder()
		r.Header.Del("Accept-Encoding") // The recorded bodies are not compressed.
		p.upstream.ServeHTTP(response, r)
		response.Header().Del("Date") // The clock goes on during a replay.
		p.recorded[request] = response
	}
	maps.Copy(w.Header(), response.Header())
	w.WriteHeader(response.Code)
	_, _ = w.Write(response.Body.Bytes()) // The plugin may have ended.
}

func (p *recordingProxy) responses() recordedResponses {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	return maps.Clone(p.recorded)
}

// replay answers with earlier responses from now on, as an API server does after a restore of etcd.
func (p *recordingProxy) replay(earlier recordedResponses) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	p.replayed = earlier
}

// size is the number of bytes in all bodies.
func (r recordedResponses) size() (size int) {
	for _, response := range r {
		size += response.Body.Len()
	}
	return size
}
