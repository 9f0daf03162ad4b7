package gatetest

import (
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/storage/boltdb"
	"github.com/dcann/dcann/apps/storage/dir"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// Vault is a provider with a gate at http://localhost:PORT/.
type Vault struct {
	Organisation
	URL    string
	Config gate.Config
	Gate   *gate.Gate

	handler atomic.Pointer[http.Handler]
	serving atomic.Int64 // the number of requests in progress
}

// NewVault creates a provider and starts its gate. The optional "configure" callback can change the gate's config. Any store that
// is still unset afterwards is created in a temporary directory.
func (w *World) NewVault(configure func(*gate.Config)) *Vault {
	v := new(Vault)
	server := w.StartServer(http.HandlerFunc(func(to http.ResponseWriter, r *http.Request) {
		if w.ahead.Load() != 0 {
			to.Header().Set("Date", w.Now().UTC().Format(http.TimeFormat))
		}
		v.serving.Add(1)
		defer v.serving.Add(-1)
		(*v.handler.Load()).ServeHTTP(to, r)
	}))

	address := fmt.Sprint("localhost:", server.Listener.Addr().(*net.TCPAddr).Port)
	w.vaults.Store(address, server.Listener.Addr().String())
	v.URL = "http://" + address + "/"
	v.Organisation = w.NewProvider(v.URL)

	v.Config = gate.Config{Provider: v.ID, Key: v.Signer.Key, Trust: w.Trust, Resolver: w.resolverOptions()}
	if configure != nil {
		configure(&v.Config)
	}
	if w.public {
		v.URL = v.Endpoints[0].URL
		v.Config.NoticeTransport = w.Transport
	}

	w.CreateMissingStores(&v.Config)
	v.Gate = v.StartAnotherGate()
	v.SetHandler(v.Gate)
	w.T.Cleanup(server.Close)
	return v
}

// CreateMissingStores fills in c's database and file storage if they are unset. It creates them in a temporary directory.
func (w *World) CreateMissingStores(c *gate.Config) {
	if c.Rows == nil {
		rows, err := boltdb.Open(filepath.Join(w.T.TempDir(), "rows"))
		w.check(err)
		w.T.Cleanup(func() { rows.Close() })
		c.Rows = rows
	}
	if c.Blobs == nil && c.Upstream == nil {
		blobs, err := dir.Open(w.T.TempDir())
		w.check(err)
		w.T.Cleanup(func() { blobs.Close() })
		c.Blobs = blobs
	}
}

// StartAnotherGate starts another gate with v.Config. The new gate shares only the stores with the vault's other gates. It gets a
// new revocation journal, unless v.Config names one.
func (v *Vault) StartAnotherGate() *gate.Gate {
	c := v.Config
	if c.Revocations == "" {
		c.Revocations = filepath.Join(v.w.T.TempDir(), "journal")
	}
	c.Trust = lookupCountingTrust{c.Trust, &v.w.underWay}
	g, err := gate.New(v.w.T.Context(), c)
	v.w.check(err)
	v.w.T.Cleanup(func() { g.Close() })
	g.ReadinessChecks(v.w.T.Context()) // verify the provider's record now, before a test makes the registry fail
	v.w.settle()
	return g
}

// SetHandler makes h handle all further requests to the vault's address. It is safe for concurrent use.
func (v *Vault) SetHandler(h http.Handler) { v.handler.Store(&h) }

// WaitForHandlersToReturn waits until all request handlers have returned. A handler may still be running after its client has
// received the whole response.
func (v *Vault) WaitForHandlersToReturn() {
	for v.serving.Load() > 0 {
		runtime.Gosched()
	}
}

// Client discovers the gate, and returns a client for it. The client's clock does not follow World.AdvanceClock, so get a new
// client after advancing the clock.
func (v *Vault) Client() *vault.Gate {
	v.w.T.Helper()
	g, err := vault.Discover(v.w.T.Context(), v.ID, &v.Record.Record, v.w.Transport)
	v.w.check(err)
	return g
}

// SessionAt returns the holder's session at a vault.
func (p Passport) SessionAt(v *Vault) *vault.Session { return v.Client().As(p.Auth, vault.ScopeHolder) }

// AddStrand creates a folder in v, and adds its strand to the passport. The folder contains the file "a.txt", with the content
// "hello".
func (p Passport) AddStrand(v *Vault, strandID string, visibility registry.Visibility, class ...string) registry.Disclosure {
	w := p.w
	s := p.SessionAt(v)
	w.T.Helper()
	folder, err := s.Place(w.T.Context(), strandID, "")
	w.check(err)
	d, err := registry.NewDisclosure(registry.Strand{ID: strandID, Provider: v.ID, Path: folder.Path, Visibility: visibility, Class: class})
	w.check(err)
	p.ReplaceStrand("", d.Digest)
	_, err = s.Disclose(w.T.Context(), strandID, d.Text)
	w.check(err)
	w.check(s.Put(w.T.Context(), folder.Path, "a.txt", vault.Upload{Body: strings.NewReader("hello"), Size: 5, Type: "text/plain"}))
	return d
}

// ReplaceStrand replaces one strand digest with another, and publishes the record. Either digest may be empty.
func (p Passport) ReplaceStrand(removed, added registry.Digest) {
	p.Strands = slices.DeleteFunc(append(slices.Clone(p.Strands), added), func(d registry.Digest) bool { return d == removed || d == "" })
	slices.Sort(p.Strands)
	p.PublishChanges()
}

// DraftGrant returns an unsigned grant to read purchases for 90 days.
func (w *World) DraftGrant(v *Vault, grantee Organisation, folderPaths ...string) grant.Content {
	now := w.Now().Unix()
	return grant.Content{Aud: v.ID, Grantee: grant.Grantee{ID: grantee.ID, Epoch: 1}, Nonce: "n", Iat: now, Exp: now + 90*86400,
		Paths:      folderPaths,
		Permission: grant.Permission{Actions: []grant.Action{grant.Read}, Class: []string{Purchases}, Purpose: Purpose}}
}

// GiveGrant signs a grant, and deposits it at v.
func (p Passport) GiveGrant(v *Vault, draft grant.Content) *grant.Grant {
	p.w.T.Helper()
	g, err := draft.Sign(p.Grant)
	p.w.check(err)
	_, err = p.SessionAt(v).Deposit(p.w.T.Context(), g)
	p.w.check(err)
	return g
}
