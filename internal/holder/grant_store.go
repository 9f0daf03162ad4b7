package holder

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/holder/lifecycle"
	"github.com/dcann/dcann/internal/holder/walletfile"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// grantStore keeps her grants with their receipts in the wallet directory.
type grantStore struct {
	device  *Device
	record  *record
	parties *parties
}

// grantFile is the content of grants/NAME.json.
type grantFile struct {
	V        int      `json:"v"`
	Grant    string   `json:"grant"`
	Company  string   `json:"company,omitzero"`
	Dropped  bool     `json:"dropped,omitzero"`
	Receipts []string `json:"receipts"`
}

// parse verifies that a key of her passport has signed a grant. Otherwise a vault could make one up, and have
// her sign its successor.
func (st *grantStore) parse(text string) (*Grant, error) {
	g, err := grant.Parse(text)
	if err != nil {
		return nil, err
	}
	for _, record := range slices.Backward(st.record.records) {
		if key, err := g.Verify(record); err == nil && g.Iss == st.device.Owner.Passport {
			return &Grant{Name: g.Name, Grantee: g.Grantee.ID, Provider: g.Aud, Issued: time.Unix(g.Iat, 0).UTC(),
				Expires: time.Unix(g.Exp, 0).UTC(), Replaces: g.Replaces, Words: g.Words(), Text: text, grant: g, key: key.Key,
				held: lifecycle.Unknown}, nil
		}
	}
	return nil, registry.Errorf(registry.BadSignature, "no key of your passport has signed grant %s", g.Name)
}

// all returns the grants in the wallet directory.
func (st *grantStore) all() (list []*Grant, err error) {
	entries, err := os.ReadDir(walletfile.Path(st.device.Wallet.Dir, "grants"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, entry := range entries {
		if !strings.HasSuffix(entry.Name(), ".json") {
			continue
		}
		path := walletfile.Path(st.device.Wallet.Dir, "grants", entry.Name())
		var file grantFile
		if err := walletfile.Read(path, &file); err != nil {
			return nil, err
		}
		g, err := st.parse(file.Grant)
		if err != nil {
			return nil, walletfile.Damaged(path, err)
		}
		if g.dropped = file.Dropped; file.Company != "" {
			st.parties.noteCompany(g.Grantee, file.Company)
		}
		g.Company = file.Company
		for _, text := range file.Receipts {
			r, err := grant.ParseReceipt(text)
			if err != nil {
				return nil, walletfile.Damaged(path, err)
			}
			g.receipts = append(g.receipts, r)
		}
		list = append(list, g)
	}
	return list, nil
}

// keep writes a grant to the wallet directory. The vault has it too, so a failure is only reported.
func (st *grantStore) keep(g *Grant) {
	if err := st.write(g); err != nil {
		st.device.say("WARNING: grant %s and its receipts are not kept on this machine: %v", g.Name, err)
	}
}

func (st *grantStore) write(g *Grant) error {
	file := grantFile{V: walletfile.Version, Grant: g.Text, Dropped: g.dropped}
	if g.Company != string(g.Grantee) {
		file.Company = g.Company
	}
	for _, r := range g.receipts {
		file.Receipts = append(file.Receipts, r.Text())
	}
	return walletfile.Write(walletfile.Path(st.device.Wallet.Dir, "grants", string(g.Name)+".json"), file)
}
