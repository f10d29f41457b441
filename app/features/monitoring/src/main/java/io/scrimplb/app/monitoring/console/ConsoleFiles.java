package io.scrimplb.app.monitoring.console;

import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.Resource;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;

/**
 * Serves the console's static files. No login is needed, because all sensitive data comes from the API. Thread-safe.
 */
public final class ConsoleFiles {
    static final String PAGE = "index.html";
    private static final String PREACT =
            "/META-INF/resources/webjars/preact/" + version("org.webjars.npm/preact") + "/";
    private static final String HTM = "/META-INF/resources/_static/htm/" + version("org.mvnpm/htm") + "/";

    /**
     * The Content Security Policy. The console may load resources only from its own origin. It may not use inline
     * scripts, inline styles or a {@code <base>} element, and may not be embedded in a frame.
     */
    private static final String POLICY = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self';"
            + " img-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

    private static final String SCRIPT = "text/javascript; charset=utf-8";
    private static final String STYLE = "text/css; charset=utf-8";

    /** Maps each file name in a request to its content type and resource path. */
    static final Map<String, ConsoleFile> FILES = Map.ofEntries(
            script("main.js"),
            script("api.js"),
            script("format.js"),
            script("ui.js"),
            script("changes.js"),
            script("unsaved.js"),
            script("actions.js"),
            script("overview.js"),
            script("facts.js"),
            script("titles.js"),
            script("applications.js"),
            script("application.js"),
            script("cache.js"),
            script("editor.js"),
            script("editor-move.js"),
            script("editor-plan.js"),
            script("editor-refusal.js"),
            script("editor-route.js"),
            script("editor-settings.js"),
            script("editor-command.js"),
            script("settings.js"),
            script("setting-words.js"),
            script("containers.js"),
            script("source.js"),
            script("wildcards.js"),
            script("uploads.js"),
            script("closed.js"),
            script("machines.js"),
            script("remote-command.js"),
            script("requests.js"),
            script("request-summary.js"),
            script("events.js"),
            script("lists.js"),
            script("tokens.js"),
            script("charts.js"),
            script("flow.js"),
            Map.entry("console.css", new ConsoleFile(STYLE, "console.css")),
            Map.entry("icon.svg", new ConsoleFile("image/svg+xml", "icon.svg")),
            Map.entry("preact.js", new ConsoleFile(SCRIPT, PREACT + "dist/preact.umd.js")),
            Map.entry("hooks.js", new ConsoleFile(SCRIPT, PREACT + "hooks/dist/hooks.umd.js")),
            Map.entry("htm.js", new ConsoleFile(SCRIPT, HTM + "dist/htm.umd.js")));

    private ConsoleFiles() {}

    /** @param place name of the resource, relative to this package unless it begins with a slash */
    record ConsoleFile(String type, String place) {
        byte[] read() throws IOException {
            try (InputStream in = ConsoleFiles.class.getResourceAsStream(place)) {
                if (in == null) {
                    throw new FileNotFoundException(place + " is not in the jar");
                }
                return in.readAllBytes();
            }
        }
    }

    public static List<Resource> resources() {
        ConsoleFile page = new ConsoleFile("text/html; charset=utf-8", PAGE);
        return List.of(
                new Resource("GET", "/", Access.PUBLIC, request -> reply(page)),
                new Resource("GET", "/console/{file}", Access.PUBLIC, request -> {
                    ConsoleFile file = FILES.get(request.variable("file"));
                    return file == null ? Reply.text(404, "the console has no such file") : reply(file);
                }));
    }

    private static Reply reply(ConsoleFile file) throws IOException {
        return Reply.of(file.type(), file.read()).with("Content-Security-Policy", POLICY);
    }

    /** Returns the version of a library in the jar, given as {@code GROUP/ARTIFACT}. It is part of its files' paths. */
    private static String version(String library) {
        String place = "/META-INF/maven/" + library + "/pom.properties";
        try (InputStream in = Objects.requireNonNull(ConsoleFiles.class.getResourceAsStream(place), place)) {
            Properties properties = new Properties();
            properties.load(in);
            return Objects.requireNonNull(properties.getProperty("version"), place);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Map.Entry<String, ConsoleFile> script(String name) {
        return Map.entry(name, new ConsoleFile(SCRIPT, name));
    }
}
