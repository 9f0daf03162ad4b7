package holder

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

// The statuses of a grant beside vault.Live and the reasons of package grant.
const (
	Unknown = "unknown" // its vault was not reached
	Missing = "missing" // its vault has lost it
	Dropped = "dropped" // she has revoked it, but its vault had lost it and did not take it again

	Unconfirmed = "unconfirmed" // its vault says that it has ended, and shows no receipt of that
)

// Grant is a grant that a key of her passport has signed.
type Grant struct {
	Name     grant.Name  `json:"name"`
	Status   string      `json:"status"`
	Grantee  registry.ID `json:"grantee"`
	Company  string      `json:"company"` // the grantee's name in the registry, when the wallet first saw it
	Provider registry.ID `json:"provider"`
	Vault    string      `json:"vault"`   // the provider's name in the registry
	Strands  []string    `json:"strands"` // their names; the path of one that the wallet does not know
	Issued   time.Time   `json:"issued"`
	Expires  time.Time   `json:"expires"`
	Replaces grant.Name  `json:"replaces,omitzero"`
	grant.Words
	Shows []string `json:"shows,omitempty"` // its links, in words
	Text  string   `json:"grant"`

	grant    *grant.Grant
	key      jws.Multikey // that has signed it
	held     string       // its status as the vault states it; Unknown, Missing or Unconfirmed
	dropped  bool
	receipts []*grant.Receipt // verified, in the order of seq
}

// grantFile is the content of grants/NAME.json.
type grantFile struct {
	V        int      `json:"v"`
	Grant    string   `json:"grant"`
	Company  string   `json:"company,omitzero"`
	Dropped  bool     `json:"dropped,omitzero"`
	Receipts []string `json:"receipts"`
}

// Ended reports whether the grant has ended for good.
func (g *Grant) Ended() bool {
	return g.end() != nil || g.Status == string(grant.Expired) || g.Status == Dropped
}

// atGate reports whether the vault may still allow something under the grant, now or later.
func (g *Grant) atGate() bool {
	return g.held == vault.Live || g.held == string(grant.Paused) || g.held == Unconfirmed
}

// toRevoke reports whether revoking the grant would change anything.
func (g *Grant) toRevoke() bool { return !g.Ended() || g.atGate() }

func (g *Grant) names(s registry.Strand) bool {
	return g.Provider == s.Provider && (slices.Contains(g.grant.Paths, s.Path) || g.grant.LinksAlone() && s.ID == LinksStrand)
}

// end returns the receipt that has ended the grant, or nil.
func (g *Grant) end() *grant.Receipt {
	if at := slices.IndexFunc(g.receipts, func(r *grant.Receipt) bool { return r.Event.Ends() }); at >= 0 {
		return g.receipts[at]
	}
	return nil
}

// Lines returns the grant in words.
func (g *Grant) Lines() []string {
	head := fmt.Sprintf("Grant %s of %s, to %s", g.Name, g.Issued.Format("2 January 2006, 15:04 MST"), g.Company)
	return append(inWords(head, g.Strands, g.Vault, g.Words, g.grant.LinksAlone()), g.Shows...)
}

func inWords(head string, strands []string, vault string, w grant.Words, linksAlone bool) []string {
	lines := []string{head, fmt.Sprintf("for your %s at %s.", strings.Join(strands, ", "), vault), "Your vault enforces:"}
	if linksAlone {
		lines[1] = fmt.Sprintf("for only what is listed below of your identity, through %s, and for no files.", vault)
	}
	for _, sentence := range w.Enforced {
		lines = append(lines, "  "+sentence)
	}
	lines = append(lines, "Promised, and beyond what a vault can enforce:")
	for _, sentence := range w.Promised {
		lines = append(lines, "  "+sentence)
	}
	return lines
}

// parseGrant verifies that a key of her passport has signed a grant. Otherwise a vault could make one up, and have
// her sign its successor.
func (h *Holder) parseGrant(text string) (*Grant, error) {
	g, err := grant.Parse(text)
	if err != nil {
		return nil, err
	}
	for _, record := range slices.Backward(h.records) {
		if key, err := g.Verify(record); err == nil && g.Iss == h.Owner.Passport {
			return &Grant{Name: g.Name, Grantee: g.Grantee.ID, Provider: g.Aud, Issued: time.Unix(g.Iat, 0).UTC(),
				Expires: time.Unix(g.Exp, 0).UTC(), Replaces: g.Replaces, Words: g.Words(), Text: text, grant: g, key: key.Key,
				held: Unknown}, nil
		}
	}
	return nil, registry.Errorf(registry.BadSignature, "no key of your passport has signed grant %s", g.Name)
}

// keptGrants returns the grants in the wallet directory.
func (h *Holder) keptGrants() (list []*Grant, err error) {
	entries, err := os.ReadDir(pathIn(h.Wallet.Dir, "grants"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, entry := range entries {
		if !strings.HasSuffix(entry.Name(), ".json") {
			continue
		}
		path := pathIn(h.Wallet.Dir, "grants", entry.Name())
		var file grantFile
		if err := readFile(path, &file); err != nil {
			return nil, err
		}
		g, err := h.parseGrant(file.Grant)
		if err != nil {
			return nil, damaged(path, err)
		}
		if g.dropped = file.Dropped; file.Company != "" {
			h.noteCompany(g.Grantee, file.Company)
		}
		g.Company = file.Company
		for _, text := range file.Receipts {
			r, err := grant.ParseReceipt(text)
			if err != nil {
				return nil, damaged(path, err)
			}
			g.receipts = append(g.receipts, r)
		}
		list = append(list, g)
	}
	return list, nil
}

// keep writes a grant to the wallet directory. The vault has it too, so a failure is only reported.
func (h *Holder) keep(g *Grant) {
	if err := h.write(g); err != nil {
		h.say("WARNING: grant %s and its receipts are not kept on this machine: %v", g.Name, err)
	}
}

func (h *Holder) write(g *Grant) error {
	file := grantFile{V: fileVersion, Grant: g.Text, Dropped: g.dropped}
	if g.Company != string(g.Grantee) {
		file.Company = g.Company
	}
	for _, r := range g.receipts {
		file.Receipts = append(file.Receipts, r.Text())
	}
	return writeFile(pathIn(h.Wallet.Dir, "grants", string(g.Name)+".json"), file)
}
