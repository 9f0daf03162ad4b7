//go:build e2e

package compat

import (
	"context"
	"errors"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"strings"

	"github.com/dcann/dcann/internal/testkit/proc"
)

// withLogin runs a command that prints a login URL on stderr, logs in there as account, and returns the command's JSON
// output.
func (u *scriptRunner) withLogin(ctx context.Context, account string, args []string) (string, error) {
	var stdout strings.Builder
	cmd := u.command(u.program, append(args, "-o", "json")...)
	cmd.Stdout = &stdout
	p := proc.Start(u.t, cmd)

	var note []string
	err := p.AwaitCondition(ctx, func() error {
		if note = loginNote.FindStringSubmatch(p.CapturedOutput()); note == nil {
			return errors.New("it prints no address to log in at")
		}
		return nil
	})
	if err != nil {
		return "", err
	}

	if err := logIn(strings.ReplaceAll(note[1], `\u0026`, "&"), account); err != nil {
		return "", err
	}
	if p.WaitForExitCode() != 0 {
		return "", errors.New(p.Describe())
	}
	return stdout.String(), nil
}

var loginNote = regexp.MustCompile(`"message": ?"(http://[^"]+)"`)

// logIn submits the form that "dcann demo login" serves, as a browser would.
func logIn(address, account string) error {
	jar, _ := cookiejar.New(nil)
	browser := &http.Client{Jar: jar, Timeout: stepTimeout}
	form, err := browser.Get(address)
	if err != nil {
		return err
	}
	form.Body.Close()
	back, err := browser.PostForm(form.Request.URL.String(), url.Values{"account": {account}})
	if err != nil {
		return err
	}
	return back.Body.Close()
}
