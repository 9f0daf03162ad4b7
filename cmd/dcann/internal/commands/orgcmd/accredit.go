package orgcmd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/lists"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/signing"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/hostfs"
	"github.com/dcann/dcann/internal/keyring"
	"github.com/dcann/dcann/node/accreditation"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/wire"
)

// examiner holds the flags and clients shared by the commands that read applications and check domains.
type examiner struct {
	private bool
	session *program.Session
	client  *client.Client
	domains *accreditation.DomainChecker
}

func (x *examiner) add(f *pflag.FlagSet) {
	f.BoolVar(&x.private, "allow-private", false, "allow domains at private or loopback addresses")
}

// open creates x.domains and x.client. The caller must close x.client.
func (x *examiner) open(s *program.Session) error {
	own, err := s.Network().TLSConfig()
	if err != nil {
		return err
	}

	x.session = s
	x.domains = accreditation.NewDomainChecker(accreditation.DomainOptions{NewGuardedTransport: s.Network().NewPublicOnlyTransport, AllowPrivate: x.private,
		Roots: own.RootCAs, Timeout: s.Timeout, Version: s.Version})
	x.client, err = s.Network().ClientWithConsistency(wire.Linearizable)
	return err
}

// The method list reads all organisations, and shows its progress on a terminal.
func (x *examiner) list(ctx context.Context) ([]*accreditation.Entry, error) {
	progress := x.session.NewProgress(organisationsRead)
	defer progress.ClearLine()
	return accreditation.ListOrganisations(ctx, x.client, func(count int) { progress.SetItemsDone(count, 0) })
}

// The method check searches for look-alikes of each entry, checks the entry's domain, and stores the results in the entry.
func (x *examiner) check(ctx context.Context, entries ...*accreditation.Entry) error {
	all, err := x.list(ctx)
	if err != nil {
		return fmt.Errorf("cannot check for look-alike names: %w", err)
	}
	index := accreditation.NewLookAlikeIndex(all)
	for _, e := range entries {
		e.Alike = index.FindLookAlikes(e)
	}
	x.domains.CheckAndStoreResults(ctx, entries...)
	return ctx.Err()
}

type accreditOptions struct {
	statusOptions
	examiner examiner
	list     lists.Flags
	unsigned string
}

func newAccreditCommand(s *program.Session) *cobra.Command {
	opts := &accreditOptions{
		statusOptions: statusOptions{session: s, status: string(registry.OrgActive), prompt: signing.NewPrompt(s)},
	}
	c := &cobra.Command{
		Use:   "accredit --accreditation-key FILE|--unsigned FILE DID|UPDATE|LIST…",
		Short: "review and accredit organisations, as the registry's operator",
		Long: `Checks that https://DOMAIN` + accreditation.DomainFilePath + ` lists the identifier. It then shows the
application, the changes since the last accreditation and any look-alike names, prompts you, and
signs. You must verify yourself that the name and the LEI belong to the organisation.

The domain must have a public address, unless you pass --allow-private or it is localhost:PORT in a
test country. Redirects are not followed. The certificate is verified against the system CAs and
--ca. If you have verified the domain another way, dcann org status --status active skips this
check.

UPDATE is a signed update file, which lets an organisation change its name, LEI, jurisdiction, roles
or domain without an outage. The checks then apply to the new details. This command, or
dcann submit, waits until the update's signed time, and then sends it together with your approval.

` + ownerHelp + `

` + lists.InputHelpText + `

From a list, the command accredits the pending organisations that pass the check. It rejects one
whose owner may have changed. A row from dcann org queue is rejected if the record has changed since
the export, or if the row has lost its "head" cell. The exit code is 1 if any is rejected.`,
		Example: `  dcann org accredit --accreditation-key D/accreditation.pem did:dcann:xz:b…
  dcann org accredit --unsigned decisions.json update.txt
  dcann org queue -o csv > queue.csv
  dcann org accredit --unsigned decisions.json queue.csv`,
		Args:        cli.MinimumArgs("DID"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Commits},
		RunE: func(c *cobra.Command, args []string) error {
			return runAccredit(c.Context(), opts, hostfs.ExpandWildcards(args))
		},
	}
	f := c.Flags()
	opts.add(f)
	opts.examiner.add(f)
	opts.list.AddColumnFlag(f)
	f.StringVar(&opts.unsigned, "unsigned", "", "write to this new `file` for dcann sign, without signing or sending")
	program.NewFile.MarkFlagAsOutput(f, "unsigned")
	return c
}

func runAccredit(ctx context.Context, o *accreditOptions, args []string) error {
	s := o.session
	update, handedIn, err := readUpdate(args)
	if err != nil {
		return err
	}

	one := handedIn || lists.IsSingleRecordRequest(s, args, o.list)
	switch {
	case (o.keyFile == "") == (o.unsigned == ""):
		return errtag.Usagef("dcann org accredit needs --accreditation-key or --unsigned, but not both: see dcann org accredit --help")
	case (o.epoch != 0 || o.sameOwner) && !one:
		return errtag.Usagef("--epoch and --same-owner are for one organisation, not for a list")
	}

	key, err := o.read()
	if err != nil {
		return err
	}
	if err := o.examiner.open(s); err != nil {
		return err
	}
	defer o.examiner.client.Close()

	if !one {
		return accreditList(ctx, o, key, args)
	}
	asked, err := fetchOne(ctx, o.examiner.client, args[0], update)
	if err != nil {
		return err
	}
	return accreditOne(ctx, o, key, asked)
}

