package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
)

// etcd's default limits for one transaction are 128 operations and 1.5 MiB.
const (
	batchEntries = 128
	batchBytes   = 1 << 20
)

// etcd is the URL of the testbed's etcd, whose JSON gateway needs no client library.
type etcd string

// entry is an object as the API server stores it.
type entry struct {
	Key   []byte `json:"key"`
	Value []byte `json:"value"`
}

// all reads every object of the cluster.
func (e etcd) all(ctx context.Context) ([]entry, error) {
	var answer struct {
		Entries []entry `json:"kvs"`
	}
	err := e.call(ctx, "range", map[string][]byte{"key": []byte("/registry/"), "range_end": []byte("/registry0")}, &answer)
	return answer.Entries, err
}

// put writes objects in as few transactions as etcd allows.
func (e etcd) put(ctx context.Context, entries []entry) error {
	var batch []map[string]entry
	size := 0
	for i, next := range entries {
		batch = append(batch, map[string]entry{"request_put": next})
		size += len(next.Value)
		if i+1 < len(entries) && len(batch) < batchEntries && size+len(entries[i+1].Value) <= batchBytes {
			continue
		}
		if err := e.call(ctx, "txn", map[string]any{"success": batch}, &struct{}{}); err != nil {
			return err
		}
		batch = nil
		size = 0
	}
	return nil
}

func (e etcd) call(ctx context.Context, method string, req, answer any) error {
	body, err := json.Marshal(req)
	if err != nil {
		return fmt.Errorf("encode a %s for etcd: %w", method, err)
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, string(e)+"/v3/kv/"+method, bytes.NewReader(body))
	if err != nil {
		return fmt.Errorf("make a %s for etcd: %w", method, err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return fmt.Errorf("send a %s to etcd: %w", method, err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		return fmt.Errorf("read etcd's answer to a %s: %w", method, err)
	}
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("etcd refuses a %s: %s", method, text)
	}
	return json.Unmarshal(text, answer)
}
