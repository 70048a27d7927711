// Two hosts: the server is 10.0.0.1, the client 10.0.0.2. Both run the case.
#include "sockets.h"

#define SERVER (host == 0)
#define CLIENT (host == 1)

// Hosts meet before and after a case, so that neither exits while the other needs it.
#define NETWORK_CASE(name)         \
    static void body_##name(void); \
    CASE(name) {                   \
        join();                    \
        body_##name();             \
        meet();                    \
    }                              \
    static void body_##name(void)

// The connection over which the hosts synchronize.
static int meeting;

static struct address server(int port) {
    return ip("10.0.0.1", port);
}

static struct address any(int port) {
    return ip("0.0.0.0", port);
}

static void join(void) {
    if (SERVER) {
        meeting = accepted(listening(any(PORT - 2)));
        return;
    }
    while (connect_to(meeting = tcp(), server(PORT - 2)) == -1) {
        MUST(errno == ECONNREFUSED ? 0 : -1);
        close(meeting);
        sleep_ms(5);
    }
}

// Waits until the other host calls it too. Packets that it sent earlier have then arrived.
static void meet(void) {
    MUST(put(meeting, "x"));
    MUST(read(meeting, &(char){0}, 1));
}

// Natively, the launcher changes the network on request. For nodes, the harness reacts to the printed line.
static void change_network(const char *change) {
    sleep_ms(10);
    printf("network: %s\n", change);
    const char *control = getenv("LAUNCH_CONTROL_FD");
    if (control) {
        MUST(write(atoi(control), change, 1));
        MUST(read(atoi(control), &(char){0}, 1));
    }
    sleep_ms(10);
}

// Drops all packets between the hosts. Only the calling host may act until it heals the network.
static void cut(void) {
    change_network("cut");
}

static void heal(void) {
    change_network("heal");
}

static int listener;

// Returns this host's end of a new connection.
static int establish(void) {
    if (SERVER)
        listener = listening(any(PORT));
    meet();
    int fd = SERVER ? accepted(listener) : connected(SOCK_STREAM, server(PORT));
    meet();
    return fd;
}

// Loses a connection without the peer's knowledge, as in a crash.
static void forget(int fd) {
    cut();
    abort_connection(fd);
    heal();
}

static void keep_alive(int fd) {
    MUST(set_option(fd, IPPROTO_TCP, TCP_KEEPIDLE, 1));
    MUST(set_option(fd, IPPROTO_TCP, TCP_KEEPINTVL, 1));
    MUST(set_option(fd, IPPROTO_TCP, TCP_KEEPCNT, 1));
    with(SO_KEEPALIVE, fd);
}

NETWORK_CASE(exchange) {
    int fd = establish();
    LOCAL(fd);
    PEER(fd);
    SHOW(put(fd, SERVER ? "from the server" : "from the client"));
    SHOW(shutdown(fd, SHUT_WR));
    READ(fd);
    READ(fd);
    POLL(fd);
}

NETWORK_CASE(bulk) {
    static uint32_t words[1 << 19];
    int fd = establish(), wrong = 0;
    if (CLIENT) {
        for (size_t i = 0; i < COUNT(words); i++)
            words[i] = i;
        SHOW(write(fd, words, sizeof words));
        close(fd);
        return;
    }
    sleep_ms(50);
    SHOW(recv(fd, words, sizeof words, MSG_WAITALL));
    for (size_t i = 0; i < COUNT(words); i++)
        wrong += words[i] != i;
    SHOW(wrong);
    READ(fd);
}

NETWORK_CASE(refused) {
    if (SERVER)
        return;
    SHOW(connect_to(tcp(), server(PORT)));
    int fd = connected(SOCK_DGRAM, server(PORT));
    LOCAL(fd);
    SHOW(put(fd, "x"));
    READ(fd);
}

NETWORK_CASE(loopback_is_private) {
    int stream = listening(loopback(PORT)), datagrams = bound(SOCK_DGRAM, loopback(PORT));
    meet();
    if (CLIENT) {
        SHOW(connect_to(tcp(), server(PORT)));
        SHOW(send_to(udp(), "x", server(PORT)));
        SHOW(send_to(datagrams, "x", server(PORT)));
    }
    meet();
    POLL(stream);
    POLL(datagrams);
}

