package e2e

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"

	"github.com/edgereel/edgereel/testkit/released"
)

func (c *kubeCluster) validateTemplates() {
	k := newNodeTools(c.t)
	k.run(c.t, "kubectl label namespace default pod-security.kubernetes.io/enforce=restricted; kubectl create serviceaccount edgereel")
	k.testTemplates(c.t)
	c.t.Run("defects", k.testDefects)
}

func (c *kubeCluster) install() {
	c.selectBuild("old", released.Latest().Source(c.t)+"/deploy")
	c.run(`sed -i "s/RECIPIENT/$(edgereel backup keygen --out backup-key.txt)/" plan.yaml
edgereel cluster init --plan plan.yaml --out prod`)
	for _, region := range kubeRegions {
		c.selectRegion(region)
		notes := c.run(c.guide("Install", 0))
		c.run("kubectl create secret generic s3 --from-file credentials")
		c.createSecrets("prod", notes)
	}
	c.awaitPods("voter", 3)
	c.awaitPods("edge", 2)
	c.openWallets()
	c.startPlayers()
}

func (c *kubeCluster) createSecrets(dir, notes string) {
	c.t.Helper()
	wantOutput(c.t, notes, secretInNotes.String())
	c.run("cd " + dir + "\n" + strings.Join(secretInNotes.FindAllString(notes, -1), "\n"))
}

func (c *kubeCluster) upgrade() {
	c.selectBuild("new", deployFolder)
	for _, region := range kubeRegions {
		c.selectRegion(region)
		wantOutput(c.t, c.run(c.guide("Upgrade", 0)), "edgereel cluster upgrade", "!Secret")
	}
	out := c.run(strings.Replace(c.guide("Upgrade", 1), "--to ", "--pause 5s --to ", 1))
	wantOutput(c.t, out, "eu-1: restarting", "us-1: restarting", "ap-1: restarting", `!eu-e\d: restarting`)
	c.awaitHealthy()

	notes := c.run(`sed '/^voters/i\  - {node: ap-e1, region: ap, address: "192.0.2.32:7443"}' plan.yaml >larger.yaml
helm upgrade edgereel deploy/helm/edgereel --reuse-values --set-file plan=larger.yaml --set edges.min=1 --dry-run=server`)
	wantOutput(c.t, notes, "create secret generic edgereel-edge-ap-e1", "!create secret generic edgereel-voter")
}

func (c *kubeCluster) deletePod() {
	c.selectRegion("eu")
	c.run(c.guide("Restart a voter", 0))
	c.awaitHealthy()
}

// Unlike a deleted pod, a killed voter does not transfer its leaderships first.
func (c *kubeCluster) killVoter() {
	c.selectRegion("us")
	c.run(`id=$(kubectl get pod "edgereel-voter-$NODE-0" --output 'jsonpath={.status.containerStatuses[0].containerID}')
ctr --namespace k8s.io tasks kill --signal KILL "${id#containerd://}"`)
	c.run(c.guide("Restart a voter", 0))
	c.awaitHealthy()
}

// During the rotation, eu-e2 is stopped and keeps its volume, and eu-e3 has never run.
func (c *kubeCluster) rotateCA() {
	c.setValues("eu", "--set edges.min=1")
	c.awaitPods("edge", 1)
	c.run("edgereel cluster rotate authority --readmit-stopped")
	c.awaitPods("edge", 1)
	c.awaitHealthy()
}

func (c *kubeCluster) replaceVolume() {
	c.selectRegion("us")
	c.variables["ADDRESS"] = "192.0.2.21:7443"
	// The pod returns with an empty volume, and with a certificate of the former CA.
	c.run(`kubectl delete pvc,pod --selector edgereel/node="$NODE"`)
	c.awaitRunning("us")
	if out, err := c.try("edgereel doctor"); err == nil {
		c.t.Errorf("doctor passes although a voter has lost its volume:\n%s", out)
	}
	c.run(c.guide("Replace a lost volume", 0))
	c.run(c.guide("Replace a lost volume", 1))
	c.awaitHealthy()
}

