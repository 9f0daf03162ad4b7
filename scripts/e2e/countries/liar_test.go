//go:build e2e && linux

package countries

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"

	tlogproof "github.com/transparency-dev/formats/proof"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wallet"
)

// liar is a proxy in front of a country's nodes that can forge proofs, using the country's log key.
type liar struct {
	*httptest.Server
	of  *country
	lie atomic.Pointer[func(*proof.Bundle)] // alters the bundles of records; nil while the proxy is honest
}

// newLiar starts a liar for c, on an address that the network namespaces can reach.
func (n *network) newLiar(c *country) *liar {
	route, err := net.Dial("udp", c.nodes[0].address) // sends nothing
	n.Must(err)
	defer route.Close()
	listener, err := net.Listen("tcp", route.LocalAddr().(*net.UDPAddr).IP.String()+":0")
	n.Must(err)
	l := &liar{of: c}
	l.Server = &httptest.Server{Listener: listener, Config: &http.Server{Handler: l}}
	l.Start()
	return l
}

// endpoints returns --endpoint flags for "dcann zone entry". Each flag has the proxy's URL for one of the country's nodes.
func (l *liar) endpoints() (flags string) {
	for i := range l.of.nodes {
		flags += fmt.Sprintf(" --endpoint %s/%d", l.URL, i)
	}
	return flags
}

func (l *liar) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	res, body, err := get(l.of.nodes[r.RequestURI[1]-'0'].url() + r.RequestURI[2:])
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	if lie := l.lie.Load(); lie != nil {
		if b, err := proof.ParseBundle(body); err == nil && b.Record != nil {
			(*lie)(b)
			body = b.JSON()
		}
	}
	w.Header().Set("Content-Type", res.Header.Get("Content-Type"))
	w.WriteHeader(res.StatusCode)
	_, _ = w.Write(body)
}

// hideChange drops the newest entry from a bundle. The altered bundle contains no false signed statement, so it gives third
// parties no evidence.
func hideChange(b *proof.Bundle) {
	b.Record.Entries = b.Record.Entries[:max(0, len(b.Record.Entries)-1)]
	b.Record.Map[len(b.Record.Map)-1]++
}

// The method fork signs a second log of the current size, whose seal has a different map root. It returns a function for liar.lie
// that puts this second log into every bundle.
func (n *network) fork(l *liar) func(*proof.Bundle) {
	b, err := l.of.client.SubjectBundle(n.Ctx, merkle.Key{}, true)
	n.Must(err)

	c := rogue.Must(b.Checkpoint())
	seal := proof.Seal{Epoch: b.Seal.Epoch, Time: b.Seal.Time}
	var p tlogproof.TLogProof
	n.Must(p.Unmarshal([]byte(b.Log)))
	c.Root = rogue.Must(merkle.NewSeal(merkle.Hash(seal.Root), seal.Epoch, int64(seal.Time))).Hash()
	for _, left := range p.Hashes { // the last leaf has only left siblings
		c.Root = tlog.NodeHash(left, c.Root)
	}

	signer := rogue.Registry{Origin: c.Origin,
		LogKey: rogue.Must(wallet.ReadKey(n.Path(string(l.of.code) + "/n0/" + node.CheckpointKeyFile)))}
	p.Checkpoint = []byte(signer.SignNote(c.Text()))
	return func(b *proof.Bundle) {
		b.Log = string(p.Marshal())
		b.Seal = seal
	}
}
