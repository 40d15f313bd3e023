package main

import "go.etcd.io/etcd/clientv3"

func theCluster(s *scene) {
	members, err := s.MemberList(s.ctx)
	must(err)
	started := 0
	for _, member := range members.Members {
		if member.ID != 0 && member.Name != "" && len(member.ClientURLs) == 1 && !member.IsLearner {
			started++
		}
	}
	s.say("%d members, %d started", len(members.Members), started)
	s.put("a", "1")
	revision := s.revision()
	leaders, hashes, ids, errors := map[uint64]bool{}, map[uint32]bool{}, map[uint64]bool{}, 0
	for _, endpoint := range s.Endpoints() {
		status, err := s.Status(s.ctx, endpoint)
		must(err)
		leaders[status.Leader] = true
		ids[status.Header.MemberId] = true
		errors += len(status.Errors)
		hash, err := s.HashKV(s.ctx, endpoint, revision)
		must(err)
		hashes[hash.Hash] = true
		_, err = s.Defragment(s.ctx, endpoint)
		must(err)
	}
	s.say("%d leader, %d ids, %d errors, %d hash of the store", len(leaders), len(ids), errors, len(hashes))
	alarms, err := s.AlarmList(s.ctx)
	must(err)
	s.say("%d alarms", len(alarms.Alarms))

	must(s.Sync(s.ctx))
	s.put("a", "2")
	s.say("with the endpoints that the cluster names: %s", s.records(s.get("a").Kvs))
	_, err = clientv3.New(clientv3.Config{Endpoints: s.Endpoints(), DialTimeout: answerWithin, Username: "root", Password: "secret"})
	s.say("with a password that nobody asks for: %v", err)
	_, err = clientv3.New(clientv3.Config{Endpoints: s.Endpoints(), DialTimeout: answerWithin, RejectOldCluster: true})
	s.say("to a cluster that must not be old: %v", err)
}
