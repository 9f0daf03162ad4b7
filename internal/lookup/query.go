package lookup

import (
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// This file parses query parameters. All its errors have the kind Invalid.

// ParseQuery parses a query strictly. It rejects parameters that are repeated, or missing from the allowed list. The error's kind
// is Invalid.
func ParseQuery(r *http.Request, allowedParams ...string) (url.Values, error) {
	q, err := decodeQuery(r.URL.RawQuery)
	if err != nil {
		return nil, err
	}

	for name, values := range q {
		if len(values) > 1 {
			return nil, InvalidRequestf("query parameter %.40q is given %d times: expected once", name, len(values))
		}
		known := slices.Contains(allowedParams, name)
		if !known && len(allowedParams) == 0 {
			return nil, InvalidRequestf("query parameter %.40q: this path takes no parameters", name)
		}
		if !known {
			return nil, InvalidRequestf("query parameter %.40q: expected one of %s", name, strings.Join(allowedParams, ", "))
		}
	}
	return q, nil
}

func decodeQuery(raw string) (url.Values, error) {
	q, err := url.ParseQuery(raw)
	if err != nil {
		return nil, InvalidRequestf("query: %.80v", err)
	}
	return q, nil
}

// ParseReadQuery is like ParseQuery, but also accepts the parameters "consistency" and "min_index", and returns them as a
// RequiredFreshness.
func ParseReadQuery(r *http.Request, allowedParams ...string) (url.Values, RequiredFreshness, error) {
	if r.URL.RawQuery == "" {
		return nil, RequiredFreshness{Consistency: wire.Bounded}, nil
	}

	q, err := ParseQuery(r, append(allowedParams, wire.ParamConsistency, wire.ParamMinIndex)...)
	if err != nil {
		return nil, RequiredFreshness{}, err
	}
	f, err := extractFreshness(q)
	return q, f, err
}

// ParseUint parses a query parameter as an integer from 0 to 2^63-1.
func ParseUint(q url.Values, paramName string) (uint64, error) {
	n, err := strconv.ParseInt(q.Get(paramName), 10, 64)
	if err != nil || n < 0 {
		return 0, InvalidRequestf("%s %.24q: expected an integer from 0 to 2^63-1, such as 17", paramName, q.Get(paramName))
	}
	return uint64(n), nil
}

// ParseOptionalUint is like ParseUint, but returns 0 if the parameter is absent.
func ParseOptionalUint(q url.Values, paramName string) (uint64, error) {
	if !q.Has(paramName) {
		return 0, nil
	}
	return ParseUint(q, paramName)
}

// ParseBool parses a query parameter as "true" or "false". It returns defaultValue if the parameter is absent.
func ParseBool(q url.Values, paramName string, defaultValue bool) (bool, error) {
	switch text := q.Get(paramName); {
	case !q.Has(paramName):
		return defaultValue, nil
	case text == "true" || text == "false":
		return text == "true", nil
	default:
		return defaultValue, InvalidRequestf("%s %.20q: expected true or false", paramName, text)
	}
}

// ParseLimit returns the query parameter "limit", which must be between 1 and maximum. It returns defaultLimit if the query has
// none.
func ParseLimit(q url.Values, defaultLimit, maximum int) (int, error) {
	if !q.Has(wire.ParamLimit) {
		return defaultLimit, nil
	}
	n, err := ParseUint(q, wire.ParamLimit)
	if err != nil || n < 1 || n > uint64(maximum) {
		return 0, InvalidRequestf("limit %.24q: expected 1 to %d", q.Get(wire.ParamLimit), maximum)
	}
	return int(n), nil
}

// ParseBundleQuery parses the query parameters that select a proof bundle's content. The "hint" parameter is validated, but not
// returned.
func ParseBundleQuery(q url.Values) (query proof.Query, err error) {
	if _, err := parseHint(q); err != nil {
		return query, err
	}
	if query.From, err = ParseOptionalUint(q, wire.ParamFrom); err != nil {
		return query, err
	}
	if query.PolicyFrom, err = ParseOptionalUint(q, wire.ParamPolicyFrom); err != nil {
		return query, err
	}
	if q.Has(wire.ParamVersion) {
		query.Version, err = registry.ParseOpID(q.Get(wire.ParamVersion))
	}
	return query, err
}

// parseHint returns the "hint" query parameter, or "" if it is absent. The error's kind is Invalid.
func parseHint(q url.Values) (registry.Country, error) {
	if !q.Has(wire.ParamHint) {
		return "", nil
	}
	hint, err := registry.ParseCountry(q.Get(wire.ParamHint))
	if err != nil {
		return "", InvalidRequestf("%s: %v", wire.ParamHint, err)
	}
	return hint, nil
}
