package orgcmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/signing"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/keyring"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/node/accreditation"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/decline"
	"github.com/dcann/dcann/registry/names"
	"github.com/dcann/dcann/registry/wallet"
)

// The variable decisions lists the values of --status.
var decisions = slices.Concat(statuses, []string{string(accreditation.Declined)})

// statusOptions are the options that "dcann org status" and "dcann org accredit" share.
type statusOptions struct {
	session                 *program.Session
	prompt                  signing.Prompt
	organisation            string // the identifier, as typed
	keyFile, status, reason string
	epoch                   uint64
	sameOwner               bool

	// The field "confirmed" holds the accredited details to print with the result. It is empty if the details were shown earlier.
	confirmed string
}

func (o *statusOptions) add(f *pflag.FlagSet) {
	f.StringVar(&o.keyFile, "accreditation-key", "", "the registry's accreditation key file")
	f.StringVar(&o.reason, "reason", "", "reason for the decision; this is public")
	f.Uint64Var(&o.epoch, "epoch", 0, "the organisation's epoch, which rises when it is sold (default: unchanged; initially 1)")
	f.BoolVar(&o.sameOwner, "same-owner", false,
		"the owner is the same despite a new name, LEI or jurisdiction, so its grants continue")
}

const ownerHelp = `If the name, LEI or jurisdiction has changed, you must say whether the owner is the same. Pass
--same-owner if it is. After a sale or a merger, raise --epoch, which permanently ends the
organisation's grants.`

// checkOwner returns an error if the organisation may have been sold and neither --same-owner nor --epoch was given.
func (o *statusOptions) checkOwner(asked *accreditation.Application) error {
	epoch := max(1, asked.Accreditation.Epoch)
	switch {
	case o.sameOwner && o.epoch > epoch:
		return errtag.Usagef("--same-owner keeps the epoch %d, but --epoch %d is for a new owner: give only one of them",
			epoch, o.epoch)
	case o.sameOwner || o.epoch != 0 || !asked.MayHaveNewOwner():
		return nil
	}
	return fmt.Errorf("%s, so nothing is signed until you say whether its owner is the same: "+
		"accredit it individually with --same-owner, "+
		"or after a sale with --epoch %d, which permanently ends its grants", asked.DescribeIdentityChange(), epoch+1)
}

func newStatusCommand(s *program.Session) *cobra.Command {
	opts := &statusOptions{session: s, prompt: signing.NewPrompt(s)}
	c := &cobra.Command{
		Use:   "status --accreditation-key FILE --status declined|suspended|revoked|active DID",
		Short: "decline, suspend or revoke an organisation, as the registry's operator",
		Long: `Suspends, revokes or declines an organisation. A revocation is permanent. A suspension has the same
effect, but can be lifted. Both prompt in a terminal, and need --yes elsewhere, as does a new epoch.

--status declined rejects a first application, as a suspension whose public reason starts with
"declined". The applicant returns to dcann org queue when it changes its record.

To accredit an organisation or lift a suspension, the usual command is dcann org accredit. --status
active also accredits, but skips the domain check and the review. It approves and prints the
record's current name, LEI, jurisdiction, roles, domain and uses.

` + ownerHelp,
		Example: `  dcann org status --accreditation-key d/accreditation.pem --status suspended --reason "lost data" did:dcann:xz:b…
  dcann org status --accreditation-key d/accreditation.pem --status revoked did:dcann:xz:b…`,
		Args: cli.ExactArgs("DID"),
		PreRunE: func(c *cobra.Command, args []string) error {
			if c.Flags().Changed("status") {
				return nil
			}
			return errtag.Usagef("dcann org status needs --accreditation-key and --status, since it changes a status. "+
				"To see the status, run: dcann org show %s", args[0])
		},
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Loses},
		RunE: func(c *cobra.Command, args []string) error {
			opts.organisation = args[0]
			return runStatus(c.Context(), opts)
		},
	}
	opts.add(c.Flags())
	c.Flags().StringVar(&opts.status, "status", "", "active, suspended, revoked or declined")
	cli.RequireFlags(c, "accreditation-key", "status")
	cli.RestrictFlagValues(c, "status", decisions...)
	return c
}

// runStatus signs a status for the current version of the organisation's record, and submits it.
func runStatus(ctx context.Context, o *statusOptions) error {
	if !slices.Contains(decisions, o.status) {
		return errtag.Usagef("--status %q: expected %s", o.status, strings.Join(decisions, ", "))
	}
	id, err := program.ParseID(o.organisation)
	if err != nil {
		return err
	}
	key, err := o.read()
	if err != nil {
		return err
	}

	return o.send(ctx, key, id, func(ctx context.Context, at signing.Context) (wallet.Letter, error) {
		return signAtHead(ctx, at, id, *o)
	})
}

// read validates --reason, and loads the --accreditation-key file if one was given.
func (o *statusOptions) read() (key keyring.Signer, _ error) {
	if err := names.CheckVisibleText(o.reason); err != nil {
		return key, errtag.Usagef("--reason %q: %v", o.reason, err)
	}
	if len(o.reason) > registry.MaxReason {
		return key, errtag.Usagef("--reason has %d bytes: expected at most %d", len(o.reason), registry.MaxReason)
	}
	if o.keyFile == "" {
		return key, nil
	}
	return o.session.Keyring().LoadSigner(o.keyFile)
}

