package io.scrimplb.app.it.files;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.routing.local.RawHttp;
import io.scrimplb.app.routing.local.RawHttp.Reply;
import io.scrimplb.app.routing.local.TestSite;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Asks {@code files} and nginx for the same directory. nginx is told to hide what {@code files} hides by default. */
@Tag(Part.PROGRAMS)
class FilesBesideNginxIT {

    private static final String NGINX = """
            daemon off; master_process off; pid nginx.pid;
            events {}
            http {
              access_log off; absolute_redirect off; gzip_static on;
              client_body_temp_path t; proxy_temp_path t; fastcgi_temp_path t; uwsgi_temp_path t; scgi_temp_path t;
              types { text/html html; "text/plain; charset=utf-8" txt; text/css css; image/png png; }
              default_type application/octet-stream;
              server {
                listen 127.0.0.1:%d; root %s; disable_symlinks on from=$document_root;
                location ~ /\\.(?!well-known(/|$)) { return 404; }
                location ~* \\.(php|phtml) { return 404; }
              }
            }
            """;

    private static final String MODIFIED = "Sun, 09 Sep 2001 01:46:40 GMT";
    private static final String EARLIER = "Sun, 09 Sep 2001 01:46:39 GMT";
    private static final String LATER = "Sun, 09 Sep 2001 01:46:41 GMT";

    /** Stands for the ETag of /a.txt, which each server computes in its own way. */
    private static final String TAG = "{etag}";

    private static final List<String> PATHS = List.of(
            "/",
            "/?x=/../",
            "/a.txt",
            "/empty.txt",
            "/big.png",
            "/a%20b%2B%25.css",
            "/a%20b+%25.css",
            "/%C3%BC",
            "/docs",
            "/docs?x=1",
            "/docs/",
            "/docs/.",
            "/docs/..",
            "/bare",
            "/bare/",
            "/missing",
            "/missing/",
            "/a.txt/",
            "/a.txt/.",
            "/a.txt/x",
            "//a.txt",
            "/./a.txt",
            "/sub//b.txt",
            "/sub/../a.txt",
            "/missing/../a.txt",
            "/sub%2fb.txt",
            "/sub/%2e%2e/a.txt",
            "/%61.txt",
            "/A.TXT",
            "/a.txt.",
            "/a.txt%20",
            "/a.txt;x",
            "/a.txt%3f",
            "/..",
            "/../outside.txt",
            "/sub/../../outside.txt",
            "/%2e%2e/outside.txt",
            "/..%2foutside.txt",
            "/%2e%2e%2fsite-private/key",
            "/../site/a.txt",
            "/%252e%252e/outside.txt",
            "/%c0%ae%c0%ae/outside.txt",
            "/sub\\..\\..\\outside.txt",
            "/sub%5c..%5ca.txt",
            "/..;/outside.txt",
            "/.../a.txt",
            "/a.txt%00",
            "/a.txt%00.png",
            "/%",
            "/%2",
            "/%zz",
            "/%0a",
            "/%ff",
            "//etc/passwd",
            "/%2fetc/passwd",
            "/" + "x".repeat(300),
            "/.env",
            "/%2eenv",
            "/sub/.git/config",
            "/sub/../.env",
            "/.well-known/security.txt",
            "/.well-known/.x",
            "/.well-known/../.env",
            "/config.php",
            "/config.ph%70",
            "/config.php/",
            "/config.php.bak",
            "/OLD.PHP",
            "/up/outside.txt",
            "/sibling/key",
            "a.txt");

    private static final List<String> RANGES = List.of(
            "bytes=0-0",
            "bytes=0-",
            "bytes=5-9",
            "bytes=35-",
            "bytes=36-",
            "bytes=30-999",
            "bytes=-1",
            "bytes=-36",
            "bytes=-999",
            "bytes=-0",
            "bytes=9-5",
            "bytes=-",
            "bytes=",
            "bytes=x",
            "bytes=1-2-3",
            "bytes=--1",
            "bytes=5",
            "BYTES=1-2",
            "bytes= 1 - 2",
            "items=1-2",
            "bytes=0-1,4-5",
            "bytes=4-5, 0-1, -2",
            "bytes=0-1,99-",
            "bytes=0-1,x",
            "bytes=0-,0-",
            "bytes=0-5,3-8",
            "bytes=0-9223372036854775806",
            "bytes=99999999999999999999-",
            "bytes=100000-200000");

