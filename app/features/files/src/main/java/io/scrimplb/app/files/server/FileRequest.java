package io.scrimplb.app.files.server;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.files.catalogue.FilesProblem;
import io.scrimplb.app.files.catalogue.StatusPage;
import io.scrimplb.app.files.php.PhpScript;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.platform.process.disk.DiskQueue;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.proxy.exchange.LoopCall;
import io.scrimplb.proxy.filter.RequestInfo;
import io.scrimplb.proxy.http.HttpHeader;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestPath;
import io.scrimplb.proxy.spec.LocalContent;
import io.scrimplb.proxy.telemetry.ErrorCause;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Answers a request that the store cannot answer. Everything that needs the disk happens in one task on the site's
 * {@link DiskQueue}. That task returns a callback, which continues the request on the event loop.
 */
final class FileRequest {
    private static final LocalReply TOO_MANY_DOWNLOADS =
            new LocalReply(503, ErrorCause.OVERLOADED, "too many downloads are in progress", 5);
    private static final LocalReply UNAVAILABLE =
            new LocalReply(503, ErrorCause.FILE_UNAVAILABLE, "the files of this site are not available", 0);
    private static final LocalReply UNREADABLE =
            new LocalReply(500, ErrorCause.FILE_UNAVAILABLE, "the file could not be read", 0);

    private final Site site;
    private final LoopCall call;
    private final RequestInfo request;

    /** Whether the response may have several ranges. If not, a request for several ranges gets the whole file. */
    private boolean mayBeMultipart;

    /** The part of a request that runs on a disk thread. */
    private interface DiskWork {
        Runnable run(DocumentRoot root, Resolver resolver) throws IOException;
    }

    FileRequest(Site site, LoopCall call) {
        this.site = site;
        this.call = call;
        this.request = call.request();
    }

    /** @param place where the response may be stored, or null if the method is neither GET nor HEAD */
    void start(@Nullable StoredFile place) {
        Optional<String> path = decodedPath(request.target());
        if (path.isEmpty()) {
            Response.of(400).begin(call);
            return;
        }
        mayBeMultipart = request.header("Range").orElse("").contains(",") && reserve(ResponseLimits.Kind.MULTIPART);
        submit((root, resolver) -> resolve(path.get(), root, resolver, place));
    }

    /**
     * Returns the decoded path of a request target. Returns empty if the target is not a path, contains an invalid
     * escape or NUL byte, or escapes the root.
     */
    static Optional<String> decodedPath(String target) {
        String path = withoutQuery(target);
        boolean valid = path.startsWith("/")
                && path.indexOf(0) < 0
                && RequestPath.fault(path.getBytes(StandardCharsets.ISO_8859_1), 0, path.length()) == null;
        return valid ? Optional.of(RequestPath.of(path).decoded()) : Optional.empty();
    }

    private static String withoutQuery(String target) {
        int question = target.indexOf('?');
        return question < 0 ? target : target.substring(0, question);
    }

    private boolean reserve(ResponseLimits.Kind kind) {
        return site.limits().reserve(kind, call);
    }

    private void submit(DiskWork work) {
        DiskQueue.Ticket ticket = site.disk().submit(call, () -> runOnDisk(work), Runnable::run, this::fail);
        call.onClose(ticket::cancel);
    }

    private Runnable runOnDisk(DiskWork work) throws IOException {
        DocumentRoot root;
        try {
            root = new DocumentRoot(site.settings(), site.refusals());
        } catch (IOException e) {
            // Answer 503 if the application's directory is unavailable. A 404 would tell caches and search engines that
            // the pages are gone. FileServer.checkPaths() reports the problem to the operator.
            return () -> StatusPage.fail(call, UNAVAILABLE);
        }
        Runnable next = work.run(root, new Resolver(site.settings(), root, request.method()));
        site.diskProblem().clear();
        return next;
    }

    private Runnable resolve(String path, DocumentRoot root, Resolver resolver, @Nullable StoredFile place)
            throws IOException {
        boolean wantsPage = request.header("Accept").orElse("").contains("text/html");
        Resolver.Answer answer = resolver.resolve(path, wantsPage);
        Optional<Runnable> aboutSubstitute = checkSubstitute(resolver.substitute(path, answer));
        if (aboutSubstitute.isPresent()) {
            return aboutSubstitute.get();
        }
        if (answer instanceof Resolver.Script script) {
            PhpScript found = new PhpScript(root.pathForPhp(), script.file().path(), script.pathInfo());
            return () -> run(found);
        }
        if (answer instanceof Resolver.Refusal refusal) {
            return new Sending(Response.of(refusal.status().code()));
        }

        if (answer instanceof Resolver.AddSlash) {
            // Redirect to the path with a trailing slash. Use 301 only for GET and HEAD. Other methods get 308, because
            // a client may follow a 301 with GET instead of the original method.
            String query =
                    request.target().substring(withoutQuery(request.target()).length());
            return new Sending(Response.of(
                    place != null ? 301 : 308, new HttpHeader("Location", RequestPath.encode(path) + "/" + query)));
        }
        if (place == null) {
            return new Sending(Response.of(405, new HttpHeader("Allow", "GET, HEAD")));
        }
        if (answer instanceof Resolver.Listing listing) {
            return () -> list(listing.directory(), root, resolver);
        }
        Resolver.StaticFile found = (Resolver.StaticFile) answer;
        FileResponses responses = new FileResponses(root, site.pageCache(), request, mayBeMultipart);
        Response response = responses.negotiate(found, resolver);
        // A fallback page is not cached, because it depends on the Accept header and answers any number of paths.
        String ownPath = path.endsWith("/") ? path + found.file().name() : path;
        boolean isOwn = List.of(ownPath, path + LocalContent.PAGE_SUFFIX)
                .contains(found.file().path());
        StoredFile.Entry stored = request.method().equals("GET") && isOwn
                ? place.keep(response, MediaTypes.of(found.file().name()))
                : null;
        return stored == null ? new Sending(response) : () -> call.sendStored(stored.head(), stored.body());
    }

