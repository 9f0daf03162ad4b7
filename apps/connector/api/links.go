package api

import (
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// link is the API's representation of an identity link. Claims is set only if the link is currently valid.
type link struct {
	Permission string          `json:"permission"`
	Kind       grant.LinkKind  `json:"kind"`
	Verified   bool            `json:"verified"`
	Reason     grant.Reason    `json:"reason,omitzero"`
	Attestor   registry.ID     `json:"attestor,omitzero"`
	Assurance  grant.Assurance `json:"assurance,omitzero"`
	Expires    time.Time       `json:"expires,omitzero"`
	Claims     map[string]any  `json:"claims,omitzero"`
}

func listLinks(c *call) error {
	customer, err := c.customer("permission")
	if err != nil {
		return err
	}
	usable, err := c.access(customer, all, "see identity links", func(s grant.Ask) bool { return len(s.Links) > 0 })
	if err != nil {
		return err
	}

	var links []link
	for _, a := range usable {
		g := a.access.Grant()
		for i, shown := range g.Shown() {
			claims, asked := a.claimsOf(shown)
			if !asked {
				continue
			}

			alone := &grant.Grant{Content: g.Content} // verify each link separately, so that a bad one does not invalidate the others
			alone.Links = g.Links[i : i+1]
			ask := grant.LinkAsk{Kind: shown.Kind, Optional: slices.Collect(maps.Keys(shown.Claims))}
			l := link{Permission: a.ID, Kind: shown.Kind}
			switch _, err := c.Company.VerifyLinks(c.ctx(), alone, []grant.LinkAsk{ask}); {
			case err == nil:
				l = link{a.ID, shown.Kind, true, "", shown.Iss, shown.Assurance, time.Unix(shown.Exp, 0).UTC(), claims}
			case vault.Temporary(err), grant.ReasonOf(err) == "":
				return err
			default:
				l.Reason = grant.ReasonOf(err)
			}
			links = append(links, l)
		}
	}
	return c.json(http.StatusOK, map[string]any{"links": links})
}

// claimsOf returns the link's claims that the scopes request, and whether any scope requests this kind of link.
func (r entitlement) claimsOf(shown *grant.Attestation) (claims map[string]any, asked bool) {
	claims = map[string]any{}
	for _, s := range r.scopes {
		for _, l := range s.Links {
			if l.Kind != shown.Kind {
				continue
			}

			asked = true
			for name, value := range shown.Claims {
				if r.Offer != "" || slices.Contains(l.Claims, name) || slices.Contains(l.Optional, name) {
					claims[name] = value
				}
			}
		}
	}
	return claims, asked
}
