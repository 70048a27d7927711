// Delivery of signals, and the calls that they interrupt.
#include "sockets.h"

#include <sys/file.h>
#include <sys/signalfd.h>

CASE(eintr) {
    int p[2], listener = listening(loopback(PORT)), full = unix_pair(SOCK_STREAM).a;
    struct pair s = tcp_pair();
    MUST(pipe(p));
    fill(full);
    MUST(flock(file_with("file", ""), LOCK_EX));
    pid_t child = CHILD(pause());
    keep_interrupting(0);
    READ(p[0]);
    READ(s.a);
    READ(udp());
    READ(eventfd(0, 0));
    READ(timerfd_create(CLOCK_MONOTONIC, 0));
    SHOW(write(full, buffer, 4096));
    SHOW(accept(listener, NULL, NULL));
    SHOW(flock(open("file", O_RDONLY), LOCK_EX));
    SHOW(waitpid(child, NULL, 0));
    SHOW(pause());
}

CASE(restart) {
    int p[2], listener = listening(loopback(PORT));
    struct pair s = tcp_pair();
    MUST(pipe(p));
    keep_interrupting(SA_RESTART);
    LATER(put(p[1], "pipe"));
    READ(p[0]);
    LATER(put(s.b, "socket"));
    READ(s.a);
    pid_t child = LATER(connected(SOCK_STREAM, loopback(PORT)); sleep_ms(30));
    OK(accept(listener, NULL, NULL));
    SHOW(waitpid(child, NULL, 0) == child);
}

CASE(never_restarted) {
    int fd = udp();
    sigset_t set = set_of(SIGUSR1);
    MUST(set_timeout(fd, SO_RCVTIMEO, 20000));
    keep_interrupting(SA_RESTART);
    SHOW(poll(NULL, 0, -1));
    SHOW(select(0, NULL, NULL, NULL, NULL));
    SHOW(epoll_wait(epoll_create1(0), (void *)buffer, 1, -1));
    SHOW(sigwaitinfo(&set, NULL));
    SHOW(pause());
    READ(fd);
}

CASE(partial_transfers) {
    static char large[8 << 20];
    int p[2];
    struct pair s = unix_pair(SOCK_STREAM);
    MUST(pipe(p));
    put(s.b, "part");
    keep_interrupting(SA_RESTART);
    SHOW(write(p[1], large, sizeof large) == fcntl(p[1], F_GETPIPE_SZ));
    SHOW(OK(write(s.a, large, sizeof large)) < (long)sizeof large);
    DATA(recv(s.a, buffer, 10, MSG_WAITALL));
}

CASE(ignored_signals_do_not_interrupt) {
    pid_t parent = getpid();
    signal(SIGTERM, SIG_IGN);
    pid_t child = LATER(kill(parent, SIGTERM); kill(parent, SIGWINCH); kill(parent, SIGURG));
    long start = now_ms();
    SHOW(epoll_wait(epoll_create1(0), (void *)buffer, 1, 100));
    SHOW(now_ms() - start >= 100);
    REAP(child);
    LATER(kill(parent, SIGTERM));
    SHOW(nanosleep(&MS(100), NULL));
}

CASE(default_actions) {
    int numbers[] = {SIGHUP, SIGINT, SIGTERM, SIGKILL, SIGUSR1, SIGABRT, SIGCHLD, SIGCONT, SIGWINCH};
    for (size_t i = 0; i < COUNT(numbers); i++)
        REAP(CHILD(raise(numbers[i])));
    REAP(CHILD(*(volatile char *)unmapped = 0));
    pid_t child = CHILD(READ(eventfd(0, 0)));
    sleep_ms(20);
    SHOW(kill(child, SIGTERM));
    REAP(child);
}

