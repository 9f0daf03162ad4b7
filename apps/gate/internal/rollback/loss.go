package rollback

import (
	"errors"
	"fmt"
	"strings"
	"time"
)

// ErrDataMissing means that the store, the journal, the files directory, the bucket or the upstream is missing data that the gate
// had written. See gate.Config.AcceptLoss.
var ErrDataMissing = errors.New("the gate's data is missing")

// ErrStoreReplaced means that the store is no longer the one that the gate started with.
var ErrStoreReplaced = fmt.Errorf("%w: the store was emptied or replaced while the gate ran. "+
	"Put the original store back or finish the restore, and then restart the gate", ErrDataMissing)

// The parts of a gate's data that can be lost separately.
const (
	PartStore   = "store"
	PartFiles   = "files"
	PartJournal = "journal"
)

// MissingData is a part of the gate's data that is missing.
type MissingData struct {
	Part      string
	Cause     string // a message for the operator, with advice on finding the data
	LastWrite int64  // when the missing data was last written, in Unix seconds; 0 if unknown
}

// DataMissingError wraps ErrDataMissing. Its message lists the cause of each loss, and gives the --accept-loss argument that
// accepts exactly these losses.
func DataMissingError(now time.Time, losses ...MissingData) error {
	var causes, parts []string
	for _, l := range losses {
		causes = append(causes, l.Cause)
		parts = append(parts, l.Part)
	}
	return fmt.Errorf("%w: %s. To continue without that data, start the gate once with --accept-loss %s/%s", ErrDataMissing,
		strings.Join(causes, ". Also, "), now.UTC().Format(time.RFC3339), strings.Join(parts, "+"))
}
