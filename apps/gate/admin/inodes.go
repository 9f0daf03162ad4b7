package admin

import "syscall"

// inodeWarning omits the number of free inodes, because the gate logs a warning again whenever its text changes.
const inodeWarning = "less than 10% of the inodes under --data are free, and each customer needs at least four: " +
	"grow the file system, or move the data to one with more inodes"

// The type inodes holds the inode counts of one file system.
type inodes struct{ free, total uint64 }

// The method known reports whether the file system has an inode limit. Btrfs reports zero counts, and CephFS reports the maximum
// integer as the free count.
func (n inodes) known() bool { return n.total > 0 && n.free <= n.total }

func (n inodes) freeShare() float64 { return float64(n.free) / float64(n.total) }

func (n inodes) low() bool { return n.known() && n.freeShare() < 0.1 }

// scarcestInodes finds the directory whose file system has the smallest share of free inodes, and returns that file system's
// counts. It returns the zero value if no file system reports an inode limit.
func scarcestInodes(dirs []string) (scarcest inodes) {
	for _, dir := range dirs {
		var stat syscall.Statfs_t
		if syscall.Statfs(dir, &stat) != nil { // a gate with a bucket has no directory for files
			continue
		}

		n := inodes{free: uint64(stat.Ffree), total: stat.Files}
		if !n.known() {
			continue
		}
		if !scarcest.known() || n.freeShare() < scarcest.freeShare() {
			scarcest = n
		}
	}
	return scarcest
}
