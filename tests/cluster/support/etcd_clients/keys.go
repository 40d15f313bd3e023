package main

import (
	"fmt"
	"strings"

	"go.etcd.io/etcd/clientv3"
	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
)

func puts(s *scene) {
	first := s.put("a", "1")
	s.say("a put: at %s, previous %s", s.since(first.Header.Revision), s.record(first.PrevKv))
	same := s.put("a", "1", clientv3.WithPrevKV())
	s.say("the same again: at %s, previous %s", s.since(same.Header.Revision), s.record(same.PrevKv))
	lease, err := s.Grant(s.ctx, 60)
	must(err)
	s.put("a", "2", clientv3.WithLease(lease.ID))
	s.put("a", "3", clientv3.WithIgnoreLease())
	s.say("with the lease kept: %s", s.records(s.get("a").Kvs))
	s.put("a", "", clientv3.WithIgnoreValue())
	s.say("with the value kept: %s", s.records(s.get("a").Kvs))
	_, err = s.Put(s.ctx, s.prefix+"absent", "", clientv3.WithIgnoreValue())
	s.say("keep an absent value: %v", err)
	_, err = s.Put(s.ctx, s.prefix+"absent", "1", clientv3.WithIgnoreLease())
	s.say("keep an absent lease: %v", err)
	s.put("bytes", "\x00\xff\n")
	s.put("empty", "")
	s.say("bytes and nothing: %s", s.records(s.get("", clientv3.WithRange(s.prefix+"z")).Kvs))
	_, err = s.Revoke(s.ctx, lease.ID)
	must(err)
	s.say("without the lease: %s at %s", s.records(s.get("a").Kvs), s.since(s.revision()))
}

func ranges(s *scene) {
	for i, key := range strings.Fields("d b a c b ab") {
		s.put(key, fmt.Sprint(9-i))
	}
	ask := func(what, key string, options ...clientv3.OpOption) {
		answer := s.get(key, options...)
		s.say("%s: %s count %d more %v at %s", what, s.names(answer.Kvs), answer.Count, answer.More, s.since(answer.Header.Revision))
	}
	prefix := clientv3.WithPrefix()
	ask("one", "b")
	ask("absent", "x")
	ask("prefix", "a", prefix)
	ask("range", "ab", clientv3.WithRange(s.prefix+"c"))
	ask("an empty range", "c", clientv3.WithRange(s.prefix+"a"))
	ask("limit", "", prefix, clientv3.WithLimit(2))
	ask("limit of all", "", prefix, clientv3.WithLimit(5))
	ask("count", "", prefix, clientv3.WithCountOnly())
	s.until("a stale read has come up with the others", func() bool {
		return s.get("a", prefix, clientv3.WithSerializable()).Count == 2
	})
	targets := []clientv3.SortTarget{clientv3.SortByKey, clientv3.SortByVersion, clientv3.SortByCreateRevision,
		clientv3.SortByModRevision, clientv3.SortByValue}
	for i, target := range targets {
		for _, order := range []clientv3.SortOrder{clientv3.SortNone, clientv3.SortAscend, clientv3.SortDescend} {
			ask(fmt.Sprintf("sort %d %d", i, order), "", prefix, clientv3.WithSort(target, order), clientv3.WithLimit(4))
		}
	}
	ask("first created", "", clientv3.WithFirstCreate()...)
	ask("last created", "", clientv3.WithLastCreate()...)
	ask("last key", "", clientv3.WithLastKey()...)
	ask("first changed", "", clientv3.WithFirstRev()...)
	ask("changed late", "", prefix, clientv3.WithMinModRev(s.began+4))
	ask("changed early", "", prefix, clientv3.WithMaxModRev(s.began+4), clientv3.WithLimit(1))
	ask("created late", "", prefix, clientv3.WithMinCreateRev(s.began+4))
	ask("created early", "", prefix, clientv3.WithMaxCreateRev(s.began+3))
	ask("in the past", "", prefix, clientv3.WithRev(s.began+3))
	ask("at the very beginning", "", prefix, clientv3.WithRev(s.began))
	s.say("past values: %s", s.records(s.get("b", clientv3.WithRev(s.began+4)).Kvs))
	s.say("keys only: %s", s.records(s.get("a", prefix, clientv3.WithKeysOnly()).Kvs))
	answer, err := s.Get(s.ctx, s.prefix+"d", clientv3.WithFromKey(), clientv3.WithLimit(1))
	must(err)
	s.say("from a key on: %s", s.names(answer.Kvs))
}

