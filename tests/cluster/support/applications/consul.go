package main

import (
	"fmt"
	"time"

	"github.com/hashicorp/consul/api"
)

// The default of 15 s would give a member that much longer to tell a holder.
const lockDelay = 2 * time.Second

func main() {
	client, err := api.NewClient(&api.Config{Address: members[0]})
	must(err)
	for _, lock := range []string{"steady-consul", "busy-consul"} {
		go func(c *contender) {
			for ; ; time.Sleep(tick) {
				c.useSession(client)
			}
		}(newContender(lock))
	}
	go watch(client, "busy")
	go watch(client, "quiet")
	pollIndex(client)
}

// useSession competes for the lock until the session fails. Only the channel from Lock ends a term, as in `consul lock`.
func (c *contender) useSession(client *api.Client) {
	ttl := fmt.Sprint(ttlSeconds, "s")
	session, _, err := client.Session().Create(&api.SessionEntry{TTL: ttl, LockDelay: lockDelay}, nil)
	if err != nil {
		return
	}
	done, expired := make(chan struct{}), make(chan struct{})
	defer close(done)
	go func() {
		defer close(expired)
		if err := client.Session().RenewPeriodic(ttl, session, nil, done); err != nil {
			report("lost", c.lock, err)
		}
	}()
	for ; !isClosed(expired); time.Sleep(c.upTo(3 * tick)) {
		lock, err := client.LockOpts(&api.LockOptions{
			Key: prefix + c.lock, Session: session, LockTryOnce: c.isBusy(), LockWaitTime: c.timeout()})
		must(err)
		lost, err := lock.Lock(expired)
		switch {
		case err != nil:
			report("interrupted", c.lock, err)
		case lost == nil: // timed out
		case !c.lead(lost):
			report("interrupted", c.lock, "the holder's query has ended")
		case lock.Unlock() != nil:
			// The release may still take effect, and would end a later term of this session.
			return
		}
	}
}

// watch is the loop of package api/watch without its backoff, which grows to three minutes.
func watch(client *api.Client, key string) {
	for options := (api.QueryOptions{}); ; {
		pair, meta, err := client.KV().Get(prefix+key+"/value", &options)
		if err != nil {
			report("interrupted", key+":query", err)
			time.Sleep(tick)
			continue
		}
		options.WaitIndex = meta.LastIndex
		report("sees", key+":query", string(pair.Value))
	}
}

// pollIndex stands for a program that reloads its configuration whenever the index of a prefix changes.
func pollIndex(client *api.Client) {
	for index, value := uint64(0), ""; ; time.Sleep(5 * tick) {
		pairs, meta, err := client.KV().List(prefix+"quiet/", nil)
		if err != nil {
			continue
		}
		if string(pairs[0].Value) == value && meta.LastIndex != index {
			report("wrong", "quiet:index", "an unchanged prefix has a new index")
		}
		index, value = meta.LastIndex, string(pairs[0].Value)
	}
}
