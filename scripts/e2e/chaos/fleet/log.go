package fleet

import (
	"bytes"
	"errors"
	"io"
	"os"
	"time"
)

// logPipeSize is the size, in bytes, of the pipe that carries a node's server log. The pipe holds only a few lines.
const logPipeSize = 4 << 10

// LogFile returns the path of the file that collects the standard output and standard error of the node's processes.
func (n *Node) LogFile() string { return n.fleet.site.LogFile(n.Name) }

func (n *Node) openLog() (*os.File, error) {
	return os.OpenFile(n.LogFile(), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
}

// pipeLog returns a pipe for the server log of one process. It copies the pipe's content to LogFile until the pipe is closed.
func (n *Node) pipeLog() (*os.File, error) {
	file, err := n.openLog()
	if err != nil {
		return nil, err
	}
	r, w, err := os.Pipe()
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	if err := setPipeSize(w, logPipeSize); err != nil {
		return nil, errors.Join(err, r.Close(), w.Close(), file.Close())
	}

	n.fleet.guards.Go(func() {
		defer file.Close()
		defer r.Close()
		for err := os.ErrDeadlineExceeded; errors.Is(err, os.ErrDeadlineExceeded); {
			n.reading.Lock() // the lock is released every 20 ms, so that StallServerLog can acquire it
			_ = r.SetReadDeadline(time.Now().Add(20 * time.Millisecond))
			_, err = io.Copy(file, r)
			n.reading.Unlock()
		}
	})
	return w, nil
}

// StallServerLog stops draining the node's server log until ResumeServerLog is called. It also fills the pipe, so that the node's
// next log write blocks.
func (n *Node) StallServerLog() {
	n.reading.Lock()
	n.mu.Lock()
	defer n.mu.Unlock()
	if log := n.log; log != nil {
		blank := bytes.Repeat([]byte("\n"), logPipeSize+1) // one byte more than the pipe holds, so that our own write blocks too
		n.fleet.guards.Go(func() { _, _ = log.Write(blank) })
	}
}

func (n *Node) ResumeServerLog() { n.reading.Unlock() }
