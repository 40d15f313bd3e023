package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
)

// turns counts how often contenders had a lock, and how often two had it at once.
type turns struct{ inside, taken, doubled int64 }

func (t *turns) take(turn func()) {
	if atomic.AddInt64(&t.inside, 1) != 1 {
		atomic.AddInt64(&t.doubled, 1)
	}
	turn()
	atomic.AddInt64(&t.inside, -1)
	atomic.AddInt64(&t.taken, 1)
}

// persist repeats what failed because a member died: etcd's client repeats no write by itself.
func persist(what string, do func() error) {
	err := do()
	for deadline := time.Now().Add(answerWithin); err != nil; err = do() {
		if time.Now().After(deadline) {
			must(fmt.Errorf("%s: %w", what, err))
		}
		time.Sleep(10 * time.Millisecond)
	}
}

type holding struct {
	ctx         context.Context
	endpoints   []string
	isOver      int64
	stolen      int64
	locked, led turns
	running     sync.WaitGroup
}

// holdLocks holds a mutex and an election, while others wait for both and contend for another two. After each line of stdin it
// tells who holds what, and at the end whether two contenders ever held the same.
func holdLocks(endpoints []string) {
	all := &holding{ctx: context.Background(), endpoints: endpoints}
	client := connect(endpoints)
	session := newSession(client, 5)
	mutex, election := concurrency.NewMutex(session, "held/mutex"), concurrency.NewElection(session, "held/election")
	must(mutex.Lock(all.ctx))
	must(election.Campaign(all.ctx, "me"))
	all.startThieves()
	for i := 0; i < 4; i++ {
		all.running.Add(2)
		contender := newSession(connect(endpoints), 5)
		go all.contendForMutex(contender)
		go all.contendForElection(contender)
	}

	fmt.Println("held")
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		persist("ask for the holder", func() error {
			answer, err := client.Txn(all.ctx).If(mutex.IsOwner()).Then(clientv3.OpGet("held/mutex/", clientv3.WithFirstCreate()...)).Commit()
			if err != nil {
				return err
			}
			leader, err := election.Leader(all.ctx)
			if err != nil {
				return err
			}
			isHolder := answer.Succeeded && string(answer.Responses[0].GetResponseRange().Kvs[0].Key) == mutex.Key()
			fmt.Printf("holds %v, leader %s, stolen %d, turns %d %d\n", isHolder, leader.Kvs[0].Value,
				atomic.LoadInt64(&all.stolen), atomic.LoadInt64(&all.locked.taken), atomic.LoadInt64(&all.led.taken))
			return nil
		})
	}
	select {
	case <-session.Done():
		fmt.Println("the session has ended")
	default:
	}
	atomic.StoreInt64(&all.isOver, 1)
	all.running.Wait()
	fmt.Printf("two at once: %d %d\n", all.locked.doubled, all.led.doubled)
}

func (h *holding) startThieves() {
	session := newSession(connect(h.endpoints), 5)
	go func() {
		persist("wait for the mutex", func() error { return concurrency.NewMutex(session, "held/mutex").Lock(h.ctx) })
		atomic.AddInt64(&h.stolen, 1)
	}()
	go func() {
		persist("wait for the election", func() error { return concurrency.NewElection(session, "held/election").Campaign(h.ctx, "thief") })
		atomic.AddInt64(&h.stolen, 1)
	}()
}

func (h *holding) contendForMutex(session *concurrency.Session) {
	defer h.running.Done()
	for atomic.LoadInt64(&h.isOver) == 0 {
		mutex := concurrency.NewMutex(session, "contended/mutex")
		persist("lock", func() error { return mutex.Lock(h.ctx) })
		h.locked.take(func() { h.checkFirst(session, "contended/mutex/", mutex.Key()) })
		persist("unlock", func() error { return mutex.Unlock(h.ctx) })
	}
}

func (h *holding) contendForElection(session *concurrency.Session) {
	defer h.running.Done()
	for atomic.LoadInt64(&h.isOver) == 0 {
		election := concurrency.NewElection(session, "contended/election")
		persist("campaign", func() error { return election.Campaign(h.ctx, "contender") })
		h.led.take(func() { h.checkFirst(session, "contended/election/", election.Key()) })
		key, revision := election.Key(), election.Rev()
		persist("resign", func() error { // an election forgets its key when it fails to resign
			return concurrency.ResumeElection(session, "contended/election/", key, revision).Resign(h.ctx)
		})
	}
}

// checkFirst ends the program unless the oldest key is that of the holder.
func (h *holding) checkFirst(session *concurrency.Session, prefix, key string) {
	persist("ask for the first", func() error {
		first, err := session.Client().Get(h.ctx, prefix, clientv3.WithFirstCreate()...)
		if err == nil && (len(first.Kvs) == 0 || string(first.Kvs[0].Key) != key) {
			must(fmt.Errorf("%s is held without being the first", key))
		}
		return err
	})
}
