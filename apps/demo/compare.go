package demo

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
)

const (
	madeUpPeople = "300" // chosen so that 200 people remain when one age range is excluded
	questions    = `{"v":1,"id":"savings","every":"quarter","by":{"age":[18,30,40,50,65]},"edges":[0,1000,5000,20000,50000,100000],
"texts":{"en":{"title":"Savings of made-up people","age":"Age in years","value":"Savings in EUR"},
"de":{"title":"Erspartes erfundener Personen","age":"Alter in Jahren","value":"Erspartes in EUR"}}}`
)

// startCoalition registers a coalition, starts its server, and sets $club. Simulated members then join in the background. To wait
// for them, use s.joined. Call the returned function before stopping the servers.
func (s *useScenes) startCoalition(ctx context.Context) (stop func(), _ error) {
	free, err := freeAddresses(1)
	if err != nil {
		return nil, err
	}
	if err := s.servers.register(ctx, "club", "Savers Club", home,
		"--role recipient --domain "+localhost(free[0])+" --use NonCommercialResearch:AgeRange+FinancialStatus"); err != nil {
		return nil, err
	}
	if err := os.WriteFile(s.sh.path("savings.json"), []byte(questions), 0o600); err != nil {
		return nil, err
	}

	short, err := os.MkdirTemp("", "dcann-") // the data directory's path may be too long for a socket
	if err != nil {
		return nil, err
	}
	s.sh.vars["club_admin"] = "unix:" + filepath.Join(short, "admin")
	p := s.servers.newFollower("club", "coalition", "--coalition", s.sh.vars["club"], "--http", free[0],
		"--sign-key", s.sh.path("club-sign.pem"), "--questions", s.sh.path("savings.json"), "--class", "AgeRange,FinancialStatus",
		"--data", s.sh.path("club"), "--ready-file", s.sh.path("club.ready"), "--admin", s.sh.vars["club_admin"])
	s.servers.fleet.others = append(s.servers.fleet.others, p)
	if err := start(ctx, p); err != nil {
		os.RemoveAll(short)
		return nil, err
	}

	args := strings.Fields(s.sh.expand("bench members $club --provider $vault,$vault2 -n " + madeUpPeople + " --registry $xz" + patiently))
	ctx, cancel := context.WithCancel(ctx)
	joined := make(chan error, 1)
	go func() { joined <- s.sh.dcann(ctx, io.Discard, args...) }()
	s.joined = sync.OnceValue(func() error { return <-joined })
	return func() {
		cancel()
		_ = s.joined()
		os.RemoveAll(short)
	}, nil
}

func (s *useScenes) aliceCompares(ctx context.Context) error {
	if err := s.joined(); err != nil {
		return fmt.Errorf("dcann bench members: %w", err)
	}
	s.sh.print("# dcann bench members has given each a real passport and grant, and a random answer.")
	if err := s.sh.alice(ctx, "compare answer $club age=34 value=12000 --provider $vault --yes"); err != nil {
		return err
	}

	s.sh.print("$ dcann coalition publish\n$ dcann compare show $club | tail -1")
	if _, err := s.sh.run(ctx, "coalition publish --admin $club_admin"+patiently); err != nil {
		return err
	}
	chart, err := s.sh.run(ctx, "compare show $club"+asAlice)
	if err != nil {
		return err
	}

	s.sh.print(chart[strings.LastIndex(chart, "\n")+1:])
	return nil
}
