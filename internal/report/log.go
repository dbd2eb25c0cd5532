package report

import "github.com/go-logr/logr"

// Log writes a line about a stored state: as an error if a user has to act on that state, and otherwise as information.
func Log(log logr.Logger, needsAction bool, message string, values ...any) {
	if needsAction {
		log.Error(nil, message, values...)
	} else {
		log.Info(message, values...)
	}
}
