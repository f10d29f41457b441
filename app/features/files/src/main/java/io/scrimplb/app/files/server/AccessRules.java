package io.scrimplb.app.files.server;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.files.catalogue.FilesProblem;
import io.scrimplb.app.files.server.DocumentRoot.Entry;
import io.scrimplb.app.files.server.DocumentRoot.Place;
import io.scrimplb.app.model.application.PathText;
import io.scrimplb.app.model.application.SiteRules;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.proxy.http.RequestPath;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * Checks one request against a site's {@code .htaccess} files and its {@code internal} and {@code no-scripts-in}
 * settings. Both symlinks and their targets are checked, so a symlink cannot bypass the rules.
 */
final class AccessRules {

    /**
     * Maximum number of directories whose {@code .htaccess} rules are cached during one request. Normally, only a
     * directory listing reaches this limit.
     */
    private static final int MAX_REMEMBERED = 16;

    private final SiteRules rules;
    private final DocumentRoot root;
    private final String method;
    private final Map<Path, Problem> unsupported = new HashMap<>();
    private final Map<Path, Htaccess> remembered = new HashMap<>();

    /** The real paths of the directories that the settings name, so that a listing resolves each only once. */
    private final Map<Path, Optional<Path>> realDirectories = new HashMap<>();

    AccessRules(SiteRules rules, DocumentRoot root, String method) {
        this.method = method;
        this.rules = rules;
        this.root = root;
    }

    /** Returns whether a path is in an internal directory. */
    boolean isInternal(String path, List<Place> places) {
        for (SiteRules.Internal internal : rules.internal()) {
            String prefix = RequestPath.bytesOf(internal.path());
            if (RequestPath.isWithin(path, prefix, false)
                    || passesThrough(places, internal.location().orElse(root.locate(prefix)))) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether {@code no-scripts-in} keeps a script from running. */
    boolean forbidsScript(Entry script) {
        List<Place> places = script.places();
        for (String directory : rules.noScriptsIn()) {
            boolean anyDepth = !directory.isEmpty() && !directory.startsWith("/");
            String path = (anyDepth ? "/" : "") + RequestPath.bytesOf(directory);
            if (RequestPath.isWithin(script.path(), path, true) || passesThrough(places, root.locate(path))) {
                return true;
            }
            if (anyDepth
                    && (isBelow(script.path(), path)
                            || places.stream().anyMatch(place -> isBelow(root.relativize(place.file()), path)))) {
                return true;
            }
        }
        return false;
    }

    private static boolean isBelow(String path, String directory) {
        return path.toLowerCase(Locale.ROOT).contains(directory.toLowerCase(Locale.ROOT) + "/");
    }

    /**
     * Returns whether a request leads into {@code directory}, either directly or through a symlink. Always returns
     * false if {@code directory} is the document root or one of its parents.
     */
    private boolean passesThrough(List<Place> places, Path directory) {
        return realDirectories
                .computeIfAbsent(directory, this::resolveBelowRoot)
                .filter(real -> places.stream().anyMatch(place -> place.file().startsWith(real)))
                .isPresent();
    }

    private Optional<Path> resolveBelowRoot(Path directory) {
        try {
            return Optional.of(directory.toRealPath())
                    .filter(real -> !root.locate("/").startsWith(real));
        } catch (IOException unreachable) {
            return Optional.empty();
        }
    }

    /** Returns whether an {@code .htaccess} file denies access. The file that was asked for need not exist. */
    boolean isDenied(String path, List<Place> places) {
        Place last = places.get(places.size() - 1);
        for (Place place : places) {
            Htaccess access = rulesAt(place);
            if (!access.isEmpty()
                    && access.denies(
                            place.isDirectoryLink() ? last.name() : place.name(),
                            List.of(path, requestPath(last.directory()) + last.name()))) {
                unsupported.forEach((directory, problem) -> {
                    if (place.directory().startsWith(directory)) {
                        root.report(problem);
                    }
                });
                return true;
            }
        }
        return false;
    }

    /** Returns the rules that apply to a place. There are none outside the permitted directories. */
    private Htaccess rulesAt(Place place) {
        Htaccess known = remembered.get(place.directory());
        if (known != null && known.isEmpty()) {
            return known;
        }
        return root.contains(place.file()) ? htaccess(place.directory()) : Htaccess.NONE;
    }

    /** Returns the rules of a directory together with the rules that it inherits. */
    private Htaccess htaccess(Path directory) {
        Deque<Path> unread = new ArrayDeque<>();
        Optional<Path> next = Optional.of(directory);
        while (next.isPresent() && !remembered.containsKey(next.get())) {
            unread.push(next.get());
            next = root.parent(next.get());
        }
        Htaccess access = next.map(remembered::get).orElse(Htaccess.NONE);
        for (Path accessFile : unread) {
            try {
                HtaccessParser.Result file = HtaccessParser.read(accessFile, method);
                file.problem(accessFile).ifPresent(problem -> unsupported.put(accessFile, problem));
                if (!file.access().isEmpty()) {
                    access = access.with(file.access(), requestPath(accessFile));
                }
            } catch (IOException e) {
                root.report(FilesProblem.HTACCESS_UNREADABLE.of(
                        arg("directory", PathText.printable(accessFile)), arg("error", IoErrorText.text(e))));
                access = Htaccess.BROKEN;
            }
            if (remembered.size() < MAX_REMEMBERED) {
                remembered.put(accessFile, access);
            }
        }
        return access;
    }

    private String requestPath(Path directory) {
        return RequestPath.bare(root.relativize(directory)) + "/";
    }
}
