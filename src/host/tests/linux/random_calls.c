// Makes random non-blocking calls on a pool of fds, and prints each with its result. The argument is the seed.
//
// Only behavior that is deterministic on Linux is generated:
// - Writes are small, and few enough that no buffer fills.
// - TCP has no Nagle delay, and loopback settles after each call.
// - Timers have either expired or are hours away.
// - Epoll events are sorted.
// - Edge-triggered epoll is left to polling.c: spurious edges differ between kernel versions.
#define OWN_MAIN
#include "sockets.h"

#include <stdarg.h>

enum { STEPS = 400, POOL = 24, NAMES = 3, MAX_WRITES = 8 };

enum kind {
    TCP = 1 << 0,
    LISTENER = 1 << 1,
    UDP = 1 << 2,
    UNIX = 1 << 3,
    PIPE = 1 << 4,
    EPOLL = 1 << 5,
    EVENT = 1 << 6,
    TIMER = 1 << 7,
    REGULAR = 1 << 8,
    SOCKET = TCP | LISTENER | UDP | UNIX,
    STREAM = TCP | UDP | UNIX | PIPE | REGULAR,
    ANY = (1 << 9) - 1,
};

// The open file behind one or more fds.
static struct file {
    enum kind kind;
    int writes;
    bool was_shut_down;
} files[2 * STEPS];
static int file_count;

static struct entry {
    int fd;
    struct file *file;
} pool[POOL];
static int pool_size;

static uint64_t state;

// Returns a number below `limit` (SplitMix64).
static unsigned below(unsigned limit) {
    uint64_t z = state += 0x9e3779b97f4a7c15;
    z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9;
    z = (z ^ z >> 27) * 0x94d049bb133111eb;
    return (z ^ z >> 31) % limit;
}

#define ONE_OF(...) (((int[]){__VA_ARGS__})[below(COUNT(((int[]){__VA_ARGS__})))])

static const char *kind_name(enum kind kind) {
    const char *names[] = {"tcp", "listener", "udp", "unix", "pipe", "epoll", "eventfd", "timerfd", "file"};
    return names[__builtin_ctz(kind)];
}

// Returns a text such as "5<tcp>". Two results can be in use at once.
static const char *label(struct entry *entry) {
    static char texts[2][32];
    static int turn;
    char *text = texts[turn ^= 1];
    sprintf(text, "%d<%s>", entry->fd, kind_name(entry->file->kind));
    return text;
}

// Prints a call and its result, and leaves the line open.
__attribute__((format(printf, 2, 3))) static long report(long result, const char *format, ...) {
    int error = errno;
    va_list arguments;
    va_start(arguments, format);
    vprintf(format, arguments);
    va_end(arguments);
    if (result == -1)
        printf(" = %s", error_name(error));
    else
        printf(" = %ld", result);
    return result;
}

static void add(int fd, enum kind kind) {
    if (fd == -1)
        return;
    files[file_count].kind = kind;
    pool[pool_size++] = (struct entry){fd, &files[file_count++]};
    if (kind == TCP)
        MUST(set_option(fd, IPPROTO_TCP, TCP_NODELAY, 1));
}

// Returns a random entry of one of the kinds, or NULL.
static struct entry *pick(enum kind kinds) {
    struct entry *chosen = NULL;
    for (int i = 0, seen = 0; i < pool_size; i++)
        if (pool[i].file->kind & kinds && below(++seen) == 0)
            chosen = &pool[i];
    return chosen;
}

// The entry on which the current action works.
static struct entry *target;

static void new_pipe(void) {
    int fds[2];
    MUST(pipe2(fds, O_NONBLOCK));
    printf("pipe() = %d, %d", fds[0], fds[1]);
    add(fds[0], PIPE);
    add(fds[1], PIPE);
}

static void new_socketpair(void) {
    int type = ONE_OF(SOCK_STREAM, SOCK_STREAM, SOCK_DGRAM, SOCK_SEQPACKET);
    struct pair pair = unix_pair(type | SOCK_NONBLOCK);
    printf("socketpair(type %d) = %d, %d", type, pair.a, pair.b);
    add(pair.a, UNIX);
    add(pair.b, UNIX);
}

