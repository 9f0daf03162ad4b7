package orgcmd

import (
	"encoding"
	"strings"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/dpv"
)

// parseUse parses PURPOSE+…:CLASS+…,BOUND=VALUE,…. It expands each short term to a full IRI.
func parseUse(s string) (registry.Purpose, error) {
	parts := strings.Split(s, ",")
	purposes, classes, ok := strings.Cut(strings.TrimSpace(parts[0]), ":")
	if !ok || purposes == "" || classes == "" {
		return registry.Purpose{}, errtag.Usagef(
			"--use %q: expected PURPOSE:CLASS, such as ServicePersonalisation:PurchasesAndSpendingHabit", s)
	}

	var use registry.Purpose
	var err error
	if use.Purpose, err = termsOfUse(input.Purposes, dpv.PurposePrefix, purposes); err != nil {
		return use, err
	}
	if use.Class, err = termsOfUse(input.Classes, dpv.PersonalDataPrefix, classes); err != nil {
		return use, err
	}
	if len(parts) == 1 {
		return use, nil
	}

	use.Max = new(registry.Bounds)
	unset := map[string]encoding.TextUnmarshaler{
		"life": &use.Max.Life, "frequency": &use.Max.Frequency, "retention": &use.Max.Retention,
	}
	for _, part := range parts[1:] {
		name, value, _ := strings.Cut(strings.TrimSpace(part), "=")
		name = strings.ToLower(input.TrimSpaceAndQuotes(name))
		value = input.NormaliseDays(value)
		if name == "frequency" {
			value = input.NormaliseFrequency(value)
		}

		bound, ok := unset[name]
		if !ok {
			return use, errtag.Usagef("--use %q: after a comma, expected life=, frequency= or retention=, each once; "+
				"join classes with +, and give each use a --use of its own", s)
		}
		delete(unset, name)
		if err := bound.UnmarshalText([]byte(value)); err != nil {
			return use, errtag.Usagef("--use: %s %v", name, err)
		}
	}
	return use, nil
}

// termsOfUse returns the IRIs of TERM+TERM….
func termsOfUse(v input.Vocabulary, base, typed string) (names []string, _ error) {
	for word := range strings.SplitSeq(typed, "+") {
		name, err := v.ParseTerm(word)
		if err != nil {
			return nil, errtag.Usagef("--use: %q: %v", word, err)
		}
		names = append(names, name)
	}
	return cli.ExpandVocabularyTerms(base, names), nil
}
