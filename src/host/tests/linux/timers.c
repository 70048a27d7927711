// Clocks, sleeps, timerfd, POSIX timers and interval timers.
#include "common.h"

#include <sys/times.h>

static const struct timespec FOREVER = {LONG_MAX, 999999999};

static struct timespec from_now(clockid_t clock, long ms) {
    struct timespec time;
    MUST(clock_gettime(clock, &time));
    long nanoseconds = time.tv_nsec + ms * 1000000;
    return (struct timespec){time.tv_sec + nanoseconds / 1000000000, nanoseconds % 1000000000};
}

static bool has_passed(clockid_t clock, struct timespec time) {
    struct timespec now = from_now(clock, 0);
    return now.tv_sec > time.tv_sec || (now.tv_sec == time.tv_sec && now.tv_nsec >= time.tv_nsec);
}

static int arm(int fd, int flags, struct timespec value, struct timespec interval) {
    return timerfd_settime(fd, flags, &(struct itimerspec){interval, value}, NULL);
}

static long expirations(int fd) {
    uint64_t count;
    return read(fd, &count, sizeof count) == -1 ? -1 : (long)count;
}

CASE(clocks) {
    struct timespec time;
    for (clockid_t clock = CLOCK_REALTIME; clock <= CLOCK_BOOTTIME; clock++) {
        SHOW(clock_gettime(clock, &time));
        SHOW(syscall(SYS_clock_getres, clock, &time));
    }
    SHOW(clock_gettime(100, &time));
    SHOW(syscall(SYS_clock_gettime, CLOCK_MONOTONIC, unmapped));
#ifdef SYS_time
    SHOW(labs(syscall(SYS_time, NULL) - from_now(CLOCK_REALTIME, 0).tv_sec) < 30);
#endif
    struct tms used;
    memset(&used, 0x7f, sizeof used);
    OK(times(&used));
    SHOW(used.tms_utime < 1000 && used.tms_cutime == 0);
}

static long microseconds_by_syscall(clockid_t clock) {
    struct timespec time;
    MUST(syscall(SYS_clock_gettime, clock, &time));
    return time.tv_sec * 1000000 + time.tv_nsec / 1000;
}

CASE(vdso_agrees_with_syscalls) {
    struct timespec time;
    struct timeval day;
    sleep_ms(1234);
    for (clockid_t clock = CLOCK_REALTIME; clock <= CLOCK_BOOTTIME; clock++) {
        long before = microseconds_by_syscall(clock);
        MUST(clock_gettime(clock, &time));
        long read = time.tv_sec * 1000000 + time.tv_nsec / 1000;
        SHOW(before <= read && read <= microseconds_by_syscall(clock) && time.tv_nsec < 1000000000);
        SHOW(clock_getres(clock, &time));
    }
    long before = microseconds_by_syscall(CLOCK_REALTIME);
    MUST(gettimeofday(&day, NULL));
    long read = day.tv_sec * 1000000 + day.tv_usec;
    SHOW(before <= read && read <= microseconds_by_syscall(CLOCK_REALTIME));
}

CASE(spinning_on_the_clock) {
    for (long end = now_ms() + 300, last = 0, now; (now = now_ms()) < end; last = now)
        MUST(now < last ? -1 : 0);
}

CASE(sleep_arguments) {
    SHOW(nanosleep(&MS(0), NULL));
    SHOW(nanosleep(&(struct timespec){0, 1000000000}, NULL));
    SHOW(nanosleep(&(struct timespec){0, -1}, NULL));
    SHOW(nanosleep(&(struct timespec){-1, 0}, NULL));
    SHOW(syscall(SYS_clock_nanosleep, 100, 0, &MS(1), NULL));
    SHOW(clock_nanosleep(CLOCK_REALTIME, TIMER_ABSTIME, &MS(1), NULL));
}

