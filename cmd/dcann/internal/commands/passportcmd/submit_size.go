package passportcmd

import (
	"bytes"
	"fmt"
	"io"
	"os"

	"github.com/dcann/dcann/internal/input"
)

// maxOperationFile limits the size of a signed operation file, in bytes. It leaves ample room for any encoding and layout.
const maxOperationFile = 1 << 20

// checkSubmittedSize rejects a large file unless it begins like a decisions file. A decisions file may be as large as "dcann
// sign" can write.
func checkSubmittedSize(path string) error {
	if info, err := os.Stat(path); err != nil || info.Size() <= maxOperationFile {
		return nil // the caller's read reports any error
	}

	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()

	// "decisions" is the only long JSON member, so its name appears near the start of the file, in any member order.
	beginning, _ := io.ReadAll(io.LimitReader(input.NewTextReader(file), maxOperationFile)) // fails if the file is not text
	if !bytes.Contains(beginning, []byte(`"decisions"`)) {
		return fmt.Errorf("%s is too long for an operation, and is no file of decisions: expected a file from dcann sign", path)
	}
	return nil
}
