//go:build e2e && linux

package clitest

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/server"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/jsonlog"
	"github.com/dcann/dcann/internal/testkit/pemtest"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// serverCase describes one kind of server that is built on package server.
type serverCase struct {
	name, command string
	// The settings are YAML. Their paths are relative to a subdirectory of the fixture's directory.
	settings     string
	alias        string // the alternative name of the setting for the server's listen address
	ignoredEnv   string // environment variables that the server must ignore, without the DCANN_ prefix
	probePrefix  string // the path prefix of /livez and /readyz
	organisation string // the ID of the organisation that runs the server, if any
	detectedAs   string // the kind that "dcann config check" reports, if the settings also fit another server

	dir string
}

// serverCases returns a case for each server, and creates the organisations and files that their settings refer to.
func serverCases(t *testing.T, f serverFixture) []serverCase {
	organisation := func(name string, flags ...string) string {
		id := f.mustRun(append([]string{"org", "create", "--rotation", f.file("vault.pem"), "--sign-key", f.file("sign.pem"),
			"--name", name, "--domain", name + ".example", "--role"}, flags...)...)
		f.mustRun("org", "status", "--accreditation-key", f.accreditation, "--status", "active", id)
		return id
	}

	attestor := organisation("attestor", "attestor")
	club := organisation("club", "recipient", "--use", "NonCommercialResearch:AgeRange")

	oidc := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { // a stub is enough, because nobody logs in
		fmt.Fprintf(w, `{"issuer": "http://%s"}`, r.Host)
	}))
	t.Cleanup(oidc.Close)
	writeText(t, f.file("questions.json"), `{"v": 1, "id": "age", "every": "quarter", "by": {"age": [18, 50]}, "edges": [0, 10],
		"texts": {"en": {"title": "Ages", "age": "Age", "value": "Years at work"}}}`)

	const allShort = "CONFIG DATA HTTP LISTEN KEY NAME DIR URL ONCE TLS_CERT LOG_LEVEL READY_FILE SHUTDOWN_DELAY SHUTDOWN_GRACE TRUSTED_PROXIES"
	resolves := "trust: ../trust.txt\nregistry: " + f.registry + "\n"
	signs := resolves + "sign-key: ../sign.pem\nadmin: off\nmonitor: 127.0.0.1:0\ncontact: a@b.example\n"
	cosigns := "trust: ../trust.txt\nkey: ../sign.pem\nname: cosigner.example\n"

	return []serverCase{
		{name: "gate", command: "gate", alias: "listen", ignoredEnv: "LISTEN", probePrefix: "/dcann", organisation: f.vault,
			settings: signs + "min-free: 1MiB\nprovider: " + f.vault},
		{name: "attestor", command: "attestor", alias: "listen", ignoredEnv: "LISTEN", organisation: attestor,
			settings: signs + "kind: mobile\noidc-client-id: a\noidc-issuer: " + oidc.URL + "\nattestor: " + attestor},
		{name: "coalition", command: "coalition", alias: "listen", ignoredEnv: "LISTEN", organisation: club,
			settings: signs + "questions: ../questions.json\nclass: AgeRange\ncoalition: " + club},
		{name: "connector", command: "connector", alias: "listen", ignoredEnv: "LISTEN", organisation: club,
			settings: signs + "url: https://club.example\napi: 127.0.0.1:0\ncompany: " + club +
				"\napplications:\n  web:\n    secret: " + strings.Repeat("s", 32)},
		{name: "resolver", command: "resolver", alias: "http", ignoredEnv: "HTTP READY_FILE SHUTDOWN_GRACE", detectedAs: "wallet",
			settings: resolves + "min-free: 1MiB"},
		{name: "wallet", command: "wallet serve", alias: "http", ignoredEnv: "HTTP SHUTDOWN_GRACE",
			settings: resolves + "min-free: 1MiB\noffers-refresh: 0s"},
		{name: "witness", command: "witness", alias: "listen", ignoredEnv: allShort, settings: cosigns},
		{name: "auditor", command: "audit", alias: "listen", ignoredEnv: allShort, settings: cosigns + "url: " + f.registry},
		{name: "keeper", command: "zone keep", alias: "listen", ignoredEnv: allShort, settings: "dir: ../zone\nkey: ../online.pem"},
	}
}

func (s serverCase) file(name string) string { return filepath.Join(s.dir, name) }

