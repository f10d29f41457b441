package io.scrimplb.app.files.server;

import io.netty.handler.codec.http.HttpResponseStatus;
import io.scrimplb.app.core.config.LocalTarget;
import io.scrimplb.app.files.server.DocumentRoot.Entry;
import io.scrimplb.proxy.http.RequestPath;
import io.scrimplb.proxy.spec.LocalContent;
import java.io.IOException;
import java.util.Optional;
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
     * Matches .inc and .phar files. They are treated as source code if PHP is enabled, and as ordinary downloads
     * otherwise.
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

    private final LocalTarget.Directory settings;
    private final DocumentRoot root;

    Resolver(LocalTarget.Directory settings, DocumentRoot root) {
        this.settings = settings;
        this.root = root;
    }

    /**
     * Decides what to serve for a request.
     *
     * @param path the decoded request path; see {@link RequestPath#decoded}
     */
    Answer resolve(String path) throws IOException {
        Optional<Answer> script = settings.php().isPresent() ? script(path) : Optional.empty();
        if (script.isPresent()) {
            return script.get();
        }
        if (DocumentRoot.isHidden(path)) {
            return NOT_FOUND;
        }
        Optional<Entry> found = root.find(path);
        if (found.isEmpty()) {
            return fallback();
        }
        return found.get().isDirectory() ? directory(found.get()) : file(found.get(), "");
    }

    /**
     * Resolves the decoded path of an {@code X-Accel-Redirect} header.
     *
     * @return the file, 404 if it is missing, or 502 if the path is not in an internal directory
     */
    Answer internal(String path) throws IOException {
        return new Refusal(HttpResponseStatus.BAD_GATEWAY);
    }

    /**
     * Returns the percent-encoded path of the index or fallback file that is served instead of {@code path}. For
     * example, {@code /index.html} may be served for {@code /}. Returns {@link LocalContent#NO_SUBSTITUTE} if there is
     * no such substitution.
     */
    static String substitute(String path, Answer answer) {
        String served = path;
        if (answer instanceof StaticFile file) {
            served = file.file().path();
        } else if (answer instanceof Script script) {
            served = script.file().path() + script.pathInfo();
        }
        return served.equals(path) ? LocalContent.NO_SUBSTITUTE : RequestPath.encode(served);
    }

    /**
     * Finds the PHP script for a request path. For example, the script for {@code /index.php/blog} is {@code
     * /index.php}. Directories named {@code *.php} are skipped.
     *
     * <p>A missing script results in a 404. This prevents a request for {@code /picture.jpg/x.php} from executing an
     * uploaded picture.
     */
    private Optional<Answer> script(String path) throws IOException {
        String segments = path + "/";
        for (int at = segments.indexOf(SCRIPT + "/"); at >= 0; at = segments.indexOf(SCRIPT + "/", at + 1)) {
            String name = path.substring(0, at + SCRIPT.length());
            Optional<Entry> found = DocumentRoot.isHidden(name) ? Optional.empty() : root.find(name);
            if (found.isEmpty()) {
                return Optional.of(NOT_FOUND);
            }
            if (!found.get().isDirectory()) {
                return Optional.of(file(found.get(), path.substring(name.length())));
            }
        }
        return Optional.empty();
    }

    private Answer directory(Entry directory) throws IOException {
        boolean slash = directory.path().endsWith("/");
        for (String name : settings.index()) {
            Answer index = root.findFile(directory.path() + (slash ? "" : "/") + RequestPath.bytesOf(name))
                    .map(found -> file(found, ""))
                    .orElse(NOT_FOUND);
            if (!(index instanceof Refusal)) {
                return slash ? index : new AddSlash();
            }
        }
        if (!settings.listing() && settings.fallback().isPresent()) {
            return fallback();
        }
        if (!slash) {
            return new AddSlash();
        }
        return settings.listing() ? new Listing(directory) : new Refusal(HttpResponseStatus.FORBIDDEN);
    }

    private Answer fallback() throws IOException {
        if (settings.fallback().isEmpty()) {
            return NOT_FOUND;
        }
        return root.findFile(RequestPath.bytesOf(settings.fallback().get()))
                .map(found -> file(found, ""))
                .orElse(NOT_FOUND);
    }

    private Answer file(Entry file, String pathInfo) {
        if (settings.php().isPresent()
                && file.name().endsWith(SCRIPT)
                && file.realName().endsWith(SCRIPT)) {
            return new Script(file, pathInfo);
        }
        return maySend(file) ? new StaticFile(file, false) : NOT_FOUND;
    }

    /** Returns whether a client may see the contents of a file or directory. */
    boolean maySend(Entry entry) {
        return !DocumentRoot.isHidden(entry.path())
                && (entry.isDirectory() || !(isSource(entry.name()) || isSource(entry.realName())));
    }

    private boolean isSource(String name) {
        boolean matches = SOURCE.matcher(name).find()
                || (settings.php().isPresent() && INCLUDED_SOURCE.matcher(name).find());
        return matches && !MediaTypes.isPartOfPage(name);
    }
}
