package io.scrimplb.app.files.server;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.netty.handler.codec.http.HttpResponseStatus;
import io.scrimplb.app.files.catalogue.FilesProblem;
import io.scrimplb.app.files.server.DocumentRoot.Entry;
import io.scrimplb.app.files.server.DocumentRoot.Place;
import io.scrimplb.app.model.application.LocalTarget;
import io.scrimplb.app.model.application.SiteRules;
import io.scrimplb.proxy.http.RequestPath;
import io.scrimplb.proxy.spec.LocalContent;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Resolves a request path to a file, script, index file, directory listing or the fallback. Each instance handles one
 * request.
 */
final class Resolver {

    private static final String SCRIPT = ".php";

    /** Matches PHP source files, including backup copies such as {@code config.php~} and {@code config.php.bak}. */
    private static final Pattern SOURCE = Pattern.compile("(?i)\\.(php[0-9s]?|phtml)(?![a-z0-9])");

    /**
     * Matches .inc and .phar files. If PHP is enabled, they are assumed to contain the site's source code and cannot be
     * downloaded. Otherwise they are served like any other file.
     */
    private static final Pattern INCLUDED_SOURCE = Pattern.compile("(?i)\\.(inc|phar)(?![a-z0-9])");

    /** The result of resolving a path. */
    sealed interface Answer {}

    record Refusal(HttpResponseStatus status) implements Answer {}

    /** The path refers to a directory but has no trailing slash. */
    record AddSlash() implements Answer {}

    /** @param revalidate whether the response must have {@code Cache-Control: no-cache} */
    record StaticFile(Entry file, boolean revalidate) implements Answer {}

    record Listing(Entry directory) implements Answer {}

    /**
     * A PHP script to run.
     *
     * @param pathInfo the rest of the request path, such as {@code /a} in {@code /index.php/a}; may be empty
     */
    record Script(Entry file, String pathInfo) implements Answer {}

    private static final Answer NOT_FOUND = new Refusal(HttpResponseStatus.NOT_FOUND);
    private static final Answer FORBIDDEN = new Refusal(HttpResponseStatus.FORBIDDEN);

    private final LocalTarget.Directory settings;
    private final DocumentRoot root;
    private final AccessRules access;

    /** Reused for all names of a listing. */
    private final Matcher source = SOURCE.matcher("");

    Resolver(LocalTarget.Directory settings, DocumentRoot root, String method) {
        this.settings = settings;
        this.root = root;
        this.access = new AccessRules(settings.rules(), root, method);
    }

    /**
     * Decides what to serve for a request.
     *
     * @param path the decoded request path; see {@link RequestPath#decoded}
     * @param wantsPage whether the client asks for HTML. If so, a single-page application answers a missing {@code
     *     /projects/three.js} with its page instead of a 404
     */
    Answer resolve(String path, boolean wantsPage) throws IOException {
        if (root.singleFile().isPresent()) {
            return singleFile(root.singleFile().get());
        }
        // Check the access rules first, so that the response does not reveal which files exist in a forbidden
        // directory.
        Optional<Answer> refusal = refusal(path, root.trace(path));
        if (refusal.isPresent()) {
            return DocumentRoot.isHidden(path) ? NOT_FOUND : refusal.get();
        }
        Optional<Answer> script = settings.php().isPresent() ? script(path) : Optional.empty();
        if (script.isPresent()) {
            return script.get();
        }
        if (DocumentRoot.isHidden(path)) {
            // Names that start with a dot are hidden files and normally get a 404. However, /wiki/.NET cannot be a file
            // if there is no directory /wiki, so let the PHP application handle such a path as one of its routes.
            boolean isRoute =
                    hasFrontController() && !Files.exists(root.locate(path.substring(0, path.indexOf("/.") + 1)));
            return isRoute ? fallback() : NOT_FOUND;
        }
        Optional<Entry> found = root.find(path);
        if (found.isEmpty()) {
            Answer page = page(path);
            if (!page.equals(NOT_FOUND)) {
                return page;
            }
            return isSinglePage() && !wantsPage && MediaTypes.isAsset(path) ? NOT_FOUND : fallback();
        }
        Answer answer = found.get().isDirectory() ? directory(found.get()) : file(found.get(), "");
        // Do not run a script whose path is like /a.php/b.php, where a.php is a directory. As in nginx and Caddy, only
        // the first segment that ends in .php can name a script.
        return answer instanceof Script && path.contains(SCRIPT + "/") ? missingScript() : answer;
    }

