// Programs with two threads: `threads NAME` prints BUG if it goes wrong, and "done" at its end.
#define _GNU_SOURCE
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

enum { ROUNDS = 25 };
static const char *name;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_spinlock_t spinlock;
static volatile int balance, traps;

static int is(const char *other) { return !strcmp(name, other); }

static void expect(int condition, const char *what) {
  if (!condition) printf("BUG: %s\n", what);
}

static void deposit(int is_split) {
  pthread_mutex_lock(&mutex);
  int before = balance;
  if (is_split) {
    pthread_mutex_unlock(&mutex);
    pthread_mutex_lock(&mutex);
  }
  balance = before + 1;
  pthread_mutex_unlock(&mutex);
}

// The window of this race contains a syscall.
static void deposit_with_log(void) {
  int before = balance;
  close(open("log", O_CREAT | O_WRONLY, 0600));
  balance = before + 1;
}

// Only one of a thousand equal writes fails, and only its handling has a race.
static void deposit_with_error(void) {
  static int writes;
  int ends[2][2];
  signal(SIGPIPE, SIG_IGN);
  expect(!pipe(ends[0]) && !pipe(ends[1]) && !close(ends[1][0]), "no pipes");

  for (int index = 0; index < 20; index++) {
    int before = balance;
    if (write(ends[__sync_add_and_fetch(&writes, 1) == 400][1], "x", 1) < 0) balance = before;
  }
  deposit(0);
}

static void deposit_with_spinlock(void) {
  pthread_spin_lock(&spinlock);
  deposit(1);
  pthread_spin_unlock(&spinlock);
}

static void count_trap(int signal) { __sync_fetch_and_add(&traps, signal == SIGTRAP); }

// The traps of steps and breakpoints must not change the program's own mask and handler.
static void deposit_with_trap(void) {
  sigset_t all, before, during;
  sigfillset(&all);
  pthread_sigmask(SIG_BLOCK, &all, &before);
  deposit(0);
  pthread_sigmask(SIG_SETMASK, &before, &during);
  expect(sigismember(&during, SIGTRAP), "SIGTRAP was unblocked");
  raise(SIGTRAP);
}

static void deposit_in_two_sections(void) { deposit(1); }

static void deposit_in_one_section(void) { deposit(0); }

static void wait_for_nothing(void) {
  while (balance >= 0) {}
}

static void *teller(void *work) {
  for (int round = 0; round < ROUNDS; round++) {
    usleep(gettid() % 2 ? 1000 : 1370);
    ((void (*)(void))work)();
  }
  return NULL;
}

int main(int count, char **arguments) {
  name = arguments[count - 1];
  setlinebuf(stdout);
  signal(SIGTRAP, count_trap);
  pthread_spin_init(&spinlock, 0);
  void *work = is("split")      ? deposit_in_two_sections
               : is("log")      ? deposit_with_log
               : is("exit")     ? deposit_with_log
               : is("error")    ? deposit_with_error
               : is("spinlock") ? deposit_with_spinlock
               : is("trap")     ? deposit_with_trap
               : is("forever")  ? wait_for_nothing
                                : deposit_in_one_section;

  pthread_t threads[2];
  for (int index = 0; index < 2; index++) pthread_create(&threads[index], NULL, teller, work);
  for (int index = 0; index < 2; index++) pthread_join(threads[index], NULL);

  unsigned char luck = 1;
  if (is("luck")) getrandom(&luck, 1, 0);
  expect(luck % 2, "bad luck");
  expect(balance == 2 * ROUNDS, "a deposit is lost");
  expect(!is("trap") || traps == 2 * ROUNDS, "a signal is lost or added");
  puts("done");
  return is("exit") && balance != 2 * ROUNDS;
}
