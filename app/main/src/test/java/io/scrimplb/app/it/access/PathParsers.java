package io.scrimplb.app.it.access;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.scrimplb.app.it.rig.PhpFpm;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Applications in Node, Python, Java and PHP that pass the target of each request to the parsers of their standard library. They report
 * the resulting paths in the header {@link #HEADER}, in hexadecimal and separated by commas.
 */
final class PathParsers {
    static final String HEADER = "x-paths";

    private static final String NODE = """
            const url = require('url'), path = require('path');
            const parsers = [t => new URL(t, 'http://h').pathname, t => url.parse(t).pathname];
            const steps = [p => p, decodeURIComponent, p => path.posix.normalize(decodeURIComponent(p)),
                           p => path.win32.normalize(decodeURIComponent(p)).replaceAll('\\\\', '/'),
                           p => new URL(decodeURIComponent(p), 'http://h').pathname];
            const server = require('http').createServer((request, response) => {
              const paths = new Set();
              for (const parse of parsers) for (const step of steps) {
                try { paths.add(Buffer.from(step(parse(request.url))).toString('hex')); } catch (invalid) {}
              }
              response.writeHead(200, {'x-paths': [...paths].join(','), 'content-length': 0}).end();
            });
            server.keepAliveTimeout = 0;
            server.listen(0, '127.0.0.1', () => require('fs').writeFileSync('node.port', server.address().port + '\\n'));
            """;

    private static final String PYTHON = """
            import posixpath, socketserver
            from urllib.parse import unquote, urljoin, urlparse, urlsplit
            PARSERS = [lambda t: urlsplit(t).path, lambda t: urlparse(t).path, lambda t: urlsplit(urljoin('http://h/', t)).path]
            class Handler(socketserver.StreamRequestHandler):
                def handle(self):
                    for line in self.rfile:
                        while self.rfile.readline().strip():
                            pass
                        paths = set()
                        for parse in PARSERS:
                            try:
                                path = parse(line.split()[1].decode('latin-1'))
                            except ValueError:
                                continue
                            if path:
                                once = unquote(path)
                                paths |= {path, once, posixpath.normpath(once), posixpath.normpath(unquote(once))}
                        found = ','.join(path.encode().hex() for path in paths)
                        self.wfile.write(f'HTTP/1.1 200 OK\\r\\nx-paths: {found}\\r\\nContent-Length: 0\\r\\n\\r\\n'.encode())
            server = socketserver.ThreadingTCPServer(('127.0.0.1', 0), Handler)
            with open('python.port', 'w') as file:
                print(server.server_address[1], file=file)
            server.serve_forever()
            """;

    /**
     * Reports the script that runs, and the paths that a front controller could route by. A framework removes the base
     * path that it finds in SCRIPT_NAME. A simpler router removes only the prefix that its operator has configured.
     */
    private static final String PHP = """
            <?php
            $script = substr($_SERVER['SCRIPT_FILENAME'], strlen($_SERVER['DOCUMENT_ROOT']));
            $name = $_SERVER['SCRIPT_NAME'];
            $configured = str_ends_with($_SERVER['SERVER_NAME'], '-mounted.test') ? '/m' : '';
            $detected = str_ends_with($name, $script) ? substr($name, 0, -strlen($script)) : $configured;
            $paths = [$script];
            foreach ([$configured, $detected] as $base) {
                $uri = $_SERVER['REQUEST_URI'];
                $path = (string) parse_url(str_starts_with($uri, "$base/") ? substr($uri, strlen($base)) : $uri, PHP_URL_PATH);
                array_push($paths, $path, rawurldecode($path));
            }
            header('x-paths: ' . implode(',', array_map('bin2hex', $paths)));
            """;

    /** The last one removes parameters first, as servlet containers do. */
    private static final List<UnaryOperator<String>> JAVA = List.of(
            target -> URI.create(target).getPath(),
            target -> URI.create(target).normalize().getPath(),
            target -> URI.create("http://h/").resolve(target).getRawPath(),
            target -> Path.of(URI.create(target).getPath()).normalize().toString(),
            target -> Path.of(URI.create("http://h" + target.replaceAll(";[^/?]*", ""))
                            .getPath())
                    .normalize()
                    .toString());

    private PathParsers() {}

    /** Starts them, and returns the keys that lead an application to each, by the name of the language. */
    static Map<String, String> start(Rig rig, Path directory) throws IOException {
        rig.installed("node", "nodejs", directory, Map.of(), "--no-deprecation", write(directory, "paths.js", NODE));
        rig.installed("python3", "python3", directory, Map.of(), write(directory, "paths.py", PYTHON));
        Path site = directory.resolve("site");
        for (String name : List.of("/index.php", "/admin.php", "/admin/index.php", "/api/index.php")) {
            write(site, name.substring(1), PHP);
        }
        // A static file contains its own path.
        for (String name : List.of("/a.css", "/admin/a.css", "/api/a.css", "/x/index.html")) {
            write(site, name.substring(1), name);
        }
        TestEndpoint java = rig.closing(TestEndpoint.of((request, in, out) -> out.write(
                ("HTTP/1.1 200 OK\r\n" + HEADER + ": " + readInJava(request.target()) + "\r\nContent-Length: 0\r\n\r\n")
                        .getBytes(ISO_8859_1))));

        Map<String, String> targets = new LinkedHashMap<>();
        targets.put(
                "php",
                "'files': {'dir': '%s', 'fallback': '/index.php', 'php': '%s'}"
                        .formatted(site, PhpFpm.start(rig, directory)));
        targets.put("node", address(awaitPort(directory.resolve("node.port"))));
        targets.put("python", address(awaitPort(directory.resolve("python.port"))));
        targets.put("java", address(java.port()));
        return targets;
    }

    /** The paths in a value of {@link #HEADER}. A parser that has found no path is left out. */
    static List<String> paths(String header) {
        return Stream.of(header.split(","))
                .filter(hex -> !hex.isEmpty())
                .map(hex -> new String(HexFormat.of().parseHex(hex), UTF_8))
                .toList();
    }

    private static String readInJava(String target) {
        List<String> paths = new ArrayList<>();
        for (UnaryOperator<String> parser : JAVA) {
            try {
                paths.add(HexFormat.of().formatHex(parser.apply(target).getBytes(UTF_8)));
            } catch (IllegalArgumentException refused) {
                // An application would answer 400.
            }
        }
        return String.join(",", paths);
    }

    private static String write(Path directory, String name, String content) throws IOException {
        Path file = directory.resolve(name);
        Files.createDirectories(file.getParent());
        return Files.writeString(file, content).toString();
    }

    private static int awaitPort(Path file) throws IOException {
        Waiting.until(file + " is written", () -> Files.readString(file).endsWith("\n"));
        return Integer.parseInt(Files.readString(file).strip());
    }

    private static String address(int port) {
        return "'address': '127.0.0.1:" + port + "'";
    }
}
