// Package upstream is the gate's client for an upstream: an existing storage server behind the gate. That can be a WebDAV server,
// a Solid server, or any store that speaks GET, PUT and DELETE. Start reading at Client.
//
// The gate decides who may do what. This package makes sure that the upstream learns nothing about the gate's client except the
// request itself, and that the client learns nothing about the upstream except the file. Client.Put and Client.Delete verify what
// the upstream does. Client.VerifyListAndDelete tests the upstream's listings and deletions, and Client.RunCompatibilityChecks
// also reports the upstream's quirks.
//
// A path is decoded, clean and relative, such as "s/k3v/a b.json". A folder's path ends in a slash.
package upstream

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/pemfile"
	"github.com/dcann/dcann/internal/retry"
	"github.com/dcann/dcann/internal/stall"
)

// DefaultTimeout is the default of Options.Timeout.
const DefaultTimeout = time.Minute

const (
	maxPath       = 2048
	maxCredential = 16 << 10 // bytes of Options.AuthorizationFile
)

var (
	// ErrPath means that a path is not clean, or contains a name that has a special meaning to the upstream. It is the client's
	// fault, and no request was sent.
	ErrPath = errors.New("this name cannot be used in the vault")
	// ErrTimeout means that the upstream made no progress for Options.Timeout.
	ErrTimeout = errors.New("the vault does not answer: its upstream storage server timed out")
)

// Options configures a Client. All fields are optional.
type Options struct {
	// AuthorizationFile is the file that holds the gate's credential for the upstream, as an Authorization header value. It is
	// read again when it changes.
	AuthorizationFile string
	// Transport defaults to one that keeps many idle connections and uses no proxy.
	Transport http.RoundTripper
	// Timeout is how long a request may make no progress. There is no limit on a transfer that keeps making progress.
	Timeout time.Duration
	// SpoolDir is the directory in which an upload is buffered completely, if its length is unknown or the upstream does not
	// support MOVE. The default is os.TempDir.
	SpoolDir string
}

// Client is a client for one upstream. It is safe for concurrent use.
//
// Its errors wrap storage.ErrFull if the upstream has no space. The errors are meant for the provider's server log: they never
// contain the credential, but may contain the upstream's address.
type Client struct {
	base       url.URL // the URL's path ends in a slash
	options    Options
	credential *pemfile.WatchedFile[string]
	writes     *writeState
	trial      *trial // set only in the copy of the Client that a trial uses
}

// New returns a client for the upstream at rootURL. It sends no request.
func New(rootURL string, o Options) (*Client, error) {
	u, err := url.Parse(strings.TrimSpace(rootURL))
	isHTTP := err == nil && (u.Scheme == "http" || u.Scheme == "https")
	onlyHostAndPath := isHTTP && u.User == nil && !strings.ContainsAny(rootURL, "?#")
	if !onlyHostAndPath || u.Host == "" {
		return nil, errors.New("the upstream URL is invalid: write the upstream as https://HOST/PATH/, without user, password, " +
			"query or fragment")
	}

	if !strings.HasSuffix(u.Path, "/") {
		u = u.JoinPath("/")
	}
	u.Path = "/" + strings.TrimPrefix(u.Path, "/")
	u.RawPath = u.EscapedPath()

	credential, err := o.watchCredential()
	if err != nil {
		return nil, err
	}

	o.Timeout = cmp.Or(o.Timeout, DefaultTimeout)
	if o.Transport == nil {
		t := outbound.NewTransport(nil)
		t.Proxy = nil
		t.MaxIdleConnsPerHost = 256
		t.TLSHandshakeTimeout = o.Timeout
		// Apache and Node close an idle connection after 5 s, so the gate closes it sooner. If the server closed a connection
		// just as an upload began, the upload could not be retried.
		t.IdleConnTimeout = 4 * time.Second
		o.Transport = outbound.WrapWithFailover(t)
	}
	return &Client{base: *u, options: o, credential: credential, writes: &writeState{locks: map[string]chan struct{}{}}}, nil
}

// watchCredential loads the credential file, and reloads it when it changes. A file that is empty from the start is accepted. A
// file that becomes empty later is an error, because it is probably being rewritten.
func (o Options) watchCredential() (*pemfile.WatchedFile[string], error) {
	hadCredential := false
	return pemfile.Watch(o.AuthorizationFile, func() (string, error) {
		credential, err := o.readCredential()
		if err != nil {
			return "", err
		}
		if credential == "" && hadCredential {
			return "", fmt.Errorf("upstream-auth-file: %w", cause.FileEmpty)
		}

		hadCredential = credential != ""
		return credential, nil
	})
}

func (o Options) readCredential() (string, error) {
	if o.AuthorizationFile == "" {
		return "", nil
	}
	text, err := input.ReadFile(o.AuthorizationFile, maxCredential)
	if err != nil {
		return "", fmt.Errorf("upstream-auth-file: %w", err)
	}

	credential := strings.TrimSpace(string(text))
	if strings.ContainsFunc(credential, unicode.IsControl) || !utf8.ValidString(credential) {
		return "", errors.New(`the credential for the upstream must be one line of UTF-8, such as "Bearer …" or "Basic …"`)
	}
	return credential, nil
}

// AuthFileWarnings returns a warning if Options.AuthorizationFile has become unusable.
func (v *Client) AuthFileWarnings() []string { return v.credential.Warnings("upstream-auth-file") }

