package main

import (
	"context"
	"fmt"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
	"go.etcd.io/etcd/etcdserver/api/v3election/v3electionpb"
	"go.etcd.io/etcd/etcdserver/api/v3lock/v3lockpb"
	"google.golang.org/grpc/status"
)

// Clients for Java, Rust and C++ lock by these calls.
func servedLocks(s *scene) {
	locks := v3lockpb.NewLockClient(s.ActiveConnection())
	first, second, third := newSession(s.Client, 60), newSession(s.Client, 60), newSession(s.Client, 60)
	request := func(session *concurrency.Session) *v3lockpb.LockRequest {
		return &v3lockpb.LockRequest{Name: []byte(s.prefix + "m"), Lease: int64(session.Lease())}
	}
	held, err := locks.Lock(s.ctx, request(first))
	must(err)
	s.say("locked at %s, by its own key %v", s.since(held.Header.Revision), s.isKey(string(held.Key), "m", first))
	short, cancel := context.WithTimeout(s.ctx, time.Second)
	defer cancel()
	_, err = locks.Lock(short, request(third))
	s.untilKeys(1, "m/")
	s.say("another waits in vain: %v", err != nil)

	own := concurrency.NewMutex(second, s.prefix+"m")
	locked := make(chan error)
	go func() { locked <- own.Lock(s.ctx) }()
	s.untilKeys(2, "m/")
	_, err = locks.Unlock(s.ctx, &v3lockpb.UnlockRequest{Key: held.Key})
	must(err)
	s.say("passed on to a lock of the client's own: %v", <-locked)
	go func() {
		_, err := locks.Lock(s.ctx, request(third))
		locked <- err
	}()
	s.untilKeys(2, "m/")
	must(second.Close())
	s.say("and back, when its session ends: %v", <-locked)
	_, err = locks.Lock(s.ctx, request(second))
	s.say("with a lease that is gone: %s", status.Convert(err).Message())

	unnamed, err := locks.Lock(s.ctx, &v3lockpb.LockRequest{Name: []byte(s.prefix + "n")})
	must(err)
	lease := clientv3.LeaseID(s.get("n/", clientv3.WithPrefix()).Kvs[0].Lease)
	left, err := s.TimeToLive(s.ctx, lease)
	must(err)
	s.say("without a lease it gets one of %d s: %v", left.GrantedTTL, string(unnamed.Key) == fmt.Sprintf("%sn/%x", s.prefix, lease))
	_, err = s.Revoke(s.ctx, lease)
	must(err)
	must(first.Close())
	must(third.Close())
}

func servedElections(s *scene) {
	elections := v3electionpb.NewElectionClient(s.ActiveConnection())
	first, second := newSession(s.Client, 60), newSession(s.Client, 60)
	name := []byte(s.prefix + "e")
	campaign := func(session *concurrency.Session, value string) *v3electionpb.LeaderKey {
		won, err := elections.Campaign(s.ctx, &v3electionpb.CampaignRequest{Name: name, Lease: int64(session.Lease()), Value: []byte(value)})
		must(err)
		return won.Leader
	}
	_, err := elections.Leader(s.ctx, &v3electionpb.LeaderRequest{Name: name})
	s.say("at first: %v", err)
	watching, cancel := context.WithCancel(s.ctx)
	defer cancel()
	observed, err := elections.Observe(watching, &v3electionpb.LeaderRequest{Name: name})
	must(err)
	sayObserved := func() {
		leader, err := observed.Recv()
		must(err)
		s.say("observed: %q, changed %s", leader.Kv.Value, s.since(leader.Kv.ModRevision))
	}
	one := campaign(first, "one")
	s.say("leads by its own key: %v, created at %s", s.isKey(string(one.Key), "e", first), s.since(one.Rev))
	sayObserved()
	won := make(chan *v3electionpb.LeaderKey)
	go func() { won <- campaign(second, "two") }()
	s.untilKeys(2, "e/")
	_, err = elections.Proclaim(s.ctx, &v3electionpb.ProclaimRequest{Leader: one, Value: []byte("still one")})
	must(err)
	sayObserved()
	leader, err := elections.Leader(s.ctx, &v3electionpb.LeaderRequest{Name: name})
	must(err)
	s.say("leader: %q", leader.Kv.Value)
	_, err = elections.Resign(s.ctx, &v3electionpb.ResignRequest{Leader: one})
	must(err)
	s.say("resigned, and the other has won: %v", (<-won).Lease == int64(second.Lease()))
	sayObserved()
	_, err = elections.Proclaim(s.ctx, &v3electionpb.ProclaimRequest{Leader: one, Value: []byte("late")})
	s.say("proclaim without leading: %v", err)
	_, err = elections.Resign(s.ctx, &v3electionpb.ResignRequest{})
	s.say("resign without a key: %v", err)
	must(first.Close())
	must(second.Close())
}
