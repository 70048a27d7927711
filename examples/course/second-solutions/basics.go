// The exercise basics: gossip with acknowledgements, and a store on n0.
package main

import (
	"fmt"
	"time"
)

type Sum struct{ Version, Total int }

type Basics struct {
	ids     int
	numbers []int
	seen    map[int]bool
	unacked map[string]map[int]int // for each node and number, how often it was sent
	sums    map[string]Sum
	store   map[int]int
}

func newBasics() Solution {
	b := &Basics{0, []int{}, map[int]bool{}, map[string]map[int]int{}, map[string]Sum{}, map[int]int{}}
	for _, node := range all {
		if node != own {
			b.unacked[node] = map[int]int{}
		}
	}
	return b
}

func (b *Basics) learn(number int) {
	if !b.seen[number] {
		b.seen[number], b.numbers = true, append(b.numbers, number)
	}
}

func (b *Basics) request(r Request) {
	reply := M{"type": r.Type + "_ok"}
	switch {
	case r.Key != nil:
		b.access(r)
		return
	case r.Type == "echo":
		reply["echo"] = r.Echo
	case r.Type == "generate" && is("ids-from-the-clock"):
		reply["id"] = time.Now().UnixMilli()
	case r.Type == "generate":
		b.ids++
		reply["id"] = fmt.Sprint(own, "-", b.ids)
	case r.Type == "broadcast":
		b.learn(r.Message)
		for _, unacked := range b.unacked {
			unacked[r.Message] = 0
		}
	case r.Type == "add":
		b.sums[own] = Sum{b.sums[own].Version + 1, b.sums[own].Total + r.Delta}
	case r.Type == "read":
		total := 0
		for _, sum := range b.sums {
			total += sum.Total
		}
		reply["messages"], reply["value"] = b.numbers, total
	}
	r.reply(reply)
}

func (b *Basics) access(r Request) {
	if own != all[0] && !(is("reads-from-replicas") && r.Type == "read") {
		forward(all[0], r)
		if is("forwards-twice") { // A retry without deduplication.
			time.AfterFunc(300*time.Millisecond, func() { forward(all[0], r) })
		}
		return
	}
	r.reply(access(b.store, r.Type, *r.Key, r.From, r.To+r.Value))
	if is("reads-from-replicas") && r.Type != "read" {
		for node := range b.unacked {
			send(node, M{"type": "replica", "store": b.store})
		}
	}
}

func (b *Basics) message(sender, kind string, text []byte) {
	body := decode[struct {
		Numbers []int
		Sum     Sum
		Store   map[int]int
	}](text)
	switch kind {
	case "gossip":
		for _, number := range body.Numbers {
			b.learn(number)
		}
		send(sender, M{"type": "heard", "numbers": body.Numbers})
	case "heard":
		for _, number := range body.Numbers {
			delete(b.unacked[sender], number)
		}
		if is("ack-clears-all") {
			b.unacked[sender] = map[int]int{}
		}
	case "sum":
		isNewer := body.Sum.Version > b.sums[sender].Version
		if is("larger-sum-wins") {
			isNewer = body.Sum.Total > b.sums[sender].Total
		}
		if isNewer {
			b.sums[sender] = body.Sum
		}
	case "replica":
		b.store = body.Store
	}
}

func (b *Basics) tick() {
	for node, unacked := range b.unacked {
		var numbers []int
		for number, sent := range unacked {
			if ticks%pace(2, 10) == 0 && !(is("gives-up") && sent >= 10) {
				numbers, unacked[number] = append(numbers, number), sent+1
			}
		}
		if numbers != nil {
			send(node, M{"type": "gossip", "numbers": numbers})
		}
		if ticks%pace(5, 20) == 0 && b.sums[own].Version > 0 {
			send(node, M{"type": "sum", "sum": b.sums[own]})
		}
	}
}
