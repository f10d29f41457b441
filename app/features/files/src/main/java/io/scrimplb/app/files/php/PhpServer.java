package io.scrimplb.app.files.php;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.RecvByteBufAllocator;
import io.scrimplb.app.files.catalogue.FilesProblem;
import io.scrimplb.app.files.catalogue.StatusPage;
import io.scrimplb.app.files.disk.TemporaryFiles;
import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.platform.process.LogLimiter;
import io.scrimplb.app.platform.process.disk.DiskQueue;
import io.scrimplb.app.routing.WatchedHosts;
import io.scrimplb.app.routing.local.server.ApplicationProblem;
import io.scrimplb.app.routing.local.server.UnixSockets;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.proxy.exchange.LoopCall;
import io.scrimplb.proxy.filter.RequestInfo;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.ScriptContext;
import io.scrimplb.proxy.transport.Prober;
import io.scrimplb.proxy.transport.loop.TightAllocator;
import io.scrimplb.proxy.transport.socket.ConnectFailures;
import io.scrimplb.proxy.transport.socket.SocketApi;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketTimeoutException;
import java.net.UnixDomainSocketAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the scripts of one application on its php-fpm server, and reports their errors. Thread-safe. */
public final class PhpServer {

    /** The default for {@code body-bytes}. It is large enough for Nextcloud, which uploads files in 100 MiB chunks. */
    static final long DEFAULT_BODY_BYTES = 128L << 20;

    private static final Logger log = LoggerFactory.getLogger(PhpServer.class);

    private static final int MAX_LINE_CHARS = 1_000;

    /**
     * The first read takes a typical page whole. Each read is delivered before the next, so that the spool of a fast client
     * never fills up and stops the reading.
     */
    private static final RecvByteBufAllocator READS =
            new AdaptiveRecvByteBufAllocator(2048, 32 * 1024, Spool.MEMORY_BYTES).maxMessagesPerRead(1);

    private final String application;
    private final SocketAddress address;
    private final AllowedDirs allowed;
    private final DiskQueue disk;
    private final TemporaryFiles temporary;
    private final PhpWorkers workers;
    private final WatchedHosts hosts = new WatchedHosts(InetAddress::getAllByName, (answer, present, port) -> answer);
    private final ApplicationProblem ofConnection;
    private final ApplicationProblem ofUploads;
    private final ApplicationProblem ofScripts;

    /** Limits the rate of log messages, because clients can trigger script errors. */
    private final LogLimiter limiter;

    private volatile boolean stopped;

    /**
     * @param address a Unix socket or an unresolved host
     * @param held tells whether the application is currently stopped on purpose
     * @param disk runs the blocking lookup of the socket's path or the host name
     */
    public PhpServer(
            String application,
            SocketAddress address,
            AllowedDirs allowed,
            BooleanSupplier held,
            DiskQueue disk,
            TemporaryFiles temporary,
            PhpWorkers workers) {
        this.application = application;
        this.address = address;
        this.allowed = allowed;
        this.disk = disk;
        this.temporary = temporary;
        this.workers = workers;
        this.limiter = new LogLimiter(log, "messages from the scripts of application " + application);
        this.ofConnection = new ApplicationProblem(application, held);
        this.ofUploads = new ApplicationProblem(application, held);
        this.ofScripts = new ApplicationProblem(application, held);
    }

    /**
     * Answers a request by running a PHP script. Call this on the event loop, from one of {@code call}'s callbacks or
     * tasks.
     */
    public void run(LoopCall call, PhpScript script, InternalRedirect redirect) {
        RequestInfo request = call.request();
        ScriptContext context =
                ScriptContext.parse(request.header(ScriptContext.HEADER).orElse(""));
        long maxBytes = context.bodyLimited() ? Long.MAX_VALUE : DEFAULT_BODY_BYTES;
        if (request.header("Content-Length").map(Long::parseLong).orElse(0L) > maxBytes) {
            refuseLargeBody(call);
            return;
        }
        Spool body = newSpool(call, TemporaryFiles.Purpose.REQUIRED);
        LongConsumer runScript = bodyBytes -> {
            ofUploads.clear();
            Map<String, String> variables = CgiVariables.of(request, context, script, bodyBytes);
            if (FastCgiRecords.fits(variables)) {
                new FastCgiExchange(this, call, script, body, redirect).start(variables);
            } else {
                body.close();
                StatusPage.fail(call, LocalReply.HEAD_TOO_LARGE);
            }
        };
        if (CgiVariables.announcesBody(request)) {
            new Upload(this, call, body, maxBytes, runScript).start();
        } else {
            runScript.accept(0);
        }
    }

