package relay

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/transport"
)

// faultyMesh connects an edge to voters that behave as their names say.
type faultyMesh struct {
	edge  *Relay
	asked []string
}

func (m *faultyMesh) Call(ctx context.Context, node, method string, body []byte) ([]byte, error) {
	if method == MethodMessage {
		return m.edge.ServeMessage(body)
	}
	m.asked = append(m.asked, node)
	switch node {
	case "down", "silent":
		return nil, &transport.CallError{Sent: node == "silent", Err: errors.New("no response")}
	}
	return (&Relay{Mesh: m}).Serve(ctx, "edge", body, func(_ context.Context, head *edgereelv1.Forwarded, _ proto.Message, send func(any) error) error {
		response := newMessage(methodOf(head.GetProcedure()).Output())
		switch {
		case node == "starting":
			return api.Refuse("unavailable", "starting")
		case node == "failing":
			return errors.Join(send(response), api.Refuse("unavailable", "stopping"))
		case head.GetStreamId() != "":
			return errors.Join(send(response), send(response))
		}
		return send(response)
	})
}

func TestCall_TriesAnotherVoterOnlyIfThatIsSafe(t *testing.T) {
	const (
		change = edgereelv1connect.OperatorServiceResolveRoundProcedure
		read   = edgereelv1connect.OperatorServiceGetStatementProcedure
		push   = edgereelv1connect.StudioServicePushProcedure
	)
	for _, c := range []struct {
		path, voters, asked, code string
		messages                  int
	}{
		{change, "down starting up", "down starting up", "", 1},
		{change, "silent up", "silent", "unresolved", 0},
		{change, "down", "down", "unreachable", 0},
		{read, "silent up", "silent up", "", 1},
		{push, "up-2 up-1", "up-1", "", 2},
		{push, "failing up", "failing", "unavailable", 1},
	} {
		mesh, messages := &faultyMesh{}, 0
		mesh.edge = &Relay{
			Mesh: mesh, Voters: func() []string { return strings.Fields(c.voters) }, NewID: func() (string, error) { return "id", nil }, Log: slog.New(slog.DiscardHandler),
		}
		err := mesh.edge.Call(t.Context(), &edgereelv1.Forwarded{Procedure: c.path}, NewRequest(c.path), func(any) error {
			messages++
			return nil
		})
		if api.DetailOf(err).GetCode() != c.code || messages != c.messages || !slices.Equal(mesh.asked, strings.Fields(c.asked)) {
			t.Errorf("%+v: served by %q with %d messages: %v", c, mesh.asked, messages, err)
		}
	}
}
