package node

import (
	"path/filepath"
	"slices"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/shards/datadir"
	"github.com/edgereel/edgereel/node/trust/staff"
)

func (n *Node) approvals() staff.Policy {
	return staff.Policy{Config: &n.cfg, Registry: n.registry, Settings: n.shardSettings().Read, Log: n.log}
}

func (n *Node) hasAuditLog() bool {
	return n.registryLog != nil && n.registryLog.Members().Lists(n.cfg.Node)
}

// startStaff adds StaffService and the audit log to the gateway's configuration.
func (n *Node) startStaff(cfg *gateway.Config) {
	cfg.Staff = &staff.Service{
		Tokens: n.trust, Policy: n.approvals(), Keys: n.keys,
		HasLog: n.hasAuditLog,
	}
	// An edge relays administrative calls to a voter, which logs them.
	if slices.Contains(n.cfg.Roles, config.RoleVoter) {
		recorder := &staff.Recorder{Dir: filepath.Join(n.cfg.Data, datadir.AuditDir), Registry: n.registry, Now: n.clock.Now, Log: n.log}
		cfg.AuditLog = recorder
		n.runUntilClose("audit events", recorder.Run)
		n.runUntilClose("approval policy", n.approvals().Run)
	}
}