// Each listener has a new port, so a closed one is refused and TIME_WAIT does not matter.
static int last_port = PORT;

static void new_listener(void) {
    int fd = bound(SOCK_STREAM | SOCK_NONBLOCK, loopback(++last_port));
    report(listen(fd, 100), "listen(%d<listener> on port %d)", fd, last_port);
    add(fd, LISTENER);
}

static void new_connection(void) {
    int fd = MUST(socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0)), port = last_port - (below(4) == 0);
    report(connect_to(fd, loopback(port)), "connect(%d<tcp>, port %d)", fd, port);
    add(fd, TCP);
}

static void new_tcp_pair(void) {
    struct pair pair = tcp_pair();
    set_nonblocking(pair.a, true);
    set_nonblocking(pair.b, true);
    printf("tcp_pair() = %d, %d", pair.a, pair.b);
    add(pair.a, TCP);
    add(pair.b, TCP);
}

static void new_udp(void) {
    int fd = MUST(socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK, 0)), port = PORT + below(NAMES);
    if (report(bind_to(fd, loopback(port)), "bind(%d<udp>, port %d)", fd, port) == 0)
        add(fd, UDP);
    else
        close(fd);
}

static void new_epoll(void) {
    add(report(epoll_create1(0), "epoll_create1()"), EPOLL);
}

static void new_eventfd(void) {
    int value = below(3), flags = ONE_OF(0, EFD_SEMAPHORE);
    add(report(eventfd(value, flags | EFD_NONBLOCK), "eventfd(%d, %#x)", value, flags), EVENT);
}

static void new_timerfd(void) {
    int clock = ONE_OF(CLOCK_MONOTONIC, CLOCK_REALTIME);
    add(report(timerfd_create(clock, TFD_NONBLOCK), "timerfd_create(%d)", clock), TIMER);
}

static void new_file(void) {
    char name[] = {'a' + below(NAMES), 0};
    int flags = ONE_OF(O_RDONLY, O_WRONLY, O_RDWR, O_RDWR, O_RDWR | O_TRUNC);
    flags |= ONE_OF(0, O_CREAT, O_CREAT, O_CREAT | O_EXCL, O_CREAT | O_APPEND);
    add(report(open(name, flags, 0644), "open(%s, %#o)", name, flags), REGULAR);
}

static void do_rename(void) {
    char from[] = {'a' + below(NAMES), 0};
    char to[] = {'a' + below(NAMES), 0};
    if (below(2))
        report(rename(from, to), "rename(%s, %s)", from, to);
    else
        report(unlink(from), "unlink(%s)", from);
}

static void do_accept(void) {
    add(report(accept4(target->fd, NULL, NULL, SOCK_NONBLOCK), "accept(%s)", label(target)), TCP);
}

static void do_dup(void) {
    int min = below(POOL);
    int fd = MUST(report(fcntl(target->fd, F_DUPFD, min), "fcntl(%s, F_DUPFD, %d)", label(target), min));
    pool[pool_size++] = (struct entry){fd, target->file};
}

static void do_dup2(void) {
    struct entry *replaced = pick(ANY);
    report(dup2(target->fd, replaced->fd), "dup2(%s, %s)", label(target), label(replaced));
    replaced->file = target->file;
}

static void do_close(void) {
    report(close(target->fd), "close(%s)", label(target));
    *target = pool[--pool_size];
}

static void do_read(void) {
    int size = ONE_OF(1, 5, 8, 100, 100);
    long result = report(read(target->fd, buffer, size), "read(%s, %d)", label(target), size);
    if (result > 0 && target->file->kind & (EVENT | TIMER))
        printf(" value %d", buffer[0]);
    else if (result > 0)
        printf(" \"%s\"", printable(result));
}

