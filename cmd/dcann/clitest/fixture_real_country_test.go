package clitest

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
)

// realCountry is a registry for the real country code fr, set up from config files and not in development mode.
type realCountry struct {
	*person
	address string
	node    *configuredServer
}

// configuredServer is a server that a test can start and stop.
type configuredServer struct {
	country               *realCountry
	words                 string // the subcommand that runs the server
	config, data, backups string
	needsOthers           bool              // the server never becomes ready, since the tests give it no accreditation or identity provider
	running               backgroundCommand // nil while the server is stopped
}

func newRealCountry(t *testing.T) *realCountry {
	c := &realCountry{address: freeAddress(t)}
	c.person = newPerson(t, "http://"+c.address, "accreditation.pem", "log.pem", "owner.pem", "sign.pem")
	c.runLine("policy new --country fr --key ./accreditation.pem --out ./policy.jwt")
	c.writeFile("trust.txt", c.runLine("trust --key ./log.pem --origin registry.example/fr")+"\n")
	c.check(os.Mkdir(c.file("journal"), 0o700))

	c.node = c.configure("node", "serve", "policy: policy.jwt", "checkpoint-key: log.pem", "log-host: registry.example",
		"min-free: 1MiB", "http: "+c.address, "admin: unix:node.sock", "backup-dir: node-backups")
	c.node.launch()
	c.runLine("cluster found --config %s --retry 1m", c.node.config)
	return c
}

func (c *realCountry) check(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *realCountry) configure(name, words string, settings ...string) *configuredServer {
	s := &configuredServer{country: c, words: words, data: c.file(name + "-data"), backups: c.file(name + "-backups")}
	s.needsOthers = name == "connector" || name == "attestor" || name == "coalition"
	s.config = c.writeFile(name+".yaml", "data: "+s.data+"\n"+strings.Join(settings, "\n")+"\n")
	c.check(os.Mkdir(s.backups, 0o700))
	return s
}

// The server method writes the config file for the named kind of server. If the server belongs to an organisation, the method
// also registers that organisation.
func (c *realCountry) server(name string) *configuredServer {
	listens := "http: " + freeAddress(c.t)
	ofOrganisation := func(setting, id string, settings ...string) *configuredServer {
		c.runLine("--retry 1m prove %s", id)
		return c.configure(name, name, append(settings, setting+": "+id, "trust: trust.txt", "registry: http://"+c.address, listens)...)
	}
	register := func(flags string) string {
		id := c.runLine("org create --rotation ./owner.pem --sign-key ./sign.pem --name Example --domain org.example %s", flags)
		c.runLine("org status --yes --accreditation-key ./accreditation.pem --status active %s", id)
		return id
	}
	const signKey, recipient = "sign-key: sign.pem", "--role recipient --use Marketing:AgeRange"

	switch name {
	case "node":
		return c.node
	case "gate":
		return ofOrganisation("provider", register("--role provider --endpoint https://org.example/"), signKey,
			"revocations: journal/revocations", "min-free: 1MiB", "admin: unix:gate.sock", "backup-dir: gate-backups")
	case "connector":
		printed := c.runLine("connector init --dir ./connector --trust ./trust.txt --name Tea --url https://tea.example/passport " +
			"--redirect-uri https://tea.example/back")
		return ofOrganisation("company", regexp.MustCompile(`did:\S+`).FindString(printed), "sign-key: connector/sign.pem",
			"url: https://tea.example/passport", "api: "+freeAddress(c.t), "admin: unix:connector.sock", "backup-dir: connector-backups",
			"scope-defaults: {purpose: ServiceProvision, life: P365D, retention: P30D}", "scopes: {profile: {}}",
			`applications: {app: {secret-file: connector/app.secret, redirect-uris: ["https://tea.example/back"], scopes: [profile]}}`)
	case "attestor":
		return ofOrganisation("attestor", register(recipient), signKey, "admin: off",
			"kind: mobile", "oidc-issuer: http://"+freeAddress(c.t), "oidc-client-id: dcann")
	case "coalition":
		return ofOrganisation("coalition", register(recipient), signKey, "admin: off", "class: AgeRange,FinancialStatus",
			"questions: "+c.writeFile("questions.json", `{"v": 1, "id": "savings", "every": "quarter", "by": {"age": [18, 30]},
"edges": [0, 1000], "texts": {"en": {"title": "Savings", "age": "Age", "value": "Savings"}}}`))
	case "witness":
		return c.configure(name, "witness", "key: sign.pem", "name: witness.example", "trust: trust.txt", listens)
	case "auditor":
		return c.configure(name, "audit", "key: sign.pem", "name: auditor.example", "trust: trust.txt", listens, "url: http://"+c.address)
	}
	c.t.Fatalf("there are no settings for the %s", name)
	return nil
}

// expectNotReady checks that the node's /readyz fails with an error that contains text.
func (c *realCountry) expectNotReady(text string) {
	c.t.Helper()
	if err := getWithToken("http://"+c.address+"/readyz", ""); !strings.Contains(fmt.Sprint(err), text) {
		c.t.Errorf("/readyz gives %v: expected a failure with %q", err, text)
	}
}

func (s *configuredServer) addSetting(line string) {
	writeText(s.country.t, s.config, textOf(s.config)+line+"\n")
}

// The launch method starts the server, and does not wait.
func (s *configuredServer) launch(flags ...string) {
	s.running = startCommand(s.country.t, nil, append([]string{s.words, "--config", s.config}, flags...)...)
}

// The start method launches the server if it is not running, and waits until it is ready. If needsOthers is set, the method waits
// only until the database file exists.
func (s *configuredServer) start(flags ...string) {
	t := s.country.t
	t.Helper()
	if s.running != nil {
		return
	}

	s.launch(flags...)
	testkit.Eventually(t, s.words+" has opened its data", func() bool {
		if s.needsOthers {
			databases, _ := filepath.Glob(s.data + "/*.db")
			return len(databases) > 0
		}
		return strings.Contains(s.running.CapturedOutput(), "msg=ready")
	})
	time.Sleep(time.Second)
}

func (s *configuredServer) stop() {
	s.running.SignalAndWait(os.Interrupt)
	s.running = nil
}
