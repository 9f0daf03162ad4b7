package proc

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"time"
)

// This file reads a running process's statistics from Linux's /proc. See proc(5).

// ProcStatFields returns the fields of /proc/PID/stat that follow the process's name. The first field is the state, such as T for
// stopped.
func (p *Process) ProcStatFields() ([]string, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", p.Pid()))
	afterName := text[bytes.LastIndexByte(text, ')')+1:] // find the last ')', because the process name may contain any character
	return strings.Fields(string(afterName)), err
}

// CPUTime returns the process's user plus system CPU time, with a resolution of 10 ms.
func (p *Process) CPUTime() (time.Duration, error) {
	fields, err := p.ProcStatFields()
	if err != nil {
		return 0, err
	}

	const tick = 10 * time.Millisecond // USER_HZ
	var user, system int64
	_, err = fmt.Sscan(fields[11]+" "+fields[12], &user, &system)
	return time.Duration(user+system) * tick, err
}

// PeakMemoryBytes returns the process's peak resident set size, in bytes.
func (p *Process) PeakMemoryBytes() (int64, error) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.Pid()))
	if err != nil {
		return 0, err
	}

	var kib int64
	_, value, _ := strings.Cut(string(status), "VmHWM:")
	_, err = fmt.Sscan(value, &kib)
	return kib << 10, err
}
