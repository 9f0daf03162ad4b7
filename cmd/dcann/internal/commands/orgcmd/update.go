package orgcmd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/signing"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/signkeys"
	"github.com/dcann/dcann/cmd/dcann/internal/commands/recordcmd"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
)

type updateOptions struct {
	signing.Change
	orgFlags
	rotation                        []string
	replace, retire, stolen, remove []string // signing keys
}

func newUpdateCommand(s *program.Session) *cobra.Command {
	opts := &updateOptions{Change: signing.NewChange(s)}
	c := &cobra.Command{
		Use:   "update --key FILE … DID",
		Short: "update an organisation's record",
		Long: `Changes the details that you pass, and keeps the rest. An update that removes something or cuts
customers off prompts in a terminal, and needs --yes elsewhere.

--endpoint replaces all endpoints, immediately for all the provider's strands. To add one, also list
the existing ones. The first endpoint is the gate's URL. To move a gate, list the new URL first and
keep the old one: the gate serves both for a day. The command first sends a request to a provider's
new URL. If nothing responds within three seconds, the update needs confirmation.

--role replaces all roles, and --use replaces all uses. New or changed uses need accreditation;
unchanged ones stay accredited.

Changing the name, LEI, jurisdiction, roles or domain makes the organisation pending until it is
accredited again. To avoid that outage, prepare the change with --unsigned, sign it for an agreed
time with dcann sign --send-at, and give the file to the registry operator. Make no other update
until that time.

--replace rotates a signing key: the old key is retired, and its signatures stay valid. When the key
list is full, the oldest retired key is dropped, and its signatures stay valid too. For a gate,
first add the new key with --sign-key, and restart the gate with it.

After --stolen, or --remove of a key that is not retired, you must accept that key's strands again.
A gate does this automatically.`,
		Example: `  dcann org update --key vault.pem --endpoint https://new.vault.example/ did:dcann:xz:b…
  dcann org update --unsigned change.json --name "Vault Two" --domain two.example did:dcann:xz:b…
  dcann org update --key vault.pem --replace next.pem did:dcann:xz:b…
  dcann org update --key vault.pem --stolen sign-1=2030-01-31T12:00:00Z --sign-key next.pem did:dcann:xz:b…`,
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Loses},
	}
	f := c.Flags()
	f.StringSliceVar(&opts.rotation, "rotation", nil, "new "+signing.RotationKeysFlagHelp)
	f.StringSliceVar(&opts.replace, "replace", nil,
		"retire a signing key and add its successor: [OLD-ID=]FILE or [OLD-ID=]MULTIKEY (default: the only key in use)")
	f.StringSliceVar(&opts.retire, "retire", nil, "IDs of keys to retire; their existing signatures stay valid")
	f.StringSliceVar(&opts.stolen, "stolen", nil,
		"ID[=TIME]: invalidate this key's signatures since TIME, such as 2030-01-31T12:00:00Z (default: all)")
	f.StringSliceVar(&opts.remove, "remove", nil, "IDs of keys to remove; a key that is not retired counts as stolen")
	opts.add(f)
	f.Lookup("endpoint").Usage += "; replaces all endpoints"
	recordcmd.ConfigureChangeCommand(c, &opts.Change, recordcmd.ChangeCommandOptions{AllowUnsigned: true}, func(ctx context.Context) error {
		return runUpdate(ctx, opts)
	})
	return c
}

