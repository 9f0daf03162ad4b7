package login

import (
	"context"
	"log/slog"
	"time"

	"github.com/dcann/dcann/internal/limit"
)

// The rate limit for each log message: lines per second, and burst size.
const lineRate, lineBurst = 1.0 / 60, 10

// NewRateLimitedLogger returns a logger that rate-limits each distinct message. The limit is needed because anyone can make a
// login or a token request fail, and each failure logs a line.
func NewRateLimitedLogger(log *slog.Logger) *slog.Logger {
	return slog.New(rateLimitedHandler{log.Handler(), limit.NewTokenBuckets[string](lineRate, lineBurst)})
}

type rateLimitedHandler struct {
	slog.Handler
	lines *limit.TokenBuckets[string] // by level and message
}

func (l rateLimitedHandler) Handle(ctx context.Context, r slog.Record) error {
	if l.lines.Take(r.Level.String()+r.Message, 1, time.Now()) > 0 {
		return nil
	}
	return l.Handler.Handle(ctx, r)
}

func (l rateLimitedHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return rateLimitedHandler{l.Handler.WithAttrs(attrs), l.lines}
}

func (l rateLimitedHandler) WithGroup(name string) slog.Handler {
	return rateLimitedHandler{l.Handler.WithGroup(name), l.lines}
}
