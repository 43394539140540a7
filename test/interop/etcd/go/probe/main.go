// Program probe reports which calls a cluster serves: probe ENDPOINT,ENDPOINT,... KEY DEADLINE_SECONDS KIND...
//
// It runs until its input ends. test/bench/comparison/probes.py describes its calls and its output.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"os"
	"strings"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const (
	pauseMax      = 100 * time.Millisecond
	pollInterval  = 10 * time.Millisecond
	watchAttempts = 100
)

type probe struct {
	client   *clientv3.Client
	key      string
	deadline time.Duration
	// The newest revision that each watch has delivered, by the member at which the watch began.
	delivered map[uint64]*atomic.Int64
}

func report(kind string, began time.Time, err error) {
	outcome := "ok"
	if err != nil {
		outcome = "failed"
	}
	fmt.Printf("%s %f %f %s\n", kind, float64(began.UnixMicro())/1e6, time.Since(began).Seconds(), outcome)
}

// watchEachMember opens streams until the balancer has placed one on each member that serves.
// Like those of Kubernetes, the watches require a leader, and are opened again when they end.
func (p *probe) watchEachMember() {
	ctx := clientv3.WithRequireLeader(context.Background())
	for attempt := 0; attempt < watchAttempts && len(p.delivered) < len(p.client.Endpoints()); attempt++ {
		watcher := clientv3.NewWatcher(p.client)
		answers := watcher.Watch(ctx, p.key, clientv3.WithCreatedNotify())
		first := <-answers
		if !first.Created || p.delivered[first.Header.MemberId] != nil {
			watcher.Close()
			time.Sleep(pollInterval)
			continue
		}
		newest := new(atomic.Int64)
		newest.Store(first.Header.Revision)
		p.delivered[first.Header.MemberId] = newest
		go func() {
			for {
				for answer := range answers {
					for _, event := range answer.Events {
						newest.Store(event.Kv.ModRevision)
					}
				}
				time.Sleep(pauseMax)
				answers = watcher.Watch(ctx, p.key, clientv3.WithRev(newest.Load()+1))
			}
		}()
	}
}

func (p *probe) write() {
	began := time.Now()
	ctx, cancel := context.WithTimeout(context.Background(), p.deadline)
	defer cancel()
	answer, err := p.client.Put(ctx, p.key, strings.Repeat("x", 100))
	report("write", began, err)
	if err != nil {
		return
	}
	for _, newest := range p.delivered {
		for newest.Load() < answer.Header.Revision && ctx.Err() == nil {
			time.Sleep(pollInterval)
		}
	}
	report("event", began, ctx.Err())
}

func (p *probe) read() {
	began := time.Now()
	ctx, cancel := context.WithTimeout(context.Background(), p.deadline)
	defer cancel()
	_, err := p.client.Get(ctx, p.key)
	report("read", began, err)
}

func main() {
	if len(os.Args) < 5 {
		log.Fatal("usage: probe ENDPOINT,ENDPOINT,... KEY DEADLINE_SECONDS KIND...")
	}
	deadline, err := time.ParseDuration(os.Args[3] + "s")
	if err != nil {
		log.Fatal(err)
	}
	client, err := clientv3.New(clientv3.Config{Endpoints: strings.Split(os.Args[1], ","), Logger: zap.NewNop()})
	if err != nil {
		log.Fatal(err)
	}
	go func() {
		io.Copy(io.Discard, os.Stdin)
		os.Exit(0)
	}()
	p := probe{client, os.Args[2], deadline, map[uint64]*atomic.Int64{}}
	p.watchEachMember()
	for {
		// In a fixed order, the balancer would send all writes to the same one of two members.
		if kinds := os.Args[4:]; kinds[rand.N(len(kinds))] == "write" {
			go p.write()
		} else {
			go p.read()
		}
		time.Sleep(rand.N(pauseMax))
	}
}