func deletions(s *scene) {
	for _, key := range strings.Fields("a b c d e") {
		s.put(key, key)
	}
	remove := func(what, key string, options ...clientv3.OpOption) {
		answer, err := s.Delete(s.ctx, s.prefix+key, options...)
		must(err)
		s.say("%s: %d at %s, previous %s", what, answer.Deleted, s.since(answer.Header.Revision), s.records(answer.PrevKvs))
	}
	remove("one", "a")
	remove("the same again", "a")
	remove("a range", "b", clientv3.WithRange(s.prefix+"d"), clientv3.WithPrevKV())
	s.say("left: %s", s.names(s.get("", clientv3.WithPrefix()).Kvs))
	remove("the rest", "", clientv3.WithPrefix())
	s.put("a", "again")
	s.say("a new life: %s", s.records(s.get("a").Kvs))
	s.say("before it: %s", s.records(s.get("a", clientv3.WithRev(s.began+1)).Kvs))
}

func (s *scene) answers(answers []*pb.ResponseOp) string {
	texts := []string{}
	for _, answer := range answers {
		switch {
		case answer.GetResponseRange() != nil:
			found := answer.GetResponseRange()
			texts = append(texts, fmt.Sprintf("range %s count %d", s.records(found.Kvs), found.Count))
		case answer.GetResponsePut() != nil:
			texts = append(texts, fmt.Sprintf("put over %s", s.record(answer.GetResponsePut().PrevKv)))
		case answer.GetResponseDeleteRange() != nil:
			texts = append(texts, fmt.Sprintf("deleted %d", answer.GetResponseDeleteRange().Deleted))
		case answer.GetResponseTxn() != nil:
			nested := answer.GetResponseTxn()
			texts = append(texts, fmt.Sprintf("%v {%s}", nested.Succeeded, s.answers(nested.Responses)))
		}
	}
	return strings.Join(texts, "; ")
}

func (s *scene) commit(what string, txn clientv3.Txn) {
	answer, err := txn.Commit()
	if err != nil {
		s.say("%s: %v", what, err)
		return
	}
	s.say("%s: %v at %s: %s", what, answer.Succeeded, s.since(answer.Header.Revision), s.answers(answer.Responses))
}

func transactions(s *scene) {
	put := func(key, value string) clientv3.Op { return clientv3.OpPut(s.prefix+key, value, clientv3.WithPrevKV()) }
	get := func(key string) clientv3.Op { return clientv3.OpGet(s.prefix + key) }
	all := clientv3.OpGet(s.prefix, clientv3.WithPrefix())
	absent := clientv3.Compare(clientv3.CreateRevision(s.prefix+"a"), "=", 0)
	s.commit("create", s.Txn(s.ctx).If(absent).Then(put("a", "1"), put("b", "1")).Else(get("a")))
	s.commit("create again", s.Txn(s.ctx).If(absent).Then(put("a", "1")).Else(get("a")))
	s.commit("each sees those before", s.Txn(s.ctx).Then(get("a"), put("a", "2"), get("a"), clientv3.OpDelete(s.prefix+"b"), all))
	s.commit("reads alone", s.Txn(s.ctx).Then(all))
	s.commit("nothing", s.Txn(s.ctx))
	inner := clientv3.OpTxn([]clientv3.Cmp{clientv3.Compare(clientv3.Value(s.prefix+"a"), "=", "2")},
		[]clientv3.Op{put("c", "then")}, []clientv3.Op{put("c", "else")})
	s.commit("nested", s.Txn(s.ctx).Then(put("a", "3"), inner))
	s.commit("one key twice", s.Txn(s.ctx).Then(put("x", "1"), put("x", "2")))
	s.commit("put and deleted", s.Txn(s.ctx).Then(put("x", "1"), clientv3.OpDelete(s.prefix, clientv3.WithPrefix())))
	s.commit("twice in a nested one", s.Txn(s.ctx).Then(put("c", "1"), inner))
	s.commit("in both branches", s.Txn(s.ctx).If(absent).Then(put("x", "1")).Else(put("x", "2")))
	s.commit("deleted twice", s.Txn(s.ctx).Then(clientv3.OpDelete(s.prefix+"x"), clientv3.OpDelete(s.prefix+"x")))
	s.commit("with an unknown lease", s.Txn(s.ctx).Then(put("y", "1"), clientv3.OpPut(s.prefix+"z", "1", clientv3.WithLease(4711))))
	s.say("after all: %s", s.records(s.get("", clientv3.WithPrefix()).Kvs))
}

