// Package zonecmd implements "dcann zone": the commands with which the board signs the root zone, and others inspect it.
package zonecmd

import (
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/gofrs/flock"
	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/board"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/vfsutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
)

func NewCommand(s *program.Session, readNode board.ReadNodeConfigFunc) *cobra.Command {
	return cli.NewGroupCommand("zone", "manage the root zone, the signed list of countries",
		`The root zone lists the network's countries, their registries' addresses and their signing keys. It
is a directory of static files (TUF). A board signs it, and no member can sign it alone.

Each change takes three steps: write a proposal (init the first time, then propose), have enough
members sign it, and publish it. A proposal is a single file, so it can travel on a USB stick with
the zone's directory. Between changes, dcann zone keep must be running.`,
		newKeyCommand(s), newInitCommand(s), newProposeCommand(s), newSignCommand(s), newPublishCommand(s),
		newEntryCommand(s, readNode), newKeepCommand(s), newStatusCommand(s), newVerifyCommand(s), newTrustCommand(s))
}

func newKeyCommand(s *program.Session) *cobra.Command {
	var out string
	c := &cobra.Command{
		Use:   "key --out FILE",
		Short: "generate a board member's key, or the online key",
		Long: `Generates an Ed25519 key, and prints its public key for dcann zone init or propose. Board members
should generate and keep their keys on an offline machine.`,
		Example:     `  dcann zone key --out anna.pem`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
	}

	c.Flags().StringVar(&out, "out", "", "file for the private key; it must not exist")
	program.NewFile.MarkFlagAsOutput(c.Flags(), "out")
	cli.AnnotateUnencryptedSecrets(c, "use dcann key new --seal")
	c.RunE = func(*cobra.Command, []string) error {
		key, err := jws.GenerateKey(jws.Ed25519)
		if err == nil {
			err = wallet.CreateKey(out, key)
		}
		if err != nil {
			return errtag.Usage(err)
		}

		public := key.Public().Multikey()
		return s.Show(map[string]jws.Multikey{"key": public}, func(w io.Writer) { fmt.Fprintln(w, public) })
	}
	cli.RequireFlags(c, "out")
	return c
}

