//go:build e2e

package clitest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// BenchmarkResolveList resolves a list of b.N rows with 1,000 distinct passports. Run it with -benchtime 1000000x. The memory
// baseline is a list with 1% of the rows.
func BenchmarkResolveList(b *testing.B) {
	for _, how := range []string{"believed", "verified"} {
		b.Run(how, func(b *testing.B) {
			l := newListBench(b)
			if how == "verified" {
				trust, _, _ := l.run("trust")
				b.Setenv("DCANN_TRUST", filepath.Join(l.dir, "trust.txt"))
				l.check(os.WriteFile(os.Getenv("DCANN_TRUST"), []byte(trust), 0o600))
			}

			customers := l.customers(min(b.N, 1000))
			_, _, reference := l.run("resolve", l.table(max(b.N/100, 1), customers), "-o", "csv", "--out", "few.csv")
			_, took, peak := l.run("resolve", l.table(b.N, customers), "-o", "csv", "--out", "all.csv")

			b.ReportMetric(float64(took)/float64(b.N), "ns/op")
			b.ReportMetric(peak, "peak-MiB")
			b.ReportMetric(reference, "reference-MiB")
		})
	}
}

// BenchmarkAcceptList accepts a list of b.N strands by name, and withdraws them by digest. Run it with -benchtime 10000x. The
// baseline runs one command per strand.
func BenchmarkAcceptList(b *testing.B) {
	const singles = 20
	l := newListBench(b)
	customers := l.customers(b.N + singles)

	var reference time.Duration
	for _, row := range customers[b.N:] {
		id, _, _ := strings.Cut(row, ",")
		_, took, _ := l.run("strand", "accept", "--any-path", "--key", "sign.pem", "--id", "shop", id)
		reference += took
	}

	list := l.table(b.N, customers)
	_, byName, _ := l.run("strand", "accept", "--any-path", "--key", "sign.pem", "--id", "shop", list, "--out", "accepted.txt")
	_, byDigest, _ := l.run("strand", "withdraw", "--yes", "--key", "sign.pem", "--provider", string(l.provider), list,
		"--out", "withdrawn.txt")

	b.ReportMetric(0, "ns/op")
	b.ReportMetric(byName.Seconds(), "s-by-name")
	b.ReportMetric(byDigest.Seconds(), "s-by-digest")
	b.ReportMetric(reference.Seconds()/singles*float64(b.N), "s-one-by-one")
}
