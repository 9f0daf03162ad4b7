package clitest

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

	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/faultproxy"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/registry/grant"
)

// writerFixture runs the servers that the writers need: a registry, gates and a connector, each behind a fault-injecting proxy.
type writerFixture struct {
	*deployment
	alice   *person
	gate    *testVault
	vars    map[string]string            // the values of $NAME in command lines
	proxies map[string]*faultproxy.Proxy // by writer.server
}

// Download faults, in addition to those of package faultproxy. In both, the proxy forwards the headers and half of the body.
var (
	brokenOff = faultproxy.Fault{Name: "broken off"}
	shortened = faultproxy.Fault{Name: "shortened"} // Content-Length matches the truncated body
)

// newWriterFixture starts the servers, and sets the variable $dir to the given directory.
func newWriterFixture(t *testing.T, dir string) *writerFixture {
	f := &writerFixture{
		deployment: newDeployment(t),
		proxies:    map[string]*faultproxy.Proxy{"gate": {}, "registry": {}, "operator": {}, "": {}},
	}
	f.gate = f.addVault("Vault")
	f.gate.intercept(func(to http.ResponseWriter, r *http.Request, backend http.Handler) {
		f.withFaults("gate", backend).ServeHTTP(to, r)
	})

	alice, id := f.deployment.addHolder(f.gate)
	alice.upload("purchases/large", strings.Repeat("a line of a large file\n", 1000))
	f.approve(alice)
	f.alice = alice
	f.vars = map[string]string{
		"dir":           dir,
		"out":           filepath.Join(dir, "out"),
		"alice":         id,
		"shop":          string(f.shop.ID),
		"vault":         f.gate.id,
		"shopKey":       f.orgAdmin.file("Corner Shop sign"),
		"vaultKey":      f.orgAdmin.file("Vault sign"),
		"key":           alice.file("key"),
		"otherKey":      alice.file("other"),
		"accreditation": f.accreditation,
		"home":          alice.dir,
		"trust":         alice.writeFile("trust", f.orgAdmin.mustRun("trust")+"\n"),
		"passphrase":    alice.writeFile("passphrase", "a long passphrase"),
	}
	alice.env = []string{"DCANN_REGISTRY=http://" + f.proxy("registry", "tcp", strings.TrimPrefix(f.address, "http://"))}

	// Create the records that the writers act on. $applicant is pending, and $bob has a public strand. $gone is a deactivated
	// passport, and $ending is the operation that deactivated $gone.
	f.mustRun("key new --out $key; key new --out $otherKey")
	f.vars["applicant"] = f.mustRun("org create --rotation $key --sign-key $otherKey --name Applicant --role provider " +
		"--endpoint https://applicant.example/")
	f.vars["bob"] = f.mustRun("passport create --rotation $key")
	f.vars["gone"] = f.mustRun("passport create --rotation $key,$otherKey")
	f.mustRun("strand add --key $key --id open --provider $vault --path s/1 --class Interest --visibility public $bob")
	history := f.mustRun("passport deactivate --yes --key $otherKey $gone; passport history $gone")
	operations := regexp.MustCompile(`\sbciq\w+`).FindAllString(history, -1)
	f.vars["ending"] = strings.TrimSpace(operations[len(operations)-1])

	f.vars["replacedGrant"] = f.replacedGrant()
	f.startServers()
	return f
}

// replacedGrant returns the content of the shop's grant file. The grant belongs to a second holder, who approved it and then
// renewed it.
func (f *writerFixture) replacedGrant() string {
	holder, _ := f.deployment.addHolder(f.gate)
	link := f.requestLink(func(a *grant.Ask, _ *grant.Signer) { a.Actions = []grant.Action{grant.Read, grant.Append} })
	answer := holder.mustRun("grant", "approve", "--yes", link)
	text := f.alice.mustRun(append(f.expand("fetch grant --trust $trust --key $shopKey"), link, answer)...)
	holder.mustRun("grant", "renew", "--yes", "Corner Shop")

	f.alice.writeFile("grant", text)
	_, output := f.try("fetch ls --trust $trust --key $shopKey $home/grant")
	f.vars["successor"] = regexp.MustCompile(`bciq\w+`).FindString(output)
	return text + "\n"
}

