package backups

import (
	"context"
	"io"
	"iter"
	"sync"
)

const (
	prefetchFiles = 32
	prefetchBytes = 64 << 20 // the limit for all prefetched files together; a larger file is not prefetched
)

// PrefetchFiles yields the files in order, while it downloads the next ones into memory. A day of backups has thousands of small
// files. Without prefetching, the caller would wait one round trip to the bucket for each file. A failed download is retried when
// the file is read.
func PrefetchFiles(ctx context.Context, files []File) iter.Seq2[int, File] {
	return func(yield func(int, File) bool) {
		ctx, cancel := context.WithCancel(ctx)
		var fetches sync.WaitGroup
		defer fetches.Wait()
		defer cancel()

		var ahead []chan []byte
		var aheadBytes int64
		for i, f := range files {
			for _, next := range files[i+len(ahead):] {
				if len(ahead) == prefetchFiles || aheadBytes+next.Size > prefetchBytes {
					break
				}
				content := make(chan []byte, 1)
				ahead = append(ahead, content)
				aheadBytes += next.Size
				fetches.Go(func() { content <- fetch(ctx, next) })
			}

			if len(ahead) > 0 {
				f.content = <-ahead[0]
				ahead = ahead[1:]
				aheadBytes -= f.Size
			}
			if !yield(i, f) {
				return
			}
		}
	}
}

// fetch downloads a file from a bucket, without retrying. It returns nil on an error, or if the file is not in a bucket.
func fetch(ctx context.Context, f File) []byte {
	if !f.IsInBucket() {
		return nil
	}

	f.singleTry = true
	body, err := f.open(ctx)
	if err != nil {
		return nil
	}
	defer body.Close()

	content := make([]byte, f.Size)
	if _, err := io.ReadFull(body, content); err != nil {
		return nil
	}
	return content
}
