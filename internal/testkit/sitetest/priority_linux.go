package sitetest

import (
	"errors"
	"os"
	"strconv"
	"syscall"
)

// SetNiceness sets the priority of the test program, and of the processes that it starts afterwards. Below 0, it needs root.
func SetNiceness(niceness int) error {
	threads, err := os.ReadDir("/proc/self/task") // Linux has a priority for each thread, which later threads inherit
	for _, thread := range threads {
		id, _ := strconv.Atoi(thread.Name())
		err = errors.Join(err, syscall.Setpriority(syscall.PRIO_PROCESS, id, niceness))
	}
	return err
}
