package errtext_test

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/fetch"
	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wire"
)

func failure[T any](_ T, err error) error { return err }

// reply returns an unstarted server that always sends the same response.
func reply(t *testing.T, status int, body string, header ...string) *httptest.Server {
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		for i := 0; i < len(header); i += 2 {
			w.Header().Set(header[i], header[i+1])
		}
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}))
	s.Config.ErrorLog = log.New(io.Discard, "", 0)
	t.Cleanup(s.Close)
	return s
}

func started(s *httptest.Server) string {
	s.Start()
	return s.URL
}

// askRegistry sends a request with the registry client, and returns its error. transport may be nil.
func askRegistry(t *testing.T, base string, transport http.RoundTripper) error {
	c, err := client.New(base, client.Options{Transport: transport})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	return failure(c.Registry(t.Context()))
}

// nodeSays returns the client's error for a 503 problem document with the given detail and cause code.
func nodeSays(t *testing.T, detail, code string) error {
	body := fmt.Sprintf(`{"type":"%sunavailable","status":503,"detail":%q,"cause":%q}`, wire.ProblemBase, detail, code)
	return askRegistry(t, started(reply(t, 503, body, "Content-Type", wire.TypeProblem)), nil)
}

func askZone(t *testing.T, s *httptest.Server) error {
	return failure(federation.SourceAt(started(s), client.NewTransport()).Open(t.Context(), federation.TimestampFile))
}

type causeCase struct {
	err  error
	want string
}

func fileErrors(t *testing.T) []causeCase {
	dir := t.TempDir()
	file := filepath.Join(dir, "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	failedWrite := func(errno syscall.Errno) error { return &fs.PathError{Op: "write", Path: file, Err: errno} }

	return []causeCase{
		{failure(os.ReadFile(file + ".missing")), "no such file or directory"},
		{failure(os.ReadFile(dir)), "is a directory"},
		{failure(os.ReadFile(filepath.Join(file, "below"))), "not a directory"},
		{fs.ErrNotExist, "file does not exist"},
		{failedWrite(syscall.ENOSPC), "no space left on device"},
		{failedWrite(syscall.EROFS), "read-only file system"},
		{failedWrite(syscall.EACCES), "permission denied"},
		{failedWrite(syscall.EPERM), "operation not permitted"},
		{failedWrite(syscall.EIO), "input/output error"},
		{failedWrite(syscall.EMFILE), "too many open files"},
	}
}

func tlsErrors(t *testing.T) []causeCase {
	secure := reply(t, 200, "")
	secure.StartTLS()
	mutual := reply(t, 200, "")
	mutual.TLS = &tls.Config{ClientAuth: tls.RequireAnyClientCert, MaxVersion: tls.VersionTLS13}
	mutual.StartTLS()

	trusting := func(change func(*tls.Config)) *http.Transport {
		transport := secure.Client().Transport.(*http.Transport).Clone()
		change(transport.TLSClientConfig)
		return transport
	}
	late := trusting(func(c *tls.Config) { c.Time = func() time.Time { return time.Now().AddDate(200, 0, 0) } })
	misnamed := trusting(func(c *tls.Config) { c.ServerName = "other.test" })

	anonymous, err := tls.Dial("tcp", mutual.Listener.Addr().String(), trusting(func(*tls.Config) {}).TLSClientConfig)
	if err != nil {
		t.Fatal(err)
	}
	defer anonymous.Close()

	return []causeCase{
		{askRegistry(t, secure.URL, nil), "this machine does not trust the authority of its certificate"},
		{askRegistry(t, secure.URL, late), "its certificate has expired, or this machine's clock is wrong"},
		{askRegistry(t, secure.URL, misnamed), "its certificate is for another name"},
		{failure(io.ReadAll(anonymous)), "it does not accept this machine's certificate"},
		{askRegistry(t, strings.Replace(secure.URL, "https", "http", 1), nil), "it speaks only https"},
		{askRegistry(t, strings.Replace(started(reply(t, 200, "")), "http", "https", 1), nil), "it does not speak https"},
	}
}

func networkErrors(t *testing.T) []causeCase {
	closed := testkit.FreeAddress(t)
	viaProxy := func(proxy string) error {
		transport := outbound.NewTransport(nil)
		transport.Proxy = func(*http.Request) (*url.URL, error) { return url.Parse(proxy) }
		return askRegistry(t, "https://"+closed, transport)
	}

	offline := &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) { return nil, io.EOF }}
	dialOffline := (&net.Dialer{Resolver: offline}).Dial
	expired, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()

	return []causeCase{
		{askRegistry(t, "http://"+closed, nil), "connection refused"},
		{askRegistry(t, "https://"+closed, fetch.NewTransport(nil)), "its address is not public"},
		{viaProxy("http://" + closed), "this machine cannot connect to its proxy"},
		{viaProxy(started(reply(t, 403, ""))), "this machine's proxy refuses the connection"},
		{viaProxy(started(reply(t, 502, ""))), "this machine's proxy has not reached it"},
		{failure(dialOffline("tcp", "empty..label:443")), "DNS has no address for its name"},
		{failure(dialOffline("tcp", "registry.test:443")), "this machine's DNS lookup has failed"},
		{failure(new(net.Dialer).DialContext(expired, "tcp", closed)), "no answer in time"},
	}
}

