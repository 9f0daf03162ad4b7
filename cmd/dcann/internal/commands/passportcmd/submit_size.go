package passportcmd

import (
	"bytes"
	"fmt"
	"io"
	"os"

	"github.com/dcann/dcann/internal/input"
)

// maxOperationFile is far more bytes than the file of one signed operation has, in any encoding and layout.
const maxOperationFile = 1 << 20

// checkSubmittedSize refuses a large file by its beginning. Only a file of decisions can be large, and dcann sign writes
// those up to its own limit.
func checkSubmittedSize(path string) error {
	if info, err := os.Stat(path); err != nil || info.Size() <= maxOperationFile {
		return nil // reading the file reports an error
	}

	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()

	// The list of decisions is the only long member, so its name comes early in any order of the members.
	beginning, _ := io.ReadAll(io.LimitReader(input.NewReader(file), maxOperationFile)) // fails for what is no text
	if !bytes.Contains(beginning, []byte(`"decisions"`)) {
		return fmt.Errorf("%s is too long for an operation, and is no file of decisions: expected a file from dcann sign", path)
	}
	return nil
}
