package compat

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"strings"
)

var loginAddress = regexp.MustCompile(`http://\S+$`)

// withLogin runs a command with -o json, and logs in to an account of dcann demo login at the address that the command
// prints on its standard error. It returns the command's output.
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
	for lines := bufio.NewScanner(stderr); lines.Scan(); {
		fmt.Fprintln(&said, lines.Text())
		if address := loginAddress.FindString(lines.Text()); address != "" && !tried {
			if login, tried = logIn(address, account), true; login != nil {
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
