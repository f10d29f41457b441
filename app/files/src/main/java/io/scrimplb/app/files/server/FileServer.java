package io.scrimplb.app.files.server;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.scrimplb.app.core.config.LocalTarget;
import io.scrimplb.app.files.catalogue.FilesProblem;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.routing.local.server.ApplicationProblem;
import io.scrimplb.app.routing.local.server.HiddenHomes;
import io.scrimplb.app.routing.local.server.LocalServer;
import io.scrimplb.proxy.http.RequestPath;
import io.scrimplb.proxy.spec.LocalContent;
import io.scrimplb.seed.io.FailureLog;
import io.scrimplb.seed.io.IoErrorText;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;

/** Serves the directory of one application. */
public final class FileServer implements LocalServer {

    /**
     * The socket send buffer size. It limits the kernel memory used by a slow download. On Linux, it allows 400 Mbit/s
     * at 10 ms latency.
     */
    private static final int SEND_BUFFER_BYTES = 256 * 1024;

    /**
     * Maximum number of concurrent multi-range responses. The limit exists because their part headers are held in
     * memory.
     */
    static final int MAX_MULTIPARTS = 8;

    private final Semaphore multiparts = new Semaphore(MAX_MULTIPARTS);
    private final LocalTarget.Directory settings;
    private final TemporaryFiles temporary;
    private final FileCache cache;
    private final ApplicationProblem ofDisk;
    private final Optional<PhpServer> php;
    private final FailureLog bugs = new FailureLog("files");

    /** Number of uploads in progress that have a long header line. */
    private int longUploads;

    /**
     * Creates the file server for an application.
     *
     * @param held tells whether the application is currently stopped on purpose, for example during a deploy
     */
    public FileServer(
            String application,
            LocalTarget.Directory settings,
            TemporaryFiles temporary,
            FileCache cache,
            BooleanSupplier held) {
        this.cache = cache;
        this.settings = settings;
        this.temporary = temporary;
        this.ofDisk = new ApplicationProblem(application, held);
        this.php = settings.php().map(address -> new PhpServer(application, address, settings.allowed(), held));
    }

    @Override
    public void serve(Channel connection) {
        connection.config().setOption(ChannelOption.SO_SNDBUF, SEND_BUFFER_BYTES);
        FileConnection.install(connection, this);
        connection.config().setAutoRead(true);
    }

    /** Responds to a request, or starts buffering it for a script. */
    void handle(HttpRequest request, FileConnection client) {
        FileCache.Lookup lookup = cache.lookUp(this, request);
        Response cached = reads(request) ? lookup.response() : null;
        if (cached != null) {
            client.respond(cached);
        } else {
            resolve(request, client, lookup);
        }
    }

    private static boolean reads(HttpRequest request) {
        return request.method().equals(HttpMethod.GET) || request.method().equals(HttpMethod.HEAD);
    }

    private void resolve(HttpRequest request, FileConnection client, FileCache.Lookup lookup) {
        Optional<String> decoded = decodedPath(request.uri());
        if (decoded.isEmpty()) {
            client.respond(Response.of(HttpResponseStatus.BAD_REQUEST));
            return;
        }
        DocumentRoot root;
        try {
            root = new DocumentRoot(settings);
        } catch (IOException e) {
            // Answer 503 if the application's directory is unavailable. A 404 would tell caches and search engines that
            // the pages are gone. checkPaths() reports the problem to the operator.
            client.respond(Response.of(HttpResponseStatus.SERVICE_UNAVAILABLE));
            return;
        }
        try {
            Resolver resolver = new Resolver(settings, root);
            String path = decoded.get();
            Resolver.Answer answer = resolver.resolve(path);
            Optional<Response> aboutSubstitute = checkSubstitute(request, Resolver.substitute(path, answer));
            if (aboutSubstitute.isPresent()) {
                client.respond(aboutSubstitute.get());
            } else if (answer instanceof Resolver.Script script) {
                run(
                        request,
                        CgiVariables.of(request, query(request.uri()), script, root.path(), client.peer()),
                        client);
            } else {
                client.respond(respond(request, path, answer, root, resolver, lookup));
            }
            ofDisk.clear();
        } catch (IOException e) {
            client.respond(failure(e));
        }
    }

    /**
     * Returns the decoded path of a request target. Returns empty if the target is not a path, contains an invalid
     * escape or NUL byte, or escapes the root.
     */
    static Optional<String> decodedPath(String target) {
        String path = target.substring(0, target.length() - query(target).length());
        boolean valid = path.startsWith("/")
                && path.indexOf(0) < 0
                && RequestPath.fault(path.getBytes(StandardCharsets.ISO_8859_1), 0, path.length()) == null;
        return valid ? Optional.of(RequestPath.of(path).decoded()) : Optional.empty();
    }

    /** Returns the query including its question mark, or an empty string. */
    private static String query(String target) {
        int question = target.indexOf('?');
        return question < 0 ? "" : target.substring(question);
    }

