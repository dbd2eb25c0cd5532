package schedule

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
)

// zones caches time zones by their names in lower case. Policies are parsed for every decision, and loading a zone reads a file.
var zones sync.Map

// ParseZone finds a time zone by its IANA name in any letter case. The empty name is UTC.
func ParseZone(name string) (*time.Location, error) {
	key := strings.ToLower(strings.Join(strings.Fields(name), "_"))
	switch key {
	case "", "utc":
		return time.UTC, nil
	case "local":
		return nil, errors.New("depends on where KICK runs; name a time zone, such as Europe/Berlin or UTC")
	}
	if zone, loaded := zones.Load(key); loaded {
		return zone.(*time.Location), nil
	}
	canonical := canonicalZoneName(key)
	if zone, err := time.LoadLocation(canonical); err == nil {
		zones.Store(key, zone)
		return zone, nil
	}
	if zone, err := time.LoadLocation(name); err == nil { // A newer database may have a name that canonicalZoneName gets wrong.
		return zone, nil
	}
	city := canonical[strings.LastIndex(canonical, "/")+1:]
	for _, area := range []string{"Africa", "America", "Europe", "Asia", "Atlantic", "Australia", "Indian", "Pacific"} {
		if zone, err := time.LoadLocation(area + "/" + city); err == nil {
			return nil, fmt.Errorf("is not a known time zone; write %s", zone)
		}
	}
	return nil, errors.New("is not a known time zone; name one from the IANA database, such as Europe/Berlin or UTC")
}

var (
	wordPattern = regexp.MustCompile(`[a-z]+`)
	// specialCaseWords lists the words of zone names that are not simply capitalized. Go can load a zone, but cannot list the names.
	specialCaseWords = strings.Fields(`au es of BajaNorte BajaSur ComodRivadavia DeNoronha DumontDUrville EasterIsland McMurdo
		ACT CDT CET CHAT CST EDT EET EST GB GMT HST IN LHI MDT MET MST NSW NZ PDT PRC PST ROC ROK SU UCT US UTC WET`)
)

// canonicalZoneName gives a name in lower case the capitals that it has in the IANA database.
func canonicalZoneName(name string) string {
	return wordPattern.ReplaceAllStringFunc(name, func(lower string) string {
		if i := slices.IndexFunc(specialCaseWords, func(known string) bool { return strings.EqualFold(known, lower) }); i >= 0 {
			return specialCaseWords[i]
		}
		return strings.ToUpper(lower[:1]) + lower[1:]
	})
}
