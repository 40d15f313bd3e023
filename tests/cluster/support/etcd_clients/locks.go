package main

import (
	"context"
	"fmt"
	"strconv"
	"sync"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
	"go.etcd.io/etcd/contrib/recipes"
)

func newSession(client *clientv3.Client, seconds int) *concurrency.Session {
	session, err := concurrency.NewSession(client, concurrency.WithTTL(seconds))
	must(err)
	return session
}

// isKey tells whether a key is that of the session, as mutexes and elections name theirs.
func (s *scene) isKey(key, of string, session *concurrency.Session) bool {
	return key == fmt.Sprintf("%s%s/%x", s.prefix, of, session.Lease())
}

func (s *scene) untilKeys(count int64, prefix string) {
	s.until(fmt.Sprintf("%s has %d keys", prefix, count), func() bool {
		return s.get(prefix, clientv3.WithPrefix(), clientv3.WithCountOnly()).Count == count
	})
}

func mutexes(s *scene) {
	first, second, third := newSession(s.Client, 60), newSession(s.Client, 60), newSession(s.Client, 60)
	holder, waiter := concurrency.NewMutex(first, s.prefix+"m"), concurrency.NewMutex(second, s.prefix+"m")
	must(holder.Lock(s.ctx))
	s.say("locked at %s, by its own key %v", s.since(holder.Header().Revision), s.isKey(holder.Key(), "m", first))
	must(holder.Lock(s.ctx))
	s.say("locked again by the same session")
	short, cancel := context.WithTimeout(s.ctx, 300*time.Millisecond)
	s.say("another waits in vain: %v, left: %d", concurrency.NewMutex(third, s.prefix+"m").Lock(short), s.get("m/", clientv3.WithPrefix()).Count)
	cancel()
	s.commit("the holder writes", s.Txn(s.ctx).If(holder.IsOwner()).Then(clientv3.OpPut(s.prefix+"x", "holder")))

	locked := make(chan error)
	go func() { locked <- waiter.Lock(s.ctx) }()
	s.untilKeys(2, "m/")
	// waiter.IsOwner() would race with Lock(), which may not have stored its revision yet.
	newest := s.get("m/", clientv3.WithLastCreate()...).Kvs[0]
	waits := clientv3.Compare(clientv3.CreateRevision(fmt.Sprintf("%sm/%x", s.prefix, second.Lease())), "=", newest.CreateRevision)
	s.commit("the waiting one does not own it", s.Txn(s.ctx).If(waits, holder.IsOwner()))
	must(holder.Unlock(s.ctx))
	s.say("passed on: %v", <-locked)
	s.commit("the former holder does not write", s.Txn(s.ctx).If(holder.IsOwner()).Then(clientv3.OpPut(s.prefix+"x", "late")))

	last := concurrency.NewMutex(third, s.prefix+"m")
	go func() { locked <- last.Lock(s.ctx) }()
	s.untilKeys(2, "m/")
	must(second.Close())
	s.say("the end of the session passes it on: %v", <-locked)
	must(third.Close())
	s.say("nobody is left: %d", s.get("m/", clientv3.WithPrefix()).Count)
}

func elections(s *scene) {
	first, second := newSession(s.Client, 60), newSession(s.Client, 60)
	one, two := concurrency.NewElection(first, s.prefix+"e"), concurrency.NewElection(second, s.prefix+"e")
	_, err := one.Leader(s.ctx)
	s.say("at first: %v", err)
	watching, cancel := context.WithCancel(s.ctx)
	observed := concurrency.NewElection(newSession(s.Client, 60), s.prefix+"e").Observe(watching)
	sayObserved := func() {
		leader := <-observed
		s.say("observed: %q", leader.Kvs[0].Value)
	}
	must(one.Campaign(s.ctx, "one"))
	sayObserved()
	s.say("leads by its own key: %v, created at %s", s.isKey(one.Key(), "e", first), s.since(one.Rev()))
	must(one.Proclaim(s.ctx, "still one"))
	sayObserved()
	won := make(chan error)
	go func() { won <- two.Campaign(s.ctx, "two") }()
	s.untilKeys(2, "e/")
	leader, err := two.Leader(s.ctx)
	must(err)
	s.say("leader: %q", leader.Kvs[0].Value)
	resumed := concurrency.ResumeElection(first, s.prefix+"e", one.Key(), one.Rev())
	must(resumed.Proclaim(s.ctx, "resumed"))
	sayObserved()
	must(one.Resign(s.ctx))
	s.say("resigned, and the other has won: %v", <-won)
	sayObserved()
	s.say("proclaim without leading: %v", one.Proclaim(s.ctx, "late"))
	must(second.Close())
	_, err = one.Leader(s.ctx)
	s.say("its session ends: %v", err)
	must(one.Campaign(s.ctx, "one again"))
	sayObserved()
	cancel()
	for range observed {
	}
	must(first.Close())
}

