package e2e

import (
	"fmt"
	"strings"
	"testing"
)

func (k kube) testBrowser(t *testing.T) {
	const template = helmTemplate + "--set region=eu-west --set-file plan=browser.yaml "
	k.run(t, `cat >browser.yaml <<'END'
browser: {games_url: "https://*.games.example", cert: /etc/edgereel-browser/tls.crt, key: /etc/edgereel-browser/tls.key}
voters: [eu-1]
nodes:
  - {node: eu-1, region: eu-west, address: "eu-1.example:7443", browser: "https://eu-1.example:9443"}
  - {node: eu-2, region: eu-west, address: "eu-2.example:7443", browser: "https://eu-2.example"}
END`)
	rendered := k.run(t, template)
	if err := k.judge(t, rendered); err != nil {
		t.Error(err)
	}
	for _, want := range []string{"name: edgereel-games", "{name: browser-quic, port: 9443,", "{port: 8443, protocol: TCP}", "edgereel-browser-voter-eu-1", "edgereel-browser-edges"} {
		if !strings.Contains(rendered, want) {
			t.Errorf("the manifests lack %s", want)
		}
	}
	if _, err := k.try(t, "", "sed -i s/tls.crt/other.crt/ browser.yaml; "+template); !strings.Contains(fmt.Sprint(err), "set browser.cert") {
		t.Errorf("with a certificate that is not mounted: %v", err)
	}
}
