// Runs a case on the real kernel, in an environment like a node's: as pid 1 and uid 1000, without
// capabilities, on one CPU, and in a network namespace that has no link to the outside.
//
// Usage: launch [--eth0 | --two-hosts] [--ipv6] PROGRAM CASE
//
// The first host prints to stdout, the second to stderr. Exits with 77 if the machine lacks a feature.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <net/route.h>
#include <sched.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <linux/rtnetlink.h>
#include <linux/veth.h>

enum { UNSUPPORTED = 77, CONTROL_FD = 3 };

#define MUST(call) require((call), #call, 1)

static const char *const ADDRESSES[] = {"10.0.0.1", "10.0.0.2"};

// For each host, its network namespace and a socket in it for ioctls.
static int namespaces[2], sockets[2];

static long require(long result, const char *what, int status) {
    if (result < 0) {
        fprintf(stderr, "launch: %s: %s\n", what, strerror(errno));
        exit(status);
    }
    return result;
}

static void write_map(const char *path, const char *format, int id) {
    int fd = require(open(path, O_WRONLY), "no user namespaces", UNSUPPORTED);
    require(dprintf(fd, format, id), "no user namespaces", UNSUPPORTED);
    close(fd);
}

static void become_user(void) {
    int uid = geteuid(), gid = getegid();
    require(unshare(CLONE_NEWUSER), "no user namespaces", UNSUPPORTED);
    write_map("/proc/self/setgroups", "deny", 0);
    write_map("/proc/self/uid_map", "1000 %d 1", uid);
    write_map("/proc/self/gid_map", "1000 %d 1", gid);
}

static struct sockaddr ipv4(const char *text) {
    union {
        struct sockaddr_in in;
        struct sockaddr any;
    } address = {.in = {.sin_family = AF_INET, .sin_addr.s_addr = inet_addr(text)}};
    return address.any;
}

static struct sockaddr mac(int number) {
    return (struct sockaddr){ARPHRD_ETHER, {2, 0, 0, 0, 0, number + 1}};
}

static void create_host(int host) {
    require(unshare(CLONE_NEWNET), "no network namespaces", UNSUPPORTED);
    namespaces[host] = MUST(open("/proc/self/ns/net", O_RDONLY));
    sockets[host] = MUST(socket(AF_INET, SOCK_DGRAM, 0));
    MUST(ioctl(sockets[host], SIOCSIFFLAGS, &(struct ifreq){.ifr_name = "lo", .ifr_flags = IFF_UP}));
}

struct request {
    struct nlmsghdr header;
    struct ifinfomsg link;
    char attributes[256];
};

static struct request new_request(int flags) {
    flags |= NLM_F_REQUEST | NLM_F_ACK;
    return (struct request){.header = {NLMSG_LENGTH(sizeof(struct ifinfomsg)), RTM_NEWLINK, flags, 0, 0}};
}

static struct rtattr *add(struct request *request, int type, const void *data, size_t size) {
    struct rtattr *attribute = (void *)((char *)request + request->header.nlmsg_len);
    *attribute = (struct rtattr){RTA_LENGTH(size), type};
    memcpy(RTA_DATA(attribute), data, size);
    request->header.nlmsg_len += RTA_SPACE(size);
    return attribute;
}

// Extends an attribute over those that were added after it.
static void nest(struct request *request, struct rtattr *outer) {
    outer->rta_len = (char *)request + request->header.nlmsg_len - (char *)outer;
}

static int submit(struct request *request) {
    struct {
        struct nlmsghdr header;
        struct nlmsgerr body;
    } reply;
    int fd = MUST(socket(AF_NETLINK, SOCK_RAW, NETLINK_ROUTE));
    MUST(send(fd, request, request->header.nlmsg_len, 0));
    MUST(recv(fd, &reply, sizeof reply, 0));
    close(fd);
    errno = -reply.body.error;
    return errno ? -1 : 0;
}

// Joins the current namespace and the second host's.
static void create_veth(void) {
    struct request request = new_request(NLM_F_CREATE | NLM_F_EXCL);
    add(&request, IFLA_IFNAME, "eth0", sizeof "eth0");
    struct rtattr *info = add(&request, IFLA_LINKINFO, "", 0);
    add(&request, IFLA_INFO_KIND, "veth", sizeof "veth");
    struct rtattr *data = add(&request, IFLA_INFO_DATA, "", 0);
    struct rtattr *peer = add(&request, VETH_INFO_PEER, &(struct ifinfomsg){0}, sizeof(struct ifinfomsg));
    add(&request, IFLA_IFNAME, "eth0", sizeof "eth0");
    add(&request, IFLA_NET_NS_FD, &namespaces[1], sizeof(int));
    nest(&request, peer);
    nest(&request, data);
    nest(&request, info);
    require(submit(&request), "no veth", UNSUPPORTED);
}

static void disable_link_local_address(void) {
    struct request request = new_request(0);
    add(&request, IFLA_IFNAME, "eth0", sizeof "eth0");
    struct rtattr *families = add(&request, IFLA_AF_SPEC, "", 0);
    struct rtattr *ipv6 = add(&request, AF_INET6, "", 0);
    add(&request, IFLA_INET6_ADDR_GEN_MODE, &(char){IN6_ADDR_GEN_MODE_NONE}, 1);
    nest(&request, ipv6);
    nest(&request, families);
    submit(&request); // Fails on a kernel without IPv6.
}

