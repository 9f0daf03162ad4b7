package demo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/retry"
)

const maxResponse = 1 << 20

// polling is the retry policy with which the demo waits for a server to start, or for a cache or the root zone to refresh.
var polling = retry.Policy{For: patience, First: 20 * time.Millisecond, Max: 100 * time.Millisecond}

// browser sends Alice's HTTP requests, and keeps her cookies.
type browser struct {
	sh     *shell
	client http.Client
}

func newBrowser(sh *shell) (*browser, error) {
	jar, err := cookiejar.New(nil)
	if err != nil {
		return nil, err
	}
	return &browser{sh: sh, client: http.Client{Jar: jar, Timeout: patience, CheckRedirect: noRedirect}}, nil
}

// noRedirect makes an http.Client return redirects instead of following them, like curl.
func noRedirect(*http.Request, []*http.Request) error {
	return http.ErrUseLastResponse
}

// get sends a request from Alice's browser. The token may be empty.
func (b *browser) get(ctx context.Context, url, token string) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	return b.client.Do(request)
}

// fetch returns the body of a response, and an error unless the response has the wanted status.
func (b *browser) fetch(ctx context.Context, url string, want int) (string, error) {
	answer, err := b.get(ctx, url, "")
	if err != nil {
		return "", err
	}
	defer answer.Body.Close()

	body, err := io.ReadAll(io.LimitReader(answer.Body, maxResponse))
	text := strings.TrimSpace(string(body))
	if err == nil && answer.StatusCode != want {
		err = fmt.Errorf("the demo expected HTTP status %d, got %s: %.300s", want, answer.Status, text)
	}
	return text, err
}

// The method await repeats browser.fetch until that call succeeds.
func (b *browser) await(ctx context.Context, url string, want int) (string, error) {
	return retry.Do(ctx, polling, func() (string, error) { return b.fetch(ctx, url, want) })
}

// awaitText polls url until the response body contains all the texts, whatever the status.
func (b *browser) awaitText(ctx context.Context, url string, texts ...string) (string, error) {
	return retry.Do(ctx, polling, func() (string, error) {
		body, err := b.fetch(ctx, url, http.StatusOK)
		for _, want := range texts {
			if !strings.Contains(body, want) {
				return "", errors.Join(err, fmt.Errorf("the demo expected %.100s at %s, got %.1000s", want, url, body))
			}
		}
		return body, nil
	})
}

// The method visit loads a page of the shop with the given fetcher, and prints the page's first line. It fails unless that line
// ends in the text given as "want".
func (b *browser) visit(ctx context.Context, fetch fetcher, url string, status int, want string) error {
	b.sh.print("$ curl -sb $jar " + url)
	text, err := fetch(ctx, b.sh.expand(url), status)
	if err != nil {
		return err
	}

	line, _, _ := strings.Cut(text, "\n")
	b.sh.print(line)
	if !strings.HasSuffix(line, want) {
		return fmt.Errorf("the demo expected %q, but the shop answered %s", want, text)
	}
	return nil
}

type fetcher func(ctx context.Context, url string, status int) (string, error)

// logIn logs in at the attestor like a browser: it follows the redirect to the login page, submits the form, and follows the
// redirects back.
func (b *browser) logIn(ctx context.Context, address string) error {
	answer, err := b.get(ctx, address, "")
	if err != nil {
		return err
	}
	answer.Body.Close()

	follower := b.client
	follower.CheckRedirect = nil
	if answer, err = follower.PostForm(answer.Header.Get("Location"), url.Values{"account": {"alice"}}); err != nil {
		return err
	}
	defer answer.Body.Close()
	if text, _ := io.ReadAll(io.LimitReader(answer.Body, maxResponse)); answer.StatusCode != http.StatusOK {
		return fmt.Errorf("the demo's login failed with HTTP status %s: %s", answer.Status, text)
	}
	return nil
}
