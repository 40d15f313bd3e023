package main

import (
	"context"
	"strings"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/mvcc/mvccpb"
)

// sayEvents prints so many events as they come, however they are spread over responses.
func (s *scene) sayEvents(count int, watch clientv3.WatchChan) {
	for count > 0 {
		response, open := <-watch
		if !open || response.Err() != nil {
			s.say("ended: %v", response.Err())
			return
		}
		for _, event := range response.Events {
			before := ""
			if event.PrevKv != nil {
				before = " before: " + s.record(event.PrevKv)
			}
			s.say("%v %s%s", event.Type, s.record(event.Kv), before)
			count--
		}
	}
}

// watch returns when the watch has begun.
func (s *scene) watch(ctx context.Context, key string, options ...clientv3.OpOption) clientv3.WatchChan {
	watch := s.Watch(ctx, s.prefix+key, append(options, clientv3.WithCreatedNotify())...)
	if first := <-watch; !first.Created {
		s.say("not told that it was created: %+v", first)
	}
	return watch
}

func watchesFromNowOn(s *scene) {
	prefix := clientv3.WithPrefix()
	s.put("a", "before")
	ctx, cancel := context.WithCancel(s.ctx)
	all := s.watch(ctx, "", prefix)
	one := s.watch(ctx, "a", clientv3.WithPrevKV())
	deletions := s.watch(ctx, "", prefix, clientv3.WithFilterPut())
	puts := s.watch(ctx, "", prefix, clientv3.WithFilterDelete())
	s.put("a", "1")
	s.put("b", "2")
	_, err := s.Delete(s.ctx, s.prefix+"a")
	must(err)
	op := func(key string) clientv3.Op { return clientv3.OpPut(s.prefix+key, "together") }
	_, err = s.Txn(s.ctx).Then(op("z"), op("a"), clientv3.OpDelete(s.prefix+"b"), op("m")).Commit()
	must(err)
	_, err = s.Delete(s.ctx, s.prefix, prefix)
	must(err)
	s.say("all:")
	s.sayEvents(10, all)
	s.say("one key, with what was before:")
	s.sayEvents(4, one)
	s.say("deletions:")
	s.sayEvents(5, deletions)
	s.say("puts:")
	s.sayEvents(5, puts)
	cancel()
	for range all {
	}
	s.say("cancelled")

	watch := s.watch(s.ctx, "", prefix, clientv3.WithProgressNotify())
	must(s.RequestProgress(s.ctx))
	response := <-watch
	s.say("progress: %v at %s", response.IsProgressNotify(), s.since(response.Header.Revision))
}

func watchesOfThePast(s *scene) {
	for _, value := range strings.Fields("1 2 3") {
		s.put("a", value)
		s.put("b", value)
	}
	_, err := s.Delete(s.ctx, s.prefix+"a")
	must(err)
	watch := s.Watch(s.ctx, s.prefix, clientv3.WithPrefix(), clientv3.WithRev(s.began+4), clientv3.WithPrevKV())
	s.put("c", "while it catches up")
	s.sayEvents(5, watch)
	s.say("one event from its own revision on:")
	s.sayEvents(1, s.Watch(s.ctx, s.prefix+"a", clientv3.WithRev(s.began+7)))
	future := s.watch(s.ctx, "b", clientv3.WithRev(s.began+10))
	s.put("b", "too early")
	s.put("b", "in time")
	s.say("from a future revision on:")
	s.sayEvents(1, future)

	s.say("many at once:")
	large := strings.Repeat("x", 100*1000)
	begin := s.revision() + 1
	for i := 0; i < 40; i++ {
		s.put("large", large)
	}
	for _, options := range [][]clientv3.OpOption{{}, {clientv3.WithFragment()}} {
		events, inOrder := 0, true
		for response := range s.Watch(s.ctx, s.prefix+"large", append(options, clientv3.WithRev(begin))...) {
			must(response.Err())
			for _, event := range response.Events {
				inOrder = inOrder && event.Type == mvccpb.PUT && event.Kv.ModRevision == begin+int64(events)
				events++
			}
			if events == 40 {
				break
			}
		}
		s.say("%d events, in order: %v", events, inOrder)
	}
}

// compaction is the last scene, since it takes the others' history away.
func compaction(s *scene) {
	for _, value := range strings.Fields("1 2 3 4") {
		s.put("a", value)
	}
	_, err := s.Compact(s.ctx, s.began+3)
	must(err)
	s.say("changes nothing: at %s", s.since(s.revision()))
	s.say("still readable: %s", s.records(s.get("a", clientv3.WithRev(s.began+3)).Kvs))
	_, err = s.Get(s.ctx, s.prefix+"a", clientv3.WithRev(s.began+2))
	s.say("read what is gone: %v", err)
	s.sayEvents(2, s.Watch(s.ctx, s.prefix+"a", clientv3.WithRev(s.began+3)))
	for response := range s.Watch(s.ctx, s.prefix+"a", clientv3.WithRev(s.began+1)) {
		s.say("watch what is gone: %v, compacted at %s, cancelled %v", response.Err(), s.since(response.CompactRevision), response.Canceled)
	}
	_, err = s.Compact(s.ctx, s.began+3)
	s.say("compact again: %v", err)
	_, err = s.Compact(s.ctx, s.began+1000000)
	s.say("compact the future: %v", err)
}
