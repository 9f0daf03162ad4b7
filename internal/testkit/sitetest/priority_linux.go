package sitetest

import (
	"errors"
	"os"
	"strconv"
	"syscall"
)

// SetNiceness sets the niceness of the test binary, and of the processes that it starts afterwards. A negative value needs root.
func SetNiceness(niceness int) error {
	threads, err := os.ReadDir("/proc/self/task") // Linux keeps a priority per thread, which new threads inherit
	for _, thread := range threads {
		id, _ := strconv.Atoi(thread.Name())
		err = errors.Join(err, syscall.Setpriority(syscall.PRIO_PROCESS, id, niceness))
	}
	return err
}
