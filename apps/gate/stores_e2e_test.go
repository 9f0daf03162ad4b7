//go:build e2e

package gate_test

import (
	"bytes"
	"errors"
	"maps"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/gate/upstream"
	"github.com/dcann/dcann/apps/storage/bucket"
	"github.com/dcann/dcann/apps/storage/postgres"
	"github.com/dcann/dcann/apps/storage/storagetest"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// Two gates share only a PostgreSQL server and an S3 bucket. Requests alternate between them, as behind a load balancer.
func TestTwoGatesCanSharePostgresAndS3(t *testing.T) {
	endpoint := storagetest.StartS3(t)
	database := storagetest.StartPostgres(t)
	connect := func(t *testing.T, c *gate.Config, url string) {
		rows := must(postgres.Open(t.Context(), url))
		blobs := must(bucket.Open(t.Context(), "s3://vault/"+t.Name(), bucket.Options{Endpoint: endpoint}))
		t.Cleanup(func() { storagetest.Must(t, errors.Join(rows.Close(), blobs.Close())) })
		c.Rows = rows
		c.Blobs = blobs
	}

	for name, test := range map[string]func(*scene, [2]*gate.Gate){
		"files":      func(s *scene, _ [2]*gate.Gate) { checkGrantLifecycle(s) },
		"replay":     checkReplayAtSibling,
		"revocation": checkRevocationAtSibling,
		"backup":     checkRestoreToLocalStores,
		"shapes":     func(s *scene, _ [2]*gate.Gate) { checkShapes(s) },
	} {
		t.Run(name, func(t *testing.T) {
			url := database(t)
			s := sceneIn(gatetest.New(t), func(c *gate.Config) { connect(t, c, url) })
			connect(t, &s.vault.Config, url)
			gates := [2]*gate.Gate{s.vault.Gate, s.vault.StartAnotherGate()}
			s.roundRobin(gates)
			test(s, gates)
		})
	}

	// Each restore watches the bucket for writes for half a minute. To save time, the checks run in parallel, each with a small
	// connection pool.
	var running sync.WaitGroup
	defer running.Wait()
	rules := maps.Clone(storeRules)
	rules["restored copy"] = checkCopyLosesNoFile

	for name, rule := range rules {
		test := func(t *testing.T) {
			rule(storeSceneIn(gatetest.New(t), func(c *gate.Config) {
				if c.Rows == nil {
					rows := must(postgres.Open(t.Context(), database(t)+"&pool_max_conns=3"))
					t.Cleanup(func() { rows.Close() })
					c.Rows = rows
				}
				if c.Blobs == nil {
					blobs := must(bucket.Open(t.Context(), "s3://vault/"+storagetest.NewBlobName(), bucket.Options{Endpoint: endpoint}))
					t.Cleanup(func() { blobs.Close() })
					c.Blobs = blobs
				}
			}))
		}
		running.Go(func() { t.Run(name, test) })
	}

	running.Go(func() {
		t.Run("pg_dump", func(t *testing.T) {
			url := database(t)
			s := storeSceneIn(gatetest.New(t), func(c *gate.Config) { connect(t, c, url) })
			checkDumpLosesNoFile(s, func() gate.Config {
				copyURL := database(t)
				storagetest.CopyDatabase(t, url, copyURL)
				c := s.withNewJournal(s.vault.Config)
				connect(t, &c, copyURL)
				return c
			})
		})
	})

	t.Run("move", func(t *testing.T) {
		rows := must(postgres.Open(t.Context(), database(t)))
		t.Cleanup(func() { rows.Close() })
		checkMigration(journalSceneIn(gatetest.New(t), nil), rows)
	})
}

// checkReplayAtSibling sends the same client assertion in eight parallel requests, four to each gate. Only one request may get a
// token.
func checkReplayAtSibling(s *scene, gates [2]*gate.Gate) {
	g := s.giveGrant(nil)
	for range 5 {
		form := tokenForm(vault.ScopeOf(g.Name), must(grant.Assert(s.shop.Signer, s.vault.URL, s.Now())))
		var tokens, refusals atomic.Int64
		var wg sync.WaitGroup
		for i := range 8 {
			wg.Go(func() {
				w := httptest.NewRecorder()
				r := httptest.NewRequest("POST", s.vault.URL+vault.PathToken, strings.NewReader(form.Encode()))
				r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
				gates[i%2].ServeHTTP(w, r)
				if w.Code == http.StatusOK {
					tokens.Add(1)
				} else if strings.Contains(w.Body.String(), "used before") {
					refusals.Add(1)
				}
			})
		}
		wg.Wait()
		s.equal("tokens", tokens.Load(), int64(1))
		s.equal("refusals", refusals.Load(), int64(7))
	}
}

// checkRevocationAtSibling revokes a grant while clients read in a loop from both gates. Any read that starts after Revoke has
// returned must fail.
func checkRevocationAtSibling(s *scene, gates [2]*gate.Gate) {
	g := s.giveGrant(nil)
	token := must(s.shopSession(g).Token(s.Context())).AccessToken
	var answered atomic.Bool
	var reading, clients sync.WaitGroup
	for i := range 8 {
		reading.Add(1)
		clients.Go(func() {
			for first, late := true, false; !late; first = false {
				late = answered.Load()
				w := httptest.NewRecorder()
				r := httptest.NewRequest("GET", s.vault.URL+s.path+"/a.txt", nil)
				r.Header.Set("Authorization", "Bearer "+token)
				serveOrAbort(gates[i%2], w, r)
				if first && w.Body.String() != "hello" {
					s.Errorf("first read at gate %d: got %d %s, want hello", i%2, w.Code, w.Body)
				}
				if late && !errors.Is(vault.Refusal(w.Result()), grant.Revoked) {
					s.Errorf("read at gate %d after the revocation: got %d %s, want %v", i%2, w.Code, w.Body, grant.Revoked)
				}
				if first {
					reading.Done()
				}
			}
		})
	}
	reading.Wait()
	_, err := s.holder().Revoke(s.Context(), g.Name)
	answered.Store(true)
	clients.Wait()
	s.noError(err)
	s.equal("receipts", s.events(s.holder()), "granted read revoked")
}

// serveOrAbort calls h and, like http.Server, recovers from http.ErrAbortHandler. A revocation aborts slow reads that way.
func serveOrAbort(h http.Handler, w http.ResponseWriter, r *http.Request) {
	defer func() {
		if cause := recover(); cause != nil && cause != http.ErrAbortHandler {
			panic(cause)
		}
	}()
	h.ServeHTTP(w, r)
}

// checkRestoreToLocalStores restores a backup of PostgreSQL and the bucket into a local database file and directory.
func checkRestoreToLocalStores(s *scene, gates [2]*gate.Gate) {
	var backup bytes.Buffer
	s.noError(gates[1].WriteBackup(s.Context(), &backup, true))
	c := &s.vault.Config
	c.Rows, c.Blobs = nil, nil
	s.CreateMissingStores(c)
	s.noError(errOf(gate.Restore(s.Context(), &backup, c.Rows, c.Blobs, gate.RestoreOptions{})))
	s.vault.SetHandler(s.vault.StartAnotherGate())
	s.ExpireCaches() // the gate rejects client assertions from before a restore, so advance the clock
	s.noError(s.read(s.holder()))
}

func TestRevocationSurvivesPostgresFailover(t *testing.T) {
	pair := storagetest.StartPrimaryAndStandby(t)
	rows := must(postgres.Open(t.Context(), pair.URL))
	t.Cleanup(func() { rows.Close() })
	s := sceneIn(gatetest.New(t), func(c *gate.Config) {
		c.Rows = rows
		c.Revocations = filepath.Join(t.TempDir(), "journal")
	})

	g := s.giveGrant(nil)
	shop := s.signedIn(s.shopSession(g))
	s.noError(s.read(shop))

	// Fail over to a standby database that missed the revocation. The revocation is then only in the gate's revocation journal.
	pair.StopReplication(t)
	must(s.holder().Revoke(t.Context(), g.Name))
	pair.Failover(t)
	var err error
	testkit.Eventually(t, "the gate finds the new primary", func() bool {
		err = s.read(shop)
		return err == nil || errors.Is(err, grant.Revoked)
	})

	s.wantReason(grant.Revoked, err)
	s.AdvanceClock(3 * time.Second)

	// The gate reports to the holder one period in which writes may have been lost.
	s.equal("lost spans", len(s.lostSpans()), 1)
}

// Unlike the embedded store, PostgreSQL runs transactions concurrently, so two redemptions of one code can race.
func TestInvitationCodeIsSingleUseOnPostgres(t *testing.T) {
	folders := []string{"a/1", "a/2", "a/3"}
	storage := httptest.NewServer(webDAV(foldersWithFile(t, folders...)))
	t.Cleanup(storage.Close)
	url := storagetest.StartPostgres(t)(t)
	connect := func(c *gate.Config) {
		rows := must(postgres.Open(t.Context(), url))
		t.Cleanup(func() { rows.Close() })
		c.Rows = rows
		c.Upstream = must(upstream.New(storage.URL, upstream.Options{}))
		c.Revocations = filepath.Join(t.TempDir(), "journal")
		c.Limits.LookupsPerSecond = -1
	}

	s := sceneIn(gatetest.New(t), connect)
	connect(&s.vault.Config)
	s.roundRobin([2]*gate.Gate{s.vault.Gate, s.vault.StartAnotherGate()})
	for _, folder := range folders {
		checkCodeWorksOnce(s, folder)
	}
}
