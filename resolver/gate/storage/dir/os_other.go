//go:build !(linux || darwin || freebsd)

package dir

import "os"

// tryLock has no lock here. So Open makes the uploads of another process fail, which loses nothing acknowledged.
func tryLock(*os.File) bool { return true }

func space(*os.File) (free, total int64) { return 0, 0 }

// syncDir only closes the directory: Windows cannot sync one.
func syncDir(d *os.File, err error) error {
	if err != nil {
		return err
	}
	return d.Close()
}
