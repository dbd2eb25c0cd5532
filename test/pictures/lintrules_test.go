//go:build ruleguard

package pictures

// The linter loads hack/lintrules from within this module, so go.mod has to keep the package that those rules import.
import _ "github.com/quasilyte/go-ruleguard/dsl"
