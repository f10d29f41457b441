package io.scrimplb.app.platform.process.state;

import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the secrets whose change by hand a restore undoes. It compares text, because the files may be YAML, JSON or
 * environment files, and need not be valid. Stateless.
 */
public final class ChangedSecrets {
    /** A key such as {@code cluster-secret} or {@code SCRIMP_ADMIN_TOKEN_FILE}, and its value. */
    private static final Pattern SETTING =
            Pattern.compile("(?im)(?<![\\w-])([\\w-]*(?:secret|token)(?:_file)?)[\"']? *[:=]\\s*[\"']?([^\"'\\r\\n]*)");

    private static final Pattern COMMENT = Pattern.compile("(?m)(?:^|[ \\t])(?:#|//).*");

    /** The name of a file whose whole content is a secret. */
    private static final Pattern SECRET_FILE = Pattern.compile("(?i).*(?:secret|token)(?:\\.txt|\\.key)?");

    /** The directories that nobody edits by hand. A restore keeps the rotations that it finds there. */
    private static final Pattern MAINTAINED = Pattern.compile("(?:.*/)?(?:(?:backend-)?credentials|"
            + SavedStates.DIRECTORY + "|" + Pattern.quote(Backup.KEPT) + "[^/]*)/.*");

    /** Maximum size of a file that is compared. */
    private static final int MAX_BYTES = 1 << 20;

    private record Secret(String place, String value) {}

    private ChangedSecrets() {}

    /**
     * Returns the places where this disk has another secret than the backup, such as "cluster-secret in
     * /etc/scrimplb/scrimp.json". Call it before the step is run. Files that this user may not read are skipped.
     */
    public static List<String> find(Restoration.Step step, Backup.Opener opener) throws IOException {
        if (!Files.exists(step.target())) {
            return List.of();
        }
        Map<String, Backup.Item> saved =
                step.place().items().stream().collect(Collectors.toMap(Backup.Item::name, item -> item));
        Path root = Backup.checked(step.target()).toRealPath();
        Path top = Files.isDirectory(root) ? root : Objects.requireNonNull(root.getParent());
        List<String> places = new ArrayList<>();
        for (Path file : readableFiles(root)) {
            String name = root.relativize(file).toString();
            if (MAINTAINED.matcher(name).matches()) {
                continue;
            }
            try (InputStream in = Channels.newInputStream(opener.open(top, file))) {
                Backup.Item item = saved.get(name);
                Set<Secret> before = secretsIn(file, item == null ? "" : item.text());
                Set<Secret> now = secretsIn(file, new String(in.readNBytes(MAX_BYTES), StandardCharsets.UTF_8));
                Stream.concat(before.stream(), now.stream())
                        .filter(secret -> before.contains(secret) != now.contains(secret))
                        .forEach(secret -> places.add(secret.place()));
            }
        }
        return places.stream().distinct().sorted().toList();
    }

    private static Set<Secret> secretsIn(Path file, String text) {
        if (SECRET_FILE.matcher(file.toString()).matches()) {
            return Set.of(new Secret(file.toString(), text.strip()));
        }
        return SETTING.matcher(COMMENT.matcher(text).replaceAll(""))
                .results()
                .map(setting -> new Secret(
                        setting.group(1) + " in " + file, setting.group(2).strip()))
                .collect(Collectors.toSet());
    }

    private static List<Path> readableFiles(Path root) throws IOException {
        List<Path> files = new ArrayList<>();
        Files.walkFileTree(root, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes about) {
                if (about.isRegularFile() && about.size() <= MAX_BYTES && Files.isReadable(file)) {
                    files.add(file);
                }
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException unreadable) {
                return FileVisitResult.CONTINUE;
            }
        });
        return files;
    }
}
