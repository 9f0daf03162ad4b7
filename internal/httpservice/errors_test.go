package httpservice

import (
	"errors"
	"net"
	"syscall"
	"testing"

	"github.com/dcann/dcann/registry"
)

// systemd restarts a server that exits with an Unavailable error, but not one that exits with an Invalid error.
func TestTemporaryListenErrorIsClassifiedAsUnavailable(t *testing.T) {
	t.Parallel()
	tests := map[error]error{
		syscall.EADDRNOTAVAIL:            registry.Unavailable,
		&net.DNSError{IsTemporary: true}: registry.Unavailable,
		&net.DNSError{IsNotFound: true}:  registry.Invalid,
		syscall.EACCES:                   registry.Invalid,
	}
	for cause, want := range tests {
		if err := ClassifyOpenError("http", &net.OpError{Op: "listen", Err: cause}); !errors.Is(err, want) {
			t.Errorf("cause %#v: got %v, want the kind %v", cause, err, want)
		}
	}
}
