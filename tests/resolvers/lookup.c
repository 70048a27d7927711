// Looks up `db` five times, and prints each result with its duration.
#include <arpa/inet.h>
#include <netdb.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

static double now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec + time.tv_nsec / 1e9;
}

int main(void) {
    for (int round = 0; round < 5; round++) {
        double start = now();
        struct addrinfo *found;
        int error = getaddrinfo("db", NULL, NULL, &found);
        const char *result = error ? "error" : inet_ntoa(((struct sockaddr_in *)found->ai_addr)->sin_addr);
        printf("%s %.0fs, ", result, now() - start);
        fflush(stdout);
        sleep(50);
    }
    puts("end");
}