static void configure_eth0(int host) {
    int fd = sockets[host];
    MUST(setns(namespaces[host], CLONE_NEWNET));
    disable_link_local_address();
    MUST(ioctl(fd, SIOCSIFHWADDR, &(struct ifreq){.ifr_name = "eth0", .ifr_hwaddr = mac(host)}));
    MUST(ioctl(fd, SIOCSIFADDR, &(struct ifreq){.ifr_name = "eth0", .ifr_addr = ipv4(ADDRESSES[host])}));
    MUST(ioctl(fd, SIOCSIFNETMASK, &(struct ifreq){.ifr_name = "eth0", .ifr_addr = ipv4("255.255.0.0")}));
    MUST(ioctl(fd, SIOCSIFBRDADDR, &(struct ifreq){.ifr_name = "eth0", .ifr_addr = ipv4("10.0.255.255")}));
    MUST(ioctl(fd, SIOCSIFFLAGS, &(struct ifreq){.ifr_name = "eth0", .ifr_flags = IFF_UP | IFF_MULTICAST}));
    struct sockaddr any = ipv4("0.0.0.0");
    struct rtentry route = {.rt_dst = any, .rt_genmask = any, .rt_flags = RTF_UP, .rt_dev = "eth0"};
    MUST(ioctl(fd, SIOCADDRT, &route));
}

static void await_carrier(int host) {
    struct ifreq request = {.ifr_name = "eth0"};
    while (MUST(ioctl(sockets[host], SIOCGIFFLAGS, &request)), !(request.ifr_flags & IFF_RUNNING))
        usleep(1000);
}

// A wrong static ARP entry drops packets silently, like a partition. A link that is down would report errors.
static void set_reachable(bool from_first, bool from_second) {
    for (int host = 0; host < 2; host++) {
        struct arpreq entry = {
            .arp_pa = ipv4(ADDRESSES[!host]),
            .arp_ha = mac((host == 0 ? from_first : from_second) ? !host : 9),
            .arp_flags = ATF_PERM | ATF_COM,
            .arp_dev = "eth0",
        };
        MUST(ioctl(sockets[host], SIOCSARP, &entry));
    }
}

// With one CPU, packets are delivered in the order in which they were sent.
static void reset_process(void) {
    cpu_set_t cpus;
    CPU_ZERO(&cpus);
    CPU_SET(MUST(sched_getcpu()), &cpus);
    MUST(sched_setaffinity(0, sizeof cpus, &cpus));
    sigset_t none;
    sigemptyset(&none);
    MUST(sigprocmask(SIG_SETMASK, &none, NULL));
    for (int number = 1; number < NSIG; number++)
        signal(number, SIG_DFL);
    MUST(setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0}));
    umask(022);
}

static void start(int host, char **arguments, int control) {
    if (require(syscall(SYS_clone, CLONE_NEWPID | SIGCHLD, 0, 0, 0, 0), "no pid namespaces", UNSUPPORTED))
        return;
    MUST(prctl(PR_SET_PDEATHSIG, SIGKILL));
    MUST(setsid());
    MUST(setns(namespaces[host], CLONE_NEWNET));
    MUST(host == 0 ? dup2(1, 2) : dup2(2, 1));
    if (control >= 0)
        MUST(dup2(control, CONTROL_FD));
    MUST(syscall(SYS_close_range, CONTROL_FD + (control >= 0), ~0u, 0));
    // The capabilities are lost here, because the uid is not 0.
    char *argv[] = {arguments[0], arguments[1], host ? "1" : "0", NULL};
    MUST(execve(argv[0], argv, (char *[]){"LAUNCH_CONTROL_FD=3", NULL}));
}

int main(int argc, char **argv) {
    bool eth0 = false, two_hosts = false, ipv6 = false;
    for (argc--, argv++; argc > 2; argc--, argv++) {
        eth0 |= !strcmp(*argv, "--eth0");
        two_hosts |= !strcmp(*argv, "--two-hosts");
        ipv6 |= !strcmp(*argv, "--ipv6");
    }
    if (argc != 2) {
        fputs("usage: launch [--eth0 | --two-hosts] [--ipv6] PROGRAM CASE\n", stderr);
        return 2;
    }
    become_user();
    if (eth0 || two_hosts)
        create_host(1);
    create_host(0);
    if (ipv6) {
        struct sockaddr_in6 loopback = {.sin6_family = AF_INET6, .sin6_addr = IN6ADDR_LOOPBACK_INIT};
        int fd = require(socket(AF_INET6, SOCK_DGRAM, 0), "no IPv6", UNSUPPORTED);
        // The kernel adds ::1 in the background.
        for (int tries = 0; bind(fd, (struct sockaddr *)&loopback, sizeof loopback) < 0; tries++)
            require(tries < 200 ? usleep(10000) : -1, "no IPv6", UNSUPPORTED);
        close(fd);
    }
    if (eth0 || two_hosts) {
        create_veth();
        configure_eth0(0);
        configure_eth0(1);
        await_carrier(0);
        await_carrier(1);
        set_reachable(true, true);
    }
    reset_process();

    int control[2];
    MUST(socketpair(AF_UNIX, SOCK_STREAM, 0, control));
    for (int host = 0; host <= two_hosts; host++)
        start(host, argv, two_hosts ? control[1] : -1);
    close(control[1]);
    // A host sends 'c' to cut the network, 'm' to mute the first host or 'h' to heal, and waits for the echo.
    for (char command; read(control[0], &command, 1) == 1;) {
        set_reachable(command == 'h', command != 'c');
        MUST(write(control[0], &command, 1));
    }
    bool failed = false;
    for (int status; wait(&status) > 0;)
        failed |= status != 0;
    return failed;
}
