//go:build e2e && linux

package custody

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"sync/atomic"
	"testing"

	"github.com/dcann/dcann/apps/storage/storagetest"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/sitetest"
)

// This file starts the servers of a run: a registry, and three vaults with different kinds of storage.

// vault is a provider with its gates. Clients reach them through a proxy, which is in proxy_test.go.
type vault struct {
	name, id     string
	gates        []*gate
	blobs        blobs                          // nil if an upstream server stores the files
	pair         *storagetest.PrimaryAndStandby // nil unless the store is PostgreSQL
	lost         []span                         // the periods in which writes were lost, according to the wallet's warnings
	willRollBack bool                           // any write that the vault's store accepts now will be rolled back

	serving    atomic.Pointer[gate]
	breakpoint atomic.Pointer[breakpoint]
}

// gate is one gate process. Its revocation journal is outside its data directory, so restoring a snapshot does not roll the
// journal back.
type gate struct {
	name, address string
	process       *sitetest.Process
	up            bool // the run has started the gate, and has not stopped it since
}

type company struct{ name, id string }

const class = "PurchasesAndSpendingHabit"

func newRun(t *testing.T, program, bucket string) *run {
	s := sitetest.NewWithDefaultSettings(t, program)
	s.EnableLogFiles()
	s.Env = append(s.Env, "DCANN_WALLET="+s.Path("operator"), "DCANN_ALLOW_PRIVATE=true",
		"AWS_ENDPOINT_URL="+bucket, "AWS_ACCESS_KEY_ID=gate", "AWS_SECRET_ACCESS_KEY="+storagetest.ServerPassword)
	return &run{t: t, site: s, s3: bucket, random: rand.New(rand.NewPCG(*seed, 0)), tally: map[string]int{}}
}

// The method open starts the registry and the vaults, and creates the companies and the holder.
func (r *run) open() {
	r.site.StartDevNode()
	r.do("operator", "policy next --key registry/accreditation.pem --per-hour 1000 --per-day 1000 --out policy.jwt") // moves use quota
	r.do("operator", "policy submit --admin unix:registry/admin.sock policy.jwt")

	for _, name := range []string{"shop", "bank"} {
		r.companies = append(r.companies, company{
			name,
			r.register(name,
				"--role recipient --domain "+name+".example --use ServicePersonalisation:"+class),
		})
	}

	r.own = r.newVault("own", 1, "")
	r.own.blobs = directory(r.path("own-1", "files"))
	pair := storagetest.StartPrimaryAndStandby(r.t)
	prefix := storagetest.NewBlobName()
	r.database = r.newVault("database", 2, "--store "+pair.URL+" --bucket s3://vault/"+prefix)
	r.database.pair = pair
	r.database.blobs = r.bucket(prefix)
	server := pick(r, []func(testing.TB) string{storagetest.StartNginxWebDAV, storagetest.StartApacheWebDAV, storagetest.StartRcloneWebDAV})
	r.webdav = r.newVault("webdav", 1, "--upstream "+server(r.t))

	r.do("laptop", "wallet init --sheet sheet.txt")
	for i, name := range []string{"orders", "bills", "notes"} {
		r.startGates(r.vaults[i])
		r.do("laptop", "vault add %s --class %s --provider %s --yes", name, class, r.vaults[i].id)
		r.strands = append(r.strands, &strand{name: name, at: r.vaults[i], files: map[string]*file{}, sent: map[digest]bool{}})
	}
	r.do("phone", "wallet recover --keep-keys --yes --undo none sheet.txt")
}

// register creates an active organisation, whose signing key is in NAME-sign.pem.
func (r *run) register(name, flags string) (id string) {
	return r.site.WithEnv("DCANN_RETRY="+testkit.WaitTimeout.String()).RegisterOrg(name, "--name %s --proof-wait 0 %s", name, flags)
}

func (r *run) newVault(name string, gates int, flags string) *vault {
	v := &vault{name: name}
	v.id = r.register(name, "--role provider --endpoint "+v.listen(r.t))
	for i := range gates {
		g := &gate{name: fmt.Sprint(name, "-", i+1), address: "127.0.0.1:" + testkit.FreePort(r.t)}
		g.process = r.site.NewServer(g.name, "gate --provider %s --sign-key %s-sign.pem --data %s --revocations %[3]s.journal "+
			"--http %s --refresh 1s --min-free 16MiB %s", v.id, name, g.name, g.address, flags)
		v.gates = append(v.gates, g)
	}
	v.serving.Store(v.gates[0])
	r.vaults = append(r.vaults, v)
	return v
}

// startGates starts each of a vault's gates that is down, and waits until all have compared their journals with the store.
func (r *run) startGates(v *vault) {
	for _, g := range v.gates {
		if !g.up {
			r.startGate(g)
		}
	}
	for _, g := range v.gates {
		r.await(func() error { return get("http://" + g.address + "/dcann/readyz") })
	}
}

func (r *run) startGate(g *gate) {
	r.logf("START %s", g.name)
	g.process.Start()
	g.up = true
}

func (r *run) stopGate(g *gate, how os.Signal) {
	g.process.SignalAndWait(how)
	g.up = false
	r.logf("STOP %s: %v", g.name, how)
}

// client does not reuse connections, because the run kills servers.
var client = &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: testkit.WaitTimeout}

// get returns an error unless the URL responds with status 200.
func get(url string) error {
	status, body, err := getWithToken(url, "")
	if err == nil && status != http.StatusOK {
		err = fmt.Errorf("%s: %d %s", url, status, body)
	}
	return err
}

// getWithToken sends a GET request, with a bearer token unless token is empty.
func getWithToken(url, token string) (status int, body []byte, _ error) {
	request, err := http.NewRequest(http.MethodGet, url, nil)
	if err != nil {
		return 0, nil, err
	}
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}

	answer, err := client.Do(request)
	if err != nil {
		return 0, nil, err
	}
	defer answer.Body.Close()

	body, err = io.ReadAll(answer.Body)
	return answer.StatusCode, body, err
}
