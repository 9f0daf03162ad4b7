package event

import (
	"bytes"
	"log/slog"
	"maps"
	"os"
	"regexp"
	"strings"
	"testing"
)

func TestMonitoringGuideListsAllWarnAndErrorEvents(t *testing.T) {
	page, err := os.ReadFile("../../../docs/guides/monitoring.md")
	if err != nil {
		t.Fatal(err)
	}

	listed := map[Kind]slog.Level{}
	for _, row := range regexp.MustCompile(`(?s)- \*\*(ERROR|WARN):\*\*(.+?)\.\n`).FindAllSubmatch(page, -1) {
		var level slog.Level
		if err := level.UnmarshalText(row[1]); err != nil {
			t.Fatal(err)
		}
		for _, message := range regexp.MustCompile("`(.+?)`").FindAllSubmatch(row[2], -1) {
			listed[Kind(message[1])] = level
		}
	}
	if !maps.Equal(listed, levels) {
		t.Errorf("monitoring.md lists\n%v\nwant\n%v", listed, levels)
	}
}

func TestRoutineEventIsLoggedAtInfoLevel(t *testing.T) {
	var out bytes.Buffer
	report := NewReporter(slog.New(slog.NewTextHandler(&out, nil)))
	report(MemberJoined, "node n4 joins", "member", "n4")

	want := `level=INFO msg="member joined" component=cluster member=n4 what="node n4 joins"` + "\n"
	if !strings.HasSuffix(out.String(), want) {
		t.Errorf("got %s, want %s", &out, want)
	}
}
