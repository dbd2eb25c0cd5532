package must

import (
	"encoding/json"
)

// Value panics on an error, which would be a mistake in the model.
func Value[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func JSON(value any) []byte { return Value(json.Marshal(value)) }
