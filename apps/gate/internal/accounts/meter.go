package accounts

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/gate/internal/storewalk"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/registry"
)

// MonthlyUsageRow is a customer's usage in one month, in bytes. Sent and Received include file contents and listings. The JSON
// tags also name the members of the stored CBOR map.
type MonthlyUsageRow struct {
	Month    string `json:"month" cbor:"-"` // such as 2026-07, in UTC
	Peak     int64  `json:"peakBytes"`      // the most bytes stored for the customer at one time, including the trash
	Sent     int64  `json:"sentBytes"`      // bytes sent to the customer, to companies, and under open grants
	Received int64  `json:"receivedBytes"`  // bytes received from the customer and from companies
}

// FailClosed zeroes a row that cannot be decoded, so that a damaged row bills nothing. The damage is logged.
func (u *MonthlyUsageRow) FailClosed() { *u = MonthlyUsageRow{} }

// BillingMonthLayout is the time layout of a billing month.
const BillingMonthLayout = "2006-01"

// UsageMeter counts each customer's traffic for billing. It counts in memory, so that no read waits for a write. Each gate adds
// its counts to the store once a minute, and when it closes.
type UsageMeter struct {
	store       rows.Store
	now         func() time.Time
	earliestNow func() time.Time // the earlier of the gate's clock and the last registry proof (lookups.Provider.NowLowerBound)

	saving sync.Mutex // held by Save

	mu      sync.Mutex
	unsaved map[registry.ID]traffic
}

type traffic struct{ sent, received int64 }

func NewUsageMeter(s rows.Store, now, nowLowerBound func() time.Time) *UsageMeter {
	return &UsageMeter{store: s, now: now, earliestNow: nowLowerBound, unsaved: map[registry.ID]traffic{}}
}

// AddTraffic adds to a customer's traffic counters in memory.
func (m *UsageMeter) AddTraffic(holder registry.ID, bytesSent, bytesReceived int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	old := m.unsaved[holder]
	m.unsaved[holder] = traffic{old.sent + bytesSent, old.received + bytesReceived}
}

// Save adds the in-memory counts to the current month's rows. If a commit has certainly failed, its counts are kept for the next
// call. If the outcome of a commit is unknown, its counts are dropped, so that nothing is billed twice.
func (m *UsageMeter) Save(ctx context.Context) error {
	m.saving.Lock()
	defer m.saving.Unlock()

	m.mu.Lock()
	counts := m.unsaved
	m.unsaved = map[registry.ID]traffic{}
	m.mu.Unlock()

	month := m.now().UTC().Format(BillingMonthLayout)
	holders := slices.Collect(maps.Keys(counts))
	for len(holders) > 0 {
		batch := holders[:min(len(holders), 100)]
		mayBeStored, err := m.saveBatch(ctx, month, batch, counts)
		if mayBeStored {
			holders = holders[len(batch):]
		}
		if err != nil {
			for _, holder := range holders {
				m.AddTraffic(holder, counts[holder].sent, counts[holder].received)
			}
			return err
		}
	}
	return nil
}

// saveBatch stores the counts of some holders in one transaction. The result mayBeStored is false only if it is certain that
// nothing was written.
func (m *UsageMeter) saveBatch(ctx context.Context, month string, holders []registry.ID,
	counts map[registry.ID]traffic) (mayBeStored bool, _ error) {
	reachedCommit := false
	err := m.store.Update(ctx, rows.PrefixUsage, func(t *rows.Txn) error {
		for _, holder := range holders {
			addUsage(t, holder, month, counts[holder])
		}
		reachedCommit = t.Err() == nil
		return nil
	})
	return reachedCommit && !errors.Is(err, storage.ErrFull), err
}

// addUsage adds traffic to a month's row, and updates its peak of stored bytes. The caller holds the lock rows.PrefixUsage.
func addUsage(t *rows.Txn, holder registry.ID, month string, more traffic) {
	a := t.Account(holder)
	if !a.Customer { // the customer has been erased meanwhile
		return
	}

	var u MonthlyUsageRow
	key := rows.PrefixUsage + string(holder) + "/" + month
	t.Get(key, &u)
	t.Put(key, MonthlyUsageRow{Peak: max(u.Peak, a.Held.Bytes), Sent: u.Sent + more.sent, Received: u.Received + more.received})
}

// MonthlyStorageScan returns the background scan that records each customer's stored bytes once a month. Without this scan, a
// customer with no traffic would have no usage row for the month.
func (m *UsageMeter) MonthlyStorageScan() storewalk.Pass {
	due := func(ctx context.Context, _ storewalk.PassState) (string, error) { return m.MonthDueForStorageScan(ctx) }
	return storewalk.Pass{Name: "month", Poll: time.Minute, Due: due, Stages: m.MonthlyStorageScanStages}
}

// MonthDueForStorageScan returns the current month if MonthlyStorageScan still has to run for that month. It returns "" if this
// month's scan has finished. It also returns "" until a registry proof confirms that the month has begun.
func (m *UsageMeter) MonthDueForStorageScan(ctx context.Context) (string, error) {
	month := m.now().UTC().Format(BillingMonthLayout)
	if month != m.earliestNow().UTC().Format(BillingMonthLayout) { // a fast local clock must not skip months
		return "", nil
	}

	var begun string
	if _, err := m.store.Read(ctx, rows.KeyMonth, &begun); err != nil || begun >= month {
		return "", err
	}
	return month, nil
}

// MonthlyStorageScanStages returns the stages of MonthlyStorageScan for the given month.
func (m *UsageMeter) MonthlyStorageScanStages(month string) []storewalk.Stage {
	record := storewalk.NewRowScanStage(m.store, rows.PrefixAccount, func(ctx context.Context, page []rows.KeyValue[rows.RawValue]) error {
		for _, e := range page {
			var a rows.Account
			if rows.DecodeRow(rows.PrefixAccount+e.Key, e.Value, &a) != nil || a.Held.Bytes > 0 { // a.Held includes the trash
				m.AddTraffic(registry.ID(e.Key), 0, 0) // adds no traffic, but makes Save write the month's row with its peak
			}
		}
		return m.Save(ctx)
	})
	finish := func(ctx context.Context, _ string, _ storewalk.ProgressFunc) error {
		return m.store.Update(ctx, rows.PrefixUsage, func(t *rows.Txn) error { t.Put(rows.KeyMonth, month); return nil })
	}
	return []storewalk.Stage{record, finish}
}

// RecordPeakStorage records how many bytes a customer stores, before a purge lowers that number. It does nothing if this month's
// MonthlyStorageScan has already finished.
func (m *UsageMeter) RecordPeakStorage(ctx context.Context, holder registry.ID) error {
	if month, err := m.MonthDueForStorageScan(ctx); month == "" {
		return err
	}
	m.AddTraffic(holder, 0, 0)
	return m.Save(ctx)
}
