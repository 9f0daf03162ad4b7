package verifycmd

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/proving"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/program/render"
	"github.com/dcann/dcann/internal/errtag"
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

Each file is reported. The exit code is 0 if all bundles and grants are valid, and 1 if one is
invalid. Otherwise it is 2 if a check cannot be made, as when a file or the bundle for a grant is
missing.`,
		Example: `  dcann verify --trust trust.txt bundle.json
  dcann verify --trust trust.txt vault.json alice.json
  dcann verify --trust trust.txt alice.json alice.grant
  dcann verify --trust last-year.trust.txt --at seal last-year.json`,
		Args:        cobra.ArbitraryArgs,
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
	}
	c.Flags().StringVar(&opts.at, "at", "now", "the time at which the bundle must be fresh: now, or seal for its own time")
	cli.RestrictFlagValues(c, "at", "now", "seal")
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
		return errtag.Usagef("dcann verify expects the file of a proof bundle, or - for standard input: dcann prove DID fetches one")
	case opts.at != "now" && opts.at != "seal":
		return errtag.Usagef("--at %q: expected now or seal (the time at which the proof was signed)", opts.at)
	}

	v := &verifying{session: s, atSeal: opts.at == "seal"}
	for _, file := range opts.files {
		if err := v.addFile(file); err != nil {
			return err
		}
	}
	v.checkGrants()

	if len(v.valid) > 0 {
		v.failures = append(v.failures, s.Show(v.valid, func(w io.Writer) {
			for _, view := range v.valid {
				view.Write(w)
			}
		}))
	}
	return joinFailures(v.failures)
}

// joinFailures joins the errors of all files. An invalid file takes precedence for the exit code, so that a missing file cannot
// hide a forgery.
func joinFailures(failures []error) error {
	anyInvalid := slices.ContainsFunc(failures, func(err error) bool { return program.ExitCode(err) == program.ExitRefused })
	for i, err := range failures {
		if anyInvalid && program.ExitCode(err) == program.ExitUsage {
			failures[i] = errors.New(err.Error())
		}
	}
	return errors.Join(failures...)
}

// The type verifying holds the state of one run of "dcann verify", and collects each argument's result.
type verifying struct {
	session *program.Session
	atSeal  bool

	bundles  []verified
	grants   []grantFile // checked after all bundles
	valid    []render.ProofSummary
	failures []error
}

type grantFile struct {
	*grant.Grant
	file string
}

// addFile verifies a bundle, or queues a grant. A failure that affects only this file is recorded in v.failures. addFile returns
// an error only for a problem that invalidates all results.
func (v *verifying) addFile(file string) error {
	text, err := readArgument(v.session, file)
	if err != nil {
		v.failures = append(v.failures, err)
		return nil
	}
	b, g, err := parseBundleOrGrant(text)
	switch {
	case err != nil:
		v.failures = append(v.failures, fmt.Errorf("%.200s: %w", file, err))
		return nil
	case g != nil:
		v.grants = append(v.grants, grantFile{g, file})
		return nil
	}

	proved, err := verifyBundle(v.session, b, v.bundles, v.atSeal)
	if program.ExitCode(err) == program.ExitUsage { // there is no usable trust file
		return fmt.Errorf("%s: %w", file, err)
	} else if err != nil {
		v.failures = append(v.failures, fmt.Errorf("%s: %w", file, err))
		return nil
	}
	for _, earlier := range v.bundles {
		if err := checkAgreement(earlier, proved); err != nil { // either bundle could be the forged one
			return fmt.Errorf("%s: %w", file, err)
		}
	}

	v.bundles = append(v.bundles, proved)
	v.valid = append(v.valid, render.SummariseProof(proved.bundle, proved.Answer))
	return nil
}

func (v *verifying) checkGrants() {
	aFileFailed := len(v.failures) > 0
	for _, g := range v.grants {
		view, err := verifyGrant(g.Grant, v.bundles, v.session.Now(), v.atSeal)
		if aFileFailed && newestAbout(g.Iss, v.bundles) == nil { // the failed file may have been this grant's bundle
			err = fmt.Errorf("grant %s is not verified, since there is no valid bundle of %s", g.Name, g.Iss)
		}

		switch {
		case err == nil:
			v.valid = append(v.valid, view)
		case strings.HasPrefix(input.CleanToken(g.file), "eyJ"): // the argument is the grant itself
			v.failures = append(v.failures, err)
		default:
			v.failures = append(v.failures, fmt.Errorf("%s: %w", g.file, err))
		}
	}
}

// verifyBundle checks one bundle. It may rely on facts that the command's earlier bundles have proved.
func verifyBundle(s *program.Session, b *proof.Bundle, earlier []verified, atSeal bool) (verified, error) {
	var id registry.ID
	if b.Record != nil {
		id, _ = registry.ParseID(string(b.Record.ID))
	}
	trust, err := proving.FindTrustFile(s, id)
	if err != nil {
		return verified{}, err
	}

	sealed := b.Seal.Time.Time()
	now := s.Now()
	if atSeal && sealed.Before(now) {
		now = sealed
	}
	answer, err := proof.Verify(b, trust.Trust, knownFrom(earlier), now)
	// On failure, retry without the bundles that are newer than b. They may prove events that b is too old to contain.
	if err != nil {
		older := slices.DeleteFunc(slices.Clone(earlier), func(e verified) bool { return e.Time.After(sealed) })
		answer, err = proof.Verify(b, trust.Trust, knownFrom(older), now)
	}
	if err != nil {
		if signer := unlistedSigner(b, trust.Trust, err); signer != "" {
			return verified{}, fmt.Errorf("%w. The proof names %s, which %s does not list. If that key was retired after you "+
				"saved the proof, give --trust the trust file of that day. For a new proof, get the current trust file",
				err, signer, trust.From)
		}
		if now.Sub(sealed) > proof.MaxAge {
			err = fmt.Errorf("%w (--at seal checks an old proof bundle as of the time when it was signed)", err)
		}
		return verified{}, err
	}
	return verified{answer, b}, nil
}

// The type verified holds a bundle and the facts that the bundle proves.
type verified struct {
	*proof.Answer
	bundle *proof.Bundle
}

// wholeHistoryID returns the ID of the bundle's record if the bundle contains its whole history, and "" otherwise.
func (v verified) wholeHistoryID() registry.ID {
	r := v.bundle.Record
	if r == nil || r.From != 0 {
		return ""
	}
	if len(r.Entries) > 0 || v.Record(r.ID).History() == nil {
		return r.ID
	}
	return ""
}

// checkAgreement returns an error if two bundles contradict each other. The order of the arguments does not matter.
func checkAgreement(a, b verified) error {
	if a.bundle.Seal.Time > b.bundle.Seal.Time {
		a, b = b, a
	}
	// Compare the logs only if the newer one (b) is no larger than the older. Checking a larger log would need its tiles.
	if a.Origin == b.Origin && a.Size >= b.Size {
		return b.Extends(a.Checkpoint, nil)
	}
	if id := a.wholeHistoryID(); id != "" && id == b.wholeHistoryID() {
		return wallet.Compare(a.bundle, b.bundle)
	}
	return nil
}

// readArgument returns arg itself if it is a grant, and otherwise the contents of the file that it names. Errors include the file
// name.
func readArgument(s *program.Session, arg string) ([]byte, error) {
	if token := input.CleanToken(arg); strings.HasPrefix(token, "eyJ") && program.FindLastJWS(token) == token {
		return []byte(token), nil
	}
	return s.ReadBundleOrGrant(s.Command.Context(), arg)
}

func parseBundleOrGrant(text []byte) (*proof.Bundle, *grant.Grant, error) {
	if plain, err := input.NormaliseJSON(text); err == nil { // on error, let the parsers below report the problem
		text = plain
	}
	b, notBundle := proof.ParsePages(text)
	if notBundle == nil {
		return b, nil, nil
	}
	if len(text) > program.MaxGrantFileSize {
		return nil, nil, notBundle
	}

	signed := program.FindLastJWS(string(text))
	g, notGrant := grant.Parse(signed)
	switch {
	case notGrant == nil:
		return nil, g, nil
	case bytes.HasPrefix(bytes.TrimSpace(text), []byte("{")): // test for JSON first, because a malformed bundle also contains JWTs
		return nil, nil, notBundle
	case signed != "":
		return nil, nil, fmt.Errorf("it is a signed JWT, but not a valid grant: %w", notGrant)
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
