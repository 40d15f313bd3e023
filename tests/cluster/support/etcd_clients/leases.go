package main

import (
	"context"
	"sort"
	"time"

	"go.etcd.io/etcd/clientv3"
)

func leases(s *scene) {
	lease, err := s.Grant(s.ctx, 60)
	must(err)
	s.say("granted %d s, at %s", lease.TTL, s.since(lease.Revision))
	s.put("a", "1", clientv3.WithLease(lease.ID))
	s.put("b", "1", clientv3.WithLease(lease.ID))
	s.put("b", "detached")
	s.put("c", "1", clientv3.WithLease(lease.ID))
	left, err := s.TimeToLive(s.ctx, lease.ID, clientv3.WithAttachedKeys())
	must(err)
	keys := []string{}
	for _, key := range left.Keys {
		keys = append(keys, string(key[len(s.prefix):]))
	}
	sort.Strings(keys)
	s.say("granted %d s, most of them left: %v, keys %v", left.GrantedTTL, left.TTL > 50 && left.TTL <= 60, keys)
	all, err := s.Leases(s.ctx)
	must(err)
	isListed := false
	for _, each := range all.Leases {
		isListed = isListed || each.ID == lease.ID
	}
	s.say("is listed: %v", isListed)
	once, err := s.KeepAliveOnce(s.ctx, lease.ID)
	must(err)
	s.say("renewed: %d s", once.TTL)
	renewals, err := s.KeepAlive(s.ctx, lease.ID)
	must(err)
	renewal := <-renewals
	s.say("renewed by the stream: %d s, the same lease %v", renewal.TTL, renewal.ID == lease.ID)
	watch := s.watch(s.ctx, "", clientv3.WithPrefix())
	revoked, err := s.Revoke(s.ctx, lease.ID)
	must(err)
	s.say("revoked at %s, left: %s", s.since(revoked.Header.Revision), s.records(s.get("", clientv3.WithPrefix()).Kvs))
	s.sayEvents(2, watch)
	for range renewals { // ends soon, as the client notices at its next renewal
	}
	s.say("renewals have ended")
	_, err = s.Revoke(s.ctx, lease.ID)
	s.say("revoke again: %v", err)
	_, err = s.KeepAliveOnce(s.ctx, lease.ID)
	s.say("renew once: %v", err)
	gone, err := s.TimeToLive(s.ctx, lease.ID)
	must(err)
	s.say("time to live: %d s", gone.TTL)
	_, err = s.Grant(s.ctx, 1<<40)
	s.say("for too long: %v", err)
}

func leaseThatNobodyRenews(s *scene) {
	short, err := s.Grant(s.ctx, 2)
	must(err)
	kept, err := s.Grant(s.ctx, 2)
	must(err)
	_, err = s.KeepAlive(s.ctx, kept.ID)
	must(err)
	s.put("kept", "1", clientv3.WithLease(kept.ID))
	watch := s.watch(s.ctx, "", clientv3.WithPrefix())
	s.put("short", "1", clientv3.WithLease(short.ID))
	began := time.Now()
	s.sayEvents(2, watch)
	s.say("not before its time: %v, soon after it: %v", time.Since(began) > 1900*time.Millisecond, time.Since(began) < 10*time.Second)
	after, cancel := context.WithTimeout(s.ctx, 2*time.Second)
	defer cancel()
	<-after.Done()
	s.say("the renewed one still holds: %s", s.names(s.get("", clientv3.WithPrefix()).Kvs))
	_, err = s.KeepAliveOnce(s.ctx, short.ID)
	s.say("renew the other: %v", err)
	_, err = s.Revoke(s.ctx, kept.ID)
	must(err)
}
