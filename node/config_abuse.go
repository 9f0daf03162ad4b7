package node

// This file checks the settings with which an operator responds to abuse: creations-by-network and withhold.

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/names"
	"github.com/dcann/dcann/registry/wire"
)

// maxReference is the maximum length, in bytes, of the reference to a court order in an entry of the "withhold" setting.
const maxReference = 200

func (c Config) validateNetworkLimits() error {
	seen := map[netip.Prefix]bool{}
	for _, n := range c.CreationsByNetwork {
		switch {
		case !n.Network.IsValid() || n.Network.Addr().Is4In6():
			return invalid("the setting 'creations-by-network' has %s: expected a network such as 192.0.2.0/24 or 2001:db8::/32", n)
		case n.PerHour == 0:
			return invalid("the setting 'creations-by-network' has %s: expected at least 1, or a negative number for no limit", n)
		case seen[n.Network.Masked()]:
			return invalid("the setting 'creations-by-network' has the network %s twice", n.Network.Masked())
		}
		seen[n.Network.Masked()] = true
	}
	return nil
}

func (c Config) validateWithhold() error {
	seen := map[registry.ID]bool{}
	for _, w := range c.Withhold {
		if _, err := registry.ParseID(string(w.ID)); err != nil {
			return invalid("the setting 'withhold': %v", err)
		}
		if seen[w.ID] {
			return invalid("the setting 'withhold' has %s twice: put all its references into one entry", w.ID)
		}
		seen[w.ID] = true

		if w.Reference == "" || len(w.Reference) > maxReference {
			return invalid("the setting 'withhold' needs the order's reference for %s, in 1 to %d bytes", w.ID, maxReference)
		}
		if err := names.CheckVisibleText(w.Reference); err != nil {
			return invalid("the setting 'withhold' has the reference %q: %v", w.Reference, err)
		}
	}
	return nil
}

// withholdWarnings returns a warning for each entry of the "withhold" setting that has no effect.
func (n *Node) withholdWarnings(s *session) (warnings []string) {
	inEffect, err := s.api.OrganisationsHiddenFromSearch()
	if err != nil {
		return []string{"its setting withhold cannot be checked: " + err.Error()}
	}

	for _, w := range n.config.Withhold {
		if !slices.Contains(inEffect, w) {
			warnings = append(warnings, fmt.Sprintf("its setting withhold has no effect on %s, "+
				"which is not a suspended or revoked organisation of this registry", w.ID))
		}
	}
	return warnings
}

// listSetting formats a list-valued setting as a string that does not depend on the order of its entries.
func listSetting[T any](entries []T, format func(T) string) string {
	texts := make([]string, len(entries))
	for i, entry := range entries {
		texts[i] = format(entry)
	}
	slices.Sort(texts)
	return strings.Join(texts, " ")
}

func formatWithholding(w wire.Withholding) string { return string(w.ID) + "=" + w.Reference }
