// Raft, as in figures 2 and 13 of the paper.
package main

import (
	"encoding/json"
	"math/rand"
)

// Entry is short, because disks are small.
type Entry struct {
	T          int    // the term
	Op         string `json:",omitempty"`
	K, A, B, C int    `json:",omitempty"` // the key, and arguments
}

// Machine is replicated. Its exported fields are its snapshot.
type Machine interface {
	// apply returns the reply. The request is nil except on the node that has submitted the entry.
	apply(Entry, *Request) M
	reset()
}

type Waiter struct {
	Request
	term int
}

type Raft struct {
	Term     int
	Vote     string
	Base     int // the index of Log[0], the last entry of the snapshot
	Log      []Entry
	Snapshot json.RawMessage

	machine          Machine
	peers            []string
	leader           string
	votes            map[string]bool // nil, except for a candidate
	next, match      map[string]int
	commit, deadline int
	waiters          map[int]Waiter
}

type RaftMessage struct {
	Term, Index, LogTerm, Commit int
	Entries                      []Entry
	Snapshot                     json.RawMessage
	OK                           bool
}

func newRaft(members []string, machine Machine) *Raft {
	r := &Raft{Log: []Entry{{}}, Snapshot: []byte("{}"), machine: machine, waiters: map[int]Waiter{}}
	for _, node := range members {
		if node != own {
			r.peers = append(r.peers, node)
		}
	}
	if load(r); is("vote-not-saved") {
		r.Vote = ""
	}
	r.restore()
	r.wait()
	return r
}

func (r *Raft) restore() {
	r.machine.reset()
	check(json.Unmarshal(r.Snapshot, r.machine))
	r.commit = r.Base
}

func (r *Raft) wait()                 { r.deadline = ticks + pace(3, 5) + rand.Intn(6) }
func (r *Raft) last() int             { return r.Base + len(r.Log) - 1 }
func (r *Raft) termAt(index int) int  { return r.Log[index-r.Base].T }
func (r *Raft) isMajority(n int) bool { return 2*n > len(r.peers)+1 }

func (r *Raft) enter(term int) {
	if is("error-on-step-down") {
		for index, waiter := range r.waiters {
			waiter.reply(failure(11))
			delete(r.waiters, index)
		}
	}
	if r.leader == own {
		r.wait()
	}
	r.Term, r.Vote, r.leader, r.votes = term, "", "", nil
}

func (r *Raft) submit(entry Entry, request *Request) {
	entry.T = r.Term
	r.Log = append(r.Log, entry)
	if request != nil {
		r.waiters[r.last()] = Waiter{*request, r.Term}
	}
	save(r)
	if !is("patient") {
		r.replicate(r.peers...)
	}
}

// reaches returns whether this node leads. If not, it passes the request on.
func (r *Raft) reaches(request Request) bool {
	if r.leader == "" || request.Hops > 6 {
		request.reply(failure(11))
		return false
	} else if r.leader != own {
		forward(r.leader, request)
	}
	return r.leader == own
}

func (r *Raft) replicate(peers ...string) {
	for _, peer := range peers {
		body := M{"type": "append", "term": r.Term, "commit": r.commit}
		index := r.next[peer] - 1
		if index < r.Base {
			index, body["snapshot"] = r.Base, r.Snapshot
		}
		body["index"], body["logterm"], body["entries"] = index, r.termAt(index), r.Log[index-r.Base+1:]
		send(peer, body)
	}
}

func (r *Raft) commitTo(index int) {
	for r.commit < index {
		r.commit++
		entry := r.Log[r.commit-r.Base]
		if waiter, exists := r.waiters[r.commit]; !exists || waiter.term != entry.T && !is("replies-by-index") {
			r.machine.apply(entry, nil)
		} else if reply := r.machine.apply(entry, &waiter.Request); reply != nil {
			if reply["type"] != "error" {
				reply["type"] = waiter.Type + "_ok"
			}
			waiter.reply(reply)
		}
		delete(r.waiters, r.commit)
	}
	if r.commit-r.Base >= 10 {
		r.Log, r.Base, r.Snapshot = r.Log[r.commit-r.Base:], r.commit, must(json.Marshal(r.machine))
		save(r)
	}
}

