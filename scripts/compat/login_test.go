package compat

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"strings"
)

// withLogin runs a command with -o json, and logs in to an account of dcann demo login at the address that the command
// gives as a message on its standard error. It returns the command's output.
func (u *user) withLogin(ctx context.Context, account string, args []string) (string, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var stdout, said strings.Builder
	cmd := u.command(ctx, u.program, append(args, "-o", "json")...)
	cmd.Stdout = &stdout
	stderr, err := cmd.StderrPipe()
	if err != nil {
		return "", err
	}
	if err := cmd.Start(); err != nil {
		return "", err
	}
	login, tried := errors.New("it printed no address to log in at"), false
	var note struct{ Message string }
	for notes := json.NewDecoder(io.TeeReader(stderr, &said)); notes.Decode(&note) == nil; {
		if strings.HasPrefix(note.Message, "http://") && !tried {
			if login, tried = logIn(note.Message, account), true; login != nil {
				cancel()
			}
		}
	}
	if err := errors.Join(login, cmd.Wait()); err != nil {
		return "", fmt.Errorf("%s: %w\n%s", cmd, err, &said)
	}
	return stdout.String(), nil
}

// logIn does what a person does in her browser.
func logIn(address, account string) error {
	jar, _ := cookiejar.New(nil)
	browser := &http.Client{Jar: jar, Timeout: patience}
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
