package demo

import (
	"context"
	"net/http"
	"strings"
)

// aliceShowsHerNumber demonstrates identity links: Alice shares an attested phone number with the shop.
func (s *useScenes) aliceShowsHerNumber(ctx context.Context) (err error) {
	if err := s.servers.startAttestor(ctx); err != nil {
		return err
	}
	if err := s.getLink(ctx, "link get --kind mobile --provider $vault $telecom"); err != nil {
		return err
	}

	s.sh.print("$ link=$(curl -sc $jar $site/confirm)\n$ back=$(dcann grant approve --yes $link)")
	if s.sh.vars["link"], err = s.browser.await(ctx, s.sh.expand("$site/confirm"), http.StatusSeeOther); err != nil {
		return err
	}
	if s.sh.vars["back"], err = s.sh.run(ctx, "grant approve --yes $link"+asAlice); err != nil {
		return err
	}
	return s.browser.visit(ctx, s.browser.await, "$back", http.StatusOK, attestorName+": "+madeUpNumber)
}

// getLink runs "dcann link get", and logs Alice in at the address that the command prints.
func (s *useScenes) getLink(ctx context.Context, line string) error {
	s.sh.print("$ dcann " + line)
	args := strings.Fields(line + " --yes" + asAlice)
	for i := range args {
		args[i] = s.sh.expand(args[i])
	}

	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	err := s.sh.dcann(ctx, writerFunc(func(address string) {
		if err := s.browser.logIn(ctx, strings.TrimSpace(address)); err != nil {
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