    /**
     * Handles the {@link LocalContent#FILE_HEADER} request header. A load balancer sends this header because the file
     * served can differ from the requested path, as with {@code /index.html} for {@code /}.
     *
     * <ul>
     * <li>If the header is a query, the response names the file that would be served.
     * <li>If the header names the expected file, a mismatch results in a 503.
     * </ul>
     *
     * @return the response, or empty if the request should be served normally
     */
    private static Optional<Response> checkSubstitute(HttpRequest request, String substitute) {
        String checked = request.headers().get(LocalContent.FILE_HEADER);
        if (LocalContent.QUESTION.equals(checked)) {
            HttpResponse head = Response.head(HttpResponseStatus.NO_CONTENT);
            head.headers().set(LocalContent.FILE_HEADER, substitute).set(HttpHeaderNames.CACHE_CONTROL, "no-store");
            return Optional.of(new Response(head, List.of(), () -> {}));
        }
        return LocalContent.allows(checked, substitute)
                ? Optional.empty()
                : Optional.of(Response.of(HttpResponseStatus.SERVICE_UNAVAILABLE));
    }

    private void run(HttpRequest request, Map<String, String> variables, FileConnection client) throws IOException {
        if (!FastCgiRequest.fits(variables)) {
            client.respond(Response.of(HttpResponseStatus.REQUEST_HEADER_FIELDS_TOO_LARGE));
        } else if (client.mayCollect()) {
            Optional<TemporaryFiles.Spool> body =
                    FileConnection.hasBody(request) ? Optional.of(temporary.create()) : Optional.empty();
            client.collect(new FastCgiRequest(variables, body), php.orElseThrow());
        } else {
            client.respond(Response.of(HttpResponseStatus.SERVICE_UNAVAILABLE));
        }
    }

    private Response respond(
            HttpRequest request,
            String path,
            Resolver.Answer answer,
            DocumentRoot root,
            Resolver resolver,
            FileCache.Lookup lookup)
            throws IOException {
        if (answer instanceof Resolver.Refusal refusal) {
            return Response.of(refusal.status());
        }
        boolean reads = reads(request);
        if (answer instanceof Resolver.AddSlash) {
            // Redirect GET and HEAD with 301, and other methods with 308. After a 301, a client would turn a POST into
            // a GET.
            return Response.of(reads ? HttpResponseStatus.MOVED_PERMANENTLY : HttpResponseStatus.PERMANENT_REDIRECT)
                    .with(HttpHeaderNames.LOCATION, RequestPath.encode(path) + "/" + query(request.uri()));
        }
        if (!reads) {
            return Response.of(HttpResponseStatus.METHOD_NOT_ALLOWED).with(HttpHeaderNames.ALLOW, "GET, HEAD");
        }
        if (answer instanceof Resolver.Listing listing) {
            return DirectoryListing.of(listing.directory(), root, resolver, temporary);
        }
        DocumentRoot.Entry file = ((Resolver.StaticFile) answer).file();
        FileResponses responses = new FileResponses(root, resolver, request.headers(), multiparts);
        Response response = responses.of(file);
        // Do not cache fallback files or files behind a symlink. They depend on directories that the cache does not
        // check for changes.
        String ownPath = path.endsWith("/") ? path + file.name() : path;
        if (file.path().equals(ownPath) && responses.sources().stream().noneMatch(root::isLinked)) {
            lookup.keep(response, settings.dir(), responses.sources());
        }
        return response;
    }

    /** Returns the error response for a file system failure. */
    Response failure(IOException cause) {
        if (cause instanceof AccessDeniedException) {
            return Response.of(HttpResponseStatus.FORBIDDEN);
        }
        if (cause instanceof NoSuchFileException) {
            return Response.of(HttpResponseStatus.NOT_FOUND);
        }
        if (cause instanceof TemporaryFiles.NoSpaceException) {
            ofDisk.set(FilesProblem.TEMPORARY_SPACE_EXHAUSTED.of(String.valueOf(cause.getMessage())));
            return Response.of(HttpResponseStatus.INSUFFICIENT_STORAGE);
        }
        ofDisk.set(FilesProblem.FILE_UNREADABLE.of(settings.dir(), IoErrorText.text(cause)));
        return Response.of(HttpResponseStatus.INTERNAL_SERVER_ERROR);
    }

    /** Logs each kind of unexpected exception once. */
    void bug(Throwable cause) {
        bugs.add(cause);
    }

    /** Adjusts the count of uploads that have a long header line. Returns the new count. */
    int countLongUploads(int change) {
        longUploads += change;
        return longUploads;
    }

    @Override
    public Optional<Problem> checkPaths() {
        try {
            DocumentRoot root = new DocumentRoot(settings);
            root.names(root.find("/").orElseThrow(() -> new IOException("not a directory")), 0);
            if (settings.fallback().isPresent()
                    && root.findFile(RequestPath.bytesOf(settings.fallback().get()))
                            .isEmpty()) {
                return Optional.of(FilesProblem.FALLBACK_FILE_MISSING.of(
                        settings.fallback().get(), settings.dir()));
            }
        } catch (IOException e) {
            String error = IoErrorText.text(e);
            return Optional.of(HiddenHomes.problem(settings.dir(), error)
                    .orElse(FilesProblem.DIRECTORY_UNREADABLE.of(
                            settings.dir(), error, System.getProperty("user.name"))));
        }
        return php.flatMap(PhpServer::check);
    }

    @Override
    public boolean isFailing() {
        return php.filter(PhpServer::hasStopped).isPresent();
    }

    @Override
    public Optional<Problem> problem() {
        return php.flatMap(PhpServer::problem).or(ofDisk::get);
    }
}