// awaitRunning waits until the container of a region's voter has started, whether or not it is ready.
func (c *kubeCluster) awaitRunning(region string) {
	c.t.Helper()
	c.await(func() error {
		pod, err := c.api.get(c.t.Context(), fmt.Sprintf("namespaces/%s/pods/edgereel-voter-%[1]s-1-0", region))
		if phase := pod.text("status.phase"); err == nil && phase != "Running" {
			err = fmt.Errorf("%s is %s", pod.name(), phase)
		}
		return err
	})
}

func (c *kubeCluster) drill() {
	c.selectRegion("ap")
	c.run("kubectl create secret generic private-key --from-file backup-key.txt; edgereel backup now")
	// The job must not start by itself during a later act.
	c.setValues("ap", "--set backup.drill.identitySecret=private-key,backup.drill.schedule='0 3 29 2 *'")
	c.run(regexp.MustCompile("kubectl create job .*").FindString(guideSection(c.t, "operate/backup.md", "Schedule the drill")))
	c.run("kubectl wait --for condition=Complete job/first-drill --timeout 5m")
}

// The load that exceeds a fixed target depends on the host, so the test moves the target instead.
func (c *kubeCluster) scaleOut() {
	c.startMonitors()
	c.setValues("eu", "--set edges.targetCPU=1")
	c.awaitPods("edge", 3)
	c.visit("eu-e2")
	c.visit("eu-e3")
}

func (c *kubeCluster) scaleIn() {
	c.setValues("eu", "--set edges.targetCPU=90")
	c.awaitPods("edge", 1, 2) // the chart removes one every two minutes
	c.awaitNoAlerts()
}

func (c *kubeCluster) crashVoter() {
	c.selectRegion("ap")
	c.setValues("ap", `--set-json 'voters.env=[{"name": "EDGEREEL_TELEMETRY_LOG_LEVEL", "value": "misspelt"}]'`)
	c.run(c.guide("Restart a voter", 0))
	c.awaitAlert("eu", `alertname="EdgereelVoterUnhealthy", node="ap-1", severity="page"`)
	c.awaitAlert("ap", `alertname="EdgereelNodeDown", node="ap-1"`)
	wantOutput(c.t, c.run("kubectl get pod edgereel-voter-ap-1-0 --output yaml"), "restartCount: [1-9]")
	c.stopMonitors()
	c.setValues("ap", "--set-json 'voters.env=[]'")
	c.run(c.guide("Restart a voter", 0))
	c.awaitHealthy()
}

// A restore loses the last seconds of play, so the players stop before the last upload.
func (c *kubeCluster) loseVolumes() {
	c.players.stop()
	c.run("edgereel backup now")
	// Empty voters form a cluster only if their Secrets have the same CA, and us-1 joined after the rotation.
	c.selectRegion("us")
	c.run("kubectl delete secret edgereel-voter-us-1; kubectl create secret generic edgereel-voter-us-1 --from-file prod/nodes/us-1")
	c.run("kubectl delete pvc,pod --all-namespaces --selector app.kubernetes.io/instance=edgereel")
	for _, region := range kubeRegions {
		c.awaitRunning(region)
	}
	c.awaitRefusal("cluster_replaced")
}

func (c *kubeCluster) restore() {
	const section = "Restore a backup"
	c.run(c.guide(section, 0))
	for _, region := range kubeRegions {
		c.selectRegion(region)
		c.createSecrets("prod-2", c.run(c.guide(section, 1)))
	}
	for _, region := range kubeRegions {
		c.selectRegion(region)
		c.run(c.guide(section, 2))
		c.run(c.guide(section, 3))
	}
	c.variables["EDGEREEL_CLUSTER"] = "prod-2/cluster.json"
	c.awaitHealthy()
	c.awaitPods("edge", 1)
	c.startPlayers()
}

func (c *kubeCluster) verify() {
	c.players.stop()
	c.players.closeHistory()
	out := c.run("edgereel ledger verify --history history.jsonl --json 2>progress || { cat progress; false; }")
	var v verdict
	c.must(json.Unmarshal([]byte(out), &v))
	if steps := c.players.steps.Load(); !v.OK || int64(v.Acknowledged) < steps || int64(v.Replayed) < steps {
		c.t.Errorf("after %d steps, ledger verify reports %s", steps, out)
	}
	for _, s := range v.Shards {
		if s.Replicas != 3 || !s.HashEqual {
			c.t.Errorf("shard %+v", s)
		}
	}
	c.t.Logf("the ledger has all %d acknowledged operations", v.Acknowledged)
}