CASE(pending) {
    sigset_t pending;
    int numbers[] = {SIGUSR1, SIGRTMIN};
    for (int i = 0; i < 2; i++) {
        catch_signal(numbers[i], 0);
        mask_signal(SIG_BLOCK, numbers[i]);
        kill(getpid(), numbers[i]);
        kill(getpid(), numbers[i]);
        sigpending(&pending);
        SHOW(sigismember(&pending, numbers[i]));
        SHOW(poll(NULL, 0, 5));
        mask_signal(SIG_UNBLOCK, numbers[i]);
        SHOW(caught[numbers[i]]);
    }
}

CASE(sigsuspend) {
    sigset_t none = set_of(0), current;
    catch_signal(SIGUSR1, SA_RESTART);
    mask_signal(SIG_BLOCK, SIGUSR1);
    raise(SIGUSR1);
    SHOW(sigsuspend(&none));
    LATER(kill(getppid(), SIGUSR1));
    SHOW(sigsuspend(&none));
    SHOW(caught[SIGUSR1]);
    sigprocmask(SIG_BLOCK, NULL, &current);
    SHOW(sigismember(&current, SIGUSR1));
}

CASE(sigtimedwait) {
    siginfo_t info = {0};
    sigset_t set = set_of(SIGUSR1);
    mask_signal(SIG_BLOCK, SIGUSR1);
    SHOW(sigtimedwait(&set, &info, &MS(0)));
    SHOW(sigtimedwait(&set, &info, &MS(20)));
    SHOW(sigtimedwait(&set, &info, &(struct timespec){0, -1}));
    pid_t child = LATER(sigqueue(getppid(), SIGUSR1, (union sigval){.sival_int = 7}));
    SHOW(sigtimedwait(&set, &info, &MS(30000)));
    SHOW(info.si_code == SI_QUEUE);
    SHOW(info.si_pid == child);
    SHOW(info.si_uid);
    SHOW(info.si_value.sival_int);
}

CASE(signalfd) {
    struct signalfd_siginfo infos[4] = {0};
    sigset_t set = set_of(SIGUSR1);
    sigaddset(&set, SIGUSR2);
    MUST(sigprocmask(SIG_BLOCK, &set, NULL));
    int fd = MUST(signalfd(-1, &set, SFD_NONBLOCK));
    POLL(fd);
    SHOW(read(fd, infos, sizeof infos));
    kill(getpid(), SIGUSR2);
    kill(getpid(), SIGUSR1);
    POLL(fd);
    SHOW(read(fd, infos, 8));
    SHOW(read(fd, infos, sizeof infos));
    SHOW(infos[0].ssi_signo);
    SHOW(infos[0].ssi_pid == (uint32_t)getpid());
    SHOW(infos[1].ssi_signo);
    set = set_of(SIGUSR2);
    SHOW(signalfd(fd, &set, 0));
    raise(SIGUSR1);
    POLL(fd);
    SHOW(signalfd(eventfd(0, 0), &set, 0));
    SHOW(signalfd(-1, &set, UNKNOWN_FLAG));
}

CASE(signalfd_wakes_epoll) {
    struct signalfd_siginfo info = {0};
    sigset_t set = set_of(SIGCHLD);
    mask_signal(SIG_BLOCK, SIGCHLD);
    int fd = MUST(signalfd(-1, &set, 0)), epoll = epoll_create1(0);
    MUST(epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &(struct epoll_event){.events = EPOLLIN}));
    pid_t child = LATER(_exit(3));
    SHOW(epoll_wait(epoll, (void *)buffer, 1, -1));
    SHOW(read(fd, &info, sizeof info));
    SHOW(info.ssi_code);
    SHOW(info.ssi_status);
    SHOW(info.ssi_pid == (uint32_t)child);
}