CASE(absolute_sleeps) {
    clockid_t clocks[] = {CLOCK_REALTIME, CLOCK_MONOTONIC, CLOCK_BOOTTIME};
    for (size_t i = 0; i < COUNT(clocks); i++) {
        struct timespec end = from_now(clocks[i], 20);
        SHOW(clock_nanosleep(clocks[i], TIMER_ABSTIME, &end, NULL));
        SHOW(has_passed(clocks[i], end));
    }
}

CASE(remaining_time) {
    struct timespec rest = {0}, end = from_now(CLOCK_MONOTONIC, 100000);
    keep_interrupting(SA_RESTART);
    SHOW(nanosleep(&MS(100000), &rest));
    SHOW(rest.tv_sec > 50 && rest.tv_sec <= 100);
    rest.tv_sec = 7;
    SHOW(clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &end, &rest) == EINTR);
    SHOW(rest.tv_sec);
    struct timeval timeout = {100, 0};
    SHOW(select(0, NULL, NULL, NULL, &timeout));
    SHOW(timeout.tv_sec > 50 && timeout.tv_sec < 100);
}

CASE(huge_sleeps) {
    struct timespec rest = {0};
    keep_interrupting(0);
    SHOW(nanosleep(&FOREVER, &rest));
    SHOW(rest.tv_sec > 1000000000);
    SHOW(nanosleep(&(struct timespec){18446744074, 0}, NULL));
    SHOW(clock_nanosleep(CLOCK_REALTIME, TIMER_ABSTIME, &FOREVER, NULL) == EINTR);
}

CASE(timerfd_once) {
    int fd = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK);
    struct itimerspec left;
    SHOW(expirations(fd));
    struct timespec end = from_now(CLOCK_MONOTONIC, 20);
    SHOW(arm(fd, 0, MS(20), MS(0)));
    AWAIT(fd, POLLIN);
    SHOW(has_passed(CLOCK_MONOTONIC, end));
    POLL(fd);
    SHOW(read(fd, buffer, 7));
    SHOW(expirations(fd));
    SHOW(expirations(fd));
    SHOW(timerfd_gettime(fd, &left));
    SHOW(left.it_value.tv_sec + left.it_value.tv_nsec);
}

CASE(timerfd_interval) {
    int fd = timerfd_create(CLOCK_BOOTTIME, 0);
    SHOW(arm(fd, 0, MS(5), MS(5)));
    sleep_ms(52);
    SHOW(expirations(fd) >= 10);
    SHOW(expirations(fd) >= 1);
    AWAIT(fd, POLLIN);
    struct itimerspec old;
    SHOW(timerfd_settime(fd, 0, &(struct itimerspec){0}, &old));
    SHOW(old.it_interval.tv_nsec);
    POLL(fd);
}

CASE(timerfd_wall_clock) {
    int fd = timerfd_create(CLOCK_REALTIME, 0);
    struct timespec end = from_now(CLOCK_REALTIME, 20);
    SHOW(arm(fd, TFD_TIMER_ABSTIME, end, MS(0)));
    SHOW(expirations(fd));
    SHOW(has_passed(CLOCK_REALTIME, end));
    SHOW(arm(fd, 0, MS(10), MS(0)));
    SHOW(expirations(fd));
    end.tv_sec -= 250;
    SHOW(arm(fd, TFD_TIMER_ABSTIME, end, MS(100000)));
    SHOW(expirations(fd));
    struct itimerspec left;
    MUST(timerfd_gettime(fd, &left));
    SHOW(left.it_value.tv_sec > 10 && left.it_value.tv_sec <= 50);
}

CASE(timerfd_arguments) {
    int fd = timerfd_create(CLOCK_REALTIME, 0);
    SHOW(timerfd_create(CLOCK_PROCESS_CPUTIME_ID, 0));
    SHOW(arm(fd, UNKNOWN_FLAG, MS(1), MS(0)));
    SHOW(arm(fd, 0, (struct timespec){0, 1000000000}, MS(0)));
    SHOW(put(fd, "12345678"));
    SHOW(arm(fd, 0, FOREVER, FOREVER));
    SHOW(poll(&(struct pollfd){fd, POLLIN, 0}, 1, 20));
    SHOW(arm(fd, TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET, FOREVER, MS(0)));
    SHOW(poll(&(struct pollfd){fd, POLLIN, 0}, 1, 20));
}