NETWORK_CASE(datagrams) {
    int fd = bound(SOCK_DGRAM, any(PORT));
    struct address other = ip(SERVER ? "10.0.0.2" : "10.0.0.1", PORT);
    meet();
    SHOW(send_to(fd, "small", other));
    SHOW(sendto(fd, buffer, 20000, 0, &other.any, other.size));
    RECVFROM(fd);
    SHOW(read(fd, buffer, sizeof buffer));
}

NETWORK_CASE(broadcast) {
    int fd = bound(SOCK_DGRAM, any(PORT));
    meet();
    if (CLIENT) {
        SHOW(send_to(fd, "denied", ip("10.0.255.255", PORT)));
        SHOW(send_to(fd, "denied", ip("255.255.255.255", PORT)));
        with(SO_BROADCAST, fd);
        SHOW(send_to(fd, "subnet", ip("10.0.255.255", PORT)));
        SHOW(send_to(fd, "limited", ip("255.255.255.255", PORT)));
    }
    RECVFROM(fd);
    RECVFROM(fd);
}

NETWORK_CASE(multicast_to_all_hosts) {
    int fd = bound(SOCK_DGRAM, any(PORT));
    meet();
    if (CLIENT) {
        SHOW(send_to(fd, "not joined", ip("239.1.2.3", PORT)));
        SHOW(send_to(fd, "all hosts", ip("224.0.0.1", PORT)));
    }
    RECVFROM(fd);
}

NETWORK_CASE(multicast_with_a_ttl_of_zero) {
    int fd = bound(SOCK_DGRAM, any(PORT));
    struct ip_mreq group = {.imr_multiaddr = {inet_addr("239.1.2.3")}};
    MUST(setsockopt(fd, IPPROTO_IP, IP_ADD_MEMBERSHIP, &group, sizeof group));
    meet();
    if (CLIENT) {
        MUST(set_option(fd, IPPROTO_IP, IP_MULTICAST_TTL, 0));
        SHOW(send_to(fd, "group", ip("239.1.2.3", PORT)));
        SHOW(send_to(fd, "all hosts", ip("224.0.0.1", PORT)));
        SHOW(send_to(fd, "unicast", server(PORT)));
        RECVFROM(fd);
    }
    RECVFROM(fd);
}

NETWORK_CASE(ipv6_listener_accepts_ipv4) {
    if (SERVER)
        listener = listening(ip("::", PORT));
    meet();
    int fd = SERVER ? accepted(listener) : connected(SOCK_STREAM, server(PORT));
    LOCAL(fd);
    PEER(fd);
}

NETWORK_CASE(reset) {
    int fd = establish();
    if (SERVER)
        return abort_connection(fd);
    READ(fd);
    POLL(fd);
    SHOW(send(fd, "x", 1, MSG_NOSIGNAL));
}

NETWORK_CASE(backlog_delays_clients) {
    if (SERVER)
        MUST(listen(listener = bound(SOCK_STREAM, any(PORT)), 1));
    meet();
    int late = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    if (CLIENT) {
        for (int i = 0; i < 2; i++)
            connected(SOCK_STREAM, server(PORT));
        SHOW(connect_to(late, server(PORT)));
        SHOW(poll(&(struct pollfd){late, POLLOUT, 0}, 1, 100));
    }
    meet();
    if (SERVER) {
        for (int i = 0; i < 3; i++)
            SHOW(put(accepted(listener), "served"));
        return;
    }
    AWAIT(late, POLLIN);
    READ(late);
}

NETWORK_CASE(time_wait_on_the_side_that_closes_first) {
    int fd = establish();
    struct address own = local_address(fd);
    if (SERVER)
        close(listener);
    else
        READ(fd);
    close(fd);
    meet();
    meet();
    meet();
    SHOW(bind_to(tcp(), own));
}

NETWORK_CASE(connect_while_cut_off) {
    if (SERVER)
        listening(any(PORT));
    meet();
    if (SERVER)
        return;
    cut();
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0), impatient = tcp();
    SHOW(connect_to(fd, server(PORT)));
    SHOW(connect_to(fd, server(PORT)));
    POLL(fd);
    PEER(fd);
    READ(fd);
    SHOW(put(fd, "x"));
    MUST(set_timeout(impatient, SO_SNDTIMEO, 50));
    SHOW(connect_to(impatient, server(PORT)));
    heal();
    AWAIT(fd, POLLOUT);
    ERROR(fd);
}

