// Package readiness turns a server's list of named checks into the responses of /readyz, and into metrics.
//
// Each server has one function that returns its [CheckList]. That function must be cheap and never block, because any client can
// trigger it. A server with slow checks runs them in the background, and returns their last results.
package readiness

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/internal/metric"
)

// ErrStarting is reported by a check that has no result yet. It is not logged.
var ErrStarting = errors.New("is starting")

// Severity says whether a check's problems are a note, a warning or a reason to take the server out of service.
type Severity string

// The levels.
const (
	Note Severity = "note" // informational: the condition may be intended
	Warn Severity = "warn" // the server stays in service, but needs attention
	Fail Severity = "fail" // the server is not ready, and must get no requests
)

// Check is the current result of one named readiness check. It passes if Problems is empty.
type Check struct {
	Name  string // must be unique in its list, and must not change, because operators alert on it
	Level Severity
	// /readyz shows Problems to anybody, except on an organisation's server. To keep hosts and paths out of them, use
	// errtext.AddPrivateDetails.
	Problems []error
	OwnAlert bool // true if a dedicated metric reports these problems; dcann_warning then ignores them
}

// NewCheck returns a check of this level. Its problems are the errors that are not nil.
func (l Severity) NewCheck(name string, problemsOrNil ...error) Check {
	problems := slices.DeleteFunc(slices.Clone(problemsOrNil), func(err error) bool { return err == nil })
	return Check{Name: name, Level: l, Problems: problems}
}

// NewCheckFromMessages returns a check of this level, with one problem for each non-empty message. The problems have no cause
// code.
func (l Severity) NewCheckFromMessages(name string, problemMessages ...string) Check {
	c := l.NewCheck(name)
	for _, text := range problemMessages {
		if text != "" {
			c.Problems = append(c.Problems, errors.New(text))
		}
	}
	return c
}

// NewConditionalCheck returns a check of this level. If failed is true, the check has one problem, with the given
// message. Otherwise the check passes.
func (l Severity) NewConditionalCheck(name string, failed bool, failureMessage string) Check {
	if !failed {
		return l.NewCheck(name)
	}
	return l.NewCheckFromMessages(name, failureMessage)
}

// WithoutWarningMetric returns a copy of c that the dcann_warning metric ignores. Use it if the check has a metric of its own.
func (c Check) WithoutWarningMetric() Check {
	c.OwnAlert = true
	return c
}

// CheckList holds a server's checks. The first check of level Fail with a problem is reported as the reason why the server is not
// ready.
type CheckList []Check

// Err returns why the server is not ready, or nil.
func (l CheckList) Err() error {
	for _, c := range l {
		if c.Level == Fail && len(c.Problems) > 0 {
			return JoinProblems(c.Problems)
		}
	}
	return nil
}

// JoinProblems combines problems into one error with a single-line message. It returns nil if there are none.
func JoinProblems(problems []error) (joined error) {
	for i, err := range problems {
		if i > 0 {
			err = fmt.Errorf("%w; and %w", joined, err)
		}
		joined = err
	}
	return joined
}

// DetailedMessages returns the messages of all problems at the given level, including their private details.
func (l CheckList) DetailedMessages(level Severity) (texts []string) {
	for _, c := range l {
		for _, err := range c.Problems {
			if c.Level == level {
				texts = append(texts, strings.ToValidUTF8(errtext.TextWithPrivateDetails(err), "?")) // sent to other nodes, so it must be UTF-8
			}
		}
	}
	return texts
}

// Warnings returns the messages of all problems at level Warn.
func (l CheckList) Warnings() (texts []string) {
	for _, f := range l.Findings() {
		if f.Level == Warn {
			texts = append(texts, f.Text)
		}
	}
	return texts
}

// NewMetricsCollector returns a collector for dcann_check, dcann_warning, and a readiness gauge.
func NewMetricsCollector(readyGaugeName string, checks func() CheckList) metric.CollectorFunc {
	return func(s metric.SampleWriter) {
		list := checks()
		warns := false
		for _, c := range list {
			found := len(c.Problems) > 0
			s.Gauge("dcann_check", "1 if the check with this name finds a problem.", metric.BoolToFloat(found),
				"name", c.Name, "level", string(c.Level))
			if found && c.Level == Warn && !c.OwnAlert {
				warns = true
			}
		}
		s.Gauge("dcann_warning", "1 if /readyz has a warning that has no alert of its own.", metric.BoolToFloat(warns))
		s.Gauge(readyGaugeName, "1 if /readyz says that this server may be sent requests.", metric.BoolToFloat(list.Err() == nil))
	}
}