static void do_recv(void) {
    int size = ONE_OF(1, 5, 100), flags = ONE_OF(0, MSG_PEEK, MSG_WAITALL);
    long result = report(recv(target->fd, buffer, size, flags), "recv(%s, %d, %#x)", label(target), size, flags);
    if (result > 0)
        printf(" \"%s\"", printable(result));
}

static const char *random_text(void) {
    static char text[16];
    int size = 1 + below(sizeof text - 1);
    for (int i = 0; i < size; i++)
        text[i] = 'a' + below(26);
    text[size] = 0;
    return text;
}

static void do_write(void) {
    // A Unix socket queues 10 datagrams, and TCP sends 10 segments before it waits for a delayed ACK.
    if (target->file->kind & (UNIX | TCP) && ++target->file->writes > MAX_WRITES)
        return do_read();
    const char *text = random_text();
    int before = caught[SIGPIPE];
    long result = put(target->fd, text);
    // For a datagram socket that is shut down and has lost its peer, Linux 6.12 says ENOTCONN, and later versions EPIPE.
    if (result == -1 && errno == ENOTCONN && target->file->kind == UNIX && target->file->was_shut_down)
        errno = EPIPE;
    report(result, "write(%s, \"%s\")", label(target), text);
    if (caught[SIGPIPE] != before)
        printf(" SIGPIPE");
}

static void do_sendto(void) {
    const char *text = random_text();
    int port = PORT + below(NAMES);
    report(send_to(target->fd, text, loopback(port)), "sendto(%s, \"%s\", port %d)", label(target), text, port);
}

static void do_connect(void) {
    int port = PORT + below(NAMES);
    report(connect_to(target->fd, loopback(port)), "connect(%s, port %d)", label(target), port);
}

static void do_shutdown(void) {
    target->file->was_shut_down = true;
    int how = ONE_OF(SHUT_RD, SHUT_WR, SHUT_WR, SHUT_RDWR);
    report(shutdown(target->fd, how), "shutdown(%s, %d)", label(target), how);
}

static void do_linger(void) {
    struct linger reset = {1, 0};
    report(setsockopt(target->fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset), "SO_LINGER(%s, 0)", label(target));
}

static void do_error(void) {
    printf("SO_ERROR(%s) = %s", label(target), error_name(MUST(option(target->fd, SOL_SOCKET, SO_ERROR))));
}

static void do_fionread(void) {
    // The count is negative beyond the end of a file.
    int count = 0;
    report(ioctl(target->fd, FIONREAD, &count), "FIONREAD(%s)", label(target));
    printf(", %d bytes", count);
}

static void do_poll(void) {
    printf("poll(%s) =%s", label(target), event_names(poll_now(target->fd)));
}

// Epolls are not nested: the limits on depth differ between kernel versions.
static void do_epoll_ctl(void) {
    struct entry *watched = pick(ANY & ~EPOLL) ?: target;
    int operation = ONE_OF(EPOLL_CTL_ADD, EPOLL_CTL_ADD, EPOLL_CTL_ADD, EPOLL_CTL_MOD, EPOLL_CTL_DEL);
    int events = ONE_OF(0, EPOLLIN, EPOLLIN | EPOLLRDHUP, EPOLLOUT, EPOLLIN | EPOLLOUT);
    events |= ONE_OF(0, 0, EPOLLONESHOT);
    report(epoll_ctl(target->fd, operation, watched->fd, &(struct epoll_event){events, {.fd = watched->fd}}),
           "epoll_ctl(%s, %d, %s, %#x)", label(target), operation, label(watched), events);
}

static int by_fd(const void *left, const void *right) {
    const struct epoll_event *a = left, *b = right;
    return a->data.fd - b->data.fd ?: (int)(a->events - b->events);
}

static void do_epoll_wait(void) {
    struct epoll_event events[STEPS];
    int count = MUST(report(epoll_wait(target->fd, events, STEPS, 0), "epoll_wait(%s)", label(target)));
    qsort(events, count, sizeof *events, by_fd);
    for (int i = 0; i < count; i++)
        printf(", fd %d%s", events[i].data.fd, event_names(events[i].events));
}

