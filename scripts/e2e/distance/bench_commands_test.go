//go:build e2e && linux

package distance_test

import (
	"fmt"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/scripts/e2e/distance"
)

const dataClass = "PurchasesAndSpendingHabit"

// The method commands measures the duration of "dcann resolve" and "dcann grant approve", alternating between two binaries. Each
// binary reuses its own wallet directory.
func (b *bench) commands() {
	ids := b.country.CreatePassports(b.batchSize(), 2)
	holders := []*distance.Site{b.Site("holder"), b.Site("other-holder")}
	holders[1].Program = b.otherProgram()

	b.SetLinks(distance.Link{}) // the set-up is not measured
	provider := b.country.StartGate(b.Site("vault"))
	shop := b.registerShop()
	for _, holder := range holders {
		b.asHolder(holder, "wallet init --sheet %s.sheet", holder.Name())
		b.asHolder(holder, "vault add purchases --allow-private --class %s --provider %s", dataClass, provider.ID)
		b.asHolder(holder, "grant approve --yes --allow-private %s", b.request(shop))
		holder.Run("resolve %s"+distance.ZoneFlags, ids[0])
	}
	b.SetLinks(distance.Link{RoundTrip: distance.RoundTrip})

	resolve := func(holder *distance.Site) float64 {
		return seconds(func() { holder.Run("resolve %s"+distance.ZoneFlags, ids[1]) })
	}
	roundTrips := func(holder *distance.Site) float64 {
		holder.SetLinks(distance.Link{})
		near := resolve(holder)
		holder.SetLinks(distance.Link{RoundTrip: distance.RoundTrip})
		return (resolve(holder) - near) / distance.RoundTrip.Seconds()
	}
	approve := func(holder *distance.Site) float64 {
		link := b.request(shop)
		return seconds(func() { b.asHolder(holder, "grant approve --yes --allow-private %s", link) })
	}

	b.country.AwaitPublication()
	idle, otherIdle := b.byTurns(holders, roundTrips)

	stop := b.country.StartWriteLoad(distance.WriteRate)
	defer stop()
	busy, otherBusy := b.byTurns(holders, resolve)
	ours, theirs := b.byTurns(holders, approve)

	report("dcann resolve: round trips, without the wait for a checkpoint", "≤ 6", fmt.Sprintf("%.1f", median(idle)),
		fmt.Sprintf("the other dcann %.1f; with that wait, in a busy country, %.1f s against %.1f s", median(otherIdle),
			median(busy), median(otherBusy)))
	report("dcann grant approve, against the other dcann", "≤ 1.1", fmt.Sprintf("%.2f", medianRatio(ours, theirs)),
		fmt.Sprintf("%.1f s against %.1f s", median(ours), median(theirs)))
}

// byTurns measures at two sites alternately, once per round at each. It returns each site's measurements.
func (b *bench) byTurns(sites []*distance.Site, measureAt func(*distance.Site) float64) (ours, theirs []float64) {
	for range b.rounds {
		ours = append(ours, measureAt(sites[0]))
		theirs = append(theirs, measureAt(sites[1]))
	}
	return ours, theirs
}

func (b *bench) asHolder(site *distance.Site, format string, args ...any) {
	site.Run("%s --registry %s"+distance.ZoneFlags, fmt.Sprintf(format, args...), b.country.URL())
}

// registerShop registers a company that may request dataClass. The set-up is not measured, so it runs at the registry's site.
func (b *bench) registerShop() registry.ID {
	site := b.country.Site
	site.Run("key new --out shop.pem")
	site.Run("key new --out shop-sign.pem")
	shop := registry.ID(site.Run("org create --name Shop --rotation shop.pem --sign-key shop-sign.pem --role recipient "+
		"--domain shop.example --use Marketing:%s --proof-wait 0 --registry %s", dataClass, b.country.URL()))

	b.country.SetStatus(shop, "active")
	b.country.AwaitPublication()
	return shop
}

func (b *bench) request(shop registry.ID) string {
	return b.country.Site.Run("request --key shop-sign.pem --purpose Marketing --class %s --life P90D "+
		"--redirect-uri https://shop.example/back %s"+distance.ZoneFlags, dataClass, shop)
}
