//go:build ignore

// This file is no part of the module. It uses Debian's client of etcd, which other tests compile anyway.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
	"go.etcd.io/etcd/etcdserver/api/v3election/v3electionpb"
	"go.etcd.io/etcd/etcdserver/api/v3lock/v3lockpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
)

const callTimeout = 3 * time.Second

var (
	client     *clientv3.Client
	background = context.Background()
	isRealEtcd = os.Getenv("REAL_ETCD") != ""
)

// A method is one of the ways to take a lock. All of them queue under the key NAME/LEASE, and so exclude each other.
type method struct {
	name         string
	runsAtServer bool
	acquire      func(ctx context.Context, session *concurrency.Session, name string) error
}

var methods = []method{{"mutex", false, lockMutex}, {"lock", true, callLock}, {"campaign", true, callCampaign}}

func main() {
	// A client that reconnects quickly meets a member that has only just started.
	reconnect := grpc.WithConnectParams(grpc.ConnectParams{MinConnectTimeout: callTimeout,
		Backoff: backoff.Config{BaseDelay: tick / 10, Multiplier: 1.2, Jitter: 0.2, MaxDelay: 3 * tick}})
	var err error
	client, err = clientv3.New(clientv3.Config{Endpoints: members, DialOptions: []grpc.DialOption{reconnect},
		DialKeepAliveTime: 10 * time.Second, DialKeepAliveTimeout: callTimeout})
	must(err)
	for _, one := range methods {
		go newContender("steady-etcd-" + one.name).compete(one)
	}
	go newContender("busy-etcd").compete(methods...)
	for _, key := range []string{"busy", "quiet"} {
		go watch(background, key, key+":plain")
		go watch(clientv3.WithRequireLeader(background), key, key+":with-leader")
	}
	for orders := bufio.NewScanner(os.Stdin); orders.Scan(); {
		newContender("abandoned").abandonCalls()
	}
}

// persist retries a call until it succeeds.
func persist[T any](call func(context.Context) (T, error)) T {
	for ; ; time.Sleep(tick) {
		ctx, cancel := context.WithTimeout(background, callTimeout)
		result, err := call(ctx)
		cancel()
		if err == nil {
			return result
		}
	}
}

func get(key string, options ...clientv3.OpOption) *clientv3.GetResponse {
	return persist(func(ctx context.Context) (*clientv3.GetResponse, error) { return client.Get(ctx, key, options...) })
}

func newSession(ttl int) *concurrency.Session {
	lease := persist(func(ctx context.Context) (*clientv3.LeaseGrantResponse, error) { return client.Grant(ctx, int64(ttl)) })
	session, err := concurrency.NewSession(client, concurrency.WithLease(lease.ID), concurrency.WithTTL(ttl))
	must(err)
	return session
}

func keyOf(session *concurrency.Session, name string) string {
	return fmt.Sprintf("%s/%x", name, session.Lease())
}

func lockMutex(ctx context.Context, session *concurrency.Session, name string) error {
	if err := concurrency.NewMutex(session, name).Lock(ctx); err != nil {
		return err
	}
	// Before version 3.5, the client does not check that its own key has outlasted the wait.
	if get(keyOf(session, name)).Count == 0 {
		return errors.New("the lease has expired")
	}
	return nil
}

func callLock(ctx context.Context, session *concurrency.Session, name string) error {
	request := &v3lockpb.LockRequest{Name: []byte(name), Lease: int64(session.Lease())}
	_, err := v3lockpb.NewLockClient(client.ActiveConnection()).Lock(ctx, request)
	return err
}

func callCampaign(ctx context.Context, session *concurrency.Session, name string) error {
	request := &v3electionpb.CampaignRequest{Name: []byte(name), Lease: int64(session.Lease()), Value: []byte(seed)}
	_, err := v3electionpb.NewElectionClient(client.ActiveConnection()).Campaign(ctx, request)
	return err
}

func (c *contender) compete(choices ...method) {
	for ; ; time.Sleep(tick) {
		session := newSession(ttlSeconds)
		c.useSession(session, choices[c.random.Intn(len(choices))])
		if isClosed(session.Done()) {
			report("lost", c.lock, "the lease was not renewed")
		}
		session.Close()
	}
}