    /**
     * Resolves the decoded path of an {@code X-Accel-Redirect} header.
     *
     * @return the file, 404 if it is missing, or 502 if the path is not in an internal directory
     */
    Answer internal(String path) throws IOException {
        SiteRules.Internal internal = settings.rules().internal().stream()
                .filter(directory -> RequestPath.isWithin(path, RequestPath.bytesOf(directory.path()), false))
                .max(Comparator.comparingInt(directory -> directory.path().length()))
                .orElse(null);
        if (internal == null) {
            return new Refusal(HttpResponseStatus.BAD_GATEWAY);
        }
        String rest = path.substring(RequestPath.bytesOf(internal.path()).length());
        if (rest.isEmpty() || DocumentRoot.isHidden(rest)) {
            return NOT_FOUND;
        }
        Entry file = (internal.location().isPresent()
                        ? root.withDirectory(internal.location().get()).findFile(rest)
                        : root.findFile(path))
                .orElse(null);
        return file == null || isSource(file) ? NOT_FOUND : new StaticFile(file.withPath(path), false);
    }

    /**
     * Returns the percent-encoded path of the index or fallback file that is served instead of {@code path}. For
     * example, {@code /index.html} may be served for {@code /}. Returns {@link LocalContent#NO_SUBSTITUTE} if there is
     * no such substitution.
     */
    String substitute(String path, Answer answer) {
        String served = path;
        if (answer instanceof StaticFile file) {
            served = file.file().path();
        } else if (answer instanceof Script script) {
            served = script.file().path() + script.pathInfo();
        }
        return served.equals(path) || root.singleFile().isPresent()
                ? LocalContent.NO_SUBSTITUTE
                : RequestPath.encode(served);
    }

    /**
     * Finds the PHP script that {@code path} names, such as {@code /index.php} in {@code /index.php/blog}. Only the
     * first segment that ends in .php is considered. Returns empty if there is no such segment, or if it names a
     * directory.
     */
    private Optional<Answer> script(String path) throws IOException {
        int at = (path + "/").indexOf(SCRIPT + "/");
        if (at < 0) {
            return Optional.empty();
        }
        String name = path.substring(0, at + SCRIPT.length());
        Optional<Entry> found = DocumentRoot.isHidden(name) ? Optional.empty() : root.find(name);
        if (found.isEmpty()) {
            return Optional.of(DocumentRoot.isHidden(path) || isRefusedLink(name) ? NOT_FOUND : missingScript());
        }
        return found.get().isDirectory()
                ? Optional.empty()
                : Optional.of(file(found.get(), path.substring(name.length())));
    }

    /** Returns whether a path was not found because it is a symbolic link that must not be followed. */
    private boolean isRefusedLink(String path) throws IOException {
        return root.find(path.substring(0, path.lastIndexOf('/') + 1)).isPresent()
                && Files.isSymbolicLink(root.locate(path));
    }

    /**
     * Answers a request for a missing PHP script with the site's fallback script or a 404.
     *
     * <p>Never pass the missing path to php-fpm. Given {@code /picture.jpg/x.php}, php-fpm shortens the path and runs
     * the picture as a script.
     */
    private Answer missingScript() throws IOException {
        return hasFrontController() ? fallback() : NOT_FOUND;
    }

