// The exercise raft-kv.
package main

type Store struct {
	*Raft  `json:"-"`
	Values map[int]int
}

func newStore() Solution {
	s := &Store{}
	s.Raft = newRaft(all, s)
	return s
}

func (s *Store) reset() { s.Values = map[int]int{} }

func (s *Store) apply(entry Entry, _ *Request) M {
	if entry.Op == "" {
		return M{}
	}
	return access(s.Values, entry.Op, entry.K, entry.A, entry.B)
}

func (s *Store) request(r Request) {
	if r.Type == "leader" && s.leader != "" {
		r.reply(M{"type": "leader_ok", "term": s.Term, "leader": s.leader})
	} else if s.reaches(r) {
		s.submit(Entry{Op: r.Type, K: *r.Key, A: r.From, B: r.To + r.Value}, &r)
	}
}
