package judge

import (
	"fmt"
	"strings"
)

// quiet: KICK writes nothing while nothing happens, and nothing that it writes or prints has a value.
func (t *Trace) quiet() (broken []string) {
	if n := t.End.WritesAtRest; n > 0 {
		broken = append(broken, fmt.Sprintf("Quiet: KICK writes %d times at rest", n))
	}
	for _, text := range t.Output {
		if strings.Contains(text, t.ValueMark) {
			broken = append(broken, "Quiet: this has a value: "+text)
		}
	}
	return broken
}