func (r *Raft) message(sender, kind string, text []byte) {
	m := decode[RaftMessage](text)
	if m.Term > r.Term {
		r.enter(m.Term)
		save(r)
	}
	switch isCurrent := m.Term == r.Term; {
	case kind == "campaign":
		term := r.termAt(r.last())
		isUpToDate := m.LogTerm > term || m.LogTerm == term && m.Index >= r.last()
		if is("longest-log-wins") {
			isUpToDate = m.Index >= r.last()
		}
		ok := isCurrent && isUpToDate && (r.Vote == "" || r.Vote == sender)
		if ok {
			r.Vote = sender
			save(r)
			r.wait()
		}
		send(sender, M{"type": "ballot", "term": r.Term, "ok": ok})
	case kind == "ballot" && m.OK && r.votes != nil && (isCurrent || is("old-votes-count")):
		if r.votes[sender] = true; r.isMajority(len(r.votes)) {
			r.leader, r.votes, r.next, r.match = own, nil, map[string]int{}, map[string]int{}
			for _, peer := range r.peers {
				r.next[peer] = r.last() + 1
			}
			r.submit(Entry{}, nil)
		}
	case kind == "append" && !isCurrent:
		send(sender, M{"type": "appended", "term": r.Term, "index": r.last()})
	case kind == "append":
		r.leader, r.votes = sender, nil
		r.wait()
		ok, index := r.accept(m)
		send(sender, M{"type": "appended", "term": r.Term, "ok": ok, "index": index})
	case kind == "appended" && isCurrent && r.leader == own:
		r.progress(sender, m)
	}
}

// accept returns whether the entries fit, and the index from which the leader continues.
func (r *Raft) accept(m RaftMessage) (bool, int) {
	fits := m.Index >= r.Base && m.Index <= r.last() && r.termAt(m.Index) == m.LogTerm
	isChanged := !fits && m.Snapshot != nil && m.Index > r.commit
	if isChanged {
		r.Base, r.Log, r.Snapshot = m.Index, []Entry{{T: m.LogTerm}}, m.Snapshot
		r.restore()
	} else if !fits && m.Index >= r.Base {
		return false, r.commit
	}
	end := m.Index + len(m.Entries)
	for offset, entry := range m.Entries {
		if index := m.Index + 1 + offset; index > r.Base && (index > r.last() || r.termAt(index) != entry.T) {
			r.Log, isChanged = append(r.Log[:index-r.Base], entry), true
		}
	}
	if is("always-truncates") && end < r.last() && end >= r.commit {
		r.Log, isChanged = r.Log[:end-r.Base+1], true
	}
	if isChanged && !is("followers-do-not-save") {
		save(r)
	}
	if m.Commit > end {
		m.Commit = end
	}
	r.commitTo(m.Commit)
	return true, end
}

func (r *Raft) progress(peer string, m RaftMessage) {
	if !m.OK {
		if m.Index+1 < r.next[peer] {
			r.next[peer] = m.Index + 1
			r.replicate(peer)
		}
		return
	}
	if is("ack-means-the-whole-log") {
		m.Index = r.last()
	}
	if m.Index > r.match[peer] {
		r.match[peer] = m.Index
	}
	r.next[peer] = r.match[peer] + 1
	copies := 1
	for _, index := range r.match {
		if index >= m.Index {
			copies++
		}
	}
	if m.Index > r.commit && r.isMajority(copies) && r.termAt(m.Index) == r.Term {
		r.commitTo(m.Index)
	}
}

func (r *Raft) tick() {
	if r.leader == own {
		r.replicate(r.peers...)
	} else if ticks >= r.deadline {
		r.enter(r.Term + 1)
		r.Vote, r.votes = own, map[string]bool{own: true}
		save(r)
		r.wait()
		for _, peer := range r.peers {
			send(peer, M{"type": "campaign", "term": r.Term, "index": r.last(), "logterm": r.termAt(r.last())})
		}
	}
}