CASE(posix_timer) {
    timer_t timer;
    siginfo_t info = {0};
    sigset_t set = set_of(SIGUSR1);
    mask_signal(SIG_BLOCK, SIGUSR1);
    struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGUSR1, .sigev_value.sival_int = 42};
    MUST(timer_create(CLOCK_MONOTONIC, &event, &timer));
    SHOW(timer_settime(timer, 0, &(struct itimerspec){MS(5), MS(5)}, NULL));
    sleep_ms(52);
    SHOW(sigwaitinfo(&set, &info));
    SHOW(info.si_code);
    SHOW(info.si_value.sival_int);
    SHOW(info.si_overrun >= 9);
    SHOW(timer_getoverrun(timer) == info.si_overrun);
    REAP(CHILD(SHOW(timer_gettime(timer, &(struct itimerspec){0}))));
    SHOW(timer_delete(timer));
    SHOW(timer_delete(timer));
}

CASE(posix_timer_default_signal) {
    timer_t timer;
    REAP(CHILD(MUST(timer_create(CLOCK_REALTIME, NULL, &timer));
               timer_settime(timer, TIMER_ABSTIME, &(struct itimerspec){MS(0), from_now(CLOCK_REALTIME, 10)}, NULL);
               pause()));
}

CASE(posix_timer_without_signal) {
    timer_t timer;
    struct itimerspec left;
    MUST(timer_create(CLOCK_MONOTONIC, &(struct sigevent){.sigev_notify = SIGEV_NONE}, &timer));
    SHOW(timer_settime(timer, 0, &(struct itimerspec){MS(3000), MS(100000)}, NULL));
    SHOW(timer_gettime(timer, &left));
    SHOW(left.it_interval.tv_sec);
    SHOW(left.it_value.tv_sec > 50);
    SHOW(timer_create(100, NULL, &timer));
    SHOW(timer_create(CLOCK_MONOTONIC, &(struct sigevent){.sigev_signo = 100}, &timer));
}

static void notify(union sigval value) {
    eventfd_write(value.sival_int, 1);
}

CASE(posix_timer_thread) {
    timer_t timer;
    int fd = eventfd(0, 0);
    struct sigevent event = {.sigev_notify = SIGEV_THREAD, .sigev_value.sival_int = fd};
    event.sigev_notify_function = notify;
    MUST(timer_create(CLOCK_MONOTONIC, &event, &timer));
    SHOW(timer_settime(timer, 0, &(struct itimerspec){MS(0), MS(10)}, NULL));
    SHOW(expirations(fd));
}

CASE(itimer) {
    struct itimerval old;
    SHOW(setitimer(ITIMER_REAL, &(struct itimerval){{2, 500}, {100, 0}}, NULL));
    SHOW(getitimer(ITIMER_REAL, &old));
    SHOW(old.it_interval.tv_usec);
    REAP(CHILD(SHOW(alarm(0))));
    SHOW(alarm(0) > 50);
    SHOW(alarm(0));
    SHOW(setitimer(ITIMER_REAL, &(struct itimerval){{0, 0}, {0, 1000000}}, NULL));
    SHOW(syscall(SYS_getitimer, 9, &old));
    REAP(CHILD(ualarm(10000, 0); pause()));
}

CASE(then_show_timers) {
    SHOW(alarm(0) > 50);
    SHOW(syscall(SYS_timer_delete, atoi(getenv("TIMER"))));
}

CASE(exec_keeps_only_the_alarm) {
    int timer;
    alarm(100);
    MUST(syscall(SYS_timer_create, CLOCK_MONOTONIC, NULL, &timer));
    sprintf(buffer, "%d", timer);
    setenv("TIMER", buffer, true);
    MUST(exec_case("then_show_timers"));
}
