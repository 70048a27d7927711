// The exercise sharded-kv: the owner of a key freezes it, and offers it until the other group has committed it.
package main

import "math/rand"

// Place is where a group believes that a key is. Version counts its moves.
type Place struct {
	Group, Version int
	IsLeaving      bool
}

type Shards struct {
	*Raft  `json:"-"`
	Values map[int]int
	Places map[int]Place
	group  int
	moves  map[int]Request // by key
	asked  map[Entry]int   // the tick at which an entry was last submitted
}

func newShards() Solution {
	s := &Shards{moves: map[int]Request{}, asked: map[Entry]int{}}
	for group, members := range groups {
		for _, node := range members {
			if node == own {
				s.group = group
			}
		}
	}
	s.Raft = newRaft(groups[s.group], s)
	return s
}

func (s *Shards) reset() { s.Values, s.Places = map[int]int{}, map[int]Place{} }

func (s *Shards) place(key int) Place {
	if place, exists := s.Places[key]; exists {
		return place
	}
	return Place{Group: key % len(groups)}
}

func member(group int) string {
	return groups[group][rand.Intn(len(groups[group]))]
}

func (s *Shards) serves(key int) bool {
	return s.place(key).Group == s.group || s.place(key).IsLeaving && is("serves-until-acknowledged")
}

func (s *Shards) request(r Request) {
	if !s.reaches(r) {
		return
	}
	if s.serves(*r.Key) {
		s.submit(Entry{Op: r.Type, K: *r.Key, A: r.From + r.Group, B: r.To + r.Value}, &r)
	} else {
		forward(member(s.place(*r.Key).Group), r)
	}
}

func (s *Shards) apply(e Entry, r *Request) M {
	place := s.place(e.K)
	switch e.Op {
	case "":
	case "install": // A is the version, B the value, C whether there is one.
		if e.A > place.Version || is("installs-again") && e.A == place.Version && place.Group == s.group {
			s.Places[e.K] = Place{Group: s.group, Version: e.A}
			if delete(s.Values, e.K); e.C == 1 || is("missing-keys-arrive-as-zero") {
				s.Values[e.K] = e.B
			}
		}
	case "left":
		if place.IsLeaving && e.A == place.Version {
			s.Places[e.K] = Place{Group: place.Group, Version: e.A}
			if move, exists := s.moves[e.K]; exists && move.Value == e.A {
				move.reply(M{"type": "move_ok"})
			}
			delete(s.moves, e.K)
		}
	case "move":
		if place.Group != s.group {
			return failure(11)
		} else if e.A == s.group {
			return M{}
		}
		if s.Places[e.K] = (Place{e.A, place.Version + 1, true}); r != nil {
			r.Value = place.Version + 1
			s.moves[e.K] = *r
			s.offer(e.K)
		}
	default:
		if !s.serves(e.K) && !is("owner-checked-only-on-arrival") {
			return failure(11)
		}
		return access(s.Values, e.Op, e.K, e.A, e.B)
	}
	return nil
}

func (s *Shards) offer(key int) {
	entry := Entry{Op: "install", K: key, A: s.Places[key].Version}
	if value, exists := s.Values[key]; exists {
		entry.B, entry.C = value, 1
	}
	for _, node := range groups[s.Places[key].Group] {
		send(node, M{"type": "handover", "entry": entry})
	}
}

func (s *Shards) message(sender, kind string, text []byte) {
	if kind != "handover" {
		s.Raft.message(sender, kind, text)
		return
	}
	if s.leader != own {
		return
	}
	entry := decode[struct{ Entry Entry }](text).Entry
	if entry.Op == "install" {
		has := s.place(entry.K).Version >= entry.A
		if has || is("acknowledges-before-commit") {
			send(sender, M{"type": "handover", "entry": Entry{Op: "left", K: entry.K, A: entry.A}})
		}
		if has && !is("installs-again") {
			return
		}
	}
	if last, exists := s.asked[entry]; !exists || ticks > last+2 {
		s.asked[entry] = ticks
		s.submit(entry, nil)
	}
}

func (s *Shards) tick() {
	s.Raft.tick()
	for key, place := range s.Places {
		_, began := s.moves[key]
		if place.IsLeaving && s.leader == own && ticks%pace(2, 5) == 0 && (began || !is("new-leaders-do-not-offer")) {
			s.offer(key)
		}
	}
}