NETWORK_CASE(connect_times_out) {
    if (SERVER)
        return;
    cut();
    int fd = tcp();
    MUST(set_option(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, 500));
    long start = now_ms();
    SHOW(connect_to(fd, server(PORT)));
    SHOW(now_ms() - start < 20000);
    heal();
}

NETWORK_CASE(retransmission) {
    int fd = establish(), datagrams = bound(SOCK_DGRAM, any(PORT));
    if (CLIENT) {
        cut();
        SHOW(send_to(datagrams, "lost", server(PORT)));
        SHOW(put(fd, "delayed"));
        SHOW(ioctl_value(fd, TIOCOUTQ));
        close(fd);
        heal();
        return;
    }
    READ(fd);
    READ(fd);
    POLL(datagrams);
}

// Only the server's packets are dropped. Both hosts act meanwhile, and a datagram follows the last write.
NETWORK_CASE(sender_without_acks_stops) {
    int datagrams = bound(SOCK_DGRAM, any(PORT)), fd = establish();
    enum { BEATS = 30 };
    if (SERVER) {
        READ(datagrams);
        int heard = ioctl_value(fd, FIONREAD);
        heal();
        SHOW(heard > 0 && heard < BEATS);
        SHOW(drain(fd));
        return;
    }
    MUST(set_option(fd, IPPROTO_TCP, TCP_NODELAY, 1));
    change_network("mute");
    for (int beat = 0; beat < BEATS; beat++) {
        MUST(put(fd, "x"));
        sleep_ms(40);
    }
    close(fd);
    MUST(send_to(datagrams, "done", server(PORT)));
}

NETWORK_CASE(syn_count) {
    if (SERVER)
        return;
    cut();
    int fd = tcp();
    MUST(set_option(fd, IPPROTO_TCP, TCP_SYNCNT, 1));
    long start = now_ms();
    SHOW(connect_to(fd, server(PORT)));
    SHOW(now_ms() - start >= 1900 && now_ms() - start < 20000);
    heal();
}

NETWORK_CASE(keepalive_times_out) {
    int fd = establish();
    if (SERVER)
        return;
    cut();
    long start = now_ms();
    keep_alive(fd);
    READ(fd);
    SHOW(now_ms() - start >= 900 && now_ms() - start < 20000);
    POLL(fd);
    READ(fd);
    SHOW(send(fd, "x", 1, MSG_NOSIGNAL));
    heal();
}

NETWORK_CASE(keepalive_is_answered) {
    int fd = establish();
    keep_alive(fd);
    SHOW(poll(&(struct pollfd){fd, POLLIN, 0}, 1, 2500));
}

NETWORK_CASE(keepalive_finds_forgotten_connection) {
    int fd = establish();
    if (SERVER)
        forget(fd);
    meet();
    if (CLIENT) {
        keep_alive(fd);
        READ(fd);
    }
}

NETWORK_CASE(user_timeout) {
    int fd = establish();
    if (SERVER)
        return;
    MUST(set_option(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, 700));
    cut();
    long start = now_ms();
    SHOW(put(fd, "x"));
    AWAIT(fd, 0);
    SHOW(now_ms() - start >= 600 && now_ms() - start < 20000);
    POLL(fd);
    ERROR(fd);
    heal();
}

NETWORK_CASE(write_to_forgotten_connection) {
    int fd = establish();
    if (SERVER)
        forget(fd);
    meet();
    if (CLIENT) {
        POLL(fd);
        SHOW(put(fd, "x"));
        READ(fd);
    }
}

// The server answers the SYN with an ACK of the old connection, which the client resets (RFC 9293, 3.5.1).
NETWORK_CASE(reconnect_from_the_same_port) {
    int fd = establish();
    if (SERVER) {
        READ(fd);
        READ(accepted(listener));
        return;
    }
    struct address own = local_address(fd);
    forget(fd);
    fd = bound(SOCK_STREAM, own);
    long start = now_ms();
    SHOW(connect_to(fd, server(PORT)));
    SHOW(now_ms() - start < 20000);
    SHOW(put(fd, "again"));
}
