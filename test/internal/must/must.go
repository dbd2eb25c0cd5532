// Package must ends a test helper on an error that only a mistake in the test can cause.
package must

import "encoding/json"

// Value returns the value, and panics if there is an error.
func Value[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// JSON encodes a value.
func JSON[T any](value T) []byte { return Value(json.Marshal(value)) }
