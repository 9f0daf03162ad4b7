package orgcmd

import (
	"cmp"
	"slices"
	"strings"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/table"
	"github.com/dcann/dcann/registry"
)

// strandRef identifies a strand as the provider entered it: by name, by digest alone, or by its whole disclosure.
type strandRef struct {
	name string
	registry.Disclosure
}

func (r strandRef) matches(d registry.Disclosure) bool {
	if r.name != "" {
		return d.Strand.ID == r.name
	}
	return d.Digest == r.Digest
}

// parseStrandRef reads a digest or a disclosure. A mail program may have broken the disclosure into lines.
func parseStrandRef(text string) (strandRef, error) {
	text = strings.Join(strings.Fields(table.UnquoteCell(text)), "")
	if digest, err := registry.ParseDigest(text); err == nil {
		return strandRef{Disclosure: registry.Disclosure{Digest: digest}}, nil
	}

	d, err := registry.ParseDisclosure(strings.Trim(text, "~"))
	if err != nil {
		return strandRef{}, registry.Errorf(registry.Invalid, "the strand, of %d characters, is neither a digest nor a "+
			"whole disclosure: copy it again from the output of dcann strand add (%v)", len(text), err)
	}
	return strandRef{Disclosure: d}, nil
}

// findStrand looks up a strand of the current record. It finds public strands in the verified history, and private strands in the
// wallet directory. Each disclosure is checked against the digests that the holder signed, so a registry cannot pass off one
// strand as another. If ref is a digest that matches no known strand, the result holds only that digest.
func findStrand(s *program.Session, history *registry.Replay, ref strandRef) (registry.Disclosure, error) {
	if ref.Text != "" {
		return ref.Disclosure, nil
	}

	passport := history.Lineage().ID
	kept, err := s.Wallet.Strands(passport)
	// Ignore the error if the strand was given by its digest, because a digest can be used without a wallet directory.
	if err != nil && ref.name != "" {
		return registry.Disclosure{}, err
	}

	var names []string
	for _, d := range append(history.Held(), kept...) {
		switch {
		case !slices.Contains(history.InForce().Strands, d.Digest):
		case ref.matches(d):
			return d, nil
		case !slices.Contains(names, d.Strand.ID):
			names = append(names, d.Strand.ID)
		}
	}

	if ref.name == "" {
		return ref.Disclosure, nil
	}
	return registry.Disclosure{}, registry.Errorf(registry.NotFound, "passport %s shows no strand %s%s", passport, ref.name,
		cmp.Or(input.DidYouMean(ref.name, names), ": if the strand is not public, give its disclosure with --strand"))
}

// checkPath returns an error unless the strand has the given path, which the provider assigned. Leading and trailing slashes in
// the given path are ignored.
func checkPath(strand registry.Disclosure, given string) error {
	given = strings.Trim(table.UnquoteCell(given), "/")
	switch {
	case given == "":
		return registry.Errorf(registry.Invalid, "the path to compare with is empty: name the path that you gave this customer")
	case strand.Text == "":
		return registry.Errorf(registry.Invalid, "the path of strand %s is unknown, because the passport shows no such strand: "+
			"ask the holder for the strand's disclosure, which dcann strand add prints, and give it in place of the digest", strand.Digest)
	case strand.Strand.Path != given:
		return registry.Errorf(registry.Forbidden, "strand %s has the path %q, not %.300q: nothing was signed. "+
			"Ask the holder to add the strand with the path that you gave out, and withdraw this one if you have accepted it before",
			strand.Digest, strand.Strand.Path, given)
	}
	return nil
}