    Spool newSpool(LoopCall call, TemporaryFiles.Purpose purpose) {
        return new Spool(call, temporary, purpose);
    }

    /** The connection identifies the pool, because applications may name one pool in different ways. */
    PhpWorkers.Request enterPool(LoopCall call, Channel connection, Runnable retryStorage) {
        return workers.add(this, Objects.requireNonNullElse(connection.remoteAddress(), address), call, retryStorage);
    }

    void refuseLargeBody(LoopCall call) {
        log("refused a request body of more than " + (DEFAULT_BODY_BYTES >> 20)
                + " MiB; set the 'body-bytes' filter to allow larger bodies");
        call.reply(LocalReply.BODY_TOO_LARGE);
    }

    /** Records that php-fpm does not find a script which we have just seen on the disk. */
    void scriptMissing(PhpScript script) {
        String root = new String(script.root().getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
        ofScripts.set(FilesProblem.PHP_SCRIPTS_NOT_FOUND.of(arg("directory", root)));
    }

    void scriptFound() {
        ofScripts.clear();
    }

    void uploadFailed(IOException cause) {
        ofUploads.set(FilesProblem.TEMPORARY_SPACE_EXHAUSTED.of(arg("error", String.valueOf(cause.getMessage()))));
    }

    /**
     * Opens a connection for one request, or answers the call with an error. Connections are not reused, because an
     * idle connection occupies a PHP process and might close just as a request is sent.
     *
     * @param connected receives the channel before it starts reading. Not invoked if the call has already closed
     */
    void connect(LoopCall call, Consumer<Channel> connected) {
        connect(call, connected, 0);
    }

    private void connect(LoopCall call, Consumer<Channel> connected, int retries) {
        if (call.isClosed()) {
            return;
        }
        Consumer<IOException> failed = cause -> {
            Runnable again = () -> call.execute(() -> connect(call, connected, retries + 1));
            if (cause instanceof DiskQueue.UnavailableException unavailable) {
                call.reply(unavailable.reply());
            } else if (!UnixSockets.retry(cause, retries, call.eventLoop(), again)) {
                unreachable(cause);
                StatusPage.fail(call, LocalReply.CONNECT_FAILED);
            }
        };
        Consumer<ChannelFuture> await = opening -> {
            var unused = opening.addListener(done -> opened(call, opening, connected));
        };
        SocketApi api = call.socketApi();
        DiskQueue.Ticket ticket = address instanceof UnixDomainSocketAddress socket
                ? disk.submit(
                        call,
                        () -> UnixSockets.connect(socket.getPath(), allowed, api),
                        (Channel channel) ->
                                await.accept(bootstrap(call, () -> channel).register()),
                        failed)
                : disk.submit(call, this::resolveHost, found -> connectToAny(call, found, await), failed);
        call.onClose(ticket::cancel);
    }

    private Bootstrap bootstrap(LoopCall call, ChannelFactory<Channel> channel) {
        return new Bootstrap()
                .group(call.eventLoop())
                .channelFactory(channel)
                .disableResolver()
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, workers.connectMillis())
                .option(ChannelOption.AUTO_CLOSE, false)
                .option(ChannelOption.AUTO_READ, false)
                .option(ChannelOption.ALLOCATOR, TightAllocator.INSTANCE)
                .option(ChannelOption.RECVBUF_ALLOCATOR, READS)
                .handler(new ChannelInboundHandlerAdapter());
    }

