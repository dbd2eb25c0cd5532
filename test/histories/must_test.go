package histories

import (
	"encoding/json"
)

// must panics on an error, which would be a mistake in the model.
func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func encode(value any) []byte { return must(json.Marshal(value)) }
