package sitetest

import (
	"errors"
	"os"
	"strconv"
	"syscall"
)

// SetNiceness sets the niceness of the test binary, and of the processes that it starts afterwards. A negative value needs root.
func SetNiceness(niceness int) error {
	// Set the priority of every thread, because Linux keeps one per thread. New threads inherit it.
	threads, err := os.ReadDir("/proc/self/task")
	for _, thread := range threads {
		id, _ := strconv.Atoi(thread.Name())
		err = errors.Join(err, syscall.Setpriority(syscall.PRIO_PROCESS, id, niceness))
	}
	return err
}
