// Command week fills a bucket of MinIO with a week of three nodes' backup files, and then logs the requests to it.
//
//	MINIO_ROOT_USER=… MINIO_ROOT_PASSWORD=… week -minio HOST:PORT -listen HOST:PORT -data DIR -last FILE [-per-day COUNT]
//
// It makes the versioned bucket "week". The files are those of the minute before a nightly backup: the last one is a day old.
// Only their names and sizes are real, which is all that dcann backup --changes reads. Each change file stands for one Raft
// entry. The command then serves as a proxy, and prints a line for each request.
package main

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"log"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/internal/plumbing/lastbackup"
)

const (
	bucket   = "week"
	days     = 7
	fileSize = 1000
)

func main() {
	host := flag.String("minio", "", "address of MinIO")
	listen := flag.String("listen", "", "address of the proxy, which listens once the bucket is filled")
	data := flag.String("data", "", "data directory of the node, whose manifest gets its files")
	last := flag.String("last", "", "a real change file of the node; the week ends where that file ends")
	perDay := flag.Int("per-day", 1440, "change files of each node in a day")
	flag.Parse()
	if *host == "" || *listen == "" || *data == "" || *perDay < 1 {
		flag.Usage()
		os.Exit(2)
	}

	names, err := plan(*last, *data, *perDay)
	if err != nil {
		log.Fatal(err)
	}
	if err := upload(context.Background(), *host, names); err != nil {
		log.Fatal(err)
	}

	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: *host})
	log.Fatal(http.ListenAndServe(*listen, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Println(r.Method, r.URL)
		proxy.ServeHTTP(w, r)
	})))
}

// position is where a node's files end.
type position struct {
	timeline    string
	index, term int
}

var changesName = regexp.MustCompile(`^changes-(.+)-\d{8}T\d{6}Z-(` + lastbackup.IDPattern + `)-\d+-(\d+-\d+)\.changes\.age$`)

// plan returns the names of all nodes' files, and adds those of the real node to its manifest.
func plan(last, data string, perDay int) ([]string, error) {
	parts := changesName.FindStringSubmatch(filepath.Base(last))
	if parts == nil {
		return nil, fmt.Errorf("-last is %q: expected an encrypted change file", last)
	}
	series := parts[1]
	end := position{timeline: parts[2]}
	if _, err := fmt.Sscanf(parts[3], "%d-%d", &end.index, &end.term); err != nil {
		return nil, err
	}
	if end.index <= days*perDay {
		return nil, fmt.Errorf("the node has %d Raft entries: expected more than %d", end.index, days*perDay)
	}

	names := weekOf(series, end, perDay)
	manifest := lastbackup.OpenManifest(data)
	for _, name := range names {
		if err := manifest.Add(name, fileSize); err != nil {
			return nil, err
		}
	}

	for _, other := range []string{series + "2", series + "3"} {
		names = append(names, weekOf(other, end, perDay)...)
	}
	return names, nil
}

// weekOf returns the names of one node's files.
func weekOf(series string, end position, perDay int) (names []string) {
	now := time.Now().UTC()
	interval := 24 * time.Hour / time.Duration(perDay)

	for age := days * perDay; age > 0; age-- {
		made := now.Add(-time.Duration(age) * interval)
		stem := series + "-" + made.Format("20060102T150405Z") + "-" + end.timeline
		after := end.index - age

		if age%perDay == 0 {
			names = append(names, fmt.Sprintf("%s-%d.backup.age", stem, after))
		}
		names = append(names, fmt.Sprintf("changes-%s-%d-%d-%d.changes.age", stem, after, after+1, end.term))
	}
	return names
}

func upload(ctx context.Context, host string, names []string) error {
	client, err := minio.New(host, &minio.Options{Creds: credentials.NewEnvMinio()})
	if err != nil {
		return err
	}
	if err := client.MakeBucket(ctx, bucket, minio.MakeBucketOptions{ObjectLocking: true}); err != nil {
		return fmt.Errorf("make the bucket %s: %w", bucket, err)
	}

	content := make([]byte, fileSize)
	uploads, ctx := errgroup.WithContext(ctx)
	uploads.SetLimit(16)
	for _, name := range names {
		uploads.Go(func() error {
			_, err := client.PutObject(ctx, bucket, name, bytes.NewReader(content), fileSize, minio.PutObjectOptions{})
			return err
		})
	}
	return uploads.Wait()
}
