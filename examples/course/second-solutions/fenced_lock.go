// The exercise fenced-lock: n0 decides, and waits for a whole lease after a restart.
package main

import "time"

type Lock struct {
	Token, Fence int
	until        time.Time
	granted      int // in ticks
}

func lease() time.Duration { return time.Duration(pace(11, 14)) * 100 * time.Millisecond }

func newLock() Solution {
	l := &Lock{granted: -10}
	if load(l) && !is("free-after-restart") {
		l.until, l.granted = time.Now().Add(lease()*time.Duration(pace(1, 2))), ticks
	}
	return l
}

func (l *Lock) isHeld() bool {
	if is("lease-of-ten-ticks") {
		return ticks < l.granted+10
	}
	return time.Now().Before(l.until)
}

func (l *Lock) request(r Request) {
	switch {
	case own != all[0] && !(is("a-fence-on-each-node") && r.Type == "use"):
		forward(all[0], r)
	case r.Type == "acquire" && l.isHeld():
		r.reply(failure(11))
	case r.Type == "acquire":
		l.Token++
		save(l)
		l.until, l.granted = time.Now().Add(lease()), ticks
		r.reply(M{"type": "acquire_ok", "token": l.Token})
	case r.Type == "release" && l.isHeld() && (r.Token == l.Token || is("anybody-releases")):
		l.until, l.granted = time.Time{}, -10
		r.reply(M{"type": "release_ok"})
	case r.Type == "use" && (r.Token > l.Fence || r.Token == l.Fence && !is("a-token-works-once")):
		if r.Token > l.Fence {
			if l.Fence = r.Token; !is("fence-not-saved") {
				save(l)
			}
		}
		r.reply(M{"type": "use_ok"})
	default:
		r.reply(failure(22))
	}
}

func (l *Lock) message(string, string, []byte) {}
func (l *Lock) tick()                          {}