// readUpdate reads the organisation's signed update, if an argument names such a file. That file must be the only argument.
func readUpdate(args []string) (update *registry.Operation, found bool, err error) {
	for _, arg := range args {
		update, found, err = readUpdateFile(arg)
		if found && len(args) > 1 {
			return nil, true, errtag.Usagef("%s is a signed update, which has a time of its own: accredit it alone", arg)
		}
	}
	return update, found, err
}

// maxUpdateFile limits the size of a signed update file, in bytes. It leaves ample room for any encoding and layout.
const maxUpdateFile = 1 << 20

// readUpdateFile reads a signed update from path. It reports found=false if the file holds anything else, such as a list of
// identifiers.
func readUpdateFile(path string) (update *registry.Operation, found bool, _ error) {
	// Read only regular files here, because a pipe can be read only once.
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return nil, false, nil
	}
	text, err := program.ReadTextFile(path, maxUpdateFile)
	text = bytes.TrimSpace(text)
	isJWS := bytes.HasPrefix(text, []byte("eyJ")) // the base64url of {"
	isJSON := bytes.HasPrefix(text, []byte("{")) && !accreditation.IsDecisionFile(text)
	if err != nil || !isJWS && !isJSON {
		return nil, false, nil
	}

	update, err = program.ParseSignedOperation(path, text)
	if err != nil {
		return nil, true, err
	}
	if update.Act != registry.Update || update.Record.Kind != registry.Organisation {
		return nil, true, errtag.Usagef("%s has a signed %s of %s: expected an update of an organisation", path, update.Act, update.ID)
	}
	return update, true, nil
}

// fetchOne fetches the application for a signed update or, if update is nil, for the identifier in arg.
func fetchOne(ctx context.Context, c *client.Client, arg string, update *registry.Operation) (*accreditation.Application, error) {
	if update != nil {
		return accreditation.FetchApplicationWithUpdate(ctx, c, update)
	}
	id, err := program.ParseID(arg)
	if err != nil {
		return nil, err
	}
	return accreditation.FetchApplication(ctx, c, id)
}

func accreditOne(ctx context.Context, o *accreditOptions, key keyring.Signer, asked *accreditation.Application) error {
	e := asked.AsQueueEntry()
	if err := o.examiner.check(ctx, e); err != nil {
		return err
	}
	decision, err := o.approve(asked, e)
	if err != nil {
		return err
	}

	if o.unsigned != "" {
		_, err := o.finish(ctx, key, []accreditation.Decision{decision})
		if err != nil || o.session.Output != "json" {
			return err
		}
		return program.WriteJSON(o.session.Stdout, map[string]string{"file": o.unsigned})
	}

	if decision.HandedIn {
		outcomes, err := o.finish(ctx, key, []accreditation.Decision{decision})
		if err != nil {
			return err
		}
		return signing.PrintAccreditationOutcomes(o.session, outcomes)
	}

	if err := o.confirm(ctx, fmt.Sprintf("Accredit %q?", e.Name)); err != nil {
		return err
	}
	// Sign the approval for the head that the operator saw. If the record changes during the prompt, the approval must not cover
	// that change.
	o.epoch = decision.Epoch
	return o.send(ctx, key, e.ID, func(_ context.Context, at signing.Context) (wallet.Letter, error) {
		return o.sign(at, e.ID, e.Head)
	})
}

// approve prints an application and the results of its checks. If the checks pass, it returns an approval.
func (o *accreditOptions) approve(asked *accreditation.Application, e *accreditation.Entry) (d accreditation.Decision, _ error) {
	s := o.session
	unreviewed := o.prompt.Session.Yes && o.unsigned == ""
	// With --yes, nobody reviews a first application here, so print only a summary of it, later, with the result.
	if unreviewed && asked.IsFirstApplication() && !asked.IsUnsubmittedUpdate() {
		o.confirmed = asked.Summary()
	} else {
		for _, line := range asked.DescribeApproval(o.epoch) {
			s.Say("%s", line)
		}
	}

	if err := accreditation.CheckNameIsNotDeceptive(e.Name); err != nil {
		return d, err
	}
	switch err := e.Check.Err(); {
	case err == nil:
	case asked.IsUnsubmittedUpdate() && asked.IsDomainUnchanged(): // only warn, because the operator has accepted this domain before
	case asked.IsUnsubmittedUpdate():
		return d, fmt.Errorf("%w. Nothing is signed. The domain must confirm the organisation before you can approve its update", err)
	default:
		return d, fmt.Errorf("%w. Nothing is signed. If you have confirmed the domain in another way, "+
			"use dcann org desk or dcann org status --status active", err)
	}
	if e.Check.Result == accreditation.DomainConfirmed {
		s.Say("the domain is confirmed: %s lists this identifier", accreditation.DomainFileURL(e.Domain))
	}
	for _, warning := range e.Warnings() {
		s.Say("WARNING: %s", warning)
	}

	if err := o.checkOwner(asked); err != nil {
		return d, err
	}

	d = asked.NewDecision(accreditation.Approved, o.epoch, e.Warnings())
	d.Reason = o.reason
	return d, nil
}

func (o *accreditOptions) confirm(ctx context.Context, question string) error {
	yes, err := o.prompt.Confirm(ctx, nil, question)
	if err == nil && !yes {
		return errors.New("not accredited: nothing was signed")
	}
	return err
}
