// The options and flags that change when TCP sends, acknowledges and delivers data.
#include "sockets.h"

// Load can delay any step, and then lets a timer expire. So each case looks for a condition until it has seen it once.
#define SEEN(...)                                         \
    ({                                                    \
        bool seen = false;                                \
        for (int tries = 0; tries < 50 && !seen; tries++) \
            seen = (__VA_ARGS__);                         \
        SHOW(seen);                                       \
    })

enum { DELAYED_ACK = 40, CORK = 200, SLACK = 15 };

static void set_tcp(int fd, int name, int value) {
    MUST(set_option(fd, IPPROTO_TCP, name, value));
}

static void take(int fd, int count) {
    MUST(recv(fd, buffer, count, MSG_WAITALL));
}

static int unread(int fd) {
    settle();
    return ioctl_value(fd, FIONREAD);
}

// Returns whether about so many milliseconds have passed.
static bool took(long start, long expected) {
    long time = now_ms() - start;
    return time > expected - SLACK && time < 2 * expected + SLACK;
}

// Returns a connection that has carried requests from `a` and replies from `b`.
static struct pair interactive_pair(void) {
    struct pair pair = tcp_pair();
    for (int i = 0; i < 5; i++) {
        MUST(put(pair.a, "?"));
        take(pair.b, 1);
        MUST(put(pair.b, "!"));
        take(pair.a, 1);
    }
    return pair;
}

// Sends a request in two parts, after setting an option at either end.
static bool two_writes_take(long expected, struct pair pair, int of_sender, int of_receiver) {
    if (of_sender)
        set_tcp(pair.a, of_sender, 1);
    if (of_receiver)
        set_tcp(pair.b, of_receiver, 1);

    long start = now_ms();
    MUST(put(pair.a, "head"));
    MUST(put(pair.a, "body"));
    take(pair.b, 8);
    return took(start, expected);
}

CASE(nagle_waits_for_a_delayed_ack) {
    SEEN(two_writes_take(DELAYED_ACK, interactive_pair(), 0, 0));
    SEEN(two_writes_take(0, interactive_pair(), TCP_NODELAY, 0));
    SEEN(two_writes_take(0, interactive_pair(), 0, TCP_QUICKACK));
    SEEN(two_writes_take(0, tcp_pair(), 0, 0));
}

// The first part is shorter than a segment of loopback, once a large request has opened the window.
static bool large_and_small_write_take(long expected) {
    struct pair pair = interactive_pair();
    long start = 0;
    for (int i = 0; i < 6; i++) {
        start = now_ms();
        MUST(send(pair.a, buffer, 40000, 0));
        MUST(send(pair.a, buffer, 10, 0));
        take(pair.b, 40010);
        MUST(put(pair.b, "!"));
        take(pair.a, 1);
    }
    return took(start, expected);
}

CASE(nagle_waits_after_a_large_write) {
    SEEN(large_and_small_write_take(DELAYED_ACK));
}

CASE(quickack_follows_the_traffic) {
    struct pair pair = tcp_pair();
    SHOW(option(pair.b, IPPROTO_TCP, TCP_QUICKACK));
    SHOW(read_back(pair.b, IPPROTO_TCP, TCP_QUICKACK, 0));
    SEEN(option(interactive_pair().b, IPPROTO_TCP, TCP_QUICKACK) == 0);
    SEEN(pair = interactive_pair(), two_writes_take(DELAYED_ACK, pair, 0, 0) && two_writes_take(0, pair, 0, 0));
}

static bool is_acked_at_once(int writes, int size) {
    struct pair pair = interactive_pair();
    set_tcp(pair.a, TCP_NODELAY, 1);
    for (int i = 0; i < writes; i++)
        MUST(write(pair.a, buffer, size));
    take(pair.b, writes * size);
    settle();
    return ioctl_value(pair.a, TIOCOUTQ) == 0;
}

CASE(every_second_segment_is_acked) {
    SEEN(!is_acked_at_once(1, 10));
    SEEN(!is_acked_at_once(1, 5000));
    SEEN(is_acked_at_once(2, 10));
    SEEN(is_acked_at_once(2, 5000));
}

enum holder { BY_NAGLE, BY_CORK, BY_MORE, BY_SPLICE };

// Makes a connection and writes to it. Returns whether the last four bytes are held back.
static bool hold(struct pair *pair, enum holder holder) {
    *pair = holder == BY_NAGLE ? interactive_pair() : tcp_pair();
    if (holder == BY_NAGLE) {
        MUST(put(pair->a, "x"));
        take(pair->b, 1);
    } else if (holder == BY_CORK) {
        set_tcp(pair->a, TCP_CORK, 1);
    }

    if (holder == BY_SPLICE) {
        int ends[2];
        MUST(pipe(ends));
        MUST(put(ends[1], "held"));
        MUST(splice(ends[0], NULL, pair->a, NULL, 4, SPLICE_F_MORE));
    } else {
        MUST(send(pair->a, "held", 4, holder == BY_MORE ? MSG_MORE : 0));
    }
    return unread(pair->b) == 0;
}

