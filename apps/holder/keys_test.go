package holder

import (
	"io/fs"
	"strings"
	"syscall"
	"testing"

	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/walletdir"
)

func TestKeyReadErrorAdvisesRestoreOnlyIfFileIsMissing(t *testing.T) {
	for refusal, wantAdvice := range map[syscall.Errno]bool{syscall.ENOENT: true, syscall.EMFILE: false, syscall.EACCES: false} {
		dev := &Device{Wallet: &wallet.Wallet{Dir: wallet.Dir(t.TempDir())}}
		dev.ReadKey = func(path string) (none jws.PrivateKey, _ error) {
			return none, &fs.PathError{Op: "open", Path: path, Err: refusal}
		}

		_, err := dev.readKeys(walletdir.DeviceKeyNames{Rotation: "rotation", Grant: "grant", Auth: "auth"})
		if err == nil || strings.Contains(err.Error(), "restore") != wantAdvice {
			t.Errorf("%v: got %v, want the advice to restore: %t", refusal, err, wantAdvice)
		}
	}
}