func (o *statusOptions) send(ctx context.Context, key keyring.Signer, id registry.ID,
	sign func(context.Context, signing.Context) (wallet.Letter, error)) error {
	s := o.session
	_, result, err := signing.SignAndSubmit(ctx, s, signing.Submission{Key: key, RecordID: id, Sign: sign})
	if err != nil {
		return err
	}
	s.Say("organisation %s is now %s%s", id, o.status, text.PrefixIfNotEmpty(", with ", o.confirmed))
	return s.PrintIdentifier(result, "status statement", string(result.Op))
}

// signAtHead prints the organisation's current details, and signs the requested status for that version of its record.
func signAtHead(ctx context.Context, at signing.Context, id registry.ID, o statusOptions) (wallet.Letter, error) {
	s := o.session
	history, _, err := at.Replay(ctx, id)
	if err != nil {
		return wallet.Letter{}, err
	}
	if err := input.CheckRecordKind(history, registry.Organisation); err != nil {
		return wallet.Letter{}, err
	}

	declines := o.status == string(accreditation.Declined)
	if declines {
		if err := o.checkDecline(ctx, at.Client, id); err != nil {
			return wallet.Letter{}, err
		}
		o.status = string(registry.OrgSuspended)
		o.reason = decline.FormatReason(history.Lineage().Seq, o.reason)
	}
	if o.status == string(registry.OrgActive) && accreditation.HasChangedLegalIdentity(history) {
		asked, err := accreditation.FetchApplication(ctx, at.Client, id)
		if err != nil {
			return wallet.Letter{}, err
		}
		if err := o.checkOwner(asked); err != nil {
			return wallet.Letter{}, err
		}
	}

	epoch, err := epochOf(ctx, at.Client, id)
	if err != nil {
		return wallet.Letter{}, err
	}
	o.epoch = cmp.Or(o.epoch, epoch, 1)
	r := history.InForce()
	if err := accreditation.CheckNameIsNotDeceptive(r.Name); err != nil && o.status == string(registry.OrgActive) {
		return wallet.Letter{}, err
	}

	s.Say("signing the status %q for the organisation %q, jurisdiction %s, roles %v, domain %s, LEI %s",
		o.status, r.Name, r.Jurisdiction, r.Roles, cmp.Or(r.Domain, "none"), cmp.Or(r.LEI, "none"))
	for _, u := range r.Uses {
		s.Say("the organisation declares this use of data: %s", input.FormatUse(u))
	}

	if !declines && o.warnOfLoss(epoch) { // a declined applicant has no customers or grants to lose
		if err := o.prompt.ConfirmDestructiveChange(ctx); err != nil {
			return wallet.Letter{}, err
		}
		// Refresh the timestamp. The registry may have accepted another status during the prompt, and the new status must not be
		// dated before it.
		at.IssuedAt = max(at.IssuedAt, s.NowUnix())
	}
	return o.sign(at, id, history.Lineage().Head)
}

// warnOfLoss warns if the status cuts off the organisation's customers or ends its grants, and reports whether it warned. Its
// argument is the organisation's current epoch in the registry.
func (o *statusOptions) warnOfLoss(epoch uint64) bool {
	endsGrants := epoch > 0 && o.epoch > epoch
	if endsGrants {
		o.session.Say("WARNING: the epoch rises to %d, which permanently ends all grants to the organisation", o.epoch)
	}

	switch registry.OrgStatus(o.status) {
	case registry.OrgRevoked:
		o.prompt.WarnOfRisk("a revocation is final. The organisation must register anew, and its customers must move their "+
			"strands and sign new grants", "to stop it in a way that can be undone, use --status suspended")
	case registry.OrgSuspended:
		o.session.Say("until the suspension is lifted, its customers' vaults cannot be found, " +
			"and its grants and attestations do not count")
	default:
		return endsGrants
	}
	return true
}

// checkDecline returns an error unless this is the organisation's first application, the only kind that can be declined.
func (o *statusOptions) checkDecline(ctx context.Context, c *client.Client, id registry.ID) error {
	if o.epoch > 1 {
		return errtag.Usagef("--epoch cannot be used with --status declined")
	}
	shown, err := c.Record(ctx, id)
	if err != nil {
		return err
	}
	if shown.Organisation != nil && !accreditation.IsApplicant(*shown.Organisation) {
		return fmt.Errorf("only a first application can be declined, and %s was accredited or suspended before: "+
			"ask it to take its change back, or use --status suspended", id)
	}
	return nil
}

// The method sign signs the status for the given head, which is the reviewed version of the record.
func (o *statusOptions) sign(at signing.Context, id registry.ID, head registry.OpID) (wallet.Letter, error) {
	statement, err := registry.StatusContent{
		Sub: id, Head: head, Status: registry.OrgStatus(o.status), Epoch: o.epoch, Reason: o.reason, Iat: at.IssuedAt,
	}.Sign(at.Key)
	return wallet.Letter{ID: id, Op: registry.OpID(statement.Name()), Object: statement.Compact()}, err
}

// epochOf returns the epoch of an organisation's legal identity in the registry, or 0 if it has none yet.
func epochOf(ctx context.Context, c *client.Client, id registry.ID) (uint64, error) {
	shown, err := c.Record(ctx, id)
	if err != nil || shown.Organisation == nil {
		return 0, err
	}
	return shown.Organisation.Epoch, nil
}
