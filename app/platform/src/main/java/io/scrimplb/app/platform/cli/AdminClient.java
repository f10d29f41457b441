package io.scrimplb.app.platform.cli;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.TextNode;
import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.platform.admin.AdminSocket;
import io.scrimplb.io.BoundedHttpClient;
import io.scrimplb.io.Json;
import io.scrimplb.io.TimeLimit;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.membership.AddressText;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.net.URLDecoder;
import java.net.UnixDomainSocketAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import jdk.net.ExtendedSocketOptions;

/**
 * A client for the admin API of one process, over a Unix socket or TCP.
 *
 * <p>This class has its own HTTP/1.0 implementation. {@link BoundedHttpClient} lacks Unix sockets, and its half-second
 * startup is too costly for frequent container health checks.
 */
public final class AdminClient {

    /** The kernel accepts a connection even for a busy process, and a command may have several addresses to try. */
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);

    /**
     * How long a command waits for a response. The process may have to ask a load balancer twice and write a file, and
     * a command that gives up cannot say whether its change was made.
     */
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(40);

    /** Maximum response size. The status of 1,000 applications takes about 1 MB. */
    private static final int MAX_RESPONSE_BYTES = 32 << 20;

    private static final int READ_BYTES = 16 * 1024;
    private static final String END_OF_HEAD = "\r\n\r\n";
    private static final Pattern STATUS = Pattern.compile("HTTP/1\\.[01] ([0-9]{3})");
    private static final Pattern LENGTH = Pattern.compile("(?im)^content-length: *([0-9]{1,9}) *$");

    private static final Pattern SOCKET = Pattern.compile("(?im)^" + AdminSocket.HEADER + ": *(\\S+) *$");
    private static final Pattern SOCKET_MISSING = Pattern.compile("(?im)^" + AdminSocket.MISSING_HEADER + ":");

    /**
     * A response from the admin API. Applications and backends control some of its strings, so all strings are
     * sanitized for terminal output.
     *
     * @param body the body without leading and trailing white space
     * @param lacksSocket whether the process denied access and has no Unix socket on which to retry
     */
    public record Reply(int status, String body, boolean lacksSocket) {

        private static final ObjectReader JSON = Json.reader().with(new JsonNodeFactory() {
            @Override
            public TextNode textNode(String text) {
                return super.textNode(UntrustedText.printable(text));
            }
        });

        public boolean ok() {
            return status == HttpURLConnection.HTTP_OK || status == HttpURLConnection.HTTP_ACCEPTED;
        }

        public JsonNode json() throws JsonProcessingException {
            return JSON.readTree(body);
        }

        /** Returns a plain text body, such as an error message, sanitized for terminal output. */
        public String text() {
            return body.lines().map(UntrustedText::printable).collect(Collectors.joining("\n"));
        }
    }

    /** Connects a channel in non-blocking mode. */
    @FunctionalInterface
    private interface Connector {
        void connect(SocketChannel channel) throws IOException;
    }

    private enum Kind {
        SOCKET,
        NAMED,
        GUESSED
    }

    private final String address;
    private final Kind kind;
    private final Connector connector;

    /** The header lines sent with every request. */
    private final String headers;

    private AdminClient(String address, Kind kind, Connector connector, String headers) {
        this.address = address;
        this.kind = kind;
        this.connector = connector;
        this.headers = headers;
    }

    /**
     * Creates a client for a TCP address that the user specified explicitly. Only this kind of client sends a token.
     */
    public static AdminClient named(HostPort address, Optional<String> token) {
        HostPort target = reachable(address);
        String authorization = token.map(secret -> "Authorization: Bearer " + secret.replaceAll("[\r\n]", "") + "\r\n")
                .orElse("");
        return new AdminClient(
                target.toString(),
                Kind.NAMED,
                channel -> connect(channel, resolve(target)),
                "Host: " + target + "\r\n" + authorization);
    }

    /**
     * Creates a client for a guessed local admin address. Any local user could be listening there, so the client
     * verifies that the socket belongs to a trusted user.
     */
    static AdminClient guessed(HostPort address, TrustedUsers trusted) {
        HostPort target = reachable(address);
        Connector connector = channel -> {
            InetSocketAddress resolved = resolve(target);
            connect(channel, resolved);
            trusted.checkListener(resolved);
        };
        return new AdminClient(target.toString(), Kind.GUESSED, connector, "Host: " + target + "\r\n");
    }

    /** Creates a client for the Unix socket of a process. */
    static AdminClient at(Path socket, TrustedUsers trusted) {
        Connector connector = channel -> {
            AdminSocket.useShortPath(socket, path -> connect(channel, UnixDomainSocketAddress.of(path)));
            trusted.check(channel.getOption(ExtendedSocketOptions.SO_PEERCRED).user());
        };
        return new AdminClient(socket.toString(), Kind.SOCKET, connector, "Host: localhost\r\n");
    }

    /** Replaces a wildcard address with the corresponding loopback address. */
    private static HostPort reachable(HostPort address) {
        String host = switch (address.host()) {
            case "0.0.0.0" -> "127.0.0.1";
            case "::" -> "::1";
            default -> address.host();
        };
        return new HostPort(host, address.port());
    }

    private static InetSocketAddress resolve(HostPort address) throws UnknownHostException {
        InetSocketAddress resolved = new InetSocketAddress(address.host(), address.port());
        if (resolved.isUnresolved()) {
            throw new UnknownHostException(address.host());
        }
        return resolved;
    }

    /** Returns the address or socket path of the process, for use in messages. */
    public String address() {
        return address;
    }

    /** Returns the error message to show the user for an unsuccessful reply. */
    public String refusal(Reply reply) {
        if (reply.status() == HttpURLConnection.HTTP_CONFLICT) {
            // A 409 explains what is wrong with the requested change. Show it as is, without the "ADDRESS refused the
            // request" prefix that other errors get.
            return reply.text();
        }
        if (reply.lacksSocket() && kind == Kind.GUESSED) {
            return address + " denied access. The process has no socket for commands, because it cannot use its state"
                    + " directory; its log gives the reason. Make that directory writable for the process's user, or"
                    + " set STATE_DIRECTORY, and restart the process. If you have set an admin-token, you can specify"
                    + " --admin-address instead";
        }
        boolean withheld = reply.status() == HttpURLConnection.HTTP_UNAUTHORIZED && kind == Kind.GUESSED;
        return address
                + (withheld
                        ? " denied access. Run this command " + Installation.CURRENT.withAccess()
                                + ", and with the same -c FILE as the running"
                                + " process. Alternatively, specify --admin-address; the admin-token is sent only"
                                + " to an address that you specify"
                        : " refused the request: " + reply.text());
    }

    /**
     * Returns the reply if it was successful.
     *
     * @throws CommandFailure with the text of {@link #refusal} if it was not
     */
    public Reply requireOk(Reply reply) {
        if (!reply.ok()) {
            throw new CommandFailure(refusal(reply));
        }
        return reply;
    }

    /** Throws if no trusted process accepts a connection. */
    void checkListens() throws IOException {
        try (SocketChannel channel = open()) {
            connector.connect(channel);
        }
    }

    public Reply get(String target) throws IOException {
        return get(target, RESPONSE_TIMEOUT);
    }

    /**
     * Sends a GET request with a custom timeout.
     *
     * @param limit the response timeout
     */
    public Reply get(String target, Duration limit) throws IOException {
        return send("GET", target, "", limit);
    }

    public Reply post(String target) throws IOException {
        return send("POST", target, "");
    }

    /** Like {@link #send(String, String, String, Duration)}, with the timeout that suits a command. */
    public Reply send(String method, String target, String json) throws IOException {
        return send(method, target, json, RESPONSE_TIMEOUT);
    }

    /**
     * Sends a request and waits for the response.
     *
     * @param json the request body, or an empty string for no body
     * @param limit the response timeout
     */
    public Reply send(String method, String target, String json, Duration limit) throws IOException {
        String content = method.equals("GET")
                ? ""
                : "Content-Type: application/json\r\nContent-Length: " + json.getBytes(StandardCharsets.UTF_8).length
                        + "\r\n";
        ByteBuffer request = StandardCharsets.UTF_8.encode(
                method + " " + target + " HTTP/1.0\r\n" + headers + content + "\r\n" + json);
        try (SocketChannel channel = open()) {
            connector.connect(channel);
            TimeLimit deadline = new TimeLimit(limit);
            while (request.hasRemaining()) {
                await(channel, SelectionKey.OP_WRITE, deadline);
                channel.write(request);
            }
            byte[] response = readAll(channel, deadline);
            Reply reply = parse(response);
            boolean refused = reply.status() == HttpURLConnection.HTTP_UNAUTHORIZED
                    || reply.status() == HttpURLConnection.HTTP_FORBIDDEN;
            Optional<AdminClient> socket = refused && channel.getRemoteAddress() instanceof InetSocketAddress asked
                    ? socketNamedIn(response, asked)
                    : Optional.empty();
            return socket.isPresent() ? socket.get().send(method, target, json, limit) : reply;
        }
    }

    /**
     * A 401 or 403 may name a Unix socket on which we can retry without a token. Returns a client for that socket, or
     * empty if none can be trusted.
     *
     * <p>The socket must belong to the process that responded. Otherwise, commands meant for a remote server behind
     * an SSH tunnel could run on the local server.
     *
     * @param asked the TCP address that sent the response
     */
    private Optional<AdminClient> socketNamedIn(byte[] response, InetSocketAddress asked) {
        String text = new String(response, StandardCharsets.ISO_8859_1);
        Matcher header = SOCKET.matcher(text).region(0, text.indexOf(END_OF_HEAD));
        if (!header.find() || !asked.getAddress().isLoopbackAddress()) {
            return Optional.empty();
        }
        TrustedUsers trusted = new TrustedUsers(List.of());
        try {
            trusted.checkListener(asked);
            return AdminSocket.at(Path.of(URLDecoder.decode(header.group(1), StandardCharsets.UTF_8)))
                    .filter(socket -> socket.hasAddress(address) || socket.hasAddress(AddressText.of(asked)))
                    .map(socket -> at(socket.path(), trusted));
        } catch (IOException | IllegalArgumentException unusable) {
            return Optional.empty();
        }
    }

    private SocketChannel open() throws IOException {
        return kind == Kind.SOCKET ? SocketChannel.open(StandardProtocolFamily.UNIX) : SocketChannel.open();
    }

    private static void connect(SocketChannel channel, SocketAddress target) throws IOException {
        TimeLimit deadline = new TimeLimit(CONNECT_TIMEOUT);
        channel.configureBlocking(false);
        for (boolean done = channel.connect(target); !done; done = channel.finishConnect()) {
            await(channel, SelectionKey.OP_CONNECT, deadline);
        }
    }

    private static byte[] readAll(SocketChannel channel, TimeLimit deadline) throws IOException {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        ByteBuffer piece = ByteBuffer.allocate(READ_BYTES);
        for (int count = 0; count >= 0; count = channel.read(piece.clear())) {
            all.write(piece.array(), 0, count);
            if (all.size() > MAX_RESPONSE_BYTES) {
                throw new IOException("the response is too long");
            }
            if (count == 0) {
                await(channel, SelectionKey.OP_READ, deadline);
            }
        }
        return all.toByteArray();
    }

    private static void await(SocketChannel channel, int operation, TimeLimit deadline) throws IOException {
        try (Selector selector = Selector.open()) {
            channel.register(selector, operation);
            while (selector.select(deadline.nextWaitMillis()) == 0) {
                // On an interrupted thread, the selector does not wait.
                if (deadline.isOver() || Thread.currentThread().isInterrupted()) {
                    throw new SocketTimeoutException("no answer in time");
                }
            }
        }
    }

    private static Reply parse(byte[] response) throws IOException {
        // Latin-1 maps each byte to one character, so string indexes equal byte offsets.
        String text = new String(response, StandardCharsets.ISO_8859_1);
        int end = text.indexOf(END_OF_HEAD);
        Matcher status = STATUS.matcher(text);
        if (end < 0 || !status.lookingAt()) {
            throw new IOException(text.isEmpty() ? "the connection was closed" : "the response is not HTTP");
        }
        int start = end + END_OF_HEAD.length();
        Matcher length = LENGTH.matcher(text).region(0, end);
        if (length.find() && Integer.parseInt(length.group(1)) > response.length - start) {
            throw new IOException("the response is truncated");
        }
        return new Reply(
                Integer.parseInt(status.group(1)),
                new String(response, start, response.length - start, StandardCharsets.UTF_8).strip(),
                SOCKET_MISSING.matcher(text).region(0, end).find());
    }
}
