package io.scrimplb.app.routing.local;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.EventLoop;
import io.scrimplb.app.core.config.LocalTarget;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.local.server.ApplicationProblem;
import io.scrimplb.app.routing.local.server.LocalServer;
import io.scrimplb.app.routing.local.server.UnixSockets;
import io.scrimplb.proxy.transport.ByteRelay;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.FailedWrites;
import io.scrimplb.proxy.transport.LingeringClose;
import io.scrimplb.proxy.transport.Loop;
import io.scrimplb.proxy.transport.SocketApi;
import io.scrimplb.seed.io.IoErrorText;
import java.io.IOException;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Relays connections of any protocol to an application's Unix socket. Connecting to the socket may block on the disk,
 * so it happens on the event loop that accepted the client. Both channels then move to the event loop that forwards
 * data.
 */
final class SocketRelay implements LocalServer {

    private final LocalTarget.UnixSocket socket;
    private final Loop forwarding;
    private final ApplicationProblem problem;
    private boolean stopped;

    SocketRelay(String application, LocalTarget.UnixSocket socket, Loop forwarding, BooleanSupplier held) {
        this.socket = socket;
        this.forwarding = forwarding;
        this.problem = new ApplicationProblem(application, held);
    }

    @Override
    public void serve(Channel client) {
        serve(client, 0);
    }

    private void serve(Channel client, int retries) {
        Channel application;
        try {
            application = connect();
        } catch (IOException e) {
            if (UnixSockets.retry(e, retries, client.eventLoop(), () -> serve(client, retries + 1))) {
                return;
            }
            stopped = !UnixSockets.isBusy(e);
            RoutingProblem code = stopped ? RoutingProblem.SOCKET_CLOSED : RoutingProblem.SOCKET_BUSY;
            problem.set(code.of(socket.path(), IoErrorText.text(e)));
            LingeringClose.reset(client);
            return;
        }
        application.config().setAutoRead(false).setAutoClose(false);
        var unused = client.deregister().addListener(left -> move(client, application));
    }

    private Channel connect() throws IOException {
        Channel connected = UnixSockets.connect(socket.path(), socket.allowed(), SocketApi.NIO);
        stopped = false;
        problem.clear();
        return connected;
    }

    private void move(Channel client, Channel application) {
        EventLoop loop = forwarding.executor();
        ChannelFuture first = loop.register(client);
        var unused = loop.register(application).addListener(second -> {
            if (first.isSuccess() && second.isSuccess()) {
                relay(client, application);
            } else {
                var unusedClient = client.close();
                var unusedApplication = application.close();
            }
        });
    }

    private void relay(Channel client, Channel application) {
        application.pipeline().addLast(new FailedWrites());
        EventLoops.limitBuffers(application);
        forwarding.memory().watch(client);
        forwarding.memory().watch(application);
        new ByteRelay(forwarding, client, application, Long.MAX_VALUE, ByteRelay.Events.UNCOUNTED)
                .start(Unpooled.EMPTY_BUFFER, Unpooled.EMPTY_BUFFER);
    }

    /**
     * Returns whether the application is stopped. While it is marked as stopped, each call makes a test connection to
     * detect a restart.
     */
    @Override
    public boolean hasStopped() {
        if (stopped) {
            try {
                connect().unsafe().closeForcibly();
            } catch (IOException e) {
                stopped = !UnixSockets.isBusy(e);
            }
        }
        return stopped;
    }

    @Override
    public Optional<Problem> checkPaths() {
        Optional<Problem> fault = UnixSockets.check(socket.path(), socket.allowed());
        stopped |= fault.isPresent();
        return fault;
    }

    @Override
    public Optional<Problem> problem() {
        return problem.get();
    }
}
