// Has a data race and a use after free.
#include <pthread.h>
#include <stdlib.h>

static void *add(void *count) {
    ++*(int *)count;
    return NULL;
}

int main(void) {
    pthread_t thread;
    int *count = calloc(1, sizeof *count);
    pthread_create(&thread, NULL, add, count);
    add(count);
    pthread_join(thread, NULL);

    free(count);
    return *count;
}
