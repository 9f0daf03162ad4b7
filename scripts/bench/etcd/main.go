// Command etcd puts keys into an etcd cluster, and prints how many puts a second were acknowledged. The benchmark compares the
// registry's write rate with that rate. All connections go to the leader, and each has one put in flight. With -gap it measures a
// failover instead.
//
// The program implements the gRPC framing itself (over HTTP/2, a 5-byte prefix and then the message). The repository therefore
// does not need etcd's client library, which depends on many modules.
package main

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"time"
)

type report struct {
	Seconds   float64        `json:"seconds"`
	Requests  int            `json:"requests"` // acknowledged puts
	PerSecond float64        `json:"perSecond"`
	Errors    map[string]int `json:"errors"`
}

func main() {
	nodes := flag.String("node", "", "base URLs of all members, with commas between them")
	conns := flag.Int("conns", 256, "connections")
	duration := flag.Duration("duration", 10*time.Second, "how long")
	size := flag.Int("bytes", 600, "size of a value")
	onlyLeader := flag.Bool("leader", false, "only print the URL of the leader")
	gap := flag.Bool("gap", false, "print the longest time without an acknowledged put, while the caller kills the leader")
	flag.Parse()

	leader, err := findLeader(strings.Split(*nodes, ","))
	if err != nil {
		fmt.Fprintln(os.Stderr, "etcd:", err)
		os.Exit(1)
	}
	if *onlyLeader {
		fmt.Println(leader)
		return
	}

	var r any
	if *gap {
		followers := slices.DeleteFunc(strings.Split(*nodes, ","), func(node string) bool { return node == leader })
		r = map[string]int64{"gapMillis": longestGap(followers, *size, *duration).Milliseconds()}
	} else {
		r = load(leader, *conns, *size, *duration)
	}
	out, _ := json.MarshalIndent(r, "", "  ") // cannot fail: only numbers and strings
	fmt.Println(string(out))
}

// findLeader polls the members' status until one reports itself as the leader.
func findLeader(nodes []string) (string, error) {
	for deadline := time.Now().Add(30 * time.Second); time.Now().Before(deadline); time.Sleep(100 * time.Millisecond) {
		for _, node := range nodes {
			answer, err := http.Post(node+"/v3/maintenance/status", "application/json", strings.NewReader("{}"))
			if err != nil {
				continue
			}
			var status struct {
				Header struct {
					Member string `json:"member_id"`
				}
				Leader string
			}
			err = json.NewDecoder(answer.Body).Decode(&status)
			answer.Body.Close()
			if err == nil && status.Leader != "" && status.Leader == status.Header.Member {
				return node, nil
			}
		}
	}
	return "", errors.New("no member leads")
}

func load(node string, conns, size int, duration time.Duration) report {
	total := report{Errors: map[string]int{}}
	var mu sync.Mutex // guards total
	var all sync.WaitGroup
	start := time.Now()
	ctx, cancel := context.WithDeadline(context.Background(), start.Add(duration))
	defer cancel()

	for i := range conns {
		all.Go(func() {
			c := newConn(node)
			value := bytes.Repeat([]byte{'v'}, size)
			done := 0
			failed := map[string]int{}
			for n := 0; ctx.Err() == nil; n++ {
				err := c.put(ctx, fmt.Appendf(nil, "passport/%08d/%08d", i, n), value)
				switch {
				case err == nil:
					done++
				case ctx.Err() == nil:
					failed[err.Error()]++
				}
			}

			mu.Lock()
			defer mu.Unlock()
			total.Requests += done
			for why, n := range failed {
				total.Errors[why] += n
			}
		})
	}
	all.Wait()

	total.Seconds = time.Since(start).Seconds()
	total.PerSecond = float64(total.Requests) / total.Seconds
	return total
}

// conn is a gRPC client with a dedicated HTTP/2 connection. It is not safe for concurrent use.
type conn struct {
	url    string
	client http.Client
	body   []byte
}

func newConn(node string) *conn {
	var only http.Protocols
	only.SetUnencryptedHTTP2(true)
	return &conn{url: node + "/etcdserverpb.KV/Put", client: http.Client{Transport: &http.Transport{Protocols: &only}}}
}

func (c *conn) put(ctx context.Context, key, value []byte) error {
	// A gRPC frame is a compression flag (1 byte), a length (4 bytes) and the message. The message is a PutRequest, with the key
	// in field 1 and the value in field 2.
	b := append(c.body[:0], 0, 0, 0, 0, 0)
	b = append(binary.AppendUvarint(append(b, 1<<3|2), uint64(len(key))), key...)
	b = append(binary.AppendUvarint(append(b, 2<<3|2), uint64(len(value))), value...)
	binary.BigEndian.PutUint32(b[1:], uint32(len(b)-5))
	c.body = b

	request, err := http.NewRequestWithContext(ctx, http.MethodPost, c.url, bytes.NewReader(b))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/grpc")
	request.Header.Set("TE", "trailers")
	answer, err := c.client.Do(request)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if _, err := io.Copy(io.Discard, answer.Body); err != nil {
		return err
	}

	status := answer.Trailer.Get("Grpc-Status")
	if status == "" { // a response without a message has its status in the header, not the trailer
		status = answer.Header.Get("Grpc-Status")
	}
	if status != "0" {
		return fmt.Errorf("status %s: %s%s", status, answer.Trailer.Get("Grpc-Message"), answer.Header.Get("Grpc-Message"))
	}
	return nil
}
