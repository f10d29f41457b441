package io.scrimplb.app.it.rig;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The archive of the product's classes that {@code jvm-options} makes. With it a process of the product needs half the
 * processor time to start, and the integration tests start hundreds.
 */
public final class ClassArchive {
    /** For the JVM; none if there is no archive. */
    public static final List<String> OPTIONS = create();

    private ClassArchive() {}

    /** The test processes of a build share one archive, so the others wait while the first creates it. */
    private static List<String> create() {
        Path directory = Rig.jar().getParent();
        try (FileChannel file = FileChannel.open(Rig.jar().resolveSibling("classes.lock"), CREATE, WRITE);
                FileLock lock = file.lock()) {
            List<String> command = new ArrayList<>(List.of(Rig.thisJava().toString()));
            command.addAll(Rig.SMALL_JVM);
            command.addAll(
                    List.of("-jar", Rig.jar().toString(), "jvm-options", "lb", "--archive", directory.toString()));
            ProcessBuilder builder = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT);
            // The program would refuse SCRIMP_TEST_TOOLS as an unknown key.
            builder.environment().keySet().removeIf(key -> key.startsWith("SCRIMP_"));
            Process process = builder.start();
            try (var lines = process.inputReader()) {
                List<String> options = lines.lines().toList();
                int archive = options.indexOf(options.stream()
                        .filter(option -> option.startsWith("-XX:SharedArchiveFile="))
                        .findFirst()
                        .orElse(""));
                // The tests would be slow without it, but no less true.
                return archive < 0 ? List.of() : options.subList(archive, options.size());
            }
        } catch (IOException e) {
            return List.of();
        }
    }
}