// useSession competes for the lock for a few terms, or until it is unsafe to go on with this lease.
func (c *contender) useSession(session *concurrency.Session, how method) {
	alive, expire := context.WithCancel(clientv3.WithRequireLeader(background))
	go func() {
		<-session.Done()
		expire()
	}()
	for lastTerm := c.term + 3; c.term < lastTerm && alive.Err() == nil; time.Sleep(c.upTo(3 * tick)) {
		ctx, cancel := context.WithTimeout(alive, c.timeout())
		err := how.acquire(ctx, session, prefix+c.lock)
		cancel()
		if err != nil && !c.isBusy() {
			report("interrupted", c.lock, err)
		}
		// In etcd, a cancelled call can delete the key with which its retry has won. So a retry needs a new lease there.
		if err != nil && how.runsAtServer && !isRealEtcd {
			continue
		}
		if err != nil || !c.lead(session.Done()) || !c.release(session) {
			return
		}
	}
}

// release returns false if the deletion may still take effect, or if the key was gone.
func (c *contender) release(session *concurrency.Session) bool {
	ctx, cancel := context.WithTimeout(background, callTimeout)
	defer cancel()
	response, err := client.Delete(ctx, keyOf(session, prefix+c.lock))
	if err != nil {
		return false
	}
	if response.Deleted == 1 {
		report("released", c.lock, c.term)
		return true
	}
	if lease, err := client.TimeToLive(ctx, session.Lease()); err == nil && lease.TTL > 0 {
		report("wrong", c.lock, "the holder's key is gone although its lease is alive")
	}
	return false
}

// abandonCalls waits for locks that are taken, retries each call, and gives up both calls while the lease stays alive.
// A key that remains would later hold its lock for an application that does not know it.
func (c *contender) abandonCalls() {
	const locks, longTTL = 30, 600
	holder, waiter := newSession(longTTL), newSession(longTTL)
	defer holder.Close()
	defer waiter.Close()
	folder := prefix + c.lock + "/"
	var giveUp [locks]context.CancelFunc
	for i := 0; i < locks; i++ {
		name, began := fmt.Sprint(folder, i), time.Now()
		persist(func(ctx context.Context) (any, error) { return nil, callLock(ctx, holder, name) })
		roundTrip := time.Since(began)
		acquire := methods[1+c.random.Intn(2)].acquire
		var waiting context.Context
		waiting, giveUp[i] = context.WithCancel(background)
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			if acquire(waiting, waiter, name) == nil {
				report("wrong", c.lock, "a call has won a lock that is taken")
			}
		}()
		for get(keyOf(waiter, name)).Count == 0 && !isClosed(ended) {
			time.Sleep(time.Millisecond)
		}
		retry, cancel := context.WithTimeout(background, c.upTo(roundTrip))
		acquire(retry, waiter, name)
		cancel()
	}
	// etcd leaves the key behind if the put of the last retry overtakes the cleanup.
	time.Sleep(5 * tick)
	// etcd 3.4 also leaves keys behind if many calls are cancelled at once.
	for i, cancel := range giveUp {
		cancel()
		if !disappears(keyOf(waiter, fmt.Sprint(folder, i))) {
			report("wrong", c.lock, "a call that was given up still waits for its lock")
			break
		}
	}
	report("finished", c.lock, locks)
}

func disappears(key string) bool {
	for deadline := time.Now().Add(15 * time.Second); get(key).Count > 0; time.Sleep(tick / 10) {
		if time.Now().After(deadline) {
			return false
		}
	}
	return true
}

// watch reads the key and follows it. The client resumes the watch after a broken connection, and this loop after a cancellation.
func watch(ctx context.Context, key, subject string) {
	for name := prefix + key + "/value"; ; time.Sleep(tick) {
		first := get(name)
		version := first.Kvs[0].Version
		report("sees", subject, string(first.Kvs[0].Value))
		var last clientv3.WatchResponse
		for last = range client.Watch(ctx, name, clientv3.WithRev(first.Header.Revision+1)) {
			for _, event := range last.Events {
				if event.Kv.Version != version+1 {
					report("wrong", subject, fmt.Sprintf("version %d follows %d", event.Kv.Version, version))
				}
				version = event.Kv.Version
				report("sees", subject, string(event.Kv.Value))
			}
		}
		if isRealEtcd && len(members) > 1 && strings.HasSuffix(fmt.Sprint(last.Err()), "no leader") {
			// etcd refuses a watch that moves to another member during an election.
			report("interrupted", subject, last.Err())
		} else if last.CompactRevision == 0 {
			report("lost", subject, last.Err())
		} else if get(name).Kvs[0].Version == version {
			report("wrong", subject, "the watch was cancelled as compacted although it has missed nothing")
		}
	}
}
