//go:build e2e && linux

package containers

import "testing"

// engine has what the tests need of a container engine beyond the page. Most fields are shell commands.
type engine struct {
	name          string // as in the first line of the page's blocks
	script        string // in the directory engine
	userNamespace bool   // only there does the kubelet run without cgroups

	registryURLs  string // prints where clients reach the registry
	resolverURL   string
	innerRegistry string // the registry's URL for other containers

	deleteVolumes string // loses the data of all nodes
	killTwoNodes  string // loses the data of node-0 and node-1
	deleteJournal string // loses a gate's journal
	images        string // prints the images that the nodes run
	startTime     string // prints when node-0 was last started
	diagnose      string // describes the containers after a failure
}

func TestCompose(t *testing.T) {
	runJobs(t, engine{
		name:          "Compose",
		script:        "podman",
		registryURLs:  "echo http://127.0.0.1:7401,http://127.0.0.1:7402,http://127.0.0.1:7403",
		resolverURL:   "echo http://127.0.0.1:7420",
		innerRegistry: "http://node-0.nodes:7400",
		deleteVolumes: "docker compose --profile country down --volumes",
		killTwoNodes:  "docker compose kill node-0 node-1; wipe node-0; wipe node-1",
		deleteJournal: "rm /srv/revocations/revocations*",
		images:        "docker ps --filter name=node- --format '{{.Image}}'",
		startTime:     "docker inspect --format '{{.State.StartedAt}}' dcann-node-0-1",
		diagnose:      "docker ps --all; docker compose --profile '*' logs --tail 12",
	})
}

func TestKubernetes(t *testing.T) {
	runJobs(t, engine{
		name:          "Kubernetes",
		script:        "kubernetes",
		userNamespace: true,
		registryURLs:  "k get service registry -o jsonpath='http://{.spec.clusterIP}'",
		resolverURL:   "kubectl -n dcann-resolver get service resolver -o jsonpath='http://{.spec.clusterIP}'",
		innerRegistry: "http://registry.dcann-country",
		deleteVolumes: "kubectl delete namespace dcann-country",
		killTwoNodes:  "k delete pvc data-node-{0,1} --wait=false; replace_pods node-{0,1} --grace-period 1",
		deleteJournal: "rm /var/lib/volumes/*/revocations*",
		images:        "k get pods -o jsonpath='{.items[*].spec.containers[*].image}'",
		startTime:     "k get pod node-0 -o jsonpath='{..running.startedAt}'",
		diagnose: "kubectl get pods,pvc -A; kubectl events -A | tail -n 20; tail -n 5 /var/log/*.log; " +
			"tail -n 12 /var/log/containers/*.log",
	})
}

// jobs run in this order, each on what the one before has left.
var jobs = []struct {
	name      string
	run       func(*operator)
	onRequest bool // only with -all
}{
	{name: "check the sandbox", run: checkSandbox},
	{name: "found", run: found},
	{name: "back up and rehearse", run: backUpAndRehearse},
	{name: "take the nodes down", run: takeDown},
	{name: "lose all volumes and restore", run: loseAllAndRestore},
	{name: "lose a volume", run: loseVolume, onRequest: true},
	{name: "lose the majority", run: loseMajority, onRequest: true},
	{name: "scale", run: scale, onRequest: true},
	{name: "add a replica", run: addReplica, onRequest: true},
	{name: "replace the authority", run: replaceAuthority, onRequest: true},
	{name: "upgrade", run: upgrade, onRequest: true},
	{name: "start the other servers", run: startOtherServers},
	{name: "restore a gate", run: restoreGate, onRequest: true},
	{name: "all of the page was typed", run: checkAllTyped, onRequest: true},
}

func runJobs(t *testing.T, e engine) {
	if !*sandboxed {
		rerunInSandbox(t, e)
		return
	}

	o := newOperator(t, e)
	for _, job := range jobs {
		if job.onRequest && !*allJobs {
			continue
		}

		passed := t.Run(job.name, func(t *testing.T) {
			o.t = t
			job.run(o)
		})
		if !passed {
			state, _ := o.try("set +e; " + e.diagnose)
			t.Fatalf("the containers after the failure:\n%s%s", state.Stdout, state.Stderr)
		}
	}
}

func checkAllTyped(o *operator) {
	for title := range o.sections {
		if !o.typed[title] {
			o.t.Errorf("no job types the commands under %q", title)
		}
	}
}