func responseErrors(t *testing.T) []causeCase {
	// The anyName transport connects to this server, whatever the request's host name.
	notFound := reply(t, 404, "<html>", "Content-Type", "text/html")
	notFound.Start()
	anyName := &http.Transport{DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, notFound.Listener.Addr().String())
	}}

	gate := reply(t, 401, `{"reason":"unauthorised","detail":"the token has expired"}`,
		"Content-Type", wire.TypeProblem, vault.HeaderGate, "1")
	refusal, err := http.Get(started(gate))
	if err != nil {
		t.Fatal(err)
	}

	return []causeCase{
		{askZone(t, reply(t, 302, "", "Location", "/elsewhere")), "it answers with a redirect"},
		{askZone(t, reply(t, 200, "<html>", "Content-Type", "text/html")), "it answers with a web page"},
		{askZone(t, reply(t, 403, "")), "status 403"},
		{askZone(t, reply(t, 500, "")), "status 500"},
		{askRegistry(t, started(reply(t, 502, "<html>", "Content-Type", "text/html")), nil), "status 502"},
		{askRegistry(t, "http://timeout.example", anyName), "status 404"},
		{vault.Refusal(refusal), ""},
		{proof.ErrStale, "its seal is too old, or this machine's clock is ahead"},
		{proof.ErrNoQuorum, "the checkpoint lacks cosignatures from witnesses"},
	}
}

// remoteErrors returns errors sent by a server. Only the cause code matters, and the detail text is ignored.
func remoteErrors(t *testing.T) []causeCase {
	return []causeCase{
		{nodeSays(t, "other words", "no-leader"), "its node has no leader"},
		{nodeSays(t, "other words", "disk-full"), "no space left on device"},
		{nodeSays(t, "other words", "status-502"), "status 502"},
		{nodeSays(t, "other words", "of-a-later-release"), ""},
		{nodeSays(t, "Just in time Ltd has no leader: connection refused, status 502", ""), ""},
	}
}

// The type reworded wraps an error and replaces its message.
type reworded struct{ error }

func (reworded) Error() string   { return "other words" }
func (r reworded) Unwrap() error { return r.error }

// Monitoring systems match these public texts, so the test compares them exactly.
func TestPublicCauseTextsOfCommonErrorsAreStable(t *testing.T) {
	for _, cases := range []func(*testing.T) []causeCase{fileErrors, tlsErrors, networkErrors, responseErrors, remoteErrors} {
		for _, tc := range cases(t) {
			if got := errtext.PublicCause(tc.err); got != tc.want || tc.err == nil {
				t.Errorf("the cause of %q is %q, want %q", tc.err, got, tc.want)
				continue
			}

			flattened := registry.Errorf(registry.Unavailable, "%v", reworded{tc.err})
			if got := errtext.PublicCause(grant.Errorf(vault.Unreachable, "%v", flattened)); got != tc.want {
				t.Errorf("after rewording, the cause of %q is %q, want %q", tc.err, got, tc.want)
			}
		}
	}
}

func TestCauseIsNotInferredFromMessageText(t *testing.T) {
	const words = "no leader in time, connection refused: the file is damaged, status 503"
	for _, err := range []error{errors.New(words), registry.Errorf(registry.Unavailable, "%s", words)} {
		if got := errtext.PublicCause(err); got != "" {
			t.Errorf("the cause of a %T is %q, want none", err, got)
		}
	}
}

// Existing callers choose retries and statuses with errors.Is and KindOf, so attaching a cause must not change those results.
func TestAttachingCauseDoesNotAffectErrorMatching(t *testing.T) {
	inner := fmt.Errorf("%w: %w", registry.Conflict, context.DeadlineExceeded)
	err := registry.Errorf(registry.Unavailable, "%v", inner)
	if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, registry.Conflict) {
		t.Error("registry.Errorf wraps its argument")
	}
	if kind := registry.KindOf(grant.Errorf(vault.Unreachable, "%v", err)); kind != registry.Internal {
		t.Errorf("grant.Errorf lets the kind %s through", kind)
	}
}