// checkSettings checks that "dcann config check" accepts the server's config file, and that the settings "http" and "listen" are
// aliases.
func (s serverCase) checkSettings(t *testing.T) {
	line := s.command + " --config " + s.file("server.yaml")
	expectOutput(t, nil, "config check "+s.file("server.yaml"), program.ExitOK, "good for an? "+cmp.Or(s.detectedAs, s.name)+"$")
	expectOutput(t, nil, "config check --server "+s.name+" "+s.file("server.yaml"), program.ExitOK, "good for an? "+s.name+"$")
	for _, name := range []string{"http", "listen"} {
		expectOutput(t, nil, line+" --"+name+" nowhere", program.ExitUsage, `"nowhere": expected host:port`)
		expectOutput(t, []string{program.EnvName(s.name+"-"+name) + "=nowhere"}, line, program.ExitUsage, `"nowhere": expected host:port`)
	}
	writeText(t, s.file("both.yaml"), "http: :1\nlisten: :2\n")
	expectOutput(t, nil, s.command+" --config "+s.file("both.yaml"), program.ExitUsage, "is an alias of")
}

// checkUnit checks the generated systemd unit, which must take its paths from the config file and not from the environment.
func (s serverCase) checkUnit(t *testing.T) {
	words := `"?` + strings.ReplaceAll(s.command, " ", `"? "?`) + `"?`
	expectOutput(t, []string{program.EnvName(s.name+"-data") + "=/of-variable"},
		s.command+" systemd-unit --user anna --config "+s.file("server.yaml"), program.ExitOK,
		`^ExecStart=\S+ `+words+` "?--config"? "`+regexp.QuoteMeta(s.file("server.yaml"))+`"$`, `^User=anna$`,
		`^ReadWritePaths="`+regexp.QuoteMeta(s.file("of-file"))+`" `, `^RequiresMountsFor=.*/cert.pem"`, `^ExecReload=.*HUP`)
}

// checkProcess starts the server, replaces its certificate, damages its cache, and stops it. It also checks the precedence of
// settings: flags first, then environment variables, then the config file.
func (s serverCase) checkProcess(t *testing.T) {
	cmd := exec.Command("dcann", append(strings.Fields(s.command), "--ready-file", "of-flag.json")...)
	own := func(setting string) string { return program.EnvName(s.name+"-"+setting) + "=" }
	cmd.Dir = s.dir
	cmd.Env = []string{own("config") + "server.yaml", own("data") + "of-variable", own("ready-file") + "of-variable.json",
		"DCANN_DATA=of-short-variable"}
	for name := range strings.FieldsSeq(s.ignoredEnv) {
		cmd.Env = append(cmd.Env, "DCANN_"+name+"=/wrong")
	}

	cmd.Stdout = io.Discard // an auditor prints its result to stdout
	p := proc.Start(t, cmd)
	await := func(try func() error) {
		t.Helper()
		if err := p.AwaitCondition(t.Context(), try); err != nil {
			t.Fatal(err)
		}
	}

	var ready server.Addresses
	await(func() error { return readJSON(s.file("of-flag.json"), &ready) })

	made, _ := filepath.Glob(s.file("of-*"))
	if fmt.Sprint(made) != fmt.Sprint([]string{s.file("of-flag.json"), s.file("of-variable")}) {
		t.Errorf("the server has made %q: expected the flag's ready file and the variable's directory", made)
	}
	await(func() error { return s.probe(ready, 1) })

	// With an expired certificate (serial number 3), the server stays ready and warns.
	pemtest.WriteCertificateExpiringAt(t, s.file("cert.pem"), s.file("key.pem"), 3, time.Now().Add(-time.Minute))
	const expired = "this server's HTTPS certificate expired on "
	await(func() error {
		return checkResponse(cmp.Or(ready.Monitor, ready.HTTP)+"/readyz", `(?s)^200 ok.*`+expired, 3)
	})
	await(testkit.ConditionAsErrorFunc("the log has the expiry", func() bool { return strings.Contains(p.CapturedOutput(), expired) }))

	// The server survives SIGHUP, and serves a renewed certificate (serial number 2).
	pemtest.WriteCertificate(t, s.file("cert.pem"), s.file("key.pem"), 2)
	p.Signal(syscall.SIGHUP) // if the signal kills the server, the next check fails
	await(testkit.ConditionAsErrorFunc("the log has the signal", func() bool { return strings.Contains(p.CapturedOutput(), `"msg":"reloading"`) }))
	await(func() error { return s.probe(ready, 2) })

	// A damaged cache would make every lookup fail, so /readyz must report the damage.
	if s.organisation != "" {
		damaged := s.file("of-variable/resolver/evidence/" + strings.Repeat("0", 64))
		if err := os.MkdirAll(filepath.Dir(damaged), 0o700); err != nil {
			t.Fatal(err)
		}
		writeText(t, damaged, "x")
		private := `^503 not ready: .*`
		public := `^503 not ready\n$`
		if s.name == "gate" { // a gate stays ready, so that holders can still revoke grants
			private = `^200 ok\nwarning: .*`
			public = `^200 ok\n$`
		}
		await(func() error { return checkResponse(ready.Monitor+"/readyz", private+filepath.Base(damaged), 0) })
		await(func() error { return checkResponse(ready.HTTP+s.probePrefix+"/readyz", public, 2) })
	}

	code := p.SignalAndWait(syscall.SIGTERM)
	if _, err := os.Stat(s.file("of-flag.json")); code != 0 || err == nil {
		t.Errorf("after SIGTERM: %s, %v: expected exit code 0, and no ready file", cmd.ProcessState, err)
	}
	if err := jsonlog.ValidateLines(p.CapturedOutput()); err != nil {
		t.Errorf("the log: %v", err)
	}
}