func compares(s *scene) {
	lease, err := s.Grant(s.ctx, 60)
	must(err)
	s.put("a", "1")
	s.put("a", "2")
	s.put("b", "2", clientv3.WithLease(lease.ID))
	check := func(what string, compares ...clientv3.Cmp) {
		answer, err := s.Txn(s.ctx).If(compares...).Commit()
		must(err)
		s.say("%s: %v", what, answer.Succeeded)
	}
	a, absent := s.prefix+"a", s.prefix+"absent"
	for _, sign := range []string{"=", "!=", "<", ">"} {
		check("value "+sign, clientv3.Compare(clientv3.Value(a), sign, "2"))
		check("version "+sign, clientv3.Compare(clientv3.Version(a), sign, 1))
		check("created "+sign, clientv3.Compare(clientv3.CreateRevision(a), sign, s.began+1))
		check("changed "+sign, clientv3.Compare(clientv3.ModRevision(a), sign, s.began+3))
		check("lease "+sign, clientv3.Compare(clientv3.LeaseValue(s.prefix+"b"), sign, lease.ID))
		check("an absent value "+sign, clientv3.Compare(clientv3.Value(absent), sign, ""))
		check("an absent version "+sign, clientv3.Compare(clientv3.Version(absent), sign, 0))
		check("all values "+sign, clientv3.Compare(clientv3.Value(s.prefix), sign, "2").WithPrefix())
		check("values of no key "+sign, clientv3.Compare(clientv3.Value(absent), sign, "2").WithPrefix())
	}
	holds := clientv3.Compare(clientv3.Version(a), "=", 2)
	check("both", holds, clientv3.Compare(clientv3.Version(a), "<", 3))
	check("one of two", holds, clientv3.Compare(clientv3.Version(a), "<", 2))
	_, err = s.Revoke(s.ctx, lease.ID)
	must(err)
}

func refusedRequests(s *scene) {
	_, err := s.Put(s.ctx, "", "1")
	s.say("put without a key: %v", err)
	_, err = s.Delete(s.ctx, "")
	s.say("delete without a key: %v", err)
	_, err = s.Get(s.ctx, "")
	s.say("get without a key: %v", err)
	_, err = s.Get(s.ctx, s.prefix, clientv3.WithRev(s.began+1000000))
	s.say("get in the future: %v", err)
	_, err = s.Put(s.ctx, s.prefix+"a", "1", clientv3.WithLease(4711))
	s.say("put with an unknown lease: %v", err)
	_, err = s.Put(s.ctx, s.prefix+"a", strings.Repeat("x", 1600*1024))
	s.say("put of too much: %v", err)
	many := make([]clientv3.Op, 129)
	for i := range many {
		many[i] = clientv3.OpPut(fmt.Sprint(s.prefix, i), "")
	}
	s.commit("too many operations", s.Txn(s.ctx).Then(many...))
	s.commit("a key of a transaction is missing", s.Txn(s.ctx).Then(clientv3.OpPut("", "")))
	s.commit("a compare without a key", s.Txn(s.ctx).If(clientv3.Compare(clientv3.Version(""), "=", 0)))
	s.say("nothing has changed: at %s", s.since(s.revision()))
}
