package demo

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"time"
)

// The story of a grant writes its commands as lines for a shell. So what it prints is what it runs.

// Flags that the printed lines leave out. A reader gets their like from the environment.
const (
	patiently = " --timeout 2m --retry 2m --proof-wait 2m"
	inZone    = " --registry $xz --zone $zone --zone-root $root" + patiently
	asAlice   = " --wallet $dir/alice" + inZone
	asShop    = " --wallet $dir/shop --key $dir/shop-sign.pem" + inZone
)

func (s *grantStory) expand(text string) string {
	return os.Expand(text, func(name string) string { return s.vars[name] })
}

// run runs a command of dcann, and returns its output. Spaces separate the arguments, $name is a variable and stays one
// argument, and "> FILE" at the end saves the output.
func (s *grantStory) run(ctx context.Context, line string) (string, error) {
	command, file, saved := strings.Cut(line, " > ")
	args := strings.Fields(command)
	for i := range args {
		args[i] = s.expand(args[i])
	}
	var out strings.Builder
	if err := s.fleet.dcann(ctx, &out, args...); err != nil {
		name, _, _ := strings.Cut(command, " --")
		return "", fmt.Errorf("dcann %s: %w", name, err)
	}
	if saved {
		return "", os.WriteFile(s.expand(file), []byte(out.String()), 0o600)
	}
	return strings.TrimSpace(out.String()), nil
}

// runAll runs commands, and stops at the first error.
func (s *grantStory) runAll(ctx context.Context, lines ...string) error {
	for _, line := range lines {
		if _, err := s.run(ctx, line); err != nil {
			return err
		}
	}
	return nil
}

// alice prints commands, and runs them with her wallet.
func (s *grantStory) alice(ctx context.Context, lines ...string) error {
	for _, line := range lines {
		s.print("$ dcann " + line)
		if _, err := s.run(ctx, line+asAlice); err != nil {
			return err
		}
	}
	return nil
}

func (s *grantStory) print(text string) {
	fmt.Fprintf(s.out, "   %s\n", strings.ReplaceAll(text, "\n", "\n   "))
}

// get sends a request from Alice's browser. token may be empty.
func (s *grantStory) get(ctx context.Context, url, token string) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	return s.browser.Do(request)
}

// fetch returns the text of an answer, and an error unless it has the status want.
func (s *grantStory) fetch(ctx context.Context, url string, want int) (string, error) {
	answer, err := s.get(ctx, url, "")
	if err != nil {
		return "", err
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(io.LimitReader(answer.Body, maxAnswer))
	text := strings.TrimSpace(string(body))
	if err == nil && answer.StatusCode != want {
		err = fmt.Errorf("the demo expected HTTP status %d, got %s: %.300s", want, answer.Status, text)
	}
	return text, err
}

// await is fetch for an answer that comes only after a refresh of a cache or of the zone.
func (s *grantStory) await(ctx context.Context, url string, want int) (string, error) {
	for end := time.Now().Add(patience); ; time.Sleep(100 * time.Millisecond) {
		if text, err := s.fetch(ctx, url, want); err == nil || ctx.Err() != nil || time.Now().After(end) {
			return text, err
		}
	}
}
