package members

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/node/shards/voters"
)

// MethodMember is the mesh call that asks a group's leader whether the caller is a
// member. The request is a four-byte shard ID. The response is one byte, which is 1
// for a member.
const MethodMember = "member"

// ServeMember handles MethodMember.
func (ro *Roster) ServeMember(peer string, body []byte) ([]byte, error) {
	if len(body) < 4 {
		return nil, errors.New("the request is truncated")
	}
	members, _, err := ro.MembersOf(binary.BigEndian.Uint32(body))
	if err != nil {
		return nil, err
	}
	if has, err := members.Has(peer); !has {
		return []byte{0}, err
	}
	return []byte{1}, nil
}

var _ replica.Cluster = (*Service)(nil)

// IsMember asks the leader whether this node is a member of the group.
func (s *Service) IsMember(ctx context.Context, leader string, group uint32) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, operateTimeout)
	defer cancel()
	reply, err := s.Mesh.Call(ctx, leader, MethodMember, binary.BigEndian.AppendUint32(nil, group))
	if err != nil {
		return false, fmt.Errorf("ask the group's leader %q: %w", leader, err)
	}
	return len(reply) == 1 && reply[0] == 1, nil
}

// Leaders returns the nodes that may be the group's leader. If Raft or gossip names a
// leader, it returns just that node.
//
// A rejoining replica cannot learn the leader from Raft, and gossip covers only
// shards. If the registry's leader is unknown, Leaders therefore returns all the
// registry's other voters.
func (s *Service) Leaders(group uint32) []string {
	if leader := s.Roster.LeaderOf(group); leader != "" {
		return []string{leader}
	}
	if group != voters.Registry {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(s.Roster.Registry.Presumed()), func(node string) bool { return node == s.Config.Node })
}

// At returns a client that sends membership changes to the given node.
func (s *Service) At(leader string) voters.Cluster { return leaderClient{s, leader} }

type leaderClient struct {
	service *Service
	node    string
}

func (l leaderClient) AddVoter(ctx context.Context, req *edgereelv1.AddVoterRequest) (*edgereelv1.AddVoterResponse, error) {
	res := &edgereelv1.AddVoterResponse{}
	return res, l.service.operateAt(ctx, l.node, req, res)
}

func (l leaderClient) RemoveVoter(ctx context.Context, req *edgereelv1.RemoveVoterRequest) (*edgereelv1.RemoveVoterResponse, error) {
	res := &edgereelv1.RemoveVoterResponse{}
	return res, l.service.operateAt(ctx, l.node, req, res)
}