// Transfers between accounts, side by side: nothing may be lost, and no one may see half a transfer.
func softwareTransactions(s *scene) {
	const accounts, transfers, workers = 5, 20, 4
	key := func(number int) string { return fmt.Sprint(s.prefix, number%accounts) }
	for i := 0; i < accounts; i++ {
		s.put(fmt.Sprint(i), "100")
	}
	read := func(stm concurrency.STM, number int) int {
		value, err := strconv.Atoi(stm.Get(key(number)))
		must(err)
		return value
	}
	for _, level := range []concurrency.Isolation{concurrency.SerializableSnapshot, concurrency.Serializable, concurrency.RepeatableReads} {
		var running sync.WaitGroup
		for worker := 0; worker < workers; worker++ {
			running.Add(1)
			go func(worker int) {
				defer running.Done()
				for i := 0; i < transfers; i++ {
					_, err := concurrency.NewSTM(s.Client, func(stm concurrency.STM) error {
						from, to := read(stm, worker+i), read(stm, worker+i+1)
						stm.Put(key(worker+i), strconv.Itoa(from-1))
						stm.Put(key(worker+i+1), strconv.Itoa(to+1))
						return nil
					}, concurrency.WithIsolation(level), concurrency.WithPrefetch(key(worker+i), key(worker+i+1)))
					must(err)
				}
			}(worker)
		}
		running.Wait()
		sum := 0
		for _, kv := range s.get("", clientv3.WithPrefix()).Kvs {
			value, err := strconv.Atoi(string(kv.Value))
			must(err)
			sum += value
		}
		s.say("isolation %d: %d in all, after %s changes", level, sum, s.since(s.revision()))
	}
	answer, err := concurrency.NewSTM(s.Client, func(stm concurrency.STM) error {
		stm.Del(key(0))
		s.say("sees its own deletion: %q", stm.Get(key(0)))
		return nil
	})
	must(err)
	s.say("committed: %v", answer.Succeeded)
}

// The recipes of etcd's sources: more programs that were written for etcd.
func recipes(s *scene) {
	queue, ordered := recipe.NewQueue(s.Client, s.prefix+"queue"), recipe.NewPriorityQueue(s.Client, s.prefix+"priority")
	for i, text := range []string{"c", "a", "b"} {
		must(queue.Enqueue(text))
		must(ordered.Enqueue(text, uint16(3-i)))
	}
	for i := 0; i < 3; i++ {
		next, err := queue.Dequeue()
		must(err)
		first, err := ordered.Dequeue()
		must(err)
		s.say("queue %s, by priority %s", next, first)
	}
	later := make(chan string)
	go func() {
		text, err := queue.Dequeue()
		must(err)
		later <- text
	}()
	must(queue.Enqueue("late"))
	s.say("queue %s", <-later)

	barrier := recipe.NewBarrier(s.Client, s.prefix+"barrier")
	must(barrier.Hold())
	passed := make(chan error)
	go func() { passed <- barrier.Wait() }()
	must(barrier.Release())
	s.say("barrier passed: %v", <-passed)

	one, two := newSession(s.Client, 60), newSession(s.Client, 60)
	reader, writer := recipe.NewRWMutex(one, s.prefix+"rw"), recipe.NewRWMutex(two, s.prefix+"rw")
	must(reader.RLock())
	go func() { passed <- writer.Lock() }()
	s.untilKeys(2, "rw")
	must(reader.RUnlock())
	s.say("the writer follows the reader: %v", <-passed)
	must(writer.Unlock())

	for _, session := range []*concurrency.Session{one, two} {
		go func(meeting *recipe.DoubleBarrier) {
			must(meeting.Enter())
			passed <- meeting.Leave()
		}(recipe.NewDoubleBarrier(session, s.prefix+"double", 2))
	}
	s.say("both have entered and left: %v %v", <-passed, <-passed)
	must(one.Close())
	must(two.Close())
}
