// The load and the application of the benchmark of UDP. See README.md.
//   udpload echo PORT                             sends each datagram back
//   udpload PORT FLOWS BYTES PER_SECOND SECONDS   prints how many datagrams came back. With 0 flows, each datagram has a new one
#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <time.h>
#include <unistd.h>

enum { MAX_FLOWS = 512 };
static char datagram[65536];

static struct sockaddr_in loopback(unsigned host, int port) {
    return (struct sockaddr_in){AF_INET, htons(port), {htonl(INADDR_LOOPBACK + host)}};
}

static void check(int result, const char *what) {
    if (result < 0) {
        perror(what);
        exit(1);
    }
}

static double now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec + time.tv_nsec / 1e9;
}

static void echo(int port) {
    struct sockaddr_in address = loopback(0, port);
    int own = socket(AF_INET, SOCK_DGRAM, 0), room = 4 << 20;
    setsockopt(own, SOL_SOCKET, SO_RCVBUF, &room, sizeof room);
    check(bind(own, (struct sockaddr *)&address, sizeof address), "bind");
    for (;;) {
        socklen_t length = sizeof address;
        ssize_t bytes = recvfrom(own, datagram, sizeof datagram, 0, (struct sockaddr *)&address, &length);
        check(bytes, "recvfrom");
        sendto(own, datagram, bytes, 0, (struct sockaddr *)&address, length);
    }
}

// From many addresses, so that a port that the kernel uses again does not continue an old flow.
static int open_flow(int poll, int port) {
    struct sockaddr_in from = loopback(rand() % 60000, 0), to = loopback(0, port);
    int flow = socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK, 0);
    check(bind(flow, (struct sockaddr *)&from, sizeof from), "bind");
    check(connect(flow, (struct sockaddr *)&to, sizeof to), "connect");
    check(epoll_ctl(poll, EPOLL_CTL_ADD, flow, &(struct epoll_event){EPOLLIN, {.fd = flow}}), "epoll_ctl");
    return flow;
}

int main(int count, char **arguments) {
    if (count == 3 && !strcmp(arguments[1], "echo")) {
        echo(atoi(arguments[2]));
    }
    check(count == 6 && atoi(arguments[2]) <= MAX_FLOWS ? 0 : -1, "arguments");
    int port = atoi(arguments[1]), lasting = atoi(arguments[2]), bytes = atoi(arguments[3]);
    double rate = atof(arguments[4]), seconds = atof(arguments[5]), start = now();
    int poll = epoll_create1(0), flows[MAX_FLOWS] = {0};
    long sent = 0, answered = 0;
    srand(getpid());
    for (double past; (past = now() - start) < seconds + 0.1;) {
        for (; sent < rate * (past < seconds ? past : seconds); sent++) {
            int *flow = &flows[sent % (lasting ? lasting : MAX_FLOWS)];
            if (*flow && !lasting) {
                close(*flow);
            }
            if (!*flow || !lasting) {
                *flow = open_flow(poll, port);
            }
            send(*flow, datagram, bytes, 0);
        }
        struct epoll_event events[64];
        for (int ready = epoll_wait(poll, events, 64, 1); ready-- > 0;) {
            answered += recv(events[ready].data.fd, datagram, sizeof datagram, 0) == bytes;
        }
    }
    printf("%ld %ld\n", answered, sent);
}
