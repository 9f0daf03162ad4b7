package holder

import (
	"cmp"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/holder/lifecycle"
	"github.com/dcann/dcann/internal/hostfs"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/walletdir"
)

// grantStore keeps grants and their receipts in the wallet directory. It reads each grant once, so a command has a single Grant
// value per grant. At first it loads only the receipt that ends a grant; loadReceipts loads the rest.
type grantStore struct {
	device  *Device
	record  *record
	parties *parties

	opened     bool
	list       []*Grant
	byName     map[grant.Name]*Grant
	successors map[grant.Name][]*Grant // maps a grant's ID to the grants that replace it
}

// grantFile is the content of grants/NAME.json.
type grantFile[R any] struct {
	V        int           `json:"v"`
	Grant    string        `json:"grant"`
	Company  string        `json:"company,omitzero"`
	Dropped  bool          `json:"dropped,omitzero"`
	Revoking bool          `json:"revoking,omitzero"`
	Asked    *string       `json:"asked,omitzero"` // see Grant.asked
	Renewals []depositNote `json:"renewals,omitempty"`
	Receipts R             `json:"receipts"`
}

// endingReceipts is a list of the receipts that end a grant. Decoding it from JSON discards all other receipts as they are read.
type endingReceipts []*grant.Receipt

func (e *endingReceipts) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	if dec.PeekKind() != '[' {
		return json.UnmarshalDecode(dec, new([]string)) // the value is not an array, so this call fails unless the value is null
	}
	if _, err := dec.ReadToken(); err != nil {
		return err
	}

	for dec.PeekKind() != ']' {
		text, err := dec.ReadToken()
		if err != nil {
			return err
		}
		r, err := grant.ParseReceipt(text.String())
		if err != nil {
			return err
		}
		if r.Event.Ends() {
			*e = append(*e, r)
		}
	}

	_, err := dec.ReadToken()
	return err
}

// parse parses a grant, and verifies that one of the passport's keys signed it. Without that check, a vault could forge a grant,
// and trick the holder into signing its successor. The result may be an unreadable grant (see grant_unreadable.go).
func (st *grantStore) parse(text string) (*Grant, error) {
	g, err := grant.Parse(text)
	if err != nil {
		if outlined, ok := st.parseOutline(text); ok {
			return outlined, nil
		}
		return nil, err
	}

	for _, record := range slices.Backward(st.record.records) {
		if key, err := g.Verify(record); err == nil && g.Iss == st.device.Owner.Passport {
			return &Grant{Name: g.Name, Grantee: g.Grantee.ID, Provider: g.Aud, Issued: time.Unix(g.Iat, 0).UTC(),
				Expires: time.Unix(g.Exp, 0).UTC(), Replaces: g.Replaces, Words: g.Words(), Text: text, grant: g, key: key.Key,
				Shapes: g.Shapes, Since: g.Since, held: lifecycle.Unknown}, nil
		}
	}
	return nil, registry.Errorf(registry.BadSignature, "no key of your passport has signed grant %s", g.Name)
}

// The open method loads the grants from the wallet directory, if they are not loaded yet. Call it before using st.list, st.byName
// or st.successors.
func (st *grantStore) open() error {
	if st.opened {
		return nil
	}

	entries, err := hostfs.ReadDir(walletdir.FilePath(st.device.Wallet.Dir, "grants"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, entry := range entries {
		if !strings.HasSuffix(entry.Name(), ".json") && !strings.HasSuffix(entry.Name(), unreadableSuffix) {
			continue
		}

		path := walletdir.FilePath(st.device.Wallet.Dir, "grants", entry.Name())
		var file grantFile[endingReceipts]
		if err := walletdir.ReadJSONStreaming(path, &file, &file.V); err != nil {
			return err
		}
		g, err := st.parse(file.Grant)
		if err != nil {
			return walletdir.DamagedFileError(path, err)
		}

		if file.Company != "" {
			st.parties.noteCompany(g.Grantee, file.Company)
		}
		g.suffix = filepath.Ext(entry.Name())
		g.Company = file.Company
		g.dropped = file.Dropped
		g.asked = file.Asked
		g.receipts = file.Receipts
		g.revoking = file.Revoking
		g.renewals = file.Renewals
		st.index(g)
	}

	st.opened = true
	return nil
}

// The add method records a new grant from a vault's listing. An opaque grant, of which only the ID is known, is not added to
// st.byName. Such a grant's ID is unverified, and could shadow a grant at another vault.
func (st *grantStore) add(g *Grant) {
	if g.opaque() {
		st.list = append(st.list, g)
		return
	}
	st.keep(g)
}

func (st *grantStore) index(g *Grant) {
	if st.byName == nil {
		st.byName = map[grant.Name]*Grant{}
		st.successors = map[grant.Name][]*Grant{}
	}
	if st.byName[g.Name] == nil {
		st.list = append(st.list, g)
		st.byName[g.Name] = g
		st.successors[g.Replaces] = append(st.successors[g.Replaces], g)
	}
}

func (st *grantStore) path(g *Grant) string {
	return walletdir.FilePath(st.device.Wallet.Dir, "grants", string(g.Name)+cmp.Or(g.suffix, ".json"))
}

// loadReceipts loads all of a grant's saved receipts.
func (st *grantStore) loadReceipts(g *Grant) error {
	if g.loaded || g.opaque() {
		return nil
	}

	var file grantFile[[]string]
	if err := walletdir.ReadJSON(st.path(g), &file); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	for _, text := range file.Receipts {
		r, err := grant.ParseReceipt(text)
		if err != nil {
			return walletdir.DamagedFileError(st.path(g), err)
		}
		if at, found := g.receiptIndex(r); !found {
			g.receipts = slices.Insert(g.receipts, at, r)
		}
	}
	g.loaded = true
	return nil
}

// keep saves a grant in the wallet directory. A failure is only a warning, since the vault has the grant too.
func (st *grantStore) keep(g *Grant) {
	if err := st.write(g); err != nil {
		st.device.say("WARNING: grant %s and its receipts were not saved on this machine: %v", g.Name, err)
	}
}

func (st *grantStore) write(g *Grant) error {
	if g.opaque() {
		return nil
	}
	st.index(g)

	whole := *g // load into a copy, so that the receipts of many grants are not in memory at once
	whole.receipts = slices.Clone(g.receipts)
	if err := st.loadReceipts(&whole); err != nil {
		return err
	}

	file := grantFile[[]string]{V: walletdir.FileFormatVersion, Grant: g.Text, Dropped: g.dropped, Revoking: g.unsettled(), Asked: g.asked}
	for note := range st.renewalsInFlight(g) {
		file.Renewals = append(file.Renewals, note)
	}
	if g.Company != string(g.Grantee) {
		file.Company = g.Company
	}
	for _, r := range whole.receipts {
		file.Receipts = append(file.Receipts, r.Text())
	}

	return walletdir.WriteJSON(st.path(g), file)
}
