package gatecmd

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/gob"
	"os"
	"path"
	"strconv"
	"strings"

	bolt "go.etcd.io/bbolt"
)

// listIndex is a temporary on-disk index of the batches and folders in an account list. With the index, the command can detect a
// repeated folder before issuing the first code, and need not hold the list in memory.
type listIndex struct {
	db      *bolt.DB
	tx      *bolt.Tx
	unsaved int // uncommitted bytes in tx
}

var (
	batchBucket  = []byte("batches") // batch number -> accounts
	folderBucket = []byte("folders") // folderKey + "\x00" + account hash -> line number
)

// newListIndex creates an index in dir. It unlinks the file at once, so that nothing is left behind even if the process is
// killed.
func newListIndex(dir string) (*listIndex, error) {
	file, err := os.CreateTemp(dir, ".dcann-invite-")
	if err != nil {
		return nil, err
	}
	defer os.Remove(file.Name())

	opened := func(string, int, os.FileMode) (*os.File, error) { return file, nil }
	db, err := bolt.Open(file.Name(), 0o600, &bolt.Options{OpenFile: opened, NoSync: true, NoGrowSync: true})
	if err != nil {
		return nil, err
	}

	x := &listIndex{db: db}
	if x.tx, err = db.Begin(true); err != nil {
		x.close()
		return nil, err
	}
	return x, nil
}

func (x *listIndex) close() {
	if x.tx != nil {
		_ = x.tx.Rollback()
	}
	_ = x.db.Close() // the file is discarded
}

func (x *listIndex) put(bucket, key, value []byte) error {
	if x.unsaved > 64<<10 {
		x.unsaved = 0
		err := x.tx.Commit()
		if err != nil {
			return err
		}
		if x.tx, err = x.db.Begin(true); err != nil {
			return err
		}
	}

	b, err := x.tx.CreateBucketIfNotExists(bucket)
	if err != nil {
		return err
	}
	x.unsaved += len(key) + len(value)
	return b.Put(key, value)
}

func batchKey(n int) []byte { return binary.BigEndian.AppendUint64(nil, uint64(n)) }

func (x *listIndex) addBatch(n int, batch []account) error {
	var saved bytes.Buffer
	if err := gob.NewEncoder(&saved).Encode(batch); err != nil {
		return err
	}
	return x.put(batchBucket, batchKey(n), saved.Bytes())
}

func (x *listIndex) batch(n int) (batch []account, _ error) {
	err := gob.NewDecoder(bytes.NewReader(x.tx.Bucket(batchBucket).Get(batchKey(n)))).Decode(&batch)
	return batch, err
}

// folderKey normalises a folder to the form /a/b/, even if it has backslashes or extra slashes that the gate would reject.
func folderKey(folder string) string {
	const longest = 4 << 10 // bbolt limits the key size
	folder = strings.ReplaceAll(folder[:min(len(folder), longest)], `\`, "/")
	return path.Clean("/"+folder) + "/"
}

// addFolder records that the given line of the list assigns folder to the account with this label.
func (x *listIndex) addFolder(folder, label string, line int) error {
	owner := sha256.Sum256([]byte(label))
	return x.put(folderBucket, append([]byte(folderKey(folder)+"\x00"), owner[:]...), []byte(strconv.Itoa(line)))
}

// conflictingLine looks for another account whose folder overlaps the given one, and returns the number of the line that names
// it. Two folders overlap if they are the same, or if one contains the other. The given folder must already be in the index.
func (x *listIndex) conflictingLine(folder, label string) (line string, found bool) {
	key := folderKey(folder)
	if key == "//" { // the cell is empty, and the gate will refuse it
		return "", false
	}

	prefixes := []string{key}
	for parent := path.Dir(path.Clean(key)); parent != "/"; parent = path.Dir(parent) {
		prefixes = append(prefixes, parent+"/\x00")
	}

	owner := sha256.Sum256([]byte(label))
	c := x.tx.Bucket(folderBucket).Cursor()
	for _, prefix := range prefixes {
		for k, v := c.Seek([]byte(prefix)); bytes.HasPrefix(k, []byte(prefix)); k, v = c.Next() {
			if !bytes.HasSuffix(k, owner[:]) {
				return string(v), true
			}
		}
	}
	return "", false
}
