package gatecmd

import (
	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// A gate with an upstream does not count files and bytes. This file shows those numbers as empty cells, and as null in JSON, so
// that nobody bills them as zero.

func ifCounted(uncounted bool, cell string) string {
	if uncounted {
		return ""
	}
	return cell
}

func storedSize(c gate.Customer, bytes int64) string {
	return ifCounted(c.Uncounted, program.FormatBytes(bytes))
}

func forJSON[T any](all []T, convert func(T) any) (shown []any) {
	for _, item := range all {
		shown = append(shown, convert(item))
	}
	return shown
}

func folderForJSON(p gate.FolderInfo) any {
	if !p.Uncounted {
		return p
	}
	return struct {
		gate.FolderInfo
		Files *int64 `json:"files"`
		Bytes *int64 `json:"bytes"`
	}{FolderInfo: p}
}

func customerForJSON(c gate.Customer) any {
	if !c.Uncounted {
		return c
	}
	return struct {
		gate.Customer
		Files        *int64 `json:"files"`
		Bytes        *int64 `json:"bytes"`
		DeletedBytes *int64 `json:"deletedBytes"`
		Months       []any  `json:"months"`
	}{Customer: c, Months: forJSON(c.Months, monthForJSON)}
}

func monthForJSON(u gate.Usage) any {
	return struct {
		gate.Usage
		Peak *int64 `json:"peakBytes"`
	}{Usage: u}
}
