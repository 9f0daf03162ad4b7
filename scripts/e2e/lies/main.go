// Command lies runs a registry whose operator cheats, beside a real witness, a real auditor and two companies
// that run dcann resolve. For each lie it shows who notices and when, and has a third party check the
// evidence. It fails if anybody notices more or less than lies.go expects. scripts/lies.sh runs it.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/dcann/dcann/internal/testkit/rogue"
)

func main() {
	dcann := flag.String("dcann", "dcann", "the program")
	keep := flag.String("keep", "", "a new directory in which the evidence and the trust files stay")
	only := flag.String("only", "", "run only the lies whose names contain this")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGPIPE)
	defer stop()
	if err := run(ctx, *dcann, *keep, *only); err != nil {
		fmt.Fprintln(os.Stderr, "lies:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, dcann, dir, only string) (err error) {
	if dir != "" {
		err = os.Mkdir(dir, 0o700)
	} else if dir, err = os.MkdirTemp("", "dcann-lies-"); err == nil {
		defer os.RemoveAll(dir)
	}
	if err != nil {
		return err
	}

	n := 0
	for i, l := range lies {
		if !strings.Contains(l.name, only) {
			continue
		}
		fmt.Printf("%d. The operator tries %s.\n", i, l.name)
		ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
		s := &stage{ctx: ctx, dcann: dcann, dir: filepath.Join(dir, strconv.Itoa(i))}
		s.play(l)
		cancel()
		if s.err != nil {
			return fmt.Errorf("%s: %w", l.name, s.err)
		}
		n += min(len(l.proves), 1)
		fmt.Println()
	}

	fmt.Printf("%d lies were caught. Each was proved from two files: dcann evidence --trust trust.txt FILE\n", n)
	return nil
}

func (s *stage) play(l lie) {
	r := rogue.New()
	defer s.close()
	s.open(r)
	if s.err != nil {
		return
	}

	v := l.tell(s, r)
	parties := []party{witness, auditor, company, newcomer}
	if l.secret {
		s.stop[auditor]() // it would see the fork at the same address
		s.demand(newcomer, "none")
		parties = []party{newcomer}
	}

	for _, p := range parties {
		began := time.Now()
		refusal := s.present(&v, p, r.Alice)
		if want, must := l.refuses[p]; must != (refusal != nil) || must && !strings.Contains(refusal.Error(), want) {
			s.check(fmt.Errorf("the %s says %v: expected a refusal: %t, with %q", p, refusal, must, want))
		}
		if refusal == nil {
			fmt.Printf("   %-9s accepts\n", p)
			continue
		}
		said, _, _ := strings.Cut(refusal.Error(), ". Anybody")
		fmt.Printf("   %-9s refuses at first sight, in %s: %s\n", p, time.Since(began).Round(time.Millisecond), said)
		s.prove(l, p)
	}
}

// prove has the third party check what a party has kept.
func (s *stage) prove(l lie, p party) {
	files := s.evidence(p)
	if slices.Contains(l.proves, p) != (len(files) > 0) {
		s.check(fmt.Errorf("the %s has the evidence %v: expected evidence of %v", p, files, l.proves))
		return
	}
	for _, file := range files {
		proved, err := s.run(judge, "evidence", file)
		s.check(err)
		if p == l.proves[0] && !strings.Contains(proved, l.proved) {
			s.check(fmt.Errorf("the evidence of the %s: %s: expected %q", p, proved, l.proved))
		}
		fmt.Printf("%13sevidence of %d bytes: %s\n%13s%s\n", "", rogue.Must(os.Stat(file)).Size(), file, "", proved)
	}
}
