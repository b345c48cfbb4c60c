package cli

import (
	"errors"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/analytics"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

func TestAnalytics_SaysSinceWhenAWebhookIsBehind(t *testing.T) {
	const sinceMS = 1_800_000_000_000
	var out strings.Builder
	state, detail := webhookState(nil, &edgereelv1.WebhookShard{Active: true, BehindSinceMs: sinceMS})
	err := errors.Join(
		printWebhooks(&out, []webhookShardReport{{State: state, Detail: detail, BehindSinceMS: sinceMS}, {State: "failing", BehindSinceMS: sinceMS}}),
		printSinks(&out, []analytics.SinkStatus{{HeadSeq: 1, BehindSinceMS: sinceMS}}))
	if err != nil || state != "behind" || strings.Count(out.String(), "behind since "+clockTime(sinceMS)) != 3 {
		t.Errorf("the state is %s: %v\n%s", state, err, &out)
	}
}
