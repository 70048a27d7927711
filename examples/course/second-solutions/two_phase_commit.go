// The exercise two-phase-commit, with presumed abort: a participant in doubt asks the coordinator.
package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
)

// Record is a line of the log, and a message between nodes.
type Record struct {
	Type, Name, Coordinator string
	Steps                   map[int][3]any // by their position in the transaction
	Yes                     bool
	since                   int
}

type Round struct {
	Request
	waiting, participants map[string]bool
	since                 int
}

type Transactions struct {
	log             *os.File
	starts, counter int
	lists           map[int][]any
	locks           map[int]string
	prepared        map[string]Record
	committed       map[string]bool
	rounds          map[string]*Round
}

func keyOf(step [3]any) int { return int(step[1].(float64)) }

func newTransactions() Solution {
	t := &Transactions{nil, 0, 0, map[int][]any{}, map[int]string{}, map[string]Record{}, map[string]bool{}, map[string]*Round{}}
	text, _ := os.ReadFile("log")
	for _, line := range bytes.Split(text, []byte("\n")) {
		var record Record
		if json.Unmarshal(line, &record) == nil { // A crash can tear a line.
			t.apply(record)
		}
	}
	if is("locks-not-restored") {
		t.locks = map[int]string{}
	}
	t.log = must(os.OpenFile("log", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644))
	syncDirectory()
	t.write(Record{Type: "start"})
	return t
}

func (t *Transactions) write(record Record) {
	must(t.log.Write(append([]byte("\n"), must(json.Marshal(record))...)))
	if !(is("votes-not-synced") && record.Type == "prepare") {
		check(t.log.Sync())
	}
	t.apply(record)
}

func inOrder(steps map[int][3]any, visit func(int, [3]any)) {
	for position, left := 0, len(steps); left > 0; position++ {
		if step, exists := steps[position]; exists {
			visit(position, step)
			left--
		}
	}
}

func (t *Transactions) apply(record Record) {
	switch record.Type {
	case "start":
		t.starts++
	case "committed":
		t.committed[record.Name] = true
	case "prepare":
		record.since = ticks
		t.prepared[record.Name] = record
		for _, step := range record.Steps {
			if step[0] == "append" || !is("reads-unlock-at-the-vote") {
				t.locks[keyOf(step)] = record.Name
			}
		}
	case "outcome":
		inOrder(t.prepared[record.Name].Steps, func(_ int, step [3]any) {
			if record.Yes && step[0] == "append" {
				t.lists[keyOf(step)] = append(t.lists[keyOf(step)], step[2])
			}
			delete(t.locks, keyOf(step))
		})
		delete(t.prepared, record.Name)
	}
}

func (t *Transactions) tell(to string, record Record) {
	if to == own {
		t.receive(own, record)
	} else {
		send(to, M{"type": record.Type, "name": record.Name, "steps": record.Steps, "yes": record.Yes})
	}
}

func (t *Transactions) request(r Request) {
	t.counter++
	name := fmt.Sprint(own, "-", t.starts, "-", t.counter)
	round, parts := &Round{r, map[string]bool{}, map[string]bool{}, ticks}, map[string]map[int][3]any{}
	for position, step := range r.Txn {
		node := all[keyOf(step)%len(all)]
		if parts[node] == nil {
			parts[node], round.waiting[node], round.participants[node] = map[int][3]any{}, true, true
		}
		parts[node][position] = step
	}
	t.rounds[name] = round
	for _, node := range all {
		if parts[node] != nil && t.rounds[name] != nil {
			t.tell(node, Record{Type: "prepare", Name: name, Steps: parts[node]})
		}
	}
}

func (t *Transactions) decide(name string, round *Round, yes bool) {
	delete(t.rounds, name)
	if yes {
		t.write(Record{Type: "committed", Name: name})
		round.reply(M{"type": "txn_ok", "txn": round.Txn})
	} else {
		round.reply(failure(30))
	}
	for node := range round.participants {
		t.tell(node, Record{Type: "outcome", Name: name, Yes: yes})
	}
}

func (t *Transactions) vote(sender string, m Record) Record {
	vote := Record{Type: "vote", Name: m.Name, Steps: map[int][3]any{}}
	for _, step := range m.Steps {
		if t.locks[keyOf(step)] != "" {
			return vote
		}
	}
	appended := map[int][]any{}
	inOrder(m.Steps, func(position int, step [3]any) {
		if key := keyOf(step); step[0] == "r" {
			vote.Steps[position] = [3]any{"r", key, append(append([]any{}, t.lists[key]...), appended[key]...)}
		} else if !is("reads-miss-own-appends") {
			appended[key] = append(appended[key], step[2])
		}
	})
	m.Coordinator, vote.Yes = sender, true
	t.write(m)
	return vote
}

func (t *Transactions) receive(sender string, m Record) {
	round := t.rounds[m.Name]
	switch _, isPrepared := t.prepared[m.Name]; {
	case m.Type == "prepare":
		t.tell(sender, t.vote(sender, m))
	case m.Type == "vote" && round != nil:
		for position, step := range m.Steps {
			round.Txn[position] = step
		}
		if delete(round.waiting, sender); !m.Yes || len(round.waiting) == 0 {
			t.decide(m.Name, round, m.Yes)
		}
	case m.Type == "outcome" && isPrepared:
		t.write(m)
	case m.Type == "ask" && (round == nil || is("undecided-means-aborted")):
		t.tell(sender, Record{Type: "outcome", Name: m.Name, Yes: t.committed[m.Name]})
	}
}

func (t *Transactions) message(sender, _ string, text []byte) {
	t.receive(sender, decode[Record](text))
}

func (t *Transactions) tick() {
	for name, round := range t.rounds {
		if age := ticks - round.since; is("late-votes-commit") && age < 15 {
			if age == 5 {
				round.reply(failure(30))
			}
		} else if age >= pace(5, 6) {
			t.decide(name, round, false)
		}
	}
	for name, record := range t.prepared {
		if age := ticks - record.since; age > 0 && age%pace(3, 10) == 0 && !(is("asks-three-times") && age > 9) {
			t.tell(record.Coordinator, Record{Type: "ask", Name: name})
		}
	}
}
