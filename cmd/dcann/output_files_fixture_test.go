package main

import (
	"context"
	"crypto/rand"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/plumbing/outbound"
	"github.com/dcann/dcann/internal/plumbing/service"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/faultproxy"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/registry/grant"
)

// writerFixture has what the writers need: a registry, gates and a connector, each behind a proxy.
type writerFixture struct {
	*deployment
	alice   *person
	gate    *testVault
	vars    map[string]string            // the values of $NAME in command lines
	proxies map[string]*faultproxy.Proxy // by writer.server
}

// The faults of a download, beside those of package faultproxy. The proxy passes the headers and half of the body.
var (
	brokenOff = faultproxy.Fault{Name: "broken off"}
	shortened = faultproxy.Fault{Name: "shortened"} // with a Content-Length that fits
)

// newWriterFixture starts the servers. The writers write in dir.
func newWriterFixture(t *testing.T, dir string) *writerFixture {
	w := &writerFixture{deployment: newDeployment(t), proxies: map[string]*faultproxy.Proxy{"gate": {}, "registry": {}, "operator": {}, "": {}}}
	w.gate = w.addVault("Vault")
	w.gate.intercept(func(to http.ResponseWriter, r *http.Request, backend http.Handler) {
		w.withFaults("gate", backend).ServeHTTP(to, r)
	})

	alice, id := w.deployment.addHolder(w.gate)
	alice.upload("purchases/large", strings.Repeat("a line of a large file\n", 1000))
	w.approve(alice)
	w.alice = alice
	w.vars = map[string]string{
		"dir":           dir,
		"out":           filepath.Join(dir, "out"),
		"alice":         id,
		"shop":          string(w.shop.ID),
		"vault":         w.gate.id,
		"shopKey":       w.orgAdmin.file("Corner Shop sign"),
		"vaultKey":      w.orgAdmin.file("Vault sign"),
		"key":           alice.file("key"),
		"otherKey":      alice.file("other"),
		"accreditation": w.accreditation,
		"home":          alice.dir,
		"trust":         alice.writeFile("trust", w.orgAdmin.mustRun("trust")+"\n"),
		"passphrase":    alice.writeFile("passphrase", "a long passphrase"),
	}
	alice.env = []string{"DCANN_REGISTRY=http://" + w.proxy("registry", "tcp", strings.TrimPrefix(w.address, "http://"))}

	w.mustRun("key new --out $key; key new --out $otherKey")
	w.vars["applicant"] = w.mustRun("org create --rotation $key --sign-key $otherKey --name Applicant --role provider " +
		"--endpoint https://applicant.example/")
	w.vars["bob"] = w.mustRun("passport create --rotation $key")
	w.vars["gone"] = w.mustRun("passport create --rotation $key,$otherKey")
	w.mustRun("strand add --key $key --id open --provider $vault --path s/1 --class Interest --visibility public $bob")
	history := w.mustRun("passport deactivate --yes --key $otherKey $gone; passport history $gone")
	operations := regexp.MustCompile(`\sbciq\w+`).FindAllString(history, -1)
	w.vars["ending"] = strings.TrimSpace(operations[len(operations)-1])

	w.vars["replacedGrant"] = w.replacedGrant()
	w.startServers()
	return w
}

// replacedGrant returns the shop's file of a grant that another holder has renewed since.
func (w *writerFixture) replacedGrant() string {
	holder, _ := w.deployment.addHolder(w.gate)
	link := w.requestLink(func(a *grant.Ask, _ *grant.Signer) { a.Actions = []grant.Action{grant.Read, grant.Append} })
	answer := holder.mustRun("grant", "approve", "--yes", link)
	text := w.alice.mustRun(append(w.expand("fetch grant --trust $trust --key $shopKey"), link, answer)...)
	holder.mustRun("grant", "renew", "--yes", "Corner Shop")

	w.alice.writeFile("grant", text)
	_, output := w.try("fetch ls --trust $trust --key $shopKey $home/grant")
	w.vars["successor"] = regexp.MustCompile(`bciq\w+`).FindString(output)
	return text + "\n"
}

