//go:build e2e && linux

package containers

import "testing"

// engine holds the engine-specific commands that the tests need in addition to those in the guide. Most fields are shell
// commands.
type engine struct {
	name          string // the label in the first line of the guide's code blocks
	script        string // file name in the engine directory
	userNamespace bool   // run in a user namespace; the kubelet needs one if there are no cgroups

	nodeCommand string // runs dcann in the backup container of node %s
	gateCommand string // runs dcann in the gate's backup container

	registryURLs  string // prints the URLs at which clients reach the registry
	resolverURL   string
	innerRegistry string // the registry's URL for other containers

	deleteVolumes string // deletes the data of all nodes
	killTwoNodes  string // stops node-0 and node-1 permanently
	stopVoter     string // keeps node-2 down
	startVoter    string // undoes stopVoter
	deleteGate    string // destroys the gate and its revocation journal
	images        string // prints the images that the nodes run
	startTime     string // prints when node-0 and node-1 were last started
	diagnose      string // describes the containers after a failure
}

var compose = engine{
	name:          "Compose",
	script:        "podman",
	nodeCommand:   "docker compose exec -T %s-backup dcann ",
	gateCommand:   "docker compose exec -T gate-backup dcann ",
	registryURLs:  "echo http://127.0.0.1:7401,http://127.0.0.1:7402,http://127.0.0.1:7403",
	resolverURL:   "echo http://127.0.0.1:7420",
	innerRegistry: "http://node-0.nodes:7400",
	deleteVolumes: "docker compose rm -sf node-{0,1,2}{,-backup}; docker volume rm dcann_node-{0,1,2}",
	killTwoNodes:  "docker compose kill node-0 node-1; docker compose rm -sf node-0{,-backup}; docker volume rm dcann_node-0",
	stopVoter:     "docker compose stop node-2",
	startVoter:    "docker compose start node-2",
	deleteGate:    "docker compose kill gate gate-backup; rm /srv/revocations/revocations*",
	images:        "docker ps --filter name=node- --format '{{.Image}}'",
	startTime:     "docker inspect --format '{{.State.StartedAt}}' dcann-node-{0,1}-1",
	diagnose:      "docker ps --all; docker compose --profile '*' logs --tail 12",
}

var kubernetes = engine{
	name:          "Kubernetes",
	script:        "kubernetes",
	userNamespace: true,
	nodeCommand:   "kubectl -n dcann-country exec %s -c backup -- dcann ",
	gateCommand:   "kubectl -n dcann-gate exec gate-0 -c backup -- dcann ",
	registryURLs:  "kubectl -n dcann-country get service registry -o jsonpath='http://{.spec.clusterIP}'",
	resolverURL:   "kubectl -n dcann-resolver get service resolver -o jsonpath='http://{.spec.clusterIP}'",
	innerRegistry: "http://registry.dcann-country",
	deleteVolumes: "kubectl delete namespace dcann-country",
	killTwoNodes:  "kubectl -n dcann-country delete pvc/data-node-{0,1} pod/node-{0,1} --grace-period 1 --wait=false",
	stopVoter:     "kubectl cordon sandbox; kubectl -n dcann-country delete pod node-2",
	startVoter:    "kubectl uncordon sandbox",
	deleteGate:    "kubectl delete namespace dcann-gate",
	images:        "kubectl -n dcann-country get pods -o jsonpath='{.items[*].spec.containers[*].image}'",
	startTime:     "kubectl -n dcann-country get pod node-{0,1} -o jsonpath='{..running.startedAt}'",
	diagnose: "kubectl get pods,pvc -A; kubectl events -A | tail -n 20; tail -n 5 /var/log/*.log; " +
		"tail -n 12 /var/log/containers/*.log",
}

func TestComposeInstructionsWorkAsDocumented(t *testing.T)    { testPage(t, compose) }
func TestKubernetesInstructionsWorkAsDocumented(t *testing.T) { testPage(t, kubernetes) }

// job is a subtest that continues from the state that the previous job left.
type job struct {
	name      string
	run       func(*operator)
	onRequest bool // runs only with the -all flag
}

func testPage(t *testing.T, e engine) {
	if !*sandboxed {
		rerunInSandbox(t, e)
		return
	}

	runJobs(t, e, []job{
		{name: "check the sandbox", run: checkSandbox},
		{name: "found", run: found},
		{name: "back up and rehearse", run: backUpAndTestRestore},
		{name: "take the nodes down", run: takeDown},
		{name: "lose all volumes and restore", run: loseAllAndRestore},
		{name: "lose a volume", run: loseVolume, onRequest: true},
		{name: "lose the majority", run: loseMajority, onRequest: true},
		{name: "upgrade while a voter is down", run: upgradeWhileVoterIsDown, onRequest: true},
		{name: "upgrade", run: upgrade, onRequest: true},
		{name: "scale", run: scale, onRequest: true},
		{name: "add a replica", run: addReplica, onRequest: true},
		{name: "replace the authority", run: replaceAuthority, onRequest: true},
		{name: "start the other servers", run: startOtherServers},
		{name: "restore a gate", run: restoreGate, onRequest: true},
		{name: "back up to a directory", run: backUpToDirectory, onRequest: true},
		{name: "all of the page was typed", run: checkAllTyped, onRequest: true},
	})
}

func runJobs(t *testing.T, e engine, jobs []job) {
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