    private Answer directory(Entry directory) throws IOException {
        boolean slash = directory.path().endsWith("/");
        boolean forbidden = false;
        for (String name : settings.index()) {
            Answer index = substituteFile(directory.path() + (slash ? "" : "/") + RequestPath.bytesOf(name));
            if (!(index instanceof Refusal)) {
                return slash ? index : new AddSlash();
            }
            forbidden |= index.equals(FORBIDDEN);
        }
        if (forbidden) {
            return FORBIDDEN;
        }
        Answer page = page(directory.path());
        if (!page.equals(NOT_FOUND)) {
            return page;
        }
        if (!settings.listing() && settings.fallback().isPresent()) {
            return fallback();
        }
        if (!slash) {
            return new AddSlash();
        }
        return settings.listing() ? new Listing(directory) : FORBIDDEN;
    }

    /** Finds {@code /note.html} for {@code /note}. A PHP application with its own routes keeps such paths. */
    private Answer page(String path) throws IOException {
        return path.endsWith("/") || hasFrontController() ? NOT_FOUND : substituteFile(path + LocalContent.PAGE_SUFFIX);
    }

    private Answer fallback() throws IOException {
        if (settings.fallback().isEmpty()) {
            return NOT_FOUND;
        }
        return substituteFile(RequestPath.bytesOf(settings.fallback().get()));
    }

    /** Resolves an index or fallback file, which is subject to the same rules as a file that is requested by name. */
    private Answer substituteFile(String path) throws IOException {
        Optional<Entry> found = root.findFile(path);
        return found.isEmpty() ? NOT_FOUND : file(found.get(), "");
    }

    private Answer singleFile(Entry file) {
        return file.realName().startsWith(".") ? NOT_FOUND : file(file, "");
    }

    private Answer file(Entry file, String pathInfo) {
        Optional<Answer> refusal = root.singleFile().isPresent() ? Optional.empty() : refusal(file);
        if (refusal.isPresent()) {
            return refusal.get();
        }
        if (settings.php().isPresent()
                && file.name().endsWith(SCRIPT)
                && file.realName().endsWith(SCRIPT)) {
            if (access.forbidsScript(file)) {
                root.report(FilesProblem.SCRIPT_NOT_RUN.of(arg("directory", settings.label())));
                return FORBIDDEN;
            }
            return new Script(file, pathInfo);
        }
        if (settings.php().isEmpty() && file.name().endsWith(SCRIPT)) {
            root.report(FilesProblem.PHP_NOT_CONFIGURED.of(arg("directory", settings.label())));
        }
        // Make browsers revalidate the HTML of a single-page application. A stale page would refer to scripts from an
        // old release.
        return isSource(file) ? NOT_FOUND : new StaticFile(file, isSinglePage() && MediaTypes.isPage(file.name()));
    }

    private boolean hasFrontController() {
        return settings.fallback().orElse("").endsWith(SCRIPT);
    }

    private boolean isSinglePage() {
        return MediaTypes.isPage(settings.fallback().orElse(""));
    }

    private Optional<Answer> refusal(Entry entry) {
        return refusal(entry.path(), entry.places());
    }

    private Optional<Answer> refusal(String path, List<Place> places) {
        if (access.isInternal(path, places)) {
            return Optional.of(NOT_FOUND);
        }
        return access.isDenied(path, places) ? Optional.of(FORBIDDEN) : Optional.empty();
    }

    /** Returns whether a client may see the contents of a file or directory. */
    boolean maySend(Entry entry) {
        return !DocumentRoot.isHidden(entry.path())
                && !isSource(entry)
                && refusal(entry).isEmpty();
    }

    private boolean isSource(Entry entry) {
        if (entry.isDirectory()) {
            return false;
        }
        String name = entry.name();
        String realName = entry.realName();
        return isSource(name) || (!realName.equals(name) && isSource(realName));
    }

    private boolean isSource(String name) {
        boolean matches = source.reset(name).find()
                || (settings.php().isPresent() && INCLUDED_SOURCE.matcher(name).find());
        return matches && !MediaTypes.isPartOfPage(name);
    }
}
