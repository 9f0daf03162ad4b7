//go:build e2e && linux

package distance

import (
	"sync/atomic"
	"time"
)

func once(_ job, send func()) { send() }

// repeatUntil calls the "send" function at least once, and then every two seconds until the "over" function returns true.
func (r *run) repeatUntil(over func() bool, send func()) {
	const pause = 2 * time.Second
	send()
	for !over() {
		r.Sleep(pause)
		send()
	}
}

func (r *run) firstContact() { r.scene("first contact", briefRetries, once) }

func (r *run) steadyLoad() {
	end := time.Now().Add(r.load.duration)
	r.scene("steady load", noRetries, func(j job, send func()) {
		if j.perSecond > 0 {
			r.AtRate(j.perSecond, j.perSecond*int(r.load.duration.Seconds()), func(int) { send() })
		} else {
			r.repeatUntil(func() bool { return time.Now().After(end) }, send)
		}
	})
}

// heavyLoad sends the resolver more lookups than one connection can carry over a lossy link.
func (r *run) heavyLoad() {
	r.lookUpOver("heavy load", LossyLink, r.resolver, r.Countries[0].CreatePassports(lossyLookups, lossyLookups))
}

func (r *run) quietMinute() {
	began := time.Now()
	r.Sleep(IdleTime)
	r.scene("after a quiet minute", noRetries, once)
	r.unchangedAnswers(began)
}

func (r *run) restart() {
	r.RunInParallel(len(r.userServers), func(i int) {
		server := r.userServers[i]
		server.Shutdown()
		server.Start()
		server.awaitReady()
	})
	r.scene("after a restart", noRetries, once)
}

// newWitness keeps the jobs running while the board adds a witness. The servers fetch the new zone at different times.
func (r *run) newWitness() {
	var over atomic.Bool
	r.Work.Go(func() {
		defer over.Store(true)
		r.admitWitness()
	})
	r.scene("while a witness is added", briefRetries, func(_ job, send func()) { r.repeatUntil(over.Load, send) })
	r.scene("with the new witness", briefRetries, once)
}

// admitWitness has the board admit a fourth country with its witness. Once the new witness has cosigned for all countries,
// admitWitness stops the witness of xb. From then on, the checkpoints of xa and xc meet the quorum only for users who have the
// new root zone.
func (r *run) admitWitness() {
	newcomer := r.newCountry("xd", 1)
	newcomer.startNodes()

	board := r.Site("board")
	board.Run("zone propose --dir zone --country xd.json --reason admitted --decision 2 --out 2.json")
	board.Run("zone sign --dir zone --zone-root zone/1.root.json --key member.pem 2.json")
	board.Run("zone publish --dir zone --key online.pem 2.json")
	newcomer.Site.startCosigner("witness").awaitReady()

	for _, c := range r.Countries {
		c.awaitCosigner(newcomer.Site)
	}
	r.Countries[1].witness.Shutdown()
	for _, c := range r.Countries {
		c.NewPeople(1, c.Vault) // waits for a checkpoint that xb's witness cannot cosign
	}
}
