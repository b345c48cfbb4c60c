package trust

import (
	"testing"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/trust/keystore"
)

func TestInvitationOf_LaggingVoterEndsNoInvitation(t *testing.T) {
	claims := &token.Claims{Operator: "eu-2", Generation: 5}
	for want, record := range map[string]*keystore.Record{
		"not_here":         {Seq: 4},
		"":                 {Seq: 5, Invitations: map[string]keystore.Invitation{"eu-2": {Number: 5}}},
		"invitation_ended": {Seq: 6},
	} {
		if _, err := invitationOf(record, claims, nil); (err == nil) != (want == "") || err != nil && api.DetailOf(err).GetCode() != want {
			t.Errorf("record %d gives %v, want %q", record.Seq, err, want)
		}
	}
}
