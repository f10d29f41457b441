package io.scrimplb.app.it.files;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.scrimplb.app.it.rig.PhpFpm;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.routing.local.RawHttp;
import io.scrimplb.app.routing.local.RawHttp.Reply;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends the requests in {@code php-beside-nginx.txt} to nginx and to Scrimp LB, which share a directory and php-fpm, and
 * compares all CGI variables and the responses. The site is served once by the load balancer and once by a backend.
 */
@Tag(Part.PROGRAMS)
class PhpBesideNginxIT {

    private static final Path TABLE = Path.of("main/src/test/resources/php-beside-nginx.txt");

    /** Debian's FastCGI parameters, with the rules that correspond to {@link #APPLICATIONS}. */
    private static final String NGINX = """
            daemon off; master_process off; pid nginx.pid;
            events {}
            http {
              access_log off; absolute_redirect off;
              client_body_temp_path t; proxy_temp_path t; fastcgi_temp_path t; uwsgi_temp_path t; scgi_temp_path t;
              types { text/html html; image/png png; }
              map $http_x_area $realm { members Members; default off; }
              server {
                listen 127.0.0.1:%d; server_name site.test; root %s; index index.php index.html;
                auth_basic $realm; auth_basic_user_file users;
                location / { try_files $uri $uri/ /index.php$is_args$args; }
                location ^~ /staff/only { return 403; }
                location ^~ /private/ { internal; }
                location ~ /uploads/.*\\.php(/|$) { return 403; }
                location ~ \\.php(/|$) {
                  fastcgi_split_path_info ^(.+?\\.php)(/.*)$;
                  set $path_info $fastcgi_path_info;
                  try_files $fastcgi_script_name /index.php$is_args$args;
                  include /etc/nginx/fastcgi.conf;
                  fastcgi_param PATH_INFO $path_info;
                  fastcgi_pass %s;
                }
              }
            }
            """;

    private static final String APPLICATIONS = """
            [
            { "name": "no-rules-%1$d", "listen-port": %1$d, "files": { "dir": "%2$s", "php": "%3$s" } },
            { "name": "site-%1$d", "listen-port": %1$d, "domains": ["site.test"], "body-bytes": "1m",
              "files": { "dir": "%2$s", "php": "%3$s", "fallback": "/index.php",
                         "no-scripts-in": ["uploads"], "internal": ["/private"] },
              "filters": [ { "when": { "paths": ["/staff/only"] }, "respond": { "status": 403 } },
                           { "when": { "headers": { "X-Area": "members" } }, "auth": { "users": { "anna": "%4$s" } } } ] }
            ]
            """;

    /** The hash of the password "secret". */
    private static final String HASH = "$2b$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW";

    private static final String PRINT_VARIABLES = """
            <?php
            header('Content-Type: application/x-variables');
            $all = $_SERVER + ['input' => file_get_contents('php://input'), 'form' => http_build_query($_POST)];
            foreach ($all as $name => $value) echo $name, '=', addcslashes($value, "\\0..\\37\\177..\\377"), "\\n";
            """;

    private static final String SEND_HEADERS = """
            <?php
            foreach (array_filter(explode('&', $_SERVER['QUERY_STRING'])) as $line) header(urldecode($line), false);
            header('X-Script: yes');
            echo 'from the script';
            """;

    private static final Set<String> NOT_COMPARED = Set.of(
            // These name the server or the time.
            "SERVER_SOFTWARE",
            "REQUEST_TIME",
            "REQUEST_TIME_FLOAT",
            "server",
            "date",
            // Each server chooses its own framing.
            "connection",
            "transfer-encoding",
            "content-length",
            // Only Scrimp LB compresses text by default.
            "vary",
            // The load balancer adds its forwarding headers to every request.
            "HTTP_X_FORWARDED_FOR",
            "HTTP_X_FORWARDED_HOST",
            "HTTP_X_FORWARDED_PORT",
            "HTTP_X_FORWARDED_PROTO",
            "HTTP_X_REAL_IP",
            "HTTP_X_REQUEST_ID",
            "HTTP_CDN_LOOP");

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    /**
     * A row of the table.
     *
     * @param differences the expected differences, each in the form {@code NAME: ours <> nginx}
     */
    private record Row(String request, List<String> differences) {}

    @Test
    void variablesAndResponsesDifferOnlyWhereTheTableSaysSo() throws Exception {
        Path root = createSite();
        String php = PhpFpm.start(rig, directory);
        int nginx = startNginx(root, php);
        int direct = Ports.listen();
        int throughBackend = Ports.listen();
        JsonNode own = new ObjectMapper().readTree(APPLICATIONS.formatted(direct, root, php, HASH));
        JsonNode announced = new ObjectMapper().readTree(APPLICATIONS.formatted(throughBackend, root, php, HASH));
        Site site = new Site(rig, directory);
        site.balancer(config -> config.putObject("load-balancer-config").set("static-backends", own));
        Path backend =
                site.backendFile(config -> config.putObject("backend-config").set("applications", announced));
        rig.scrimp("backend", "-c", backend.toString()).start();
        for (int port : List.of(nginx, direct, throughBackend)) {
            Waiting.until(
                    "port " + port + " answers",
                    () -> RawHttp.ask(port, "GET /").status() == 200);
        }

        SoftAssertions softly = new SoftAssertions();
        for (Row row : readTable()) {
            Map<String, String> expected = observe(nginx, row.request());
            for (int port : List.of(direct, throughBackend)) {
                softly.assertThat(differences(observe(port, row.request()), expected))
                        .as("%s, served by the %s", row.request(), port == direct ? "load balancer" : "backend")
                        .isEqualTo(row.differences());
            }
        }
        softly.assertAll();
    }

