// Usage: aimed ROLE BUG. The bugs are "rename", "request" and "reconnect". With any other word, all roles are correct.
#include <fcntl.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static const char *bug;

static int has_bug(const char *name) { return strcmp(bug, name) == 0; }

// Replaces a file every three seconds. The bug syncs its content only after the rename.
static void writer(void) {
    char byte;
    int old = open("state", O_RDONLY);
    if (old >= 0 && read(old, &byte, 1) != 1) puts("BUG: the state is empty");

    for (;;) {
        sleep(3);
        int file = open("next", O_WRONLY | O_CREAT | O_TRUNC, 0600);
        write(file, "x", 1);
        if (!has_bug("rename")) fsync(file);
        rename("next", "state");
        fsync(file);
        close(file);
    }
}

// Echoes bytes. The bug marks its store as busy during a request, and cannot start with that mark.
static void server(void) {
    if (access("busy", F_OK) == 0 && has_bug("request")) puts("BUG: the store is locked");

    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(7000)};
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    bind(listener, (struct sockaddr *)&address, sizeof address);
    listen(listener, 8);

    for (;;) {
        int peer = accept(listener, NULL, NULL);
        for (char byte; read(peer, &byte, 1) == 1;) {
            close(creat("busy", 0600));
            usleep(5000);
            unlink("busy");
            send(peer, &byte, 1, MSG_NOSIGNAL);
        }
        close(peer);
    }
}

static int ask(int peer) {
    char byte;
    return send(peer, "?", 1, MSG_NOSIGNAL) == 1 && read(peer, &byte, 1) == 1;
}

// Greets the server, and then asks every three seconds. The bug expects no error in the greeting of a reconnect.
static void client(void) {
    struct addrinfo *found, hints = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM};
    while (getaddrinfo("server", "7000", &hints, &found) != 0) sleep(1);

    for (int sessions = 0;; sleep(1)) {
        int peer = socket(AF_INET, SOCK_STREAM, 0);
        if (connect(peer, found->ai_addr, found->ai_addrlen) == 0) {
            if (!ask(peer) && sessions > 0 && has_bug("reconnect")) puts("BUG: the session is lost");
            sessions++;
            while (ask(peer)) sleep(3);
        }
        close(peer);
    }
}

int main(int count, char **arguments) {
    if (count != 3) return 2;
    bug = arguments[2];
    setlinebuf(stdout);

    if (strcmp(arguments[1], "writer") == 0) writer();
    if (strcmp(arguments[1], "server") == 0) server();
    client();
}
