// Package isolation runs programs in a network namespace that has only a loopback interface. There, a program that listens on
// every address is out of everybody's reach.
package isolation

import (
	"fmt"
	"net"
	"strings"
)

// Check returns an error unless loopback is the only network of this process.
func Check() error {
	interfaces, err := net.Interfaces()
	if err != nil {
		return fmt.Errorf("list the network interfaces: %w", err)
	}
	return onlyLoopback(interfaces)
}

// onlyLoopback counts a device that is down, because it may come up. It ignores the idle tunnels that some kernels put into every
// namespace, which have no hardware address.
func onlyLoopback(interfaces []net.Interface) error {
	var others []string
	for _, i := range interfaces {
		isIdleTunnel := i.Flags&net.FlagUp == 0 && len(i.HardwareAddr) == 0
		if i.Flags&net.FlagLoopback == 0 && !isIdleTunnel {
			others = append(others, i.Name)
		}
	}
	if len(others) > 0 {
		return fmt.Errorf("this process has other networks than loopback: %s", strings.Join(others, ", "))
	}
	return nil
}
