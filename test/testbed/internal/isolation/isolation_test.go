package isolation

import (
	"net"
	"testing"
)

func TestOnlyLoopbackCountsAsIsolated(t *testing.T) {
	loopback := net.Interface{Name: "lo", Flags: net.FlagLoopback | net.FlagUp}
	address := net.HardwareAddr{2, 0, 0, 0, 0, 1}
	for name, c := range map[string]struct {
		other    net.Interface
		isolated bool
	}{
		"an idle tunnel":      {net.Interface{Name: "tunl0"}, true},
		"a tunnel that is up": {net.Interface{Name: "wg0", Flags: net.FlagUp}, false},
		"a card that is up":   {net.Interface{Name: "eth0", Flags: net.FlagUp, HardwareAddr: address}, false},
		"a card that is down": {net.Interface{Name: "wlan0", HardwareAddr: address}, false},
	} {
		if err := onlyLoopback([]net.Interface{loopback, c.other}); (err == nil) != c.isolated {
			t.Errorf("with %s: got %v, want isolated %t", name, err, c.isolated)
		}
	}
}
