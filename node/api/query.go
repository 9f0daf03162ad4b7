package api

import (
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/dcann/dcann/registry/wire"
)

// This file parses query parameters. All its errors have the kind Invalid.

// query parses a query strictly. It refuses parameters that are not in allowed, or that are given twice. The
// error's kind is Invalid.
func query(r *http.Request, allowed ...string) (url.Values, error) {
	q, err := parseQuery(r.URL.RawQuery)
	if err != nil {
		return nil, err
	}

	for name, values := range q {
		if len(values) > 1 {
			return nil, invalid("query parameter %.40q is given %d times: expected once", name, len(values))
		}
		known := slices.Contains(allowed, name)
		if !known && len(allowed) == 0 {
			return nil, invalid("query parameter %.40q: this path takes no parameters", name)
		}
		if !known {
			return nil, invalid("query parameter %.40q: expected one of %s", name, strings.Join(allowed, ", "))
		}
	}
	return q, nil
}

func parseQuery(raw string) (url.Values, error) {
	q, err := url.ParseQuery(raw)
	if err != nil {
		return nil, invalid("query: %.80v", err)
	}
	return q, nil
}

// readQuery is query for a read. It also accepts consistency and min_index, and returns them as freshness.
func readQuery(r *http.Request, allowed ...string) (url.Values, freshness, error) {
	if r.URL.RawQuery == "" {
		return nil, freshness{consistency: wire.Bounded}, nil
	}

	q, err := query(r, append(allowed, wire.ParamConsistency, wire.ParamMinIndex)...)
	if err != nil {
		return nil, freshness{}, err
	}
	f, err := extractFreshness(q)
	return q, f, err
}

func parseUint(q url.Values, name string) (uint64, error) {
	n, err := strconv.ParseInt(q.Get(name), 10, 64)
	if err != nil || n < 0 {
		return 0, invalid("%s %.24q: expected an integer from 0 to 2^63-1, such as 17", name, q.Get(name))
	}
	return uint64(n), nil
}

// optionalUint is parseUint for a parameter that is 0 if it is not given.
func optionalUint(q url.Values, name string) (uint64, error) {
	if !q.Has(name) {
		return 0, nil
	}
	return parseUint(q, name)
}

// parseBool returns a parameter that is true or false, or def if it is not given.
func parseBool(q url.Values, name string, def bool) (bool, error) {
	switch text := q.Get(name); {
	case !q.Has(name):
		return def, nil
	case text == "true" || text == "false":
		return text == "true", nil
	default:
		return def, invalid("%s %.20q: expected true or false", name, text)
	}
}

// limitOf returns the query parameter "limit", which must be between 1 and maximum. It returns def if the query has none.
func limitOf(q url.Values, def, maximum int) (int, error) {
	if !q.Has(wire.ParamLimit) {
		return def, nil
	}
	n, err := parseUint(q, wire.ParamLimit)
	if err != nil || n < 1 || n > uint64(maximum) {
		return 0, invalid("limit %.24q: expected 1 to %d", q.Get(wire.ParamLimit), maximum)
	}
	return int(n), nil
}
