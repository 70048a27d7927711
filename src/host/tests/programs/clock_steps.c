// Begins one wait of 4 s in each thread, and prints after how many seconds each has ended.
#define _GNU_SOURCE
#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

static const struct timespec DURATION = {4, 0};
static struct timespec start, deadline;
static pthread_mutex_t held;

static int semaphore(void) {
    sem_t never;
    sem_init(&never, 0, 0);
    return sem_timedwait(&never, &deadline) ? errno : 0;
}

static int priority_mutex(void) {
    return pthread_mutex_timedlock(&held, &deadline);
}

static int absolute_sleep(void) {
    return clock_nanosleep(CLOCK_REALTIME, TIMER_ABSTIME, &deadline, NULL);
}

static int relative_sleep(void) {
    return clock_nanosleep(CLOCK_REALTIME, 0, &DURATION, NULL);
}

static int posix_timer(void) {
    timer_t timer;
    sigset_t all;
    sigfillset(&all);
    timer_create(CLOCK_REALTIME, NULL, &timer);
    timer_settime(timer, TIMER_ABSTIME, &(struct itimerspec){.it_value = deadline}, NULL);
    return sigwait(&all, &(int){0});
}

static int timerfd(int flags, struct timespec time) {
    int fd = timerfd_create(CLOCK_REALTIME, 0);
    timerfd_settime(fd, flags, &(struct itimerspec){.it_value = time}, NULL);
    return fd;
}

static int await(int fd) {
    return read(fd, &(uint64_t){0}, 8) < 0 ? errno : 0;
}

static int absolute_timerfd(void) {
    return await(timerfd(TFD_TIMER_ABSTIME, deadline));
}

static int relative_timerfd(void) {
    return await(timerfd(TFD_TIMER_CANCEL_ON_SET, DURATION));
}

static int cancelled_timerfd(void) {
    return await(timerfd(TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET, deadline));
}

static int second_read(void) {
    int fd = timerfd(TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET, deadline);
    await(fd);
    return await(fd);
}

static int expired_timerfd(void) {
    int fd = timerfd(TFD_TIMER_ABSTIME, (struct timespec){deadline.tv_sec - 4, deadline.tv_nsec});
    sleep(2);
    return await(fd);
}

#define WAIT(function) {.name = #function, .run = function}
static struct wait {
    const char *name;
    int (*run)(void);
    pthread_t thread;
    int error;
    double seconds;
} waits[] = {
    WAIT(semaphore),   WAIT(priority_mutex), WAIT(absolute_sleep),   WAIT(posix_timer),       WAIT(absolute_timerfd),
    WAIT(second_read), WAIT(relative_sleep), WAIT(relative_timerfd), WAIT(cancelled_timerfd), WAIT(expired_timerfd),
    {0},
};

static void *measure(void *argument) {
    struct wait *wait = argument;
    struct timespec end;
    wait->error = wait->run();
    clock_gettime(CLOCK_MONOTONIC, &end);
    wait->seconds = end.tv_sec - start.tv_sec + (end.tv_nsec - start.tv_nsec) / 1e9;
    return NULL;
}

int main(void) {
    sigset_t all;
    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, NULL);

    pthread_mutexattr_t attributes;
    pthread_mutexattr_init(&attributes);
    pthread_mutexattr_setprotocol(&attributes, PTHREAD_PRIO_INHERIT);
    pthread_mutex_init(&held, &attributes);
    pthread_mutex_lock(&held);

    clock_gettime(CLOCK_MONOTONIC, &start);
    clock_gettime(CLOCK_REALTIME, &deadline);
    deadline.tv_sec += DURATION.tv_sec;
    for (struct wait *wait = waits; wait->name; wait++)
        pthread_create(&wait->thread, NULL, measure, wait);

    for (struct wait *wait = waits; wait->name; wait++) {
        pthread_join(wait->thread, NULL);
        printf("%s %.0f %s\n", wait->name, wait->seconds, wait->error ? strerrorname_np(wait->error) : "ok");
    }
}
