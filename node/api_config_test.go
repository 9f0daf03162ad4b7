package node

import (
	"reflect"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dcann/dcann/internal/settingtag"
	"github.com/dcann/dcann/node/clock"
	"github.com/dcann/dcann/node/cluster"
)

// setValues sets each setting of c to a non-zero value.
func setValues(c *Config) {
	for i, f := range settingtag.TaggedFields(c) {
		switch {
		case f.IsNumber():
			f.Value.Set(reflect.ValueOf(i + 1).Convert(f.Value.Type()))
		case f.Value.Kind() == reflect.Bool:
			f.Value.SetBool(true)
		case f.Value.Kind() == reflect.Slice:
			f.Value.Set(reflect.MakeSlice(f.Value.Type(), i+1, i+1))
		default:
			f.Value.SetString(f.Name)
		}
	}
}

// Each setting must be passed on to the package that uses it. The test catches a setting that is dropped on the way, or shadowed
// by a field of the same name. Such a setting would be accepted and documented, but have no effect.
func TestSettingsArePassedToAPIAndCluster(t *testing.T) {
	t.Parallel()
	n := &Node{version: "test"}
	setValues(&n.config)
	n.config.Clock = clock.Machine{}
	apiConfig := n.apiConfig(&session{cluster: new(cluster.Cluster), metrics: prometheus.NewRegistry()})

	for _, tt := range []struct{ settings, config any }{
		{n.config.APISettings, apiConfig},
		{n.config.ClusterSettings, n.config.cluster(nil)},
	} {
		for field, want := range reflect.ValueOf(tt.settings).Fields() {
			got := reflect.ValueOf(tt.config).FieldByName(field.Name)
			if want.IsZero() || !reflect.DeepEqual(got.Interface(), want.Interface()) {
				t.Errorf("%T.%s is %v, and the setting is %v: does it lack its tags, or does another field have its name?",
					tt.config, field.Name, got, want)
			}
		}
	}

	for _, field := range reflect.VisibleFields(reflect.TypeOf(apiConfig)) {
		if value := reflect.ValueOf(apiConfig).FieldByIndex(field.Index); value.Kind() == reflect.Func && value.IsNil() {
			t.Errorf("a node never sets api.Config.%s: set it in apiConfig", field.Name)
		}
	}
}
