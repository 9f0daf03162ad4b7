package nodeconfig

// This file reads the settings of a node that are lists of KEY=VALUE.

import (
	"strconv"
	"strings"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/registry/wire"
)

// splitEntries splits values that hold several comma-separated entries, as in an environment variable. An entry may itself
// contain commas, for example in "50,000" or in the reference of a court order. A comma is therefore a separator only if
// beginsEntry accepts the text after it.
func splitEntries(values []string, beginsEntry func(string) bool) (entries []string) {
	for _, value := range values {
		value = strings.Trim(input.TrimSpaceAndQuotes(value), ",")
		if value == "" {
			continue
		}
		for i, part := range strings.Split(value, ",") {
			if i == 0 || beginsEntry(part) {
				entries = append(entries, part)
			} else {
				entries[len(entries)-1] += "," + part
			}
		}
	}
	return entries
}

func parseNetworkLimits(values []string) (limits []lookup.NetworkCreationLimit, _ error) {
	hasNumber := func(part string) bool { return strings.Contains(part, "=") }
	for _, entry := range splitEntries(values, hasNumber) {
		key, value, _ := strings.Cut(entry, "=")
		if program.IsOffValue(value) {
			value = "-1"
		}

		network, networkErr := settings.ParseIPOrCIDR(key)
		perHour, numberErr := strconv.Atoi(input.NormaliseInt(value))
		if networkErr != nil || numberErr != nil {
			return nil, errtag.Usagef("the setting 'creations-by-network' has %q: expected a network or an address, "+
				"and its creations per hour, such as 192.0.2.0/24=50000", entry)
		}
		limits = append(limits, lookup.NetworkCreationLimit{Network: network.Masked(), PerHour: perHour})
	}
	return limits, nil
}

func parseWithhold(values []string) (all []wire.Withholding, _ error) {
	hasID := func(part string) bool { return strings.Contains(strings.ToLower(part), "did:") }
	for _, entry := range splitEntries(values, hasID) {
		key, value, _ := strings.Cut(entry, "=")
		id, err := input.ParseID(key)
		if err != nil {
			return nil, errtag.Usagef("the setting 'withhold' has %q: expected DID=REFERENCE: %v", entry, err)
		}
		if hasID(value) {
			return nil, errtag.Usagef("the setting 'withhold' has an identifier in the reference for %s: separate entries by commas", id)
		}

		plain := string(input.NormaliseSpaces([]byte(value)))
		reference := strings.Join(strings.Fields(input.TrimSpaceAndQuotes(plain)), " ")
		all = append(all, wire.Withholding{ID: id, Reference: reference})
	}
	return all, nil
}
