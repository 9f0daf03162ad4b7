package node

import (
	"testing"

	"github.com/dcann/dcann/internal/plumbing/service"
)

// TestFileDescriptorBudgetsLeaveReserve checks that clients and strangers cannot take all file descriptors, whatever the
// limit of the process is.
func TestFileDescriptorBudgetsLeaveReserve(t *testing.T) {
	t.Parallel()
	for _, d := range []descriptors{service.MinDescriptors, 1024, 4096, 65536, 1 << 30} {
		if left := int(d) - d.public() - d.state() - d.handshakes(); left < int(d)/8 || d.public() < 256 || d.handshakes() < 64 {
			t.Errorf("of %d descriptors the public gets %d, the state %d, strangers %d", d, d.public(), d.state(), d.handshakes())
		}
	}
	if d, err := service.CountDescriptors(); err != nil || d < service.MinDescriptors-1 {
		t.Errorf("%d, %v", d, err)
	}
}