// CheckPath returns ErrPath for a path that the methods of Client reject.
func CheckPath(path string) error {
	trimmed := strings.TrimSuffix(path, "/")
	hasReserved := slices.ContainsFunc(strings.Split(trimmed, "/"), reserved)
	if len(path) > maxPath || !fs.ValidPath(trimmed) || hasReserved {
		return fmt.Errorf("%w: %.80q", ErrPath, path)
	}
	return nil
}

// The function reserved reports whether a file with this name could change the upstream's access control, as Solid's .acl files
// and Apache's .htaccess do. It also matches other spellings that a server would treat as such a name. Windows ignores case,
// trailing dots and spaces, and the suffix "::$DATA". Solid servers store the resource "x" in a file such as "x$.ttl".
func reserved(name string) bool {
	name = strings.ToLower(strings.TrimRight(name, ". "))
	if name == "" || strings.Contains(name, "$.") || strings.Contains(name, ":$") {
		return true
	}
	if strings.ContainsFunc(name, func(r rune) bool { return r == '\\' || unicode.IsControl(r) }) {
		return true
	}
	return slices.ContainsFunc(reservedEndings, func(ending string) bool { return strings.HasSuffix(name, ending) })
}

var reservedEndings = []string{".acl", ".acr", ".meta", ".htaccess"}

// urlOf returns the URL of a path. It escapes each segment separately, so that semicolons are escaped too: some servers
// truncate a name at a semicolon.
func (v *Client) urlOf(path string) *url.URL {
	names := strings.Split(path, "/")
	for i, name := range names {
		names[i] = url.PathEscape(name)
	}
	u := v.base
	u.Path += path
	u.RawPath += strings.Join(names, "/")
	return &u
}

type request struct {
	method, path string
	header       http.Header // Client.send adds more headers
	body         io.Reader   // nil for none
	length       int64       // length of the body; -1 if unknown
}

// send makes a request, and follows no redirect. The caller must close the response body. Once the response body is closed,
// r.body is not read again.
func (v *Client) send(ctx context.Context, r request) (*http.Response, error) {
	if v.trial != nil {
		return v.trial.sendWithRetry(ctx, r, v.sendOnce)
	}
	return v.sendOnce(ctx, r)
}

func (v *Client) sendOnce(ctx context.Context, r request) (*http.Response, error) {
	if r.header == nil {
		r.header = http.Header{}
	}
	// Without this header, the transport would request gzip and decompress the response.
	r.header["Accept-Encoding"] = []string{"identity"}
	r.header["User-Agent"] = []string{"dcann-gate"}
	if credential := v.credential.Value(); credential != "" {
		r.header["Authorization"] = []string{credential}
	}

	body := &upload{from: r.body}
	req := &http.Request{Method: r.method, URL: v.urlOf(r.path), Header: r.header}
	if r.body != nil && r.length != 0 {
		req.Body = io.NopCloser(body)
		req.ContentLength = r.length
	} else {
		// A request can fail because the server has just closed the idle connection. The Idempotency-Key entry makes net/http
		// retry in that case, whatever the method. Its nil value keeps the header from being sent.
		r.header["Idempotency-Key"] = nil
	}

	transport := stall.IdleTimeoutTransport{Next: v.options.Transport, Limit: v.options.Timeout, StallError: ErrTimeout}
	resp, err := transport.RoundTrip(req.WithContext(ctx))
	if err != nil {
		return nil, fmt.Errorf("%s at the upstream: %w", r.method, cmp.Or(body.end(), err))
	}

	resp.Body = responseBody{resp.Body, body}
	return resp, nil
}

// The status method makes a request, and returns only the response's status. The resource may have a WebDAV lock, as when two
// uploads create the same folder. In that case, the method retries for a few seconds, provided that the request has no body.
func (v *Client) status(ctx context.Context, r request) (int, error) {
	locked := errors.New("locked")
	policy := retry.Policy{For: 5 * time.Second, First: 5 * time.Millisecond, Max: 3 * time.Second, If: retry.IfErrorIs(locked)}
	status, err := retry.Do(ctx, policy, func() (int, error) {
		resp, err := v.send(ctx, r)
		if err != nil {
			return 0, err
		}
		discard(resp)
		if resp.StatusCode == http.StatusLocked && r.body == nil {
			return resp.StatusCode, locked
		}
		return resp.StatusCode, nil
	})
	if errors.Is(err, locked) {
		return status, ctx.Err()
	}
	return status, err
}

// discard drains a short response body and closes it, so that the connection can be reused.
func discard(resp *http.Response) {
	_, _ = io.CopyN(io.Discard, resp.Body, 16<<10)
	_ = resp.Body.Close()
}

// The function unexpected returns the error for a status that is not the client's fault.
func unexpected(method string, status int) error {
	err := fmt.Errorf("the upstream answered %s with %d %s", method, status, http.StatusText(status))
	switch {
	case status == http.StatusInsufficientStorage:
		return fmt.Errorf("%w: %w", storage.ErrFull, err)
	case status == http.StatusUnauthorized, status == http.StatusForbidden:
		return fmt.Errorf("%w: check the gate's credential for the upstream storage server, "+
			"and the permissions of that account", err)
	case status/100 == 3:
		return fmt.Errorf("%w: the gate follows no redirect, so put the storage server's final URL in the setting 'upstream'", err)
	}
	return err
}

// The function succeeded reports whether a status means success. Status 207 is not a success, because it lists the parts of a
// write that failed.
func succeeded(status int) bool { return status/100 == 2 && status != http.StatusMultiStatus }
