package node

import (
	"reflect"
	"slices"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dcann/dcann/node/clock"
	"github.com/dcann/dcann/node/cluster"
)

// setValues gives each text, number, switch and list of a struct a value other than zero.
func setValues(v reflect.Value) {
	for i := range v.NumField() {
		switch field := v.Field(i); {
		case !field.CanSet():
		case field.Kind() == reflect.String:
			field.SetString(v.Type().Field(i).Name)
		case field.Kind() == reflect.Bool:
			field.SetBool(true)
		case field.CanInt():
			field.SetInt(int64(i + 1))
		case field.CanUint():
			field.SetUint(uint64(i + 1))
		case field.CanFloat():
			field.SetFloat(float64(i + 1))
		case field.Kind() == reflect.Slice:
			field.Set(reflect.MakeSlice(field.Type(), i+1, i+1))
		}
	}
}

// A setting that apiConfig forgets would be accepted, documented and ignored.
func TestSettingsReachTheAPI(t *testing.T) {
	t.Parallel()
	n := &Node{version: "test"}
	setValues(reflect.ValueOf(&n.config).Elem())
	n.config.Clock = clock.Machine{}
	config := reflect.ValueOf(n.apiConfig(&session{cluster: new(cluster.Cluster), metrics: prometheus.NewRegistry()}))

	keepsDefault := []string{
		"MaxStreams", "StreamLife", "WriteTimeout", "BodySilence", "BodyTimeout", "SealWait", "Heartbeat",
	}
	for i := range config.NumField() {
		name := config.Type().Field(i).Name
		got := config.Field(i)
		setting := reflect.ValueOf(n.config).FieldByName(name)

		switch {
		case name == "CacheBytes": // the node's setting of this name is for the state
		case setting.IsValid() && got.Kind() != reflect.Func && !reflect.DeepEqual(got.Interface(), setting.Interface()):
			t.Errorf("api.Config.%s is %v, but the node's setting is %v: pass it on in apiConfig", name, got, setting)
		case got.IsZero() && !slices.Contains(keepsDefault, name):
			t.Errorf("a node never sets api.Config.%s: set it in apiConfig, or list it in this test", name)
		}
	}
}
