//go:build e2e

package deploy_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
)

// startAPIServer runs a Kubernetes API server, and returns the arguments of a kubectl that calls it. The server checks and
// stores objects. No controller acts on them.
func startAPIServer(t *testing.T) []string {
	dir, host, token := t.TempDir(), testkit.Loopback(), rand.Text()
	in := func(name string) string { return filepath.Join(dir, name) }
	check(t, os.WriteFile(in("tokens"), []byte(token+",test,1,system:masters\n"), 0o600))
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	check(t, err)
	der, err := x509.MarshalECPrivateKey(key)
	check(t, err)
	check(t, os.WriteFile(in("accounts.pem"), pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: der}), 0o600))
	etcd := "http://" + host + ":2379"
	start(t, exec.Command("etcd", "--data-dir", in("etcd"), "--listen-client-urls", etcd, "--advertise-client-urls", etcd,
		"--listen-peer-urls", "http://"+host+":2380"))
	start(t, exec.Command("kube-apiserver", "--etcd-servers", etcd, "--cert-dir", dir, "--token-auth-file", in("tokens"),
		"--bind-address", host, "--advertise-address", host, "--endpoint-reconciler-type", "none",
		"--service-cluster-ip-range", "10.96.0.0/24", "--service-account-issuer", "https://"+host,
		"--service-account-key-file", in("accounts.pem"), "--service-account-signing-key-file", in("accounts.pem")))
	kubectl := []string{"kubectl", "--kubeconfig", os.DevNull, "--cache-dir", in("cache"), "--server", "https://" + host + ":6443",
		"--certificate-authority", in("apiserver.crt"), "--token", token}
	until(t, func() error { _, err := try(dir, append(kubectl, "get", "--raw", "/readyz")...); return err })
	return slices.Clip(kubectl)
}

// resource has what the test needs of all kinds of objects.
type resource struct {
	Kind     string
	Metadata metadata
	Data     map[string]string
	Spec     struct {
		Replicas    int
		ServiceName string
		Template    struct {
			Metadata metadata
			Spec     podSpec
		}
		ClusterIP                string
		PublishNotReadyAddresses bool
		Selector, PodSelector    json.RawMessage
	}
}

type metadata struct {
	Name   string
	Labels json.RawMessage
}

type podSpec struct {
	SecurityContext struct{ RunAsUser, FSGroup int }
	Volumes         []struct {
		Name      string
		Projected struct {
			DefaultMode fs.FileMode
			Sources     []struct{ ConfigMap, Secret metadata }
		}
	}
	Containers []struct {
		Args []string
		Env  []struct {
			Name, Value string
			ValueFrom   struct{ FieldRef struct{ FieldPath string } }
		}
		Ports []struct {
			Name          string
			ContainerPort int
		}
		VolumeMounts                                []struct{ Name, MountPath string }
		StartupProbe, LivenessProbe, ReadinessProbe probe
	}
}

type probe struct{ HTTPGet struct{ Path, Port string } }

func TestKubernetes(t *testing.T) {
	needTools(t, "etcd", "kube-apiserver", "kubectl")
	dir := prepare(t)
	kubectl, all := startAPIServer(t), map[string]*container{}
	for _, part := range []string{"country", "resolver", "gate", "wallet"} {
		// A pod that is not restricted is a warning.
		text := run(t, dir, append(kubectl, "apply", "-k", part, "--validate=strict", "--warnings-as-errors", "-o", "json")...)
		var list struct{ Items []resource }
		check(t, json.Unmarshal([]byte(text), &list))
		set := find(t, list.Items, "StatefulSet", "")
		find(t, list.Items, "PodDisruptionBudget", "")
		for _, r := range list.Items {
			selector := strings.Join(strings.Fields(string(r.Spec.Selector)+string(r.Spec.PodSelector)), "")
			if labels := strings.Join(strings.Fields(string(set.Spec.Template.Metadata.Labels)), ""); selector != "" && !strings.Contains(selector, labels) {
				t.Errorf("%s %s selects %s: the pods have %s", r.Kind, r.Metadata.Name, selector, labels)
			}
		}
		if s := find(t, list.Items, "Service", set.Spec.ServiceName).Spec; s.ClusterIP != "None" || !s.PublishNotReadyAddresses {
			t.Errorf("%s: a pod has no name until it is ready", part)
		}
		for i := range set.Spec.Replicas {
			if pod := fmt.Sprint(set.Metadata.Name, "-", i); i == 0 || part == "country" { // other replicas are alike
				all[pod] = containerOf(t, list.Items, set, pod)
			}
		}
	}
	runAll(t, dir, all)
}

// find returns the object of a kind, with this name unless that is empty.
func find(t *testing.T, all []resource, kind, name string) resource {
	t.Helper()
	i := slices.IndexFunc(all, func(r resource) bool { return r.Kind == kind && (name == "" || r.Metadata.Name == name) })
	if i < 0 {
		t.Fatalf("there is no %s %s", kind, name)
	}
	return all[i]
}

// containerOf does for a pod what the kubelet does.
func containerOf(t *testing.T, all []resource, set resource, pod string) *container {
	spec := set.Spec.Template.Spec
	if s := spec.SecurityContext; s.RunAsUser != imageUser || s.FSGroup != imageUser {
		t.Fatalf("%s: expected the image's user and group", pod)
	}
	first := spec.Containers[0]
	c := &container{args: first.Args, env: map[string]string{}, volumes: map[string]string{},
		names: []string{pod + "." + set.Spec.ServiceName}}
	for _, e := range first.Env {
		if e.ValueFrom.FieldRef.FieldPath == "metadata.name" {
			e.Value = pod
		}
		for name, value := range c.env {
			e.Value = strings.ReplaceAll(e.Value, "$("+name+")", value)
		}
		c.env[e.Name] = e.Value
	}
	ports := map[string]int{}
	for _, p := range first.Ports {
		ports[p.Name], c.ports = p.ContainerPort, append(c.ports, fmt.Sprint(p.ContainerPort))
	}
	for _, p := range []probe{first.StartupProbe, first.LivenessProbe, first.ReadinessProbe} {
		c.probes = append(c.probes, []string{"health", fmt.Sprintf("http://127.0.0.1:%d%s", ports[p.HTTPGet.Port], p.HTTPGet.Path)})
	}
	for _, m := range first.VolumeMounts {
		c.volumes[m.MountPath] = volumeOf(t, all, spec, m.Name)
	}
	return c
}

// volumeOf makes a volume as the kubelet does with fsGroup: root owns everything, and the group gets access.
func volumeOf(t *testing.T, all []resource, spec podSpec, name string) string {
	dir, mode := openDir(t), 0o775|fs.ModeSetgid
	for _, v := range spec.Volumes {
		if v.Name != name {
			continue
		}
		write := func(file string, content []byte) {
			fileMode := v.Projected.DefaultMode | 0o440
			if os.Geteuid() != 0 {
				fileMode = 0o600 // the process will own the file
			}
			check(t, os.WriteFile(filepath.Join(dir, file), content, fileMode))
		}
		for _, source := range v.Projected.Sources {
			if source.ConfigMap.Name != "" {
				for file, text := range find(t, all, "ConfigMap", source.ConfigMap.Name).Data {
					write(file, []byte(text))
				}
				continue
			}
			for file, text := range find(t, all, "Secret", source.Secret.Name).Data {
				content, err := base64.StdEncoding.DecodeString(text)
				check(t, err)
				write(file, content)
			}
		}
		mode = 0o755
	}
	chown(t, dir, 0)
	check(t, os.Chmod(dir, mode))
	return dir
}
