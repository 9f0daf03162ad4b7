package node

import (
	"testing"

	"github.com/dcann/dcann/internal/httpservice"
)

// Clients and unauthenticated peers cannot use up all file descriptors, whatever the process's limit is.
func TestFileDescriptorBudgetsSumToLessThanLimit(t *testing.T) {
	t.Parallel()
	for _, d := range []descriptors{httpservice.MinOpenFileLimit, 1024, 4096, 65536, 1 << 30} {
		if left := int(d) - d.public() - d.state() - d.handshakes(); left < int(d)/8 {
			t.Errorf("limit %d: %d descriptors are left over, want at least an eighth", d, left)
		}
		if got := d.public(); got < 256 {
			t.Errorf("limit %d: clients get %d descriptors, want at least 256", d, got)
		}
		if got := d.handshakes(); got < 64 {
			t.Errorf("limit %d: handshakes get %d descriptors, want at least 64", d, got)
		}
	}
	if d, err := httpservice.OpenFileLimit(); err != nil || d < httpservice.MinOpenFileLimit-1 {
		t.Errorf("OpenFileLimit = %d, %v, want at least %d", d, err, httpservice.MinOpenFileLimit-1)
	}
}
