package verifycmd

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/proving"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/program/render"
	"github.com/dcann/dcann/internal/hostfs"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wallet"
)

type verifyOptions struct {
	session *program.Session
	files   []string
	at      string
}

// NewVerifyCommand returns dcann verify.
func NewVerifyCommand(s *program.Session) *cobra.Command {
	opts := &verifyOptions{session: s}
	c := &cobra.Command{
		Use:   "verify BUNDLE… [GRANT…]",
		Short: "verify proofs and grants offline",
		Long: `Verifies bundles offline against a trust file (--trust; see dcann trust). Bundles come from
dcann prove, GET /v1/records/DID/bundle, or proofs/ in your wallet directory. Use - for standard
input.

To verify where a passport's strands point, list their providers' bundles first. This works only for
providers in the passport's country; for others, use dcann resolve.

GRANT is a grant, or a file that contains one. It is verified against the signing passport's bundle,
and the command prints who granted what to whom, and until when. A revoked grant still passes,
because only the holder's vault knows about revocations.

Bundles older than 5 minutes are rejected, because the record may have changed. Use --at seal to
verify an old bundle as of its own time. If one of its signing keys has since been retired, you need
the trust file from the day that you saved it.

The exit code is 0 if all bundles and grants are valid, and 1 otherwise.`,
		Example: `  dcann verify --trust trust.txt bundle.json
  dcann verify --trust trust.txt vault.json alice.json
  dcann verify --trust trust.txt alice.json alice.grant
  dcann verify --trust last-year.trust.txt --at seal last-year.json`,
		Args:        cobra.ArbitraryArgs,
		Annotations: map[string]string{cli.Effect: cli.Reads},
	}
	c.Flags().StringVar(&opts.at, "at", "now", "the time at which the bundle must be fresh: now, or seal for its own time")
	cli.Choices(c, "at", "now", "seal")
	c.RunE = func(_ *cobra.Command, files []string) error {
		opts.files = hostfs.ExpandWildcards(files)
		return runVerify(opts)
	}
	return c
}

func runVerify(opts *verifyOptions) error {
	s := opts.session
	switch {
	case len(opts.files) == 0:
		return program.Usagef("dcann verify expects the file of a proof bundle, or - for standard input: dcann prove DID fetches one")
	case opts.at != "now" && opts.at != "seal":
		return program.Usagef("--at %q: expected now or seal (the time at which the proof was signed)", opts.at)
	}

	var earlier []verified
	var all []render.ProvedView
	var grants []*grant.Grant
	for _, file := range opts.files {
		text, err := readArgument(s, file)
		if err != nil {
			return err
		}
		b, g, err := parseBundleOrGrant(text)
		if err != nil {
			return fmt.Errorf("%.200s: %w", file, err)
		}
		if g != nil {
			grants = append(grants, g)
			continue
		}

		v, err := verifyBundle(s, b, earlier, opts.at == "seal")
		if err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
		earlier = append(earlier, v)
		all = append(all, render.ViewOfProof(v.bundle, v.Answer))
	}

	for _, g := range grants {
		view, err := verifyGrant(g, earlier, s.Now(), opts.at == "seal")
		if err != nil {
			return err
		}
		all = append(all, view)
	}

	return s.Show(all, func(w io.Writer) {
		for _, v := range all {
			v.Write(w)
		}
	})
}

// verifyBundle checks one bundle. It builds on what earlier bundles of the same command have proved.
func verifyBundle(s *program.Session, b *proof.Bundle, earlier []verified, atSeal bool) (verified, error) {
	var id registry.ID
	if b.Record != nil {
		id, _ = registry.ParseID(string(b.Record.ID))
	}
	trust, err := proving.Trust(s, id)
	if err != nil {
		return verified{}, err
	}

	sealed := b.Seal.Time.Time()
	now := s.Now()
	if atSeal && sealed.Before(now) {
		now = sealed
	}
	answer, err := proof.Verify(b, trust.Trust, knownFrom(earlier), now)
	if err != nil { // retry without the newer bundles: a bundle may lack what happened after its seal
		older := slices.DeleteFunc(slices.Clone(earlier), func(e verified) bool { return e.Time.After(sealed) })
		answer, err = proof.Verify(b, trust.Trust, knownFrom(older), now)
	}
	if err != nil {
		if signer := unlistedSigner(b, trust.Trust, err); signer != "" {
			return verified{}, fmt.Errorf("%w. The proof names %s, which %s does not list. If that key was retired after you "+
				"saved the proof, give --trust the trust file of that day", err, signer, trust.From)
		}
		if now.Sub(sealed) > proof.MaxAge {
			err = fmt.Errorf("%w (--at seal checks an old proof bundle as of the time when it was signed)", err)
		}
		return verified{}, err
	}

	v := verified{answer, b}
	for _, e := range earlier {
		if err := checkAgreement(e, v); err != nil {
			return verified{}, err
		}
	}
	return v, nil
}

// verified is a bundle with what it proves.
type verified struct {
	*proof.Answer
	bundle *proof.Bundle
}

// whole returns the bundle's record if the bundle has its whole history, and "" otherwise.
func (v verified) whole() registry.ID {
	r := v.bundle.Record
	if r == nil || r.From != 0 {
		return ""
	}
	if len(r.Entries) > 0 || v.Record(r.ID).History() == nil {
		return r.ID
	}
	return ""
}

// checkAgreement refuses two bundles that contradict each other, in whichever order they come.
func checkAgreement(a, b verified) error {
	if a.bundle.Seal.Time > b.bundle.Seal.Time {
		a, b = b, a
	}
	if a.Origin == b.Origin && a.Size >= b.Size { // checking that a longer log extends a shorter one needs its tiles
		return b.Extends(a.Checkpoint, nil)
	}
	if id := a.whole(); id != "" && id == b.whole() {
		return wallet.Compare(a.bundle, b.bundle)
	}
	return nil
}

// readArgument returns the text of an argument, which is a grant or names a file. Its errors name that file.
func readArgument(s *program.Session, arg string) ([]byte, error) {
	if token := input.Token(arg); strings.HasPrefix(token, "eyJ") && program.LastSigned(token) == token {
		return []byte(token), nil
	}
	return s.ReadBundleOrGrant(s.Command.Context(), arg)
}

// parseBundleOrGrant returns either a bundle or a grant.
func parseBundleOrGrant(text []byte) (*proof.Bundle, *grant.Grant, error) {
	if plain, err := input.JSON(text); err == nil { // otherwise the parser says what is wrong
		text = plain
	}
	b, notBundle := proof.ParsePages(text)
	if notBundle == nil {
		return b, nil, nil
	}
	if len(text) > program.MaxGrantFile {
		return nil, nil, notBundle
	}

	signed := program.LastSigned(string(text))
	g, notGrant := grant.Parse(signed)
	switch {
	case notGrant == nil:
		return nil, g, nil
	case bytes.HasPrefix(bytes.TrimSpace(text), []byte("{")): // a broken bundle has signed texts too
		return nil, nil, notBundle
	case signed != "":
		return nil, nil, fmt.Errorf("it is a signed text, but no valid grant: %w", notGrant)
	}
	return nil, nil, registry.Errorf(registry.KindOf(notBundle), "expected a bundle of dcann prove, which is JSON, or a grant")
}

func knownFrom(answers []verified) proof.Known {
	return func(k merkle.Key) *proof.Subject {
		for _, a := range slices.Backward(answers) {
			if s := a.Subject(k); s != nil {
				return s
			}
		}
		return nil
	}
}
