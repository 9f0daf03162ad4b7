package demo

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
)

const attestorName = "Example Telecom"

// startAttestor registers an attestor of all kinds, and starts it before a made-up login. It sets $telecom.
func (s *grantStory) startAttestor(ctx context.Context) error {
	issuer, err := serveLogin(ctx, "localhost:0")
	if err != nil {
		return err
	}
	free, err := freeAddresses(1)
	if err != nil {
		return err
	}
	if err := s.register(ctx, "telecom", attestorName, home, "--role attestor --domain "+localhost(free[0])); err != nil {
		return err
	}
	p := s.newProcess("telecom", "attestor", "--attestor", s.vars["telecom"], "--http", free[0], "--data", s.path("telecom"),
		"--sign-key", s.path("telecom-sign.pem"), "--ready-file", s.path("telecom.ready"), "--kind", "mobile,passport,broadband,bank",
		"--oidc-issuer", issuer, "--oidc-client-id", "attestor", "--oidc-require-verified", "--wallet-url", s.walletURL())
	s.fleet.others = append(s.fleet.others, p)
	return start(ctx, p)
}

// aliceShowsHerNumber is the scene of identity links.
func (s *grantStory) aliceShowsHerNumber(ctx context.Context) (err error) {
	if err := s.startAttestor(ctx); err != nil {
		return err
	}
	if err := s.getLink(ctx, "link get --kind mobile --provider $vault $telecom"); err != nil {
		return err
	}
	s.print("$ link=$(curl -sc $jar $site/confirm)\n$ back=$(dcann grant approve --yes $link)")
	if s.vars["link"], err = s.await(ctx, s.expand("$site/confirm"), http.StatusSeeOther); err != nil {
		return err
	}
	if s.vars["back"], err = s.run(ctx, "grant approve --yes $link"+asAlice); err != nil {
		return err
	}
	return s.visit(ctx, s.await, "$back", http.StatusOK, attestorName+": "+madeUpNumber)
}

// getLink runs dcann link get, and logs Alice in at the address that it prints.
func (s *grantStory) getLink(ctx context.Context, line string) error {
	s.print("$ dcann " + line)
	args := strings.Fields(line + " --yes" + asAlice)
	for i := range args {
		args[i] = s.expand(args[i])
	}
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	err := s.fleet.dcann(ctx, writerFunc(func(address string) {
		if err := s.logIn(ctx, strings.TrimSpace(address)); err != nil {
			stop(err)
		}
	}), args...)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

type writerFunc func(string)

func (f writerFunc) Write(p []byte) (int, error) {
	f(string(p))
	return len(p), nil
}

// logIn does what her browser does: it follows the attestor to its login, sends the form, and follows it back.
func (s *grantStory) logIn(ctx context.Context, address string) error {
	answer, err := s.get(ctx, address, "")
	if err != nil {
		return err
	}
	answer.Body.Close()
	browser := s.browser
	browser.CheckRedirect = nil
	if answer, err = browser.PostForm(answer.Header.Get("Location"), url.Values{"account": {"alice"}}); err != nil {
		return err
	}
	defer answer.Body.Close()
	if text, _ := io.ReadAll(io.LimitReader(answer.Body, maxAnswer)); answer.StatusCode != http.StatusOK {
		return fmt.Errorf("the demo's login failed with HTTP status %s: %s", answer.Status, text)
	}
	return nil
}
