package main

import "flag"

// followRequestTTL lets a --request-ttl without --history-ttl apply to all requests.
func (o *options) followRequestTTL(flags *flag.FlagSet) {
	given := map[string]bool{}
	flags.Visit(func(f *flag.Flag) { given[f.Name] = true })
	if given["request-ttl"] && !given["history-ttl"] {
		o.historyTTL = 0
	}
}
