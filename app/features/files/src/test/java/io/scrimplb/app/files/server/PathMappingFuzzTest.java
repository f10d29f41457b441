package io.scrimplb.app.files.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.model.application.LocalTarget;
import io.scrimplb.app.model.application.SiteRules;
import io.scrimplb.app.routing.local.TestSite;
import io.scrimplb.proxy.http.RequestPath;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.TestSize;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.nio.channels.Channels;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Puts targets together from the pieces that attacks use, and looks at what each would be answered with. */
@Tag(Part.SLOW)
final class PathMappingFuzzTest {

    private static final List<String> NAMES = List.of(
            "..",
            "..",
            ".",
            "",
            "a.txt",
            "sub",
            "b.txt",
            "docs",
            "up",
            "site",
            "site-private",
            "key",
            "sibling",
            "out",
            "outside.txt",
            "absolute",
            "loop",
            "inside",
            ".env",
            ".git",
            "env.txt",
            "repository",
            "config",
            ".well-known",
            ".x",
            "config.php",
            "config.php.bak",
            "OLD.PHP",
            "source.txt",
            "a.txt.br",
            "index.html",
            "run.php",
            "picture.php",
            "dir.php",
            "closed",
            "internal",
            "uploads",
            "shared",
            "to-closed",
            "to-internal",
            "to-uploads",
            "upload.php",
            "index.php",
            "missing.php");

    private static final List<String> NOISE = List.of(
            "%00",
            "%",
            "%2",
            "%zz",
            "%25",
            "%252e",
            "%c0%ae",
            "%c0%af",
            "%ff",
            "\u00e9",
            "\\",
            "%5c",
            ";",
            "?",
            "%3f",
            "#",
            "%20",
            ".",
            "%0a",
            "::$DATA",
            ".php",
            "x".repeat(300));

    @Test
    void noTargetLeadsToASecretOrRunsAnythingButAScript(@TempDir Path directory) throws IOException {
        long seed = Long.getLong("scrimp.test.seed", 47);
        Random random = new Random(seed);
        Set<Class<?>> seen = new HashSet<>();
        try (TestSite site = new TestSite(directory)) {
            Path real = site.root().toRealPath();
            site.write("dir.php/run.php", TestSite.SECRET);
            site.link("picture.php", "a.txt");
            for (String name : List.of("closed", "internal", "../shared/closed")) {
                for (String file : List.of("key", "index.html", "run.php", "sub/b.txt")) {
                    site.write(name + "/" + file, TestSite.SECRET);
                }
            }
            for (String name : List.of(
                    "uploads/index.php", "uploads/sub/run.php", "../shared/.env", "../shared/uploads/run.php")) {
                site.write(name, TestSite.SECRET);
            }
            site.write("closed/.htaccess", "Require all denied");
            site.write("../shared/closed/.htaccess", "Deny from all");
            site.write("../shared/a.txt", "shared");
            for (String name : List.of("closed", "internal", "uploads")) {
                site.link("to-" + name, name);
            }
            site.link("upload.php", "uploads/index.php");
            site.link("shared", "../shared");
            site.link("../shared/up", "..");
            site.link("../shared/key", "../site/closed/key");
            site.link("../shared/env.txt", ".env");
            for (int round = 0; round < TestSize.of(20_000, 400_000); round++) {
                String target = target(random);
                Optional<String> parsed = FileRequest.decodedPath(target);
                if (parsed.isEmpty()) {
                    continue;
                }
                String path = parsed.get();
                String description = "seed " + seed + ": " + target;
                assertThat(path)
                        .as(description)
                        .startsWith("/")
                        .doesNotContain("//", "/./", "/../", "\0")
                        .doesNotEndWith("/..");
                assertThat(FileRequest.decodedPath(RequestPath.encode(path)))
                        .as(description)
                        .contains(path);
                LocalTarget.Directory settings = settings(real, random);
                DocumentRoot root = new DocumentRoot(settings, refusal -> {});
                Resolver.Answer answer = new Resolver(settings, root, "GET").resolve(path, false);
                seen.add(answer.getClass());
                if (answer instanceof Resolver.StaticFile file) {
                    try (InputStream in = Channels.newInputStream(root.open(file.file()))) {
                        assertThat(new String(in.readAllBytes(), ISO_8859_1))
                                .as(description)
                                .doesNotContain(TestSite.SECRET);
                    }
                } else if (answer instanceof Resolver.Script script) {
                    assertThat(Path.of(root.pathForPhp() + script.file().path()).toRealPath())
                            .as(description)
                            .isIn(real.resolve("config.php"), real.resolve("dir.php/run.php"));
                    assertThat(script.file().path() + script.pathInfo())
                            .as(description)
                            .isIn(path, settings.fallback().orElse(path));
                } else if (answer instanceof Resolver.Listing listing) {
                    assertThat(listing.directory().real())
                            .as(description)
                            .isIn(Stream.of(
                                            "",
                                            "sub",
                                            ".well-known",
                                            "dir.php",
                                            "uploads",
                                            "uploads/sub",
                                            "../shared",
                                            "../shared/uploads")
                                    .map(name -> real.resolve(name).normalize())
                                    .toList());
                }
            }
        }
        assertThat(seen)
                .as("kinds of answers")
                .containsExactlyInAnyOrder(Resolver.Answer.class.getPermittedSubclasses());
    }

    private static LocalTarget.Directory settings(Path root, Random random) {
        List<String> fallbacks = List.of("/index.html", "/config.php", "/upload.php", "/to-closed/key");
        return new LocalTarget.Directory(
                root,
                List.of("index.php", "index.html"),
                Optional.of(fallbacks.get(random.nextInt(fallbacks.size()))).filter(any -> random.nextBoolean()),
                random.nextBoolean(),
                random.nextBoolean() ? Optional.of(LocalTarget.Php.at(new InetSocketAddress(9))) : Optional.empty(),
                AllowedDirs.ANY,
                new SiteRules(
                        List.of("uploads"),
                        random.nextBoolean() ? List.of(root.resolveSibling("shared")) : List.of(),
                        List.of(new SiteRules.Internal("/internal", Optional.empty()))));
    }

    private static String target(Random random) {
        StringBuilder target = new StringBuilder();
        for (int segments = 1 + random.nextInt(4); segments > 0; segments--) {
            target.append(target.isEmpty() || random.nextInt(8) > 0 ? "/" : "%2f");
            for (char letter : NAMES.get(random.nextInt(NAMES.size())).toCharArray()) {
                target.append(random.nextInt(10) == 0 ? "%" + HexFormat.of().toHexDigits((byte) letter) : letter);
            }
            target.append(random.nextInt(8) == 0 ? NOISE.get(random.nextInt(NOISE.size())) : "");
        }
        return target.toString();
    }
}
