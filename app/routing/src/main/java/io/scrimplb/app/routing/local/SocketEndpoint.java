package io.scrimplb.app.routing.local;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.netty.channel.Channel;
import io.netty.channel.ConnectTimeoutException;
import io.scrimplb.app.model.application.LocalTarget;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.local.server.ApplicationProblem;
import io.scrimplb.app.routing.local.server.UnixSockets;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.proxy.transport.UnixEndpoint;
import io.scrimplb.proxy.transport.socket.ConnectFailures;
import io.scrimplb.proxy.transport.socket.SocketApi;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Connects to an application's Unix socket. Connections are opened one at a time outside the event loops, so a hung
 * disk occupies one thread and delays only new connections to this socket. Thread-safe.
 */
final class SocketEndpoint implements ServedEndpoint, UnixEndpoint {
    /** Delay before another attempt if the socket's backlog is full or its path has just changed. */
    private static final Duration RETRY = Duration.ofMillis(70);

    private final LocalTarget.UnixSocket socket;
    private final ApplicationProblem problem;
    private final Executor disk;
    private final Worker timer;
    private final Runnable stoppedOrStarted;

    /**
     * The queued connection attempts. The proxy's limits on requests and sessions bound the size of this queue. An
     * attempt is removed when it is cancelled or its connect timeout expires.
     */
    private final Queue<Attempt> waiting = new ConcurrentLinkedQueue<>();

    private final AtomicBoolean connecting = new AtomicBoolean();
    private final AtomicBoolean stopped = new AtomicBoolean();

    private record Attempt(SocketApi api, CompletableFuture<Channel> result, AtomicInteger retries) {}

    /**
     * @param disk runs tasks that may block
     * @param stoppedOrStarted called when the result of {@link #hasStopped} has changed
     */
    SocketEndpoint(
            LocalTarget.UnixSocket socket,
            ApplicationProblem problem,
            Executor disk,
            Worker timer,
            Runnable stoppedOrStarted) {
        this.socket = socket;
        this.problem = problem;
        this.disk = disk;
        this.timer = timer;
        this.stoppedOrStarted = stoppedOrStarted;
    }

    @Override
    public String label() {
        return socket.label();
    }

    @Override
    public void connect(SocketApi api, CompletableFuture<Channel> result) {
        Attempt attempt = new Attempt(api, result, new AtomicInteger());
        var unused = result.whenComplete((channel, failure) -> {
            if (failure instanceof ConnectTimeoutException || result.isCancelled()) {
                waiting.remove(attempt);
            }
        });
        enqueue(attempt);
    }

    private void enqueue(Attempt attempt) {
        waiting.add(attempt);
        if (connecting.compareAndSet(false, true)) {
            disk.execute(this::connectWaiting);
        }
    }

    private void connectWaiting() {
        do {
            try {
                for (Attempt attempt = waiting.poll(); attempt != null; attempt = waiting.poll()) {
                    if (!attempt.result().isDone()) {
                        run(attempt);
                    }
                }
            } finally {
                connecting.set(false);
            }
        } while (!waiting.isEmpty() && connecting.compareAndSet(false, true));
    }

    private void run(Attempt attempt) {
        try {
            Channel channel = open(attempt.api());
            if (!attempt.result().complete(channel)) {
                channel.unsafe().closeForcibly();
            }
        } catch (IOException e) {
            if (ConnectFailures.noFileDescriptor(e)) {
                attempt.result().completeExceptionally(e);
            } else if (ConnectFailures.isBacklogFull(e)) {
                problem.set(
                        RoutingProblem.SOCKET_BUSY.of(arg("socket", socket.path()), arg("error", IoErrorText.text(e))));
                timer.after(RETRY, () -> enqueue(attempt));
            } else if (UnixSockets.isChanging(e) && attempt.retries().incrementAndGet() <= UnixSockets.MAX_RETRIES) {
                timer.after(RETRY, () -> enqueue(attempt));
            } else {
                problem.set(RoutingProblem.SOCKET_CLOSED.of(
                        arg("socket", socket.path()), arg("error", IoErrorText.text(e))));
                setStopped(true);
                attempt.result().completeExceptionally(new ConnectException("connection refused"));
            }
        }
    }

    private Channel open(SocketApi api) throws IOException {
        Channel channel = UnixSockets.connect(socket.path(), socket.allowed(), api);
        problem.clear();
        setStopped(false);
        return channel;
    }

    private void setStopped(boolean now) {
        if (stopped.getAndSet(now) != now) {
            stoppedOrStarted.run();
        }
    }

    /**
     * Checks the socket file. If the application is marked as stopped, also connects to see whether it is back. A
     * running application gets no test connections, since they may clutter its log.
     */
    @Override
    public Optional<Problem> checkPaths() {
        Optional<Problem> fault = UnixSockets.check(socket.path(), socket.allowed());
        if (fault.isPresent()) {
            setStopped(true);
        } else if (stopped.get()) {
            try {
                open(SocketApi.NIO).unsafe().closeForcibly();
            } catch (IOException e) {
                setStopped(!ConnectFailures.isBacklogFull(e));
            }
        }
        return fault;
    }

    @Override
    public boolean hasStopped() {
        return stopped.get();
    }

    @Override
    public boolean isFailing() {
        return stopped.get();
    }

    @Override
    public Optional<Problem> problem() {
        return problem.get();
    }
}
