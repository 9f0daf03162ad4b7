//go:build !linux

package lastbackup

import "time"

func birthTime(string) time.Time { return time.Time{} }