static void do_eventfd_write(void) {
    int value = below(3);
    report(eventfd_write(target->fd, value), "eventfd_write(%s, %d)", label(target), value);
}

static void do_settime(void) {
    long nanoseconds = ONE_OF(0, 1, 1), seconds = nanoseconds ? 0 : ONE_OF(0, 10000);
    report(timerfd_settime(target->fd, 0, &(struct itimerspec){.it_value = {seconds, nanoseconds}}, NULL),
           "timerfd_settime(%s, %ld s %ld ns)", label(target), seconds, nanoseconds);
    if (nanoseconds)
        AWAIT(target->fd, POLLIN);
}

static void do_lseek(void) {
    int offset = (int)below(30) - 10, whence = ONE_OF(SEEK_SET, SEEK_CUR, SEEK_END);
    report(lseek(target->fd, offset, whence), "lseek(%s, %d, %d)", label(target), offset, whence);
}

static void do_ftruncate(void) {
    int size = below(30);
    report(ftruncate(target->fd, size), "ftruncate(%s, %d)", label(target), size);
}

static void do_fstat(void) {
    struct stat status = status_of(target->fd);
    printf("fstat(%s) = size %ld, %lu links", label(target), status.st_size, (unsigned long)status.st_nlink);
}

static const struct action {
    void (*run)(void);
    int weight;
    // The kinds of `target`, or 0 if it needs none.
    enum kind kinds;
    // The max number of fds that it adds to the pool.
    int new_fds;
} ACTIONS[] = {
    {new_pipe, 2, 0, 2},
    {new_socketpair, 3, 0, 2},
    {new_listener, 2, 0, 1},
    {new_connection, 3, 0, 1},
    {new_tcp_pair, 2, 0, 2},
    {new_udp, 2, 0, 1},
    {new_epoll, 1, 0, 1},
    {new_eventfd, 1, 0, 1},
    {new_timerfd, 1, 0, 1},
    {new_file, 3, 0, 1},
    {do_rename, 1, 0, 0},
    {do_accept, 4, LISTENER, 1},
    {do_dup, 2, ANY, 1},
    {do_dup2, 1, ANY, 0},
    {do_close, 12, ANY, 0},
    {do_read, 16, ANY, 0},
    {do_recv, 6, SOCKET, 0},
    {do_write, 20, STREAM, 0},
    {do_sendto, 4, UDP, 0},
    {do_connect, 1, UDP, 0},
    {do_shutdown, 3, TCP | UNIX, 0},
    {do_linger, 1, TCP, 0},
    {do_error, 2, SOCKET, 0},
    {do_fionread, 3, STREAM, 0},
    {do_poll, 12, ANY, 0},
    {do_epoll_ctl, 8, EPOLL, 0},
    {do_epoll_wait, 6, EPOLL, 0},
    {do_eventfd_write, 2, EVENT, 0},
    {do_settime, 2, TIMER, 0},
    {do_lseek, 2, REGULAR | PIPE, 0},
    {do_ftruncate, 1, REGULAR, 0},
    {do_fstat, 1, REGULAR, 0},
};

// Samples an action that is possible now, and sets `target` for it.
static const struct action *next_action(void) {
    int total = 0;
    for (size_t i = 0; i < COUNT(ACTIONS); i++)
        total += ACTIONS[i].weight;
    for (;;) {
        const struct action *action = ACTIONS;
        for (int rest = below(total); (rest -= action->weight) >= 0;)
            action++;
        if (pool_size + action->new_fds <= POOL && (!action->kinds || (target = pick(action->kinds))))
            return action;
    }
}

static void generate(void) {
    catch_signal(SIGPIPE, 0);
    for (int step = 0; step < STEPS; step++) {
        printf("%d: ", step);
        next_action()->run();
        puts("");
        settle();
    }
}

int main(int argc, char **argv) {
    setvbuf(stdout, NULL, _IOLBF, 0);
    begin(argc, argv);
    state = strtoull(argv[1], NULL, 10);
    reap("case", CHILD(generate()));
}