// startServers starts a node, a gate and a connector, each with an admin socket behind a proxy.
func (f *writerFixture) startServers() {
	sockets := testkit.SocketDir(f.t)
	f.vars["sockets"] = sockets
	f.vars["secret"] = f.alice.file("c/app.secret")
	f.vars["api"] = freeAddress(f.t)

	devNode(f.t, func(c *node.Config) { c.Admin = "unix:" + sockets + "/node" })
	f.mustRun(connectorInit + "$home/c")
	for name, line := range map[string]string{
		"gate":      "gate --provider $vault --sign-key $vaultKey --trust $trust --data $home/g --min-free 1MiB",
		"connector": "connector --config $home/c/connector.yaml --api $api",
	} {
		ready := f.alice.file(name + ".ready")
		startCommand(f.t, nil, append(f.expand(line), "--http", "127.0.0.1:0", "--registry", f.address, "--ready-file", ready,
			"--admin", "unix:"+sockets+"/"+name)...)
		testkit.RetryUntilOK(f.t, func() error { return readJSON(ready, new(any)) })
	}

	for _, name := range []string{"node", "gate", "connector"} {
		f.vars[name+"Admin"] = "unix:" + f.proxy("operator", "unix", sockets+"/"+name)
	}
	f.vars["connectorAPI"] = f.proxy("operator", "tcp", f.vars["api"])
}

// The proxy method starts a proxy in front of a server, and returns the proxy's address.
func (f *writerFixture) proxy(name, network, address string) string {
	own := address + "-proxy"
	if network == "tcp" {
		own = freeAddress(f.t)
	}
	l, err := httpservice.Listen(new(net.ListenConfig), f.t.Context(), network, own)
	f.check(err)

	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		return outbound.Dial(new(net.Dialer), ctx, network, address)
	}

	server := &httptest.Server{Listener: l, Config: &http.Server{Handler: f.withFaults(name, &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL.Scheme = "http"
			r.Out.URL.Host = r.In.Host
		},
		Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}})}}
	server.Start()
	f.t.Cleanup(server.Close)
	return own
}

// withFaults returns a handler that injects the named proxy's faults in front of the given handler.
func (f *writerFixture) withFaults(name string, server http.Handler) http.Handler {
	return http.HandlerFunc(func(to http.ResponseWriter, r *http.Request) {
		switch fault, met := f.proxies[name].RecordAndSelectFault(r); {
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
			once.SetRule(faultproxy.Rule{Fault: fault})
			once.WrapHandler(server).ServeHTTP(to, r)
		}
	})
}

// expand splits a command line into arguments, and expands its variables. $fresh is a new path in each call. $leaver is the
// wallet of a holder whose passport the command may close.
func (f *writerFixture) expand(line string) (args []string) {
	f.vars["fresh"] = f.alice.file(rand.Text())
	if strings.Contains(line, "$newAccounts") {
		f.vars["newAccounts"] = f.alice.writeFile("accounts", "account\n"+rand.Text()+"\n")
	}
	if strings.Contains(line, "$leaver") && f.vars["leaver"] == "" {
		leaver, _ := f.deployment.addHolder(f.gate)
		f.vars["leaver"] = leaver.file("wallet")
	}
	for word := range strings.FieldsSeq(line) {
		args = append(args, os.Expand(word, func(name string) string { return f.vars[name] }))
	}
	return args
}

// mustRun runs semicolon-separated command lines, and returns the stdout of the last one.
func (f *writerFixture) mustRun(lines string) (stdout string) {
	f.t.Helper()
	for line := range strings.SplitSeq(lines, ";") {
		if line != "" {
			stdout = f.alice.mustRun(f.expand(line)...)
		}
	}
	return stdout
}

// The try method runs a command line, and returns its exit code and stderr.
func (f *writerFixture) try(line string) (code int, output string) {
	code, _, output = f.alice.run(f.t.Context(), f.expand(line)...)
	return code, output
}
