package io.scrimplb.app.routing.local;

import static io.scrimplb.testing.Patience.NEVER;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.scrimplb.app.files.server.FileServers;
import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.model.application.LocalTarget;
import io.scrimplb.app.model.application.SiteRules;
import io.scrimplb.app.model.problem.Problem;
import java.io.IOException;
import java.net.SocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** A directory {@code site} to serve, and files beside it and in it that no client may see. */
public final class TestSite implements AutoCloseable {

    /** In each file that no client may see. */
    public static final String SECRET = "SECRET";

    private final Path root;
    private final LocalApplications local;

    public TestSite(Path directory) throws IOException {
        root = Files.createDirectories(directory.resolve("site"));
        local = new LocalApplications(Optional.of((from, to) -> true), Optional.of(directory), TestSite::servers);
        for (String name : List.of(
                "../outside.txt",
                "../site-private/key",
                ".env",
                "sub/.git/config",
                ".well-known/.x",
                "config.php",
                "config.php.bak",
                "config.php~",
                "config.php.gz",
                "OLD.PHP",
                "page.phtml")) {
            write(name, SECRET);
        }
        write("index.html", "home");
        write("a.txt", "0123456789abcdefghijklmnopqrstuvwxyz");
        write("empty.txt", "");
        write("sub/b.txt", "b");
        write("docs/index.html", "docs");
        write(".well-known/security.txt", "contact");
        link("inside", "sub/b.txt");
        link("out", "../outside.txt");
        link("up", "..");
        link("sibling", "../site-private");
        link("absolute", directory.resolve("outside.txt").toString());
        link("loop", "loop");
        link("source.txt", "config.php");
        link("env.txt", ".env");
        link("repository", "sub/.git");
        link("a.txt.zst", ".env");
        link("a.txt.gz", "../outside.txt");
        link("a.txt.br", "config.php");
        link("sub/index.html", "../../outside.txt");
    }

    /** Opens file servers whose timeouts never expire. */
    static DirectoryServers servers(Optional<Path> state) {
        return new FileServers(state, NEVER, NEVER);
    }

    public Path root() {
        return root;
    }

    public Path write(String name, String content) throws IOException {
        Path file = root.resolve(name).normalize();
        Files.createDirectories(file.getParent());
        return Files.writeString(file, content, ISO_8859_1);
    }

    public void link(String name, String target) throws IOException {
        Files.createSymbolicLink(root.resolve(name), Path.of(target));
    }

    public LocalTarget.Directory settings(Optional<String> fallback, boolean listing, Optional<SocketAddress> php) {
        return new LocalTarget.Directory(
                root,
                List.of("index.php", "index.html"),
                fallback,
                listing,
                php.map(LocalTarget.Php::at),
                AllowedDirs.ANY,
                SiteRules.NONE);
    }

    /** Serves it with the defaults, and returns the port. */
    public int serve() {
        return serve(settings(Optional.empty(), false, Optional.empty()));
    }

    public int serve(LocalTarget target) {
        return serve(local, Map.of("site", target)).get("site");
    }

    /** Serves one target for each application name, and returns the ports by name. */
    static Map<String, Integer> serve(LocalApplications local, Map<String, LocalTarget> targets) {
        Set<LocalApplications.Served> all = new HashSet<>();
        targets.forEach((name, target) -> all.add(new LocalApplications.Served(name, target)));
        Map<String, Integer> ports = new HashMap<>();
        local.serve(all).forEach((served, port) -> ports.put(served.name(), port));
        return ports;
    }

    public boolean isFailing() {
        return !local.failing().isEmpty();
    }

    public List<String> problems() {
        return local.problems().stream().map(Problem::details).toList();
    }

    @Override
    public void close() {
        local.close();
    }
}
