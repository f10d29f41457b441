package io.scrimplb.app.it.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.scrimplb.app.it.rig.JarOnly;
import io.scrimplb.app.it.rig.MemoryGroup;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.main.cli.TrainingRun;
import io.scrimplb.app.platform.process.jvm.ClassDataArchive;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How {@code jvm-options --archive} writes the class data archive. */
@Tag(Part.FLOODS)
@JarOnly
@Timeout(300)
class ClassArchiveIT {
    /** What the manual promises for an upgrade. */
    private static final long MOST_BYTES = 300L << 20;

    @TempDir
    Path directory;

    @Test
    void anArchiveMadeWithRelativePathsWorksInAnotherDirectory() throws Exception {
        Path jar = Files.copy(Rig.jar(), directory.resolve("program.jar"));
        List<String> options = java(List.of(), directory, "-jar program.jar jvm-options backend --archive cache");
        Path other = Files.createDirectory(directory.resolve("other"));
        Files.write(other.resolve("options"), options);

        assertAllOurClassesAreArchived(jar, other);
    }

    @ParameterizedTest
    @ValueSource(strings = {"-base.jsa", ".jsa"})
    void aLayerThatACrashLeftAloneIsReplaced(String suffix) throws Exception {
        Path top = Path.of(
                ClassDataArchive.of(Rig.jar(), directory).options().get(0).split("=")[1]);
        Files.writeString(Path.of(top.toString().replace(".jsa", suffix)), "incomplete");
        Files.writeString(directory.resolve("writing.top"), "incomplete");

        List<String> options = java(List.of(), directory, "-jar " + Rig.jar() + " jvm-options backend --archive .");
        Files.write(directory.resolve("options"), options);

        assertAllOurClassesAreArchived(Rig.jar(), directory);
    }

    @Test
    void writingTheArchiveFitsOnASmallMachine() throws Exception {
        Optional<MemoryGroup> available = MemoryGroup.create(MOST_BYTES);
        assumeTrue(available.isPresent(), "this user cannot create a memory control group");

        try (MemoryGroup group = available.orElseThrow()) {
            assertThat(java(group.command(), directory, "-jar " + Rig.jar() + " jvm-options backend --archive cache"))
                    .anyMatch(option -> option.startsWith("-XX:SharedArchiveFile="));
        }
    }

    /** A process with an archive preloads nothing, so it relies on this when an upgrade overwrites its jar. */
    private static void assertAllOurClassesAreArchived(Path jar, Path withOptions) throws Exception {
        List<String> fromJar = ourClassesFromTheJar(withOptions, "-cp " + jar + " " + TrainingRun.class.getName());
        if (Runtime.version().feature() <= 21) {
            assertThat(fromJar).isEmpty();
            return;
        }
        // Newer JDKs do not archive a class that implements one of picocli's old interfaces. That is harmless only if
        // the class is already loaded when the command line has been read.
        for (String name : fromJar) {
            assertThat(Class.forName(name).getInterfaces())
                    .as(name)
                    .anyMatch(type -> type.getPackageName().equals("picocli"));
        }
        for (String role : List.of("lb", "backend")) {
            assertThat(fromJar).isSubsetOf(ourClassesFromTheJar(withOptions, "-jar " + jar + " " + role + " --help"));
        }
    }

    private static List<String> ourClassesFromTheJar(Path withOptions, String program) throws Exception {
        List<String> loaded =
                java(List.of(), withOptions, "@options -Xmx128m -Xlog:class+load::none " + program).stream()
                        .filter(line -> line.matches("io\\.scrimplb\\.[\\w.$]+ source: .*"))
                        .toList();
        assertThat(loaded).isNotEmpty();
        return loaded.stream()
                .filter(line -> !line.contains("source: shared objects file"))
                .map(line -> line.split(" ")[0])
                .toList();
    }

    private static List<String> java(List<String> prefix, Path workingDirectory, String arguments)
            throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(prefix);
        command.add(Rig.thisJava().toString());
        command.addAll(Rig.SMALL_JVM);
        command.addAll(List.of(arguments.split(" ")));
        ProcessBuilder builder = new ProcessBuilder(command).directory(workingDirectory.toFile());
        builder.environment().keySet().removeIf(key -> key.startsWith("SCRIMP_"));
        Process process = builder.redirectErrorStream(true).start();
        List<String> output = process.inputReader().lines().toList();
        assertThat(process.waitFor()).as("%s", output).isZero();
        return output;
    }
}
