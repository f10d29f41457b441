/* An emulated line between two TUN devices, with a fixed rate, a delay, a drop-tail queue and random loss.
 *
 * Usage: line FD FD MBIT. Each line "ROUND_TRIP_MS LOSS_FRACTION" on standard input changes the conditions.
 * The program exits when its standard input is closed. */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

enum { SLOTS = 16384, MTU = 1500 };
static const double QUEUE_SECONDS = 0.1;

static struct direction {
    int from, to;
    unsigned head, tail;
    double busy_until;
    struct packet {
        double due;
        ssize_t length;
        char bytes[MTU];
    } packets[SLOTS];
} directions[2];

static double bytes_per_second, round_trip_ms, loss;

static double now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec + time.tv_nsec / 1e9;
}

static void forward(struct direction *way) {
    double time = now();
    while (way->tail - way->head < SLOTS) {
        struct packet *packet = &way->packets[way->tail % SLOTS];
        packet->length = read(way->from, packet->bytes, MTU);
        if (packet->length <= 0) break;
        if (drand48() < loss || way->busy_until > time + QUEUE_SECONDS) continue;
        if (way->busy_until < time) way->busy_until = time;
        way->busy_until += packet->length / bytes_per_second;
        packet->due = way->busy_until + round_trip_ms / 2000;
        way->tail++;
    }
    while (way->head != way->tail && way->packets[way->head % SLOTS].due <= time) {
        struct packet *packet = &way->packets[way->head++ % SLOTS];
        if (write(way->to, packet->bytes, packet->length) < 0) perror("line");
    }
}

int main(int count, char **arguments) {
    if (count != 4) return 2;
    directions[0].from = directions[1].to = atoi(arguments[1]);
    directions[1].from = directions[0].to = atoi(arguments[2]);
    bytes_per_second = atof(arguments[3]) * 1e6 / 8;
    setvbuf(stdin, NULL, _IONBF, 0);
    struct pollfd inputs[] = {{0, POLLIN, 0}, {directions[0].from, POLLIN, 0}, {directions[1].from, POLLIN, 0}};
    for (;;) {
        /* A busy line handles its packets once a millisecond, which is much cheaper than waking up for each. */
        int busy = directions[0].head != directions[0].tail || directions[1].head != directions[1].tail;
        poll(inputs, busy ? 1 : 3, busy ? 1 : -1);
        if (inputs[0].revents && scanf("%lf %lf", &round_trip_ms, &loss) != 2) return 0;
        forward(&directions[0]);
        forward(&directions[1]);
    }
}