func newSignCommand(s *program.Session) *cobra.Command {
	var dir, root, key string
	var instead bool
	c := &cobra.Command{
		Use:   "sign [--dir DIR --zone-root FILE] [--key KEY] PROPOSAL",
		Short: "review and sign a proposal, as a board member",
		Long: `Shows the settings that a proposal removes (-) and adds (+), and whose signatures are missing.
Review it without --key first, then pass --key to add your signature to the file. It works offline.

The proposal is compared with the zone in --dir. That directory could be forged, so it is verified
against --zone-root: keep 1.root.json next to your key. It could also be outdated, so KEY.signed
records the last version that you signed. Only a zone's first proposal needs neither --dir nor
--zone-root.`,
		Example: `  dcann zone sign --dir /stick/zone --zone-root 1.root.json /stick/proposal.json
  dcann zone sign --dir /stick/zone --zone-root 1.root.json --key anna.pem /stick/proposal.json`,
		Args:        cli.ExactArgs("PROPOSAL"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
	}

	c.Flags().StringVar(&dir, "dir", "", "a copy of the currently published zone")
	c.Flags().StringVar(&root, "zone-root", "", "your own trusted root file of the zone")
	c.Flags().StringVar(&key, "key", "", "your key file; without it, the proposal is only shown")
	c.Flags().BoolVar(&instead, "instead", false, "sign a second proposal for the same version, because the one that you signed was abandoned")
	cli.MarkLastArgAsOutput(c, program.EditedFile)

	c.RunE = func(_ *cobra.Command, args []string) error {
		beside := flock.New(filepath.Dir(args[0]), flock.SetFlag(os.O_RDONLY))
		defer beside.Close()
		_ = beside.Lock() // without the lock, concurrent signers could overwrite each other's signatures

		p, err := readProposal(args[0])
		if err != nil {
			return err
		}
		var base *federation.Zone
		if p.Version != 1 || dir != "" {
			base, err = pinnedZone(dir, root)
		} else {
			err = s.RejectFlagsIfSet("on a zone's first proposal, which has no earlier root", "zone-root")
		}
		if err != nil {
			return err
		}

		if err := p.Validate(base, s.Now()); err != nil {
			return err
		}
		if key != "" {
			if err := sign(s, p, base, key, args[0], instead); err != nil {
				return err
			}
		}
		return showProposal(s, p, base, args[0])
	}
	return c
}

func pinnedZone(dir, rootFile string) (*federation.Zone, error) {
	if dir == "" || rootFile == "" {
		return nil, errtag.Usagef("to show what the proposal changes, dcann zone sign needs --dir and --zone-root: see dcann zone sign --help")
	}
	root, err := program.ReadJSONFile(rootFile, federation.MaxRole)
	if err != nil {
		return nil, err
	}
	z, err := board.OpenPublishedZone(federation.Dir(dir), root)
	return z, program.ClassifyConfigError(err)
}

func sign(s *program.Session, p *board.Proposal, base *federation.Zone, keyName, path string, instead bool) error {
	key, err := s.Keyring().LoadSigner(keyName)
	if err != nil {
		return err
	}
	if err := p.Sign(base, key, s.Now()); err != nil {
		return err
	}

	// Refuse to sign two different proposals for one version, which would fork the zone.
	var version int64
	var digest string
	note := key.File + ".signed"
	last, _ := os.ReadFile(note)
	_, _ = fmt.Sscan(string(last), &version, &digest) // ignore errors, because a new key has no .signed file
	conflicts := p.Version == version && p.Digest(base) != digest
	if p.Version < version || (conflicts && !instead) {
		return registry.Errorf(registry.Conflict, "the file %s says that you have signed another proposal, for version %d, "+
			"and this proposal is for version %d. Get the newest files of the zone; or, "+
			"if the other proposal was abandoned and will never be published, add --instead", note, version, p.Version)
	}
	if err := vfsutil.ReplaceFile(note, fmt.Appendln(nil, p.Version, p.Digest(base)), 0o600); err != nil {
		s.Say("WARNING: cannot save the note that you have signed version %d, so keep your own record of it: %v", p.Version, err)
	}

	text, err := p.JSON()
	if err != nil {
		return err
	}
	return program.ClassifyConfigError(s.Write(path, text, 0o644))
}

func newPublishCommand(s *program.Session) *cobra.Command {
	var dir, key string
	c := &cobra.Command{
		Use:   "publish --dir DIR --key ONLINE-KEY PROPOSAL…",
		Short: "publish a proposal that enough board members have signed",
		Long: `Writes a signed proposal's files into the zone's directory, which any web server can serve. If
members signed separate copies, pass all of them. If the proposal changes the online key, pass the
new key, and restart dcann zone keep. If the command is interrupted, rerun it.`,
		Example:     `  dcann zone publish --dir /srv/zone --key online.pem proposal.json`,
		Args:        cobra.ArbitraryArgs,
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
	}

	c.Flags().StringVar(&dir, "dir", "", "the zone's directory")
	program.EditedFile.MarkFlagAsOutput(c.Flags(), "dir")
	c.Flags().StringVar(&key, "key", "", "the online key")

	c.RunE = func(_ *cobra.Command, args []string) error {
		p, err := readCopies(args)
		if err != nil {
			return err
		}
		online, err := s.Keyring().LoadSigner(key)
		if err != nil {
			return err
		}

		if err := board.PublishProposal(federation.Dir(dir), p, online, s.Now()); err != nil {
			return program.ClassifyConfigError(err)
		}
		return s.ReportSuccess(map[string]int64{"version": p.Version},
			"version %d of the zone is in %s; it stays valid for 24 hours, and for as long as dcann zone keep runs", p.Version, dir)
	}
	cli.RequireFlags(c, "dir", "key")
	return c
}

// readCopies reads separately signed copies of a proposal. It merges all their signatures into the first copy, and returns that
// copy. Signatures made for a different proposal do not count towards the threshold.
func readCopies(paths []string) (p *board.Proposal, err error) {
	if len(paths) == 0 {
		return nil, errtag.Usagef("dcann zone publish expects the file of a proposal")
	}

	all := map[jws.Multikey]board.MemberSignatures{}
	for _, path := range slices.Backward(paths) {
		if p, err = readProposal(path); err != nil {
			return nil, err
		}
		maps.Copy(all, p.Signatures)
	}
	p.Signatures = all
	return p, nil
}

func readProposal(path string) (*board.Proposal, error) {
	text, err := program.ReadJSONFile(path, board.MaxProposalSize)
	if err != nil {
		return nil, err
	}
	p, err := board.ParseProposal(text)
	if err != nil {
		return nil, errtag.Usagef("%s: %w", path, err)
	}
	return p, nil
}