    private Path createSite() throws IOException {
        Path root = directory.toRealPath().resolve("site");
        for (String name : List.of(
                "index.php",
                "env.php",
                "a b+.php",
                "sub/index.php",
                "dir.php/index.php",
                "uploads/d/index.php",
                "sub/uploads/shell.php",
                "sub/index.html",
                "html/index.html",
                "bare/a.png",
                "uploads/a.png",
                "private/a.png",
                "private/a b.png",
                "closed/a.png",
                ".env",
                "env.php.bak",
                "OLD.PHP")) {
            Files.createDirectories(root.resolve(name).getParent());
            Files.writeString(root.resolve(name), name.endsWith(".php") ? PRINT_VARIABLES : "the file " + name);
        }
        Files.writeString(root.resolve("closed/.htaccess"), "Require all denied\n");
        Files.writeString(root.resolve("send.php"), SEND_HEADERS);
        Files.writeString(root.resolve("empty.php"), "");
        Files.writeString(root.resolve("fatal.php"), "<?php missing();");
        Files.writeString(root.resolve("warning.php"), "<?php error_log('a warning'); echo 'done';");
        Files.writeString(root.resolve("early.php"), "<?php echo 'sent'; fastcgi_finish_request(); echo 'not sent';");
        Files.writeString(root.resolve("large.php"), "<?php echo implode(' ', range(1, 200000));");
        return root;
    }

    private int startNginx(Path root, String php) throws IOException {
        int port = Ports.any();
        Files.writeString(directory.resolve("users"), "anna:" + HASH + "\n");
        Path file = Files.writeString(directory.resolve("nginx.conf"), NGINX.formatted(port, root, php));
        rig.installed(
                "nginx", "nginx", directory, Map.of(), "-p", directory + "/", "-e", "error.log", "-c", file.toString());
        return port;
    }

    private static List<Row> readTable() throws IOException {
        List<Row> rows = new ArrayList<>();
        for (String line : Files.readAllLines(TABLE, ISO_8859_1)) {
            if (line.startsWith(" ")) {
                rows.get(rows.size() - 1).differences().add(line.strip());
            } else if (!line.isEmpty() && !line.startsWith("#")) {
                rows.add(new Row(line, new ArrayList<>()));
            }
        }
        return rows;
    }

    /** Returns the status, the headers, and either the variables or the body of the response. */
    private Map<String, String> observe(int port, String request) throws IOException {
        Reply reply = send(port, request);
        Map<String, String> seen = new TreeMap<>(reply.headers());
        seen.put("status", Integer.toString(reply.status()));
        if (reply.header("content-type").equals("application/x-variables")) {
            for (String line : reply.body().lines().toList()) {
                String[] variable =
                        line.replace(directory.toRealPath() + "/site", "ROOT").split("=", 2);
                seen.put(variable[0], variable[1]);
            }
        } else if (reply.status() < 300 || seen.containsKey("x-script")) {
            seen.put("body", reply.body());
        } else {
            // Each server has its own error pages.
            seen.keySet().retainAll(Set.of("status", "location", "content-range"));
        }
        seen.keySet().removeAll(NOT_COMPARED);
        // nginx names its socket, whereas we name the port of the requested URL.
        seen.replace("SERVER_PORT", Integer.toString(port), "80");
        seen.computeIfPresent("REMOTE_PORT", (name, value) -> value.replaceAll("[1-9][0-9]+", "a port"));
        seen.computeIfPresent("etag", (name, value) -> seen.containsKey("x-script") ? value : "a tag");
        return seen;
    }

    private static Reply send(int port, String request) throws IOException {
        String[] headAndBody = request.split(" \\|\\| ", 2);
        List<String> lines = new ArrayList<>(List.of(headAndBody[0].split(" \\| ", -1)));
        String methodAndTarget = lines.remove(0);
        try (RawHttp client = new RawHttp(port)) {
            client.begin(methodAndTarget, lines.toArray(String[]::new));
            if (headAndBody.length == 2) {
                client.send(headAndBody[1].translateEscapes());
            }
            Reply reply = request.startsWith("HEAD ") ? client.head() : client.reply();
            return reply.status() == 100 ? client.reply() : reply;
        }
    }

    /** Lists the differences. If the status or the script differs, the other differences follow from that and are left out. */
    private static List<String> differences(Map<String, String> ours, Map<String, String> nginx) {
        Set<String> names = new TreeSet<>(ours.keySet());
        names.addAll(nginx.keySet());
        names.removeIf(name -> Objects.equals(ours.get(name), nginx.get(name)));
        Stream.of("status", "SCRIPT_FILENAME")
                .filter(names::contains)
                .findFirst()
                .ifPresent(cause -> names.retainAll(Set.of(cause)));
        return names.stream()
                .map(name -> name + ": " + show(ours, name) + " <> " + show(nginx, name))
                .toList();
    }

    private static String show(Map<String, String> seen, String name) {
        return seen.containsKey(name) ? "'" + seen.get(name) + "'" : "unset";
    }
}
