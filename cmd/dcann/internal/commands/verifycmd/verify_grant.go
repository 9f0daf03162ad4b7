package verifycmd

import (
	"fmt"
	"strings"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program/render"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/wire"
)

// verifyGrant checks a grant against the newest bundle for its passport. The grant must be valid now or, with atSeal, at that
// bundle's time.
func verifyGrant(g *grant.Grant, bundles []verified, now time.Time, atSeal bool) (render.ProofSummary, error) {
	passport := newestAbout(g.Iss, bundles)
	if passport == nil {
		return render.ProofSummary{}, errtag.Usagef("a grant is verified against the bundle of its passport. Get that with\n"+
			"  dcann prove %s > passport.json\nand name it too: dcann verify passport.json GRANT", g.Iss)
	}
	if atSeal {
		now = passport.Time
	}

	key, err := checkGrant(g, passport, now)
	if err != nil {
		return render.ProofSummary{}, fmt.Errorf("grant %s: %w", g.Name, err)
	}

	v := render.ProofSummary{About: "grant " + string(g.Name), Grant: &g.Content, Origin: passport.Origin, Size: passport.Size,
		AsOf: wire.Time(registry.MillisOf(passport.Time)), Quorum: passport.Quorum}
	describeGrant(&v, g)
	if atSeal {
		v.AddUnprovedClaim("that it was signed before %s: its key may have been removed since, and whoever has that key can backdate a grant",
			render.FormatTime(passport.Time))
	}
	if key.Retired != nil {
		v.Warnings = append(v.Warnings, fmt.Sprintf("the key %s was retired at %s. Whoever has it can backdate a grant: "+
			"rely on this one only if you received it before then, or from the holder's gate", key.ID, date(*key.Retired)))
	}
	return v, nil
}

func newestAbout(id registry.ID, bundles []verified) (newest *verified) {
	for _, v := range bundles {
		if v.bundle.Record == nil || v.bundle.Record.ID != id {
			continue
		}
		if newest == nil || v.Time.After(newest.Time) {
			newest = &v
		}
	}
	return newest
}

// checkGrant checks the signature and the times of a grant, and returns the key that has signed it.
func checkGrant(g *grant.Grant, passport *verified, now time.Time) (key registry.Key, err error) {
	subject := passport.Record(g.Iss)
	switch status := subject.Status(); status {
	case registry.Active:
	case "":
		return key, grant.Errorf(grant.PassportInactive, "the registry has no passport %s", g.Iss)
	case registry.Moved:
		return key, grant.Errorf(grant.PassportInactive, "the passport has moved: get its bundle from the registry of its new country")
	default:
		return key, grant.Errorf(grant.PassportInactive, "the passport %s is %s", g.Iss, status)
	}

	key, err = g.Verify(subject.History().InForce())
	if err != nil {
		return key, err
	}

	earliest := time.Unix(g.Iat, 0).Add(-grant.ClockSkew)
	switch {
	case key.Retired != nil && *key.Retired < earliest.Unix():
		return key, grant.Errorf(grant.KeyGone, "it is dated %s, but its key %s was retired at %s", date(g.Iat), key.ID, date(*key.Retired))
	case now.Before(earliest):
		return key, registry.Errorf(registry.Invalid, "it is dated %s, and so was not yet valid at %s", date(g.Iat), render.FormatTime(now))
	case now.Unix() >= g.Exp:
		return key, grant.Errorf(grant.Expired, "it expired at %s", date(g.Exp))
	}
	return key, nil
}

// describeGrant says who has granted what to whom, and until when.
func describeGrant(v *render.ProofSummary, g *grant.Grant) {
	v.AddProvedClaim("the passport %s has signed it, with its key %s", g.Iss, g.KeyID)
	if g.Open() {
		v.AddProvedClaim("it is for everybody")
	} else {
		v.AddProvedClaim("it is for the company %s, in its epoch %d", g.Grantee.ID, g.Grantee.Epoch)
	}

	if len(g.Actions) > 0 {
		v.AddProvedClaim("it allows %s", describePermission(g.Permission))
		v.AddProvedClaim("the data are at the provider %s, under %s", g.Aud, strings.Join(g.Paths, " and "))
	}
	for _, link := range g.Shown() {
		v.AddProvedClaim("it shows an identity link of the kind %s", link.Kind)
	}
	v.AddProvedClaim("it lasts from %s until %s", date(g.Iat), date(g.Exp))

	v.AddUnprovedClaim("that it is still in force: only the vault's gate knows whether the holder has revoked or replaced it")
	v.AddUnprovedClaim("that its paths are the holder's, and that its provider and company are accredited: " +
		"the gate checks these at each read")
	if len(g.Links) > 0 {
		v.AddUnprovedClaim("that attestors have signed its identity links")
	}
}

// describePermission returns a text such as "read: Age, for Marketing; at most 4/P30D".
func describePermission(p grant.Permission) string {
	var actions []string
	for _, action := range p.Actions {
		actions = append(actions, string(action))
	}
	classes := strings.ReplaceAll(strings.Join(p.Class, ", "), dpv.PersonalDataPrefix, "")

	said := strings.Join(actions, ", ") + ": " + classes
	said += text.PrefixIfNotEmpty(", for ", strings.TrimPrefix(p.Purpose, dpv.PurposePrefix))
	said += text.PrefixIfNotEmpty("; only records of ", strings.Join(p.Shapes, ", "))
	said += text.PrefixIfNotEmpty(", since ", p.Since)
	if !p.Frequency.IsZero() {
		said += "; at most " + p.Frequency.String()
	}
	return said
}

func date(seconds int64) string { return render.FormatTime(time.Unix(seconds, 0)) }