    /**
     * Lets the load balancer check access before we serve another file than requested, such as {@code /index.html} for
     * {@code /}. The load balancer first asks for the file's name. It then sends the real request, listing the approved
     * files in {@link LocalContent#FILE_HEADER}.
     *
     * @return empty if the file may be served. Otherwise, a 204 that answers the question, or a 503 that refuses an
     *     unapproved file
     */
    private Optional<Runnable> checkSubstitute(String substitute) {
        String checked = request.header(LocalContent.FILE_HEADER).orElse(null);
        if (LocalContent.QUERY.equals(checked)) {
            List<HttpHeader> headers = List.of(
                    new HttpHeader(LocalContent.FILE_HEADER, substitute), new HttpHeader("Cache-Control", "no-store"));
            return Optional.of(new Sending(Response.withoutBody(Response.head(204, headers, -1))));
        }
        return LocalContent.allows(checked, substitute)
                ? Optional.empty()
                : Optional.of(() -> StatusPage.fail(call, UNAVAILABLE));
    }

    private void list(DocumentRoot.Entry directory, DocumentRoot root, Resolver resolver) {
        if (reserve(ResponseLimits.Kind.LISTING)) {
            DiskQueue.Ticket ticket = site.disk()
                    .resume(
                            call,
                            () -> new Sending(DirectoryListing.of(directory, root, resolver, site, call)),
                            Runnable::run,
                            this::fail);
            call.onClose(ticket::cancel);
        } else {
            call.reply(TOO_MANY_DOWNLOADS);
        }
    }

    private void run(PhpScript script) {
        if (!call.isClosed()) {
            site.php().orElseThrow().run(call, script, this::redirectInternally);
        }
    }

    /** Sends the file that a script has named in {@code X-Accel-Redirect}, whatever the method of the request. */
    private void redirectInternally(String target, List<HttpHeader> kept) {
        // If the file cannot be served, the error response still carries the script's cookies. It omits the script's
        // other headers, because they describe the file.
        HttpHeader[] cookies =
                kept.stream().filter(header -> header.is("Set-Cookie")).toArray(HttpHeader[]::new);
        Optional<String> path = decodedPath(target);
        // Refuse "..", as nginx does. Scripts often append a client-supplied name to a user's directory, and ".." would
        // escape from that directory.
        if (path.isEmpty() || (RequestPath.decode(withoutQuery(target)) + "/").contains("/../")) {
            logRefusal(target, "the path must be a valid absolute path and must not contain \"..\"");
            Response.of(404, cookies).begin(call);
            return;
        }
        submit((root, resolver) -> {
            Resolver.Answer answer = resolver.internal(path.get());
            if (answer instanceof Resolver.StaticFile found) {
                return new Sending(new FileResponses(root, site.pageCache(), request, mayBeMultipart)
                        .withHeaders(found.file(), kept));
            }
            int status = ((Resolver.Refusal) answer).status().code();
            logRefusal(
                    target,
                    status == 502
                            ? "its directory is not listed in files.internal"
                            : "the file does not exist or is not allowed to be served");
            return new Sending(Response.of(status, cookies));
        });
    }

    private void logRefusal(String target, String reason) {
        site.php()
                .orElseThrow()
                .log("X-Accel-Redirect to " + QuotedText.quote(target) + " was refused, because " + reason);
    }

    /**
     * A callback that sends a response on the event loop. If the loop has shut down, the disk queue calls {@code close}
     * to free the response.
     */
    private final class Sending implements Runnable, Closeable {
        private final Response response;

        Sending(Response response) {
            this.response = response;
        }

        @Override
        public void run() {
            send(response);
        }

        @Override
        public void close() {
            response.start().release();
            Body rest = response.rest();
            if (rest != null) {
                rest.close();
            }
        }
    }

    private void send(Response response) {
        Body rest = response.rest();
        if (rest == null) {
            response.begin(call);
        } else if (reserve(ResponseLimits.Kind.DOWNLOAD)) {
            new Download(call, rest, site.disk(), this::report).start();
            response.begin(call);
        } else {
            response.start().release();
            site.disk().execute(rest::close);
            call.reply(TOO_MANY_DOWNLOADS);
        }
    }

    private void fail(IOException cause) {
        if (cause instanceof DiskQueue.UnavailableException unavailable) {
            call.reply(unavailable.reply());
        } else if (cause instanceof AccessDeniedException) {
            send(Response.of(403));
        } else if (cause instanceof NoSuchFileException) {
            send(Response.of(404));
        } else {
            report(cause);
            StatusPage.fail(call, UNREADABLE);
        }
    }

    /**
     * Tells the operator that a file is unreadable. Does nothing if the error only means that the disk queue was
     * unavailable, or that the file was truncated while it was being sent.
     */
    private void report(IOException cause) {
        if (!(cause instanceof DiskQueue.UnavailableException || cause instanceof EOFException)) {
            site.diskProblem()
                    .set(FilesProblem.FILE_UNREADABLE.of(
                            arg("directory", site.settings().dir()), arg("error", IoErrorText.text(cause))));
        }
    }
}
