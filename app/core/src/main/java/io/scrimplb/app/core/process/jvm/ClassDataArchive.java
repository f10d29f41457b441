package io.scrimplb.app.core.process.jvm;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;

import io.scrimplb.app.core.process.Worker;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermission;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.jar.JarFile;
import java.util.zip.ZipEntry;

/**
 * A CDS (class data sharing) archive of this program; see JEP 310 and 350. The archive speeds up startup and lets
 * processes share memory.
 *
 * <p>An archive works with only one jar and one JVM build, so its file name identifies both. Outdated archives are
 * replaced. If an archive turns out to be incompatible, the JVM simply ignores it.
 */
public final class ClassDataArchive {
    private static final String PREFIX = "classes-";
    private static final String SUFFIX = ".jsa";
    private static final String CLASS = ".class";
    private static final String TRAINING_RUN = "io.scrimplb.app.main.cli.TrainingRun";

    /** The system property that tells a process that it was started with a class archive. */
    private static final String GIVEN = "scrimp.classes-archived";

    private static final int LIMIT_SECONDS = 300;

    /** The exit status of a process that received SIGKILL. */
    private static final int KILLED = 128 + 9;

    private final Path jar;
    private final Path directory;
    private final Path file;

    private ClassDataArchive(Path jar, Path directory, Path file) {
        this.jar = jar;
        this.directory = directory;
        this.file = file;
    }

    /**
     * Returns the archive for a jar and the current JVM.
     *
     * @param directory the directory in which archives are stored
     */
    public static ClassDataArchive of(Path jar, Path directory) throws IOException {
        String version = Runtime.version().toString().replaceAll("[^0-9A-Za-z.+-]", "");
        // Identify the jar by size and modification time, as the JVM does.
        String program = Files.size(jar) + "-" + Files.getLastModifiedTime(jar).to(TimeUnit.SECONDS);
        Path absolute = directory.toAbsolutePath().normalize();
        return new ClassDataArchive(jar, absolute, absolute.resolve(PREFIX + version + "-" + program + SUFFIX));
    }

    /**
     * Creates the archive if it is missing, and removes outdated archives. This takes several seconds.
     *
     * <p>The directory must not be world-writable, because an archive contains executable code.
     *
     * @throws IOException if the directory is unsafe or the archive cannot be created
     */
    public void ensure() throws IOException, InterruptedException {
        Files.createDirectories(directory);
        PosixFileAttributeView rights = Files.getFileAttributeView(directory, PosixFileAttributeView.class);
        if (rights != null && rights.readAttributes().permissions().contains(PosixFilePermission.OTHERS_WRITE)) {
            throw new IOException("this directory is world-writable, so any user could inject code into the program");
        }
        if (Files.isRegularFile(file)) {
            return;
        }
        Path work = Files.createTempDirectory(directory, "making-classes");
        try {
            Path list = work.resolve("list");
            Path created = work.resolve("archive");
            train(list);
            Files.write(list, ownClasses(), StandardOpenOption.APPEND);
            // Create the archive with G1, the only garbage collector that can include heap objects in it.
            run(
                    "-XX:+UseG1GC",
                    "-Xshare:dump",
                    "-XX:SharedClassListFile=" + list,
                    "-XX:SharedArchiveFile=" + created,
                    "-cp",
                    jar.toString());
            removeOthers();
            Files.move(created, file, ATOMIC_MOVE, REPLACE_EXISTING);
        } finally {
            try (DirectoryStream<Path> left = Files.newDirectoryStream(work)) {
                for (Path leftover : left) {
                    Files.deleteIfExists(leftover);
                }
            }
            Files.deleteIfExists(work);
        }
    }

    private void removeOthers() throws IOException {
        try (DirectoryStream<Path> old = Files.newDirectoryStream(directory, PREFIX + "*" + SUFFIX)) {
            for (Path oldArchive : old) {
                // Deleting an old archive is safe even while another process has it mapped.
                Files.deleteIfExists(oldArchive);
            }
        }
    }

    /**
     * Runs the program briefly to record which classes it loads. A failed run is retried once, because another program
     * may have taken a port that the run needed.
     */
    private void train(Path list) throws IOException, InterruptedException {
        String[] arguments = {
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-XX:DumpLoadedClassList=" + list,
            // Repeat the Add-Opens entry of the jar's manifest, which the JVM ignores when started with -cp.
            "--add-opens=java.base/java.nio=ALL-UNNAMED",
            "-cp",
            jar.toString(),
            TRAINING_RUN
        };
        try {
            run(arguments);
        } catch (IOException first) {
            run(arguments);
        }
    }

    /** Returns the names of all Scrimp classes in the jar, for inclusion in the archive. */
    private List<String> ownClasses() throws IOException {
        try (JarFile program = new JarFile(jar.toFile())) {
            return program.stream()
                    .map(ZipEntry::getName)
                    .filter(name -> name.startsWith("io/scrimplb/") && name.endsWith(CLASS))
                    .map(name -> name.substring(0, name.length() - CLASS.length()))
                    .toList();
        }
    }

    /** Runs a JVM until it ends. */
    private static void run(String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of("-Xmx128m", "-Xlog:disable", "-Xlog:all=error:stderr"));
        command.addAll(List.of(arguments));
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().keySet().removeIf(key -> key.endsWith("JAVA_OPTIONS") || key.equals("JAVA_TOOL_OPTIONS"));
        awaitSuccess(builder.start());
    }

    static void awaitSuccess(Process process) throws IOException, InterruptedException {
        // Kill a hung process, because reading its output would otherwise block forever.
        Worker.named("training-limit").after(Duration.ofSeconds(LIMIT_SECONDS), process.toHandle()::destroyForcibly);
        String last = "";
        try (BufferedReader lines = process.inputReader()) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                last = line.isBlank() ? last : line.strip();
            }
            if (!process.waitFor(LIMIT_SECONDS, TimeUnit.SECONDS) || process.exitValue() == KILLED) {
                throw new IOException("the JVM that writes it was killed; it may have run out of memory, or exceeded"
                        + " the limit of " + LIMIT_SECONDS + " seconds");
            }
            if (process.exitValue() != 0) {
                throw new IOException("the JVM did not write it: " + last);
            }
        } finally {
            process.destroyForcibly();
        }
    }

    /** Returns whether this JVM has mapped the archive. This is false if the archive was incompatible. */
    public static boolean isInUse() {
        return Boolean.getBoolean(GIVEN)
                && System.getProperty("java.vm.info", "").contains("sharing");
    }

    /**
     * Returns the JVM options for using the archive.
     *
     * <p>The options map the archive at a fixed address. At any other address, the JVM would have to patch every page,
     * which slows startup and stops processes from sharing the memory.
     */
    public List<String> options() {
        return List.of(
                "-XX:SharedArchiveFile=" + file,
                "-D" + GIVEN + "=true",
                "-XX:+UnlockDiagnosticVMOptions",
                "-XX:ArchiveRelocationMode=0",
                // If the jar has been replaced, the JVM ignores the outdated archive. That is harmless, so suppress its
                // warning.
                "-Xlog:cds=off",
                "-Xlog:cds+dynamic=off");
    }
}