CASE(held_data_is_pushed) {
    struct pair pair;
    for (enum holder holder = BY_NAGLE; holder <= BY_SPLICE; holder++) {
        SEEN(hold(&pair, holder) && (set_tcp(pair.a, TCP_NODELAY, 1), unread(pair.b) == 4));
        SEEN(hold(&pair, holder) && (close(pair.a), unread(pair.b) == 4));
        SEEN(hold(&pair, holder) && (abort_connection(pair.a), read(pair.b, buffer, 4) == -1));
        SEEN(hold(&pair, holder) && (write(pair.a, buffer, 70000), unread(pair.b) > 0));
    }
    SEEN(hold(&pair, BY_NAGLE) && (set_tcp(pair.b, TCP_QUICKACK, 1), unread(pair.b) == 4));
    SEEN(hold(&pair, BY_CORK) && (set_tcp(pair.a, TCP_CORK, 0), unread(pair.b) == 4));
    SEEN(hold(&pair, BY_CORK) && (put(pair.a, "x"), unread(pair.b) == 0));
    SEEN(hold(&pair, BY_MORE) && (put(pair.a, "x"), unread(pair.b) == 5));
}

CASE(corks_time_out) {
    struct pair pair;
    long start;
    SEEN(start = now_ms(), hold(&pair, BY_CORK) && (take(pair.b, 4), took(start, CORK)));
    SEEN(start = now_ms(), hold(&pair, BY_MORE) && (take(pair.b, 4), took(start, CORK)));
}

CASE(deferred_accept) {
    int listener = listening(loopback(PORT));
    for (int seconds = -1; seconds < 300; seconds = 2 * seconds + 3)
        SHOW(read_back(listener, IPPROTO_TCP, TCP_DEFER_ACCEPT, seconds));
    int talks = connected(SOCK_STREAM, loopback(PORT)), leaves = connected(SOCK_STREAM, loopback(PORT));
    settle();
    POLL(listener);
    MUST(put(talks, "request"));
    READ(accepted(listener));
    close(leaves);
    READ(accepted(listener));

    set_tcp(listener, TCP_DEFER_ACCEPT, 1);
    long start = now_ms();
    connected(SOCK_STREAM, loopback(PORT));
    POLL(accepted(listener));
    SHOW(now_ms() - start >= 900);
}

static bool handshake_is_delayed(int name, int value) {
    int listener = listening(loopback(0)), fd = tcp();
    set_tcp(fd, name, value);
    long start = now_ms();
    MUST(connect_to(fd, local_address(listener)));
    accepted(listener);
    return took(start, 200);
}

CASE(client_delays_the_handshake) {
    SEEN(handshake_is_delayed(TCP_DEFER_ACCEPT, 1));
    SEEN(handshake_is_delayed(TCP_QUICKACK, 0));
}

static void read_with_low_water(struct pair pair) {
    SHOW(read_back(pair.b, SOL_SOCKET, SO_RCVLOWAT, 0));
    SHOW(read_back(pair.b, SOL_SOCKET, SO_RCVLOWAT, 4));
    MUST(put(pair.a, "abc"));
    settle();
    POLL(pair.b);
    DATA(recv(pair.b, buffer, 100, MSG_DONTWAIT | MSG_PEEK));
    DATA(read(pair.b, buffer, 1));
    LATER(put(pair.a, "defg"));
    READ(pair.b);

    MUST(put(pair.a, "h"));
    close(pair.a);
    READ(pair.b);
}

CASE(receive_low_water) {
    read_with_low_water(tcp_pair());
    read_with_low_water(unix_pair(SOCK_STREAM));
}

CASE(unsent_low_water) {
    struct pair pair = tcp_pair();
    set_tcp(pair.a, TCP_NOTSENT_LOWAT, 1000);
    long size = fill(pair.a);
    SHOW(ioctl_value(pair.a, TIOCOUTQ) < 200000);
    for (; size > 0; size -= MUST(read(pair.b, buffer, sizeof buffer))) {}
    AWAIT(pair.a, POLLOUT);

    SEEN(hold(&pair, BY_CORK) && (set_tcp(pair.a, TCP_NOTSENT_LOWAT, 1), poll_now(pair.a) == 0));
}

// Returns a connection whose `a` lingers, and has more data than `b` takes.
static struct pair lingering_pair(int seconds) {
    struct pair pair = tcp_pair();
    MUST(setsockopt(pair.a, SOL_SOCKET, SO_LINGER, &(struct linger){1, seconds}, sizeof(struct linger)));
    fill(pair.a);
    return pair;
}

CASE(linger_times_out) {
    struct pair pair = lingering_pair(1);
    set_nonblocking(pair.a, true);
    long start = now_ms();
    SHOW(close(pair.a));
    SHOW(now_ms() - start >= 900);
    SHOW(close(pair.a));
    OK(drain(pair.b));
}

// A call that waited for its timeout would hang.
CASE(linger_ends_early) {
    struct pair pair = lingering_pair(1000);
    SHOW(close(dup(pair.a)));
    pid_t reader = CHILD(close(pair.a); put(pair.b, "x"); sleep_ms(30); drain(pair.b));
    take(pair.a, 1);
    SHOW(close(pair.a));
    REAP(reader);

    pair = lingering_pair(1000);
    keep_interrupting(SA_RESTART);
    SHOW(close(pair.a));
}