    private void opened(LoopCall call, ChannelFuture result, Consumer<Channel> connected) {
        if (!result.isSuccess()) {
            unreachable(result.cause());
            call.execute(() -> StatusPage.fail(call, LocalReply.CONNECT_FAILED));
        } else if (call.isClosed()) {
            var unused = result.channel().close();
        } else {
            reached();
            connected.accept(result.channel());
        }
    }

    /** Returns the addresses of php-fpm. Blocks until its host has been looked up for the first time. */
    private List<InetSocketAddress> resolveHost() throws IOException {
        InetSocketAddress host = (InetSocketAddress) address;
        var name = new HostPort(host.getHostString(), host.getPort());
        hosts.follow(Set.of(name));
        hosts.firstLookups().join();
        List<InetAddress> found = hosts.resolution(name).addresses();
        if (found.isEmpty()) {
            throw new UnknownHostException(name.host());
        }
        return found.stream()
                .map(each -> new InetSocketAddress(each, name.port()))
                .toList();
    }

    /** Stops following the host name. Requests in progress use its last addresses. */
    public void close() {
        hosts.close();
    }

    /** Tries the addresses in order, and reports the successful attempt or else the last. */
    private void connectToAny(LoopCall call, List<InetSocketAddress> hosts, Consumer<ChannelFuture> result) {
        ChannelFuture attempt = bootstrap(call, call.socketApi()::client).connect(hosts.get(0));
        var unused = attempt.addListener(done -> {
            if (done.isSuccess() || hosts.size() == 1 || call.isClosed()) {
                result.accept(attempt);
            } else {
                connectToAny(call, hosts.subList(1, hosts.size()), result);
            }
        });
    }

    private void unreachable(Throwable cause) {
        String shown = address instanceof InetSocketAddress host
                ? new HostPort(host.getHostString(), host.getPort()).toString()
                : "unix:" + address;
        boolean timedOut = cause instanceof ConnectTimeoutException || cause instanceof SocketTimeoutException;
        boolean busy = address instanceof UnixDomainSocketAddress && ConnectFailures.isBacklogFull(cause);
        stopped = !busy && !timedOut;
        ofConnection.set(FilesProblem.PHP_UNREACHABLE.of(arg("address", shown), arg("error", IoErrorText.text(cause))));
    }

    private void reached() {
        stopped = false;
        ofConnection.clear();
    }

    /** Returns whether php-fpm refused the last connection. A server that is merely busy does not count as stopped. */
    public boolean hasStopped() {
        return stopped;
    }

    /** Logs a script's error output, or a message about an invalid request or response. Logging is rate-limited. */
    public void log(String text) {
        if (!text.isBlank() && limiter.take(Instant.now())) {
            String line =
                    text.substring(0, Math.min(text.length(), MAX_LINE_CHARS)).strip();
            log.warn("application {}: php: {}", application, UntrustedText.printable(line));
        }
    }

    /**
     * Returns any problem with php-fpm's Unix socket. Always empty for TCP. Blocks.
     *
     * <p>After a connection failure, this also tests whether php-fpm has recovered. We cannot rely on requests for
     * that, because load balancers may have stopped sending them.
     */
    public Optional<Problem> check() {
        if (stopped || ofConnection.get().isPresent()) {
            probe();
        }
        return address instanceof UnixDomainSocketAddress socket
                ? UnixSockets.check(socket.getPath(), allowed)
                : Optional.empty();
    }

    private void probe() {
        try {
            if (address instanceof UnixDomainSocketAddress socket) {
                UnixSockets.connect(socket.getPath(), allowed, SocketApi.NIO)
                        .unsafe()
                        .closeForcibly();
            } else {
                try (Socket trial = new Socket()) {
                    List<InetSocketAddress> hosts = resolveHost();
                    int port = hosts.get(0).getPort();
                    InetAddress host = Prober.choose(
                            hosts.stream().map(InetSocketAddress::getAddress).toList(), port);
                    trial.connect(new InetSocketAddress(host, port), workers.connectMillis());
                }
            }
            reached();
        } catch (IOException e) {
            unreachable(e);
        }
    }

    public Optional<Problem> problem() {
        return ofConnection.get().or(ofScripts::get).or(ofUploads::get);
    }
}