// The probe method checks the health and metrics endpoints, and expects the certificate with this serial number.
func (s serverCase) probe(ready server.Addresses, serial int64) error {
	patterns := map[string]string{ready.HTTP + s.probePrefix + "/livez": `^200 ok\n$`, ready.HTTP + s.probePrefix + "/readyz": `^200 ok\n$`,
		ready.HTTP + "/metrics": `(?s)^200 .*\ndcann_certificate_expiry_timestamp_seconds.*\ndcann_ready 1\n`}
	if s.organisation != "" {
		patterns[ready.Monitor+"/metrics"] = patterns[ready.HTTP+"/metrics"]
		patterns[ready.HTTP+"/metrics"] = `^4`
		patterns[ready.Monitor+"/readyz"] = `^200 ok\n`
		patterns[ready.HTTP+"/.well-known/dcann-organisation"] = `^200 ` + s.organisation + `\ncontact: a@b.example\n$`
	}
	for url, pattern := range patterns {
		if err := checkResponse(url, pattern, serial); err != nil {
			return err
		}
	}

	if !strings.HasPrefix(ready.HTTP, "https://") {
		return fmt.Errorf("the address is %s: expected https", ready.HTTP)
	}
	return nil
}

// checkResponse gets url, and checks that "STATUS BODY" matches pattern. Over HTTPS, it also checks the certificate's serial
// number.
func checkResponse(url, pattern string, serial int64) error {
	client := &http.Client{Timeout: testkit.WaitTimeout, Transport: &http.Transport{DisableKeepAlives: true,
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	request, err := http.NewRequest(http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	request.Header.Set("X-Request-Id", "probe-1")

	answer, err := client.Do(request)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if id := answer.Header.Get("X-Request-Id"); id != "probe-1" {
		return fmt.Errorf("%s answers with the request ID %q: expected an echo", url, id)
	}

	body, err := io.ReadAll(answer.Body)
	output := fmt.Sprintf("%d %s", answer.StatusCode, body)
	if err != nil || !regexp.MustCompile(pattern).MatchString(output) {
		return fmt.Errorf("%s answers %.300q, %v: expected %s", url, output, err, pattern)
	}
	if answer.TLS != nil && answer.TLS.PeerCertificates[0].SerialNumber.Int64() != serial {
		return fmt.Errorf("%s does not show certificate %d", url, serial)
	}
	return nil
}

// fetchStatusAndBody sends a request, and returns "STATUS BODY", or the error message if the request fails.
func fetchStatusAndBody(method, url, body string) string {
	req, _ := http.NewRequest(method, url, strings.NewReader(body))
	res, err := (&http.Client{Timeout: waitTimeout}).Do(req)
	if err != nil {
		return err.Error()
	}
	defer res.Body.Close()
	text, _ := io.ReadAll(res.Body)
	return fmt.Sprintf("%d %s", res.StatusCode, bytes.TrimSpace(text))
}
