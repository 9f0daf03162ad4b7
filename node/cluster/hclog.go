package cluster

import (
	"context"
	"fmt"
	"io"
	"log/slog"

	"github.com/hashicorp/go-hclog"

	"github.com/dcann/dcann/internal/plumbing/errtext"
)

// RaftLogger returns a logger for hashicorp/raft and its transport. It writes to log.
func RaftLogger(log *slog.Logger) hclog.Logger {
	l := hclog.NewInterceptLogger(&hclog.LoggerOptions{Name: "raft", Level: hclog.Off, Output: io.Discard})
	l.RegisterSink(slogSink{log.With("component", "raft")})
	return l
}

// slogSink passes the messages of an hclog.Logger to a slog.Logger.
type slogSink struct{ log *slog.Logger }

// Accept implements hclog.SinkAdapter. It lowers Raft's levels by one: Raft logs every election as "info",
// and a refused vote as "warn".
func (s slogSink) Accept(_ string, level hclog.Level, msg string, args ...any) {
	slogLevel := slog.LevelDebug
	switch level {
	case hclog.Warn:
		slogLevel = slog.LevelInfo
	case hclog.Error:
		slogLevel = slog.LevelWarn
	}
	if !s.log.Enabled(context.Background(), slogLevel) {
		return
	}

	// Format Raft's values here, so that every slog handler shows them as text.
	for i, a := range args {
		switch a := a.(type) {
		case hclog.Format:
			args[i] = fmt.Sprintf(a[0].(string), a[1:]...)
		case error:
			args[i] = errtext.Once(a.Error())
		case fmt.Stringer:
			args[i] = a.String()
		}
	}
	s.log.Log(context.Background(), slogLevel, msg, args...)
}