CASE(stop_and_continue) {
    int status = 0;
    struct pair s = unix_pair(SOCK_STREAM);
    pid_t child = CHILD(read(s.b, buffer, 1); put(s.b, "running"); read(s.b, buffer, 1));
    sleep_ms(20);
    SHOW(kill(child, SIGSTOP));
    SHOW(waitpid(child, &status, WUNTRACED) == child);
    SHOW(WIFSTOPPED(status) ? WSTOPSIG(status) : 0);
    SHOW(waitpid(child, &status, WUNTRACED | WNOHANG));
    put(s.a, "x");
    SHOW(poll(&(struct pollfd){s.a, POLLIN, 0}, 1, 50));
    SHOW(kill(child, SIGCONT));
    SHOW(waitpid(child, &status, WCONTINUED) == child);
    SHOW(WIFCONTINUED(status));
    READ(s.a);
    put(s.a, "x");
    REAP(child);
}

// On ARM64, the result overwrites the first argument, which the kernel must restore.
CASE(restart_with_a_mask) {
    sigset_t set = set_of(SIGUSR1);
    int fd = MUST(eventfd(0, 0));
    struct pollfd entry = {fd, POLLIN, 0};
    pid_t child = CHILD(SHOW(ppoll(&entry, 1, &MS(5000), &set)); SHOW(entry.revents));
    sleep_ms(20);
    MUST(kill(child, SIGSTOP));
    MUST(waitpid(child, NULL, WUNTRACED));
    MUST(kill(child, SIGCONT));
    sleep_ms(20);
    MUST(eventfd_write(fd, 1));
    REAP(child);
}

CASE(kill_while_stopped) {
    pid_t child = CHILD(raise(SIGSTOP));
    SHOW(waitpid(child, NULL, WUNTRACED) == child);
    SHOW(kill(child, SIGTERM));
    sleep_ms(20);
    SHOW(waitpid(child, NULL, WNOHANG));
    SHOW(kill(child, SIGKILL));
    REAP(child);
}

CASE(groups) {
    pid_t leader = CHILD(pause()), member = CHILD(pause()), outsider = CHILD(pause());
    SHOW(setpgid(leader, leader));
    SHOW(setpgid(member, leader));
    SHOW(kill(-leader, SIGTERM));
    REAP(leader);
    REAP(member);
    SHOW(kill(-leader, 0));
    SHOW(kill(outsider, 0));
    SHOW(kill(outsider, 100));
    MUST(setpgid(0, 0));
    MUST(setpgid(outsider, getpid()));
    catch_signal(SIGUSR1, 0);
    SHOW(kill(0, SIGUSR1));
    SHOW(caught[SIGUSR1]);
    REAP(outsider);
}

static void *await_signal(void *unused) {
    sigset_t none = set_of(0);
    SHOW(sigsuspend(&none));
    return unused;
}

CASE(threads) {
    pthread_t thread;
    catch_signal(SIGUSR1, 0);
    mask_signal(SIG_BLOCK, SIGUSR1);
    for (int directed = 0; directed < 2; directed++) {
        pthread_create(&thread, NULL, await_signal, NULL);
        sleep_ms(20);
        MUST(directed ? pthread_kill(thread, SIGUSR1) : kill(getpid(), SIGUSR1));
        pthread_join(thread, NULL);
        SHOW(caught[SIGUSR1]);
    }
}

static void *read_forever(void *unused) {
    READ(eventfd(0, 0));
    return unused;
}

CASE(cancel_blocked_thread) {
    pthread_t thread;
    void *result = NULL;
    pthread_create(&thread, NULL, read_forever, NULL);
    sleep_ms(20);
    SHOW(pthread_cancel(thread));
    SHOW(pthread_join(thread, &result));
    SHOW(result == PTHREAD_CANCELED);
}

static int self_pipe[2];

static void write_to_self_pipe(int number) {
    write(self_pipe[1], &number, 1);
}

CASE(handler_makes_calls) {
    MUST(pipe(self_pipe));
    signal(SIGALRM, write_to_self_pipe);
    ualarm(20000, 0);
    SHOW(read(self_pipe[0], buffer, 10));
}