func runUpdate(ctx context.Context, opts *updateOptions) error {
	s := opts.Session
	if err := opts.requireChange(); err != nil {
		return err
	}

	keys, _, err := s.Keyring().ResolveRotationKeys(opts.rotation)
	if err != nil {
		return err
	}
	keyChange, err := opts.keyChange()
	if err != nil {
		return err
	}

	var id registry.ID
	var remedies []string
	var endsAccreditation bool
	var domain string // the new domain, if it changes
	// The edit runs again if the record changes meanwhile. Remember the last URL that was probed, so as not to probe it twice.
	var probed string
	var notes []string // printed only after the registry accepts the change
	edit := func(at signing.Context, history *registry.Replay, r *registry.Record) (err error) {
		if keys != nil {
			r.Rotation = keys
		}
		if err := opts.apply(r); err != nil {
			return fmt.Errorf("organisation: %w", err)
		}
		was := history.InForce()
		if opts.Unsigned != "" && was != nil && !was.SameIdentity(r) {
			if endsAccreditation, err = signing.IsAccredited(ctx, at.Client, history.Lineage().ID); err != nil {
				return err
			}
		}
		if was != nil && was.Domain != r.Domain {
			id = history.Lineage().ID
			domain = r.Domain
		}
		if opts.flags.Changed("endpoint") {
			warnIfFirstEndpointIsNoGate(s, r)
		}
		for _, keyID := range keyChange.ReusedKeyIDs(history.Operations()) {
			s.Say(signkeys.ReusedIDWarning, keyID)
		}
		remedies = keyChange.AdviceForInvalidatedKeys(r)
		if notes, err = keyChange.Apply(r, history.Operations(), at.IssuedAt); err != nil {
			return err
		}

		endpoint := endpointToProbe(was, r)
		if endpoint == "" || endpoint == probed {
			return nil
		}
		probed = endpoint
		return opts.warnIfUnreachable(ctx, endpoint)
	}

	if err := opts.SubmitUpdateAndPrint(ctx, registry.Organisation, edit); err != nil {
		return err
	}

	if opts.Unsigned != "" {
		notes = notesBeforeSigning(remedies, endsAccreditation)
	}
	for _, note := range notes {
		s.Say("%s", note)
	}
	sayHowToConfirm(s, id, domain)
	return nil
}

// requireChange returns an error if no flag that changes the record was given.
func (o *updateOptions) requireChange() error {
	changes := []string{"rotation", "replace", "retire", "stolen", "remove",
		"name", "jurisdiction", "role", "domain", "lei", "endpoint", "use", "sign-key"}
	if !slices.ContainsFunc(changes, o.flags.Changed) {
		return errtag.Usagef("nothing to change: give one of --%s", strings.Join(changes, ", --"))
	}
	return nil
}

// notesBeforeSigning returns the advice for a change that --unsigned has written to a file, to be signed offline.
func notesBeforeSigning(remedies []string, endsAccreditation bool) (notes []string) {
	for _, remedy := range remedies {
		notes = append(notes, "once this change is signed and submitted, "+remedy)
	}
	if endsAccreditation {
		notes = append(notes, "to stay accredited, sign with --send-at for a time that you have agreed with the registry's operator, "+
			"and hand the signed file to the operator")
	}
	return notes
}

func warnIfFirstEndpointIsNoGate(s *program.Session, r *registry.Record) {
	if len(r.Endpoints) == 0 || r.Endpoints[0].Protocol == registry.ProtocolHTTP {
		return
	}
	s.Say("WARNING: wallets and companies look for a gate only at the first endpoint, and %s has the protocol %s: "+
		"if you run a gate, name its URL first", r.Endpoints[0].URL, r.Endpoints[0].Protocol)
}

// keyChange parses the signing key flags, and reads the key files that they name.
func (o *updateOptions) keyChange() (change signkeys.KeyChange, err error) {
	change.Remove = o.remove
	change.Retire = o.retire
	for _, arg := range o.stolen {
		id, text, dated := strings.Cut(arg, "=")
		theft := signkeys.StolenKey{ID: id}
		if dated {
			since, err := time.Parse(time.RFC3339, strings.TrimSpace(text))
			theft.Since = since.Unix()
			if err != nil || theft.Since < 0 {
				return change, errtag.Usagef("--stolen %s: expected ID=TIME with a time in the past, such as 2030-01-31T12:00:00Z", arg)
			}
		}
		change.Stolen = append(change.Stolen, theft)
	}

	if change.Replace, err = readKeys(o.Session, o.replace); err != nil {
		return change, err
	}
	change.Add, err = readKeys(o.Session, o.signKeys)
	return change, err
}

// readKeys reads values of the form [ID=]FILE or [ID=]MULTIKEY.
func readKeys(s *program.Session, args []string) (keys []signkeys.Key, _ error) {
	for _, arg := range args {
		id, file, named := strings.Cut(arg, "=")
		if !named {
			id = ""
			file = arg
		}
		key, _, err := s.Keyring().ResolvePublicKey(file)
		if err != nil {
			return nil, err
		}
		keys = append(keys, signkeys.Key{ID: id, Key: key})
	}
	return keys, nil
}
