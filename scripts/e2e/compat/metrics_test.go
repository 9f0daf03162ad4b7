//go:build e2e

package compat

import (
	"regexp"
	"testing"
)

var (
	metricName  = regexp.MustCompile(`"(dcann_[a-z0-9_]*[a-z0-9])"`) // skips name prefixes, which end in "_"
	metricType  = regexp.MustCompile(`(?m)^# TYPE (dcann_\S+) (\S+)$`)
	metricValue = regexp.MustCompile(`(?m)^(dcann_\w+)\{(.*)\} `)
	metricLabel = regexp.MustCompile(`(\w+)="`)
)

// metricNames returns the metric names in a version's source code. Searching the source also finds metrics that a server exposes
// only after a rare event.
func metricNames(t *testing.T, v version) surface {
	found := surface{}
	for _, file := range v.productFiles(t, ".go") {
		for _, m := range metricName.FindAllStringSubmatch(v.read(t, file), -1) {
			found[item{owner: m[1], what: "metric"}] = true
		}
	}
	return found
}

// addMetrics adds the types and labels of the metrics in a server's response.
func (s surface) addMetrics(text string) {
	for _, m := range metricType.FindAllStringSubmatch(text, -1) {
		s[item{owner: m[1], what: m[2]}] = true
	}
	for _, m := range metricValue.FindAllStringSubmatch(text, -1) {
		for _, label := range metricLabel.FindAllStringSubmatch(m[2], -1) {
			s[item{owner: m[1], name: label[1], what: "label"}] = true
		}
	}
}
