package provision

import (
	"reflect"

	"go.yaml.in/yaml/v3"

	"github.com/edgereel/edgereel/node/config"
)

// hostSettings are the sections of a plan that depend on the hosts' disks, files and network. A
// restore never adds them to an administrator's own plan, which may describe other hosts.
type hostSettings struct {
	Storage         config.Storage          `yaml:"storage,omitempty"`
	SeamlessWallets []config.SeamlessWallet `yaml:"seamless_wallets,omitempty"`
	Telemetry       config.Telemetry        `yaml:"telemetry,omitempty"`
}

// hostSettingsOf leaves out the defaults that every loaded configuration has.
func hostSettingsOf(voter *config.Config) hostSettings {
	s := hostSettings{voter.Storage, append([]config.SeamlessWallet(nil), voter.SeamlessWallets...), voter.Telemetry}
	if s.Storage.Log == config.DefaultLog {
		s.Storage.Log = ""
	}
	if s.Telemetry.LogLevel == "info" {
		s.Telemetry.LogLevel = ""
	}
	return s
}

func (s hostSettings) applyTo(cfg *config.Config, votes bool) {
	if cfg.Telemetry = s.Telemetry; votes {
		cfg.Storage, cfg.SeamlessWallets = s.Storage, s.SeamlessWallets
	}
}

// Omitted returns, as lines for a plan file, the host settings that an old voter had and the plan lacks.
func (p Plan) Omitted(old *config.Config) ([]byte, error) {
	s := hostSettingsOf(old)
	for _, n := range p.Nodes {
		if n.Config.Storage != (config.Storage{}) {
			s.Storage = config.Storage{}
		}
		if len(n.Config.SeamlessWallets) > 0 {
			s.SeamlessWallets = nil
		}
		if n.Config.Telemetry != (config.Telemetry{}) {
			s.Telemetry = config.Telemetry{}
		}
	}
	if reflect.ValueOf(s).IsZero() {
		return nil, nil
	}
	return yaml.Marshal(s)
}
