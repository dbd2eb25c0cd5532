package schedule

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/kick-dev/kick/internal/core/zones"
)

// ParseZone finds a time zone by its IANA name in any letter case. The empty name is UTC.
func ParseZone(name string) (*time.Location, error) {
	name = strings.ToLower(strings.Join(strings.Fields(name), "_"))
	switch name {
	case "", "utc":
		return time.UTC, nil
	case "local":
		return nil, errors.New("depends on where KICK runs; name a time zone, such as Europe/Berlin or UTC")
	}
	if zone := zones.Find(name); zone != nil {
		return zone, nil
	}
	city := name[strings.LastIndex(name, "/")+1:]
	for _, area := range []string{"Africa", "America", "Europe", "Asia", "Atlantic", "Australia", "Indian", "Pacific"} {
		if zone := zones.Find(area + "/" + city); zone != nil {
			return nil, fmt.Errorf("is not a known time zone; write %s", zone)
		}
	}
	return nil, errors.New("is not a known time zone; name one from the IANA database, such as Europe/Berlin or UTC")
}