// startServers starts a node, a gate and a connector with sockets for their operators.
func (w *writerFixture) startServers() {
	sockets, err := os.MkdirTemp("", "dcann-") // the path of a socket must be short
	w.check(err)
	w.t.Cleanup(func() { os.RemoveAll(sockets) })
	w.vars["sockets"] = sockets
	w.vars["secret"] = w.alice.file("c/app.secret")
	w.vars["api"] = freeAddress(w.t)

	devNode(w.t, func(c *node.Config) { c.Admin = "unix:" + sockets + "/node" })
	w.mustRun(connectorInit + "$home/c")
	for name, line := range map[string]string{
		"gate":      "gate --provider $vault --sign-key $vaultKey --trust $trust --data $home/g --min-free 1MiB",
		"connector": "connector --config $home/c/connector.yaml --api $api",
	} {
		ready := w.alice.file(name + ".ready")
		startCommand(w.t, nil, append(w.expand(line), "--http", "127.0.0.1:0", "--registry", w.address, "--ready-file", ready,
			"--admin", "unix:"+sockets+"/"+name)...)
		testkit.Until(w.t, func() error { return readJSON(ready, new(any)) })
	}
	for _, name := range []string{"node", "gate", "connector"} {
		w.vars[name+"Admin"] = "unix:" + w.proxy("operator", "unix", sockets+"/"+name)
	}
	w.vars["connectorAPI"] = w.proxy("operator", "tcp", w.vars["api"])
}

// proxy starts a proxy in front of a server, and returns its address.
func (w *writerFixture) proxy(name, network, address string) string {
	own := address + "-proxy"
	if network == "tcp" {
		own = freeAddress(w.t)
	}
	l, err := service.Listen(new(net.ListenConfig), w.t.Context(), network, own)
	w.check(err)

	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		return outbound.Dial(new(net.Dialer), ctx, network, address)
	}
	server := &httptest.Server{Listener: l, Config: &http.Server{Handler: w.withFaults(name, &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL.Scheme = "http"
			r.Out.URL.Host = r.In.Host
		},
		Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}})}}
	server.Start()
	w.t.Cleanup(server.Close)
	return own
}

// withFaults wraps a server in the faults of the named proxy.
func (w *writerFixture) withFaults(name string, server http.Handler) http.Handler {
	return http.HandlerFunc(func(to http.ResponseWriter, r *http.Request) {
		switch fault, met := w.proxies[name].Take(r); {
		case !met:
			server.ServeHTTP(to, r)
		case fault == brokenOff, fault == shortened:
			answer := httptest.NewRecorder()
			server.ServeHTTP(answer, r)
			half := answer.Body.Next(answer.Body.Len() / 2)
			maps.Copy(to.Header(), answer.Header())
			if fault == shortened {
				to.Header().Set("Content-Length", strconv.Itoa(len(half)))
			}
			to.WriteHeader(answer.Code)
			_, _ = to.Write(half)
			if fault == brokenOff {
				_ = http.NewResponseController(to).Flush()
				panic(http.ErrAbortHandler)
			}
		default:
			var once faultproxy.Proxy
			once.Set(faultproxy.Rule{Fault: fault})
			once.Handler(server).ServeHTTP(to, r)
		}
	})
}

// expand returns the arguments of a command line. $fresh is a new path each time. $leaver is the wallet of a holder who
// may close the passport.
func (w *writerFixture) expand(line string) (args []string) {
	w.vars["fresh"] = w.alice.file(rand.Text())
	if strings.Contains(line, "$leaver") && w.vars["leaver"] == "" {
		leaver, _ := w.deployment.addHolder(w.gate)
		w.vars["leaver"] = leaver.file("wallet")
	}
	for word := range strings.FieldsSeq(line) {
		args = append(args, os.Expand(word, func(name string) string { return w.vars[name] }))
	}
	return args
}

// mustRun runs command lines with semicolons between them, and returns the output of the last.
func (w *writerFixture) mustRun(lines string) (stdout string) {
	w.t.Helper()
	for line := range strings.SplitSeq(lines, ";") {
		if line != "" {
			stdout = w.alice.mustRun(w.expand(line)...)
		}
	}
	return stdout
}

// try runs a command line, and returns its exit code and stderr.
func (w *writerFixture) try(line string) (code int, output string) {
	code, _, output = w.alice.run(w.t.Context(), w.expand(line)...)
	return code, output
}
