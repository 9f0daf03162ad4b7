package accreditation_test

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/memnet"
	"github.com/dcann/dcann/node/accreditation"
	"github.com/dcann/dcann/node/accreditation/clerkpage"
	"github.com/dcann/dcann/registry"
)

// requestLogLine matches the log line for a slow or failed request. The logged route is a pattern, so it does not contain the
// link's token.
var requestLogLine = regexp.MustCompile(
	`time=\S+ level=WARN msg="(slow request|request not answered)" route="\w+ /[a-z.{}$/]*" .*\n`)

// startDesk starts the clerk's page for the registry at address, with its data in dir. It returns the page's secret link.
func (c *country) startDesk(address, dir string) (link string, stop func()) {
	t := c.t
	d, err := clerkpage.Open(dir, c.clientOf(address), newDomains(), time.Now)
	c.must(err)
	listener := memnet.Listen()
	link, err = d.WriteLinkFile(listener.Addr())
	c.must(err)

	var log strings.Builder
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- d.Serve(ctx, listener, slog.New(slog.NewTextHandler(&log, nil))) }()

	stop = sync.OnceFunc(func() {
		cancel()
		if err := errors.Join(<-ended, d.Close()); err != nil {
			t.Error(err)
		}
		if rest := requestLogLine.ReplaceAllString(log.String(), ""); rest != "" {
			t.Errorf("the desk has logged %q, want only slow and failed requests", rest)
		}
	})
	t.Cleanup(stop)
	return link, stop
}

// The "browse" helper gets a page, and returns the body. If the form is not nil, the helper posts it instead. The response must
// have the given status, and contain "want". The header arguments are alternating names and values.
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

	res, err := (&http.Client{Transport: memnet.Transport()}).Do(req)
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

// fillIn opens an application's page. It returns the page's URL, and its form filled in with the verdict and the note.
func fillIn(t *testing.T, link string, id registry.ID, verdict, note string) (string, url.Values) {
	page := link + "application?id=" + string(id)
	form := url.Values{"verdict": {verdict}, "note": {note}}
	hidden := regexp.MustCompile(`name="(read|warned)" value="(\w+)"`)
	for _, field := range hidden.FindAllStringSubmatch(browse(t, page, nil, 200, ""), -1) {
		form.Set(field[1], field[2])
	}
	return page, form
}

// download downloads the decision file from the clerk's page, and signs it.
func (c *country) download(link string) *accreditation.DecisionFile {
	c.t.Helper()
	return c.sign([]byte(browse(c.t, link+"decisions.json", nil, 200, "")))
}

// prompt returns the text that is shown to the file's signer.
func prompt(f *accreditation.DecisionFile) string { return strings.Join(f.Describe(), "\n") }
