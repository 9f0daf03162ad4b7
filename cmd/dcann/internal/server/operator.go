package server

import (
	"context"
	"encoding/json/v2"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/server/process"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/service"
	"github.com/dcann/dcann/internal/silence"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
)

// Operator calls a running server at its operator's socket.
type Operator struct {
	Backups process.BackupSettings // of the server

	retry        time.Duration
	timeout      time.Duration // how long the server may be silent
	name, socket string
}

// Operator completes the settings, and returns a caller of the running server. The error is a usage error.
func (s *Settings) Operator() (*Operator, error) {
	socket, err := s.Socket()
	if err != nil {
		return nil, err
	}
	return &Operator{s.Backups, s.Session.Retry, s.Session.Timeout, s.kind.Name, socket}, nil
}

// Socket completes the settings, and returns the path of the running server's socket. The error is a usage error.
func (s *Settings) Socket() (string, error) {
	if err := s.Configure(); err != nil {
		return "", err
	}
	switch err := s.checkSocket(); {
	case s.org.admin == "" && s.Service.Data == "":
		return "", program.Usagef("cannot tell which server to contact: give the --config, "+
			"--data or --admin that the %s was started with", s.kind.Name)
	case err != nil:
		return "", err
	case s.socket() == "":
		return "", program.Usagef("this command needs the server's admin socket, but the setting 'admin' is off")
	}
	return s.socket(), nil
}

// Call posts to a path, which may have a query, and decodes the answer into out. It repeats a call that ends as
// Unavailable for as long as --retry says. The server answers with Answer.
func (o *Operator) Call(ctx context.Context, path string, out any) error {
	answer, err := o.Stream(ctx, path)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	return json.UnmarshalRead(answer.Body, out)
}

// Stream is Call for an answer that is no JSON. The caller closes its body.
func (o *Operator) Stream(ctx context.Context, path string) (*http.Response, error) {
	for end := time.Now().Add(o.retry); ; {
		answer, err := o.call(ctx, path)
		if !errors.Is(err, registry.Unavailable) || time.Now().After(end) {
			return answer, err
		}
		if !timeutil.Sleep(ctx, 500*time.Millisecond) {
			return nil, err
		}
	}
}

func (o *Operator) call(ctx context.Context, path string) (*http.Response, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+o.name+path, nil)
	if err != nil {
		return nil, err
	}

	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		return outbound.Dial(new(net.Dialer), ctx, "unix", o.socket)
	}
	answer, err := silence.Transport{Next: &http.Transport{DisableKeepAlives: true, DialContext: dial}, Limit: o.timeout}.RoundTrip(r)
	if err != nil {
		return nil, registry.Errorf(registry.Unavailable,
			"no %s answers at its operator's socket: %v: check that it is running as this user and with this --data", o.name, err)
	}
	if answer.StatusCode == http.StatusOK {
		return answer, nil
	}

	defer answer.Body.Close()
	why, _ := io.ReadAll(io.LimitReader(answer.Body, 4<<10)) // the status says enough without it
	if answer.StatusCode == http.StatusServiceUnavailable {
		return nil, registry.Errorf(registry.Unavailable, "%s", strings.TrimSpace(string(why)))
	}
	return nil, errors.New(strings.TrimSpace(string(why)))
}

// Answer returns the handler of a call of an Operator. The call may take any time.
func Answer[T any](do func(*http.Request) (T, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		deadlines := http.NewResponseController(w)
		_ = errors.Join(deadlines.SetReadDeadline(time.Time{}), deadlines.SetWriteDeadline(time.Time{})) // else the answer is lost
		result, err := do(r)
		service.NoteFailure(r, err)
		switch {
		case errors.Is(err, registry.Unavailable):
			Text(w, http.StatusServiceUnavailable, err.Error())
		case err != nil:
			Text(w, http.StatusConflict, err.Error())
		default:
			_ = json.MarshalWrite(w, result) // an error means that the operator has gone
		}
	}
}
