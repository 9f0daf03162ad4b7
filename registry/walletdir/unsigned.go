package walletdir

import (
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/formatversion"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/wire"
)

// MaxUnsignedChangeBytes is the maximum size of a prepared change's file, in bytes.
const MaxUnsignedChangeBytes = 2 * proof.MaxPagesBytes

// unsignedFile is a change prepared for signing on an offline machine. It includes all the data needed to validate the
// change there.
type unsignedFile struct {
	V int `json:"v"`

	// Draft is the operation, signed with a throwaway key so that no registry accepts it.
	Draft string `json:"draft"`

	Policy  registry.Policy        `json:"policy"`
	History []wire.HistoryEntry    `json:"history"`
	Strands []string               `json:"strands"` // disclosures
	Names   map[registry.ID]string `json:"names"`   // provider names; unverified
}

// WriteUnsignedChange writes a draft to a new file, together with the record's history and the strands in inv.
func WriteUnsignedChange(ctx context.Context, path string, c *client.Client, inv *StrandInventory, draft wallet.Letter) error {
	about, err := c.Registry(ctx)
	if err != nil {
		return err
	}

	f := unsignedFile{V: FileFormatVersion, Draft: draft.Object, Policy: about.Policy, Names: map[registry.ID]string{}}
	if _, f.History, err = c.Replay(ctx, draft.ID); err != nil {
		return err
	}
	for _, d := range inv.KnownStrands() {
		f.Strands = append(f.Strands, d.Text)
		f.Names[d.Strand.Provider] = inv.ProviderName(d.Strand)
	}

	text, err := json.Marshal(f, json.Deterministic(true), jsontext.WithIndent("  "))
	if err != nil {
		return err
	}
	return durable.Create(path, append(text, '\n'), 0o600)
}

// UnsignedChange is a change prepared for offline signing, with its verified history.
type UnsignedChange struct {
	Draft     *wallet.Draft
	Inventory *StrandInventory
	Policy    registry.Policy
}

// ParseUnsignedChange parses a file that WriteUnsignedChange wrote. fileName is used in error messages.
func ParseUnsignedChange(fileName string, text []byte) (u UnsignedChange, err error) {
	if err := formatversion.CheckJSON(fileName, text, FileFormatVersion); err != nil {
		return u, err
	}
	var f unsignedFile
	if err := json.Unmarshal(text, &f); err != nil || f.V != FileFormatVersion || f.Draft == "" {
		return u, errtag.NoUnsignedFile.Wrap(registry.Errorf(registry.Invalid, "%s is not a prepared change, or is incomplete",
			fileName))
	}

	op, err := registry.ParseOperation([]byte(f.Draft))
	if err != nil {
		return u, DamagedFileError(fileName, err)
	}
	history, err := client.ReplayEntries(op.ID, f.Policy, f.History)
	if err != nil {
		return u, fmt.Errorf("%s: %w", fileName, err)
	}
	if history.InForce() == nil {
		return u, registry.Errorf(registry.Gone, "%s was erased", op.ID)
	}

	strands := op.Disclosures
	for _, text := range f.Strands {
		d, err := registry.ParseDisclosure(text)
		if err != nil {
			return u, DamagedFileError(fileName, err)
		}
		strands = append(strands, d)
	}

	u = UnsignedChange{Draft: &wallet.Draft{Content: op.Content, Disclosures: op.Disclosures}, Policy: f.Policy}
	u.Inventory, err = NewStrandInventory(history, "", strands...)
	u.Inventory.Name = func(id registry.ID) string {
		if f.Names[id] == "" || f.Names[id] == string(id) {
			return string(id)
		}
		return fmt.Sprintf("%.200q (%s)", f.Names[id], id)
	}
	return u, err
}

// Sign signs the change, and dates it with sendTime, the time at which the change will be sent. Sign fails if the change would be
// invalid at that time.
func (u UnsignedChange) Sign(rotationKey jws.Signer, sendTime time.Time) (*registry.Operation, error) {
	history := u.Inventory.History
	if last := history.Lineage().Updated.Time(); sendTime.Unix()+u.Policy.MaxClockSkew < last.Unix() {
		return nil, registry.Errorf(registry.Invalid,
			"this machine's clock says %s, which is before the record's last change at %s: set the clock to the correct time",
			stamp(sendTime), stamp(last))
	}
	op, err := u.draftAt(sendTime).Sign(rotationKey, sendTime)
	if err != nil {
		return nil, err
	}
	return op, history.Check(op, max(registry.MillisOf(sendTime), history.Lineage().Updated))
}

// draftAt returns the draft, with the keys that it retires marked as retired at the signing time. Their original retirement time
// is when the draft was prepared. Keeping it would backdate the retirement, and a backdated retirement declares the key stolen.
func (u UnsignedChange) draftAt(at time.Time) *wallet.Draft {
	if !RetiresKeyAtIssueTime(u.Draft.Content) {
		return u.Draft
	}

	d := *u.Draft
	d.Record = d.Record.Clone()
	for i, k := range d.Record.Keys {
		if retiredAt(k, d.Iat) && !hasRetirement(u.Inventory.History.InForce(), k) {
			d.Record.Keys[i].Retired = new(at.Unix())
		}
	}
	return &d
}

// RetiresKeyAtIssueTime reports whether an organisation's operation retires a key at the operation's iat. A registry rejects such
// an operation until that time has come.
func RetiresKeyAtIssueTime(op registry.Content) bool {
	if op.Record == nil || op.Record.Kind != registry.Organisation {
		return false
	}
	return slices.ContainsFunc(op.Record.Keys, func(k registry.Key) bool { return retiredAt(k, op.Iat) })
}

func retiredAt(k registry.Key, t int64) bool { return k.Retired != nil && *k.Retired == t }

func stamp(t time.Time) string { return t.UTC().Format(time.RFC3339) }
