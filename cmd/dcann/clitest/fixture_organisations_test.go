package clitest

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
)

// The applicants type is a registry with companies that apply for accreditation. The companies share one domain. The file that
// proves ownership of that domain lists them all.
type applicants struct {
	*person
	key, domain string
	domainFile  atomic.Pointer[string]
}

func newApplicants(t *testing.T) *applicants {
	address, key := devNode(t)
	a := &applicants{person: newPerson(t, address, "org.pem"), key: key}
	a.domainFile.Store(new("contact: anna@firm.example"))
	a.domain = localDomain(t, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, *a.domainFile.Load()) })
	return a
}

// localDomain starts a web server, and returns its domain as localhost:PORT.
func localDomain(t testing.TB, h http.HandlerFunc) string {
	site := newServer(h)
	t.Cleanup(site.Close)
	return strings.Replace(site.URL, "http://127.0.0.1", "localhost", 1)
}

func neverAnswers(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }

// The apply method registers a company, and adds its identifier to the domain file.
func (a *applicants) apply(name string, flags ...string) string {
	if !slices.Contains(flags, "--domain") {
		flags = append([]string{"--domain", a.domain}, flags...)
	}
	id := a.mustRun(append([]string{"org", "create", "--rotation", a.file("org.pem"), "--name", name, "--role", "recipient",
		"--use", "Marketing:Age"}, flags...)...)
	a.domainFile.Store(new(*a.domainFile.Load() + "\n" + id))
	return id
}

func (a *applicants) update(id string, flags ...string) {
	a.mustRun(append([]string{"org", "update", "--yes", "--key", a.file("org.pem"), id}, flags...)...)
}

func (a *applicants) setStatus(id, status string) {
	a.mustRun("org", "status", "--yes", "--accreditation-key", a.key, "--status", status, id)
}

// expect runs a command, and checks its exit code and that its output matches pattern.
func (a *applicants) expect(code int, pattern string, args ...string) {
	a.t.Helper()
	got, stdout, stderr := a.run(a.t.Context(), args...)
	if got != code || !regexp.MustCompile(pattern).MatchString(stderr+"\n"+stdout) {
		a.t.Errorf("dcann %s: exit code %d: expected %d, and %s in\n%s\n%s", args, got, code, pattern, stderr, stdout)
	}
}

// requestLogLine matches the server log line for a slow or failed request. The link to the clerk page contains a secret. The log
// line does not reveal that secret, because it shows the route pattern instead of the path.
var requestLogLine = regexp.MustCompile(`time=\S+ level=WARN msg="(slow request|request not answered)" route="\w+ /[a-z.{}$/]*" .*\n`)

// startClerkPage runs "dcann org desk", and returns the clerk page's link.
func startClerkPage(t testing.TB, registry, dir, address string, flags ...string) (link string, stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan string)
	go func() {
		var output strings.Builder
		args := append([]string{"org", "desk", "--registry", registry, "--data", dir, "--http", address}, flags...)
		run(ctx, args, nil, &output, &output, nil)
		ended <- output.String()
	}()

	stop = sync.OnceFunc(func() {
		cancel()
		output := requestLogLine.ReplaceAllString(<-ended, "")
		if output != "open the link in "+dir+"/link.txt\n" {
			t.Errorf("the desk has said %q: expected only where its link is", output)
		}
	})
	t.Cleanup(stop)

	testkit.RetryUntilOK(t, func() error {
		text, _ := os.ReadFile(dir + "/link.txt")
		link = strings.TrimSpace(string(text))
		res, err := http.Get(link + "desk.css")
		if err == nil {
			res.Body.Close()
		}
		return err
	})
	return link, stop
}

// browse sends a GET request, or a POST if form is not nil. It checks that the response has the given status, and that the body
// contains the text "want". The header arguments alternate between names and values.
func browse(t testing.TB, address string, form url.Values, status int, want string, header ...string) string {
	t.Helper()
	req, _ := http.NewRequest(http.MethodGet, address, strings.NewReader(form.Encode()))
	if form != nil {
		req.Method = http.MethodPost
		req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	for i := 0; i < len(header); i += 2 {
		req.Header.Set(header[i], header[i+1])
	}

	req.Host = req.Header.Get("Host")
	req.Close = true

	res, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	body, _ := io.ReadAll(res.Body)
	if res.StatusCode != status || !strings.Contains(string(body), want) {
		t.Errorf("%s: status %d: expected %d, and %q in\n%s", address, res.StatusCode, status, want, body)
	}
	return string(body)
}

// fillIn opens an application on the clerk page. It returns the page's URL, and the form filled in with verdict and note.
func fillIn(t *testing.T, link, id, verdict, note string) (string, url.Values) {
	page := link + "application?id=" + id
	form := url.Values{"verdict": {verdict}, "note": {note}}
	hidden := regexp.MustCompile(`name="(read|warned)" value="(\w+)"`)
	for _, field := range hidden.FindAllStringSubmatch(browse(t, page, nil, 200, ""), -1) {
		form.Set(field[1], field[2])
	}
	return page, form
}

// registeredProvider is a provider with the signing key old.pem and two endpoints.
type registeredProvider struct {
	*person
	id, accreditation string
}

func registerProvider(t *testing.T) registeredProvider {
	address, accreditation := devNode(t)
	p := newPerson(t, address, "owner.pem", "old.pem", "new.pem")
	id := p.mustRun("org", "create", "--rotation", p.file("owner.pem"), "--sign-key", p.file("old.pem"),
		"--name", "Vault", "--role", "provider", "--endpoint", "https://a.example/,https://b.example/")
	return registeredProvider{p, id, accreditation}
}

// runLine runs a command line. It replaces DID with the provider's identifier, and ./NAME with a file in the provider's
// directory.
func (p registeredProvider) runLine(line string) commandResult {
	args := strings.Fields(strings.ReplaceAll(line, " DID", " "+p.id))
	for i, arg := range args {
		args[i] = strings.ReplaceAll(arg, "./", p.dir+"/")
	}
	code, stdout, stderr := p.run(p.t.Context(), args...)
	return commandResult{t: p.t, code: code, stdout: stdout, stderr: stderr}
}