    private static final List<String> CONDITIONS = List.of(
            "If-None-Match: " + TAG,
            "If-None-Match: W/" + TAG,
            "If-None-Match: \"x\", " + TAG,
            "If-None-Match: \"x\"",
            "If-None-Match: *",
            "If-Match: " + TAG,
            "If-Match: W/" + TAG,
            "If-Match: \"x\"",
            "If-Match: *",
            "If-Modified-Since: " + MODIFIED,
            "If-Modified-Since: " + EARLIER,
            "If-Modified-Since: " + LATER,
            "If-Modified-Since: never",
            "If-Modified-Since: Sunday, 09-Sep-01 01:46:40 GMT",
            "If-Modified-Since: Sun Sep  9 01:46:40 2001",
            "If-None-Match: \"x\"\r\nIf-Modified-Since: " + MODIFIED,
            "If-Unmodified-Since: " + MODIFIED,
            "If-Unmodified-Since: " + EARLIER,
            "If-Unmodified-Since: " + LATER,
            "If-Range: " + TAG,
            "If-Range: W/" + TAG,
            "If-Range: \"x\"",
            "If-Range: " + MODIFIED,
            "If-Range: " + EARLIER,
            "If-Range: " + LATER);

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final SoftAssertions softly = new SoftAssertions();
    private int ours;
    private int nginx;

    @Test
    void bothGiveTheSameStatusAndBytes() throws Exception {
        TestSite site = rig.closing(new TestSite(directory));
        byte[] big = new byte[300_000];
        new Random(1).nextBytes(big);
        site.write("big.png", new String(big, ISO_8859_1));
        site.write("a b+%.css", "css");
        site.write("bare/x", "x");
        site.write("app.css", "plain");
        site.write("app.css.gz", "compressed");
        Files.writeString(Path.of(URI.create(site.root().toUri() + "%C3%BC")), "umlaut");
        Files.setLastModifiedTime(site.root().resolve("a.txt"), FileTime.fromMillis(1_000_000_000_000L));
        ours = site.serve();
        nginx = Ports.any();
        Path file = Files.writeString(directory.resolve("nginx.conf"), NGINX.formatted(nginx, site.root()));
        rig.installed(
                "nginx", "nginx", directory, Map.of(), "-p", directory + "/", "-e", "error.log", "-c", file.toString());
        Waiting.until("nginx answers", () -> RawHttp.ask(nginx, "GET /").status() == 200);

        for (String method : List.of("GET ", "HEAD ")) {
            for (String path : PATHS) {
                compare(method + path);
            }
            for (String range : RANGES) {
                compare(method + "/a.txt", "Range: " + range);
                compare(method + "/big.png", "Range: " + range);
            }
            compare(method + "/empty.txt", "Range: bytes=0-");
            for (String condition : CONDITIONS) {
                compare(method + "/a.txt", condition);
                compare(method + "/a.txt", condition, "Range: bytes=2-4");
            }
            for (String encoding : List.of("gzip", "gzip;q=0", "deflate, gzip", "br")) {
                compare(method + "/app.css", "Accept-Encoding: " + encoding);
            }
        }
        for (String method : List.of("POST", "PUT", "DELETE", "OPTIONS")) {
            compare(method + " /a.txt");
        }
        softly.assertAll();
    }

    private void compare(String request, String... headers) throws IOException {
        Reply own = ask(ours, request, headers);
        softly.assertThat(essence(own))
                .as("%s %s", request, List.of(headers))
                .isEqualTo(essence(ask(nginx, request, headers)));
        softly.assertThat(own.body()).doesNotContain(TestSite.SECRET);
    }

    private static Reply ask(int port, String request, String... headers) throws IOException {
        String tag = RawHttp.ask(port, "HEAD /a.txt").header("etag");
        return RawHttp.ask(
                port,
                request,
                Stream.of(headers).map(header -> header.replace(TAG, tag)).toArray(String[]::new));
    }

    /** Leaves out what each server words in its own way: the text of an error, and the boundary between parts. */
    private static List<Object> essence(Reply reply) {
        if (reply.status() >= 300) {
            return List.of(reply.status(), reply.header("location"), reply.header("content-range"));
        }
        String[] type = reply.header("content-type").split("; boundary=", 2);
        return List.of(
                reply.status(),
                type[0],
                reply.header("content-range"),
                reply.header("content-encoding"),
                reply.header("last-modified"),
                type.length == 1 ? reply.header("content-length") : "",
                type.length == 1
                        ? reply.body().hashCode()
                        : reply.body().replace(type[1], "").hashCode());
    }
}
